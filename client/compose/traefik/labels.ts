import type { Service } from "../schema/compose-file.ts";

/** The settings of one router, service or middleware, by their path within that object, such as "tls.certresolver". */
export type Settings = ReadonlyMap<string, string>;

export interface TraefikLabels {
  readonly routers: ReadonlyMap<string, Settings>;
  readonly services: ReadonlyMap<string, Settings>;
  readonly middlewares: ReadonlyMap<string, Settings>;
  /** The names of the TCP and UDP routers. */
  readonly streamRouters: readonly string[];
  readonly isDisabled: boolean;
  /** The lowest TCP port in `expose` and `ports`, which Traefik uses if the labels set no port. */
  readonly exposedPort: string | undefined;
}

/** Also reads the container's labels, because files that were written for docker compose have them there. */
export function readTraefikLabels(service: Service): TraefikLabels {
  const labels = Object.entries({ ...service.labels, ...service.deploy?.labels });
  const readObjects = (kind: string): ReadonlyMap<string, Settings> => {
    const pattern = new RegExp(`^traefik\\.${kind}\\.([^.]+)\\.(.+)$`, "i");
    const objects = new Map<string, Map<string, string>>();
    for (const [label, value] of labels) {
      const [, name, path] = pattern.exec(label) ?? [];
      if (name !== undefined && path !== undefined)
        objects.set(name, (objects.get(name) ?? new Map<string, string>()).set(normalizePath(path), value.trim()));
    }
    return objects;
  };
  return {
    routers: readObjects("http\\.routers"),
    services: readObjects("http\\.services"),
    middlewares: readObjects("http\\.middlewares"),
    streamRouters: [...readObjects("(?:tcp|udp)\\.routers").keys()],
    isDisabled: labels.some(([label, value]) => label.toLowerCase() === "traefik.enable" && !isTrue(value)),
    exposedPort: findExposedPort(service),
  };
}

function findExposedPort({ expose = [], ports = [] }: Service): string | undefined {
  return [...expose, ...ports.map(({ target, protocol = "tcp" }) => `${target}/${protocol}`)]
    .flatMap((port) => /^([1-9]\d*)(?:-\d+)?(?:\/tcp)?$/.exec(port)?.[1] ?? [])
    .sort((left, right) => Number(left) - Number(right))[0];
}

/** Traefik ignores the case of its keys. The name of a custom header keeps its case. */
function normalizePath(path: string): string {
  const [, key = path, header = ""] = /^(headers\.custom(?:request|response)headers\.)(.+)$/i.exec(path) ?? [];
  return key.toLowerCase() + header;
}

export function isTrue(value: string | undefined): boolean {
  return /^(1|t|true)$/i.test(value ?? "");
}

export function splitList(value: string | undefined): readonly string[] {
  return (value ?? "")
    .split(",")
    .map((item) => item.trim())
    .filter((item) => item !== "");
}

/** Removes the provider from a reference to an object that labels define. Other providers' objects are unknown here. */
export function getLocalName(reference: string): string {
  return reference.replace(/@(docker|swarm)$/, "");
}
