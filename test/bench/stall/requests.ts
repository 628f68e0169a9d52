import { stackLabel } from "../../../model/labels/affinity.ts";
import { limits } from "../../../model/shared/limit.ts";
import { everyLoss } from "../../../model/shared/loss-names.ts";
import type { Leader } from "./leader.ts";

export interface RequestKind {
  readonly name: string;
  /** The number of items in the largest request. */
  readonly limit: number;
  readonly send: (leader: Leader, count: number) => Promise<void>;
}

interface ServiceOptions {
  readonly labels?: Readonly<Record<string, string>>;
  readonly container?: object;
  /** No node can run these replicas. */
  readonly pendingReplicas?: number;
  readonly dependsOn?: readonly string[];
}

const stackPath = "/skein/v1/stacks/shop";
const Labels = { [stackLabel]: "shop" };

function repeat<Item>(count: number, create: (index: number) => Item): readonly Item[] {
  return Array.from({ length: count }, (_, index) => create(index));
}

/** The services have no running replicas, so that the leader's work is not mixed with that of its worker. */
function toSpec(index: number, version: number, { labels, container, pendingReplicas = 0 }: ServiceOptions): object {
  return {
    Name: `shop_s${index}`,
    Labels: { ...Labels, ...labels },
    TaskTemplate: {
      ContainerSpec: { Image: `busybox:${version}`, ...container },
      ...(pendingReplicas > 0 && { Placement: { Constraints: ["node.role==worker"] } }),
    },
    Mode: { Replicated: { Replicas: pendingReplicas } },
  };
}

function toServices(count: number, version: number, getOptions: (index: number) => ServiceOptions): readonly object[] {
  return repeat(count, (index) => {
    const options = getOptions(index);
    return { Spec: toSpec(index, version, options), DependsOn: options.dependsOn };
  });
}

/** Service 0 serves the hosts publicly, and every other service protects paths on them. */
function toRoutes(service: number, routes: number, hosts: readonly string[]): ServiceOptions {
  const paths = service === 0 ? ["/"] : repeat(routes, (route) => `/s${service}r${route}`);
  const labels = paths.flatMap((path, route) =>
    Object.entries({
      host: hosts.join(),
      path,
      port: "80",
      tls: "off",
      ...(service > 0 && { allow: "10.0.0.0/8" }),
    }).map(([key, value]) => [`skein.http.r${route}.${key}`, value]),
  );
  return { labels: Object.fromEntries(labels) };
}

/** Sends every request that a stack gets in its life. */
function stack(name: string, limit: number, getOptions: (index: number) => ServiceOptions): RequestKind {
  const send = async (leader: Leader, count: number): Promise<void> => {
    const deploy = (step: string, version: number, options: object = {}): Promise<string> =>
      leader.send(step, "POST", `${stackPath}/deploy`, {
        Services: toServices(count, version, getOptions),
        ...options,
      });
    await deploy("deploy", 1);
    await leader.pollWhile(`${stackPath}/revisions`, '"State":"deploying"');
    await deploy("update", 2);
    await leader.pollWhile(`${stackPath}/revisions`, '"State":"deploying"');
    await leader.send("rollback", "POST", `${stackPath}/rollback`, { To: 1, DryRun: true });
    await leader.send("progress", "GET", `${stackPath}/revisions/2`);
    await leader.send("export", "GET", `${stackPath}/revisions/2/specs`);
    await leader.send("list", "GET", "/services?status=true");
    const pruned = { Services: toServices(1, 2, getOptions), Prune: true };
    await leader.send("prune", "POST", `${stackPath}/deploy?accept=${everyLoss}`, pruned);
  };
  return { name, limit, send };
}

function dryRun(name: string, limit: number, getOptions: (index: number) => ServiceOptions): RequestKind {
  const send = async (leader: Leader, count: number): Promise<void> => {
    await leader.send("dry run", "POST", `${stackPath}/deploy`, {
      Services: toServices(count, 1, getOptions),
      DryRun: true,
    });
  };
  return { name: `Dry run: ${name}`, limit, send };
}

function networks(name: string, settings: object): RequestKind {
  const send = async (leader: Leader, count: number): Promise<void> => {
    await leader.send("dry run", "POST", `${stackPath}/deploy`, {
      Services: toServices(1, 1, () => ({})),
      Networks: repeat(count, (index) => ({ Name: `shop_n${index}`, Labels, Driver: "overlay", ...settings })),
      DryRun: true,
    });
  };
  return { name: `Dry run: ${name}`, limit: limits.collectionSizeMax, send };
}

function releaseUpdate(limit: number): RequestKind {
  const send = async (leader: Leader, count: number): Promise<void> => {
    await leader.send("deploy", "POST", `${stackPath}/deploy`, { Services: toServices(count, 1, () => ({})) });
    const Services = toServices(count, 2, () => ({ labels: { "skein.release.command": "true" } }));
    await leader.send("dry run", "POST", `${stackPath}/deploy`, { Services, DryRun: true });
  };
  return { name: "Dry run: updates with release commands of one image", limit, send };
}

function service(
  name: string,
  limit: number,
  getOptions: (count: number, version: number) => ServiceOptions,
): RequestKind {
  const send = async (leader: Leader, count: number): Promise<void> => {
    const update = async (step: string, query: string): Promise<void> => {
      const { Version } = JSON.parse(await leader.send("inspect", "GET", "/services/shop_s0"));
      await leader.send(
        step,
        "POST",
        `/services/shop_s0/update?version=${Version.Index}&accept=${everyLoss}${query}`,
        toSpec(0, 2, getOptions(count, 2)),
      );
    };
    await leader.send("create", "POST", "/services/create", toSpec(0, 1, getOptions(count, 1)));
    await update("update", "");
    await update("rollback", "&rollback=previous");
    await leader.send("remove", "DELETE", "/services/shop_s0");
  };
  return { name: `Service: ${name}`, limit, send };
}

function files(field: "Configs" | "Secrets", limit: number, bytes: number): RequestKind {
  const send = async (leader: Leader, count: number): Promise<void> => {
    const Data = Buffer.alloc(bytes, "x").toString("base64");
    const all = repeat(count, (index) => ({ Name: `shop_f${index}`, Labels, Data }));
    const perPart = Math.floor(limits.requestBytesMax / (Data.length + 100));
    const Parts: string[] = [];
    for (let start = 0; start < count; start += perPart) {
      const part = { [field]: all.slice(start, start + perPart) };
      Parts.push(JSON.parse(await leader.send("part", "POST", `${stackPath}/parts`, part)).ID);
    }
    await leader.send("deploy", "POST", `${stackPath}/deploy`, { Services: toServices(1, 1, () => ({})), Parts });
    await leader.send("list", "GET", `/${field.toLowerCase()}`);
  };
  return { name: `Stack: ${field.toLowerCase()} of ${bytes} bytes`, limit, send };
}

const hosts = repeat(100, (index) => `shop${index}.example.test`);
const toMount = (index: number): object => ({ Type: "volume", Source: `v${index}`, Target: `/v${index}` });
const writer: ServiceOptions = { container: { Mounts: [toMount(0)] }, pendingReplicas: 1 };
const standbyWriter: ServiceOptions = { ...writer, labels: { "skein.standby": "30s" } };
const toChain = (index: number): ServiceOptions => ({ dependsOn: index === 0 ? [] : [`shop_s${index - 1}`] });

export const requestKinds: readonly RequestKind[] = [
  dryRun("services", limits.collectionSizeMax, () => ({})),
  dryRun("services in one dependency chain", limits.collectionSizeMax, toChain),
  dryRun("services with release commands", limits.collectionSizeMax, () => ({
    labels: { "skein.release.command": "true" },
  })),
  dryRun("services with 32 protected paths on 100 hosts", 32, (index) => toRoutes(index, 32, hosts)),
  dryRun("services that write to one volume", limits.collectionSizeMax, () => writer),
  dryRun("services with standby copies of one volume", limits.collectionSizeMax, () => standbyWriter),
  dryRun("services with a protected path on one host", limits.collectionSizeMax, (index) =>
    toRoutes(index, 1, hosts.slice(0, 1)),
  ),
  networks("networks", {}),
  networks("encrypted networks with IPv6", { EnableIPv6: true, Options: { encrypted: "" } }),
  releaseUpdate(1_000),
  stack("Stack: services with 32 protected paths on 100 hosts", 32, (index) => toRoutes(index, 32, hosts)),
  stack("Stack: services", 1_000, () => ({})),
  stack("Stack: services with a host each", 1_000, (index) => toRoutes(0, 1, [`shop${index}.example.test`])),
  stack("Stack: services with a protected path on one host", 1_000, (index) => toRoutes(index, 1, hosts.slice(0, 1))),
  stack("Stack: services that share a volume", 1_000, () => ({ container: { Mounts: [toMount(0)] } })),
  stack("Stack: services with standby copies of one volume", 1_000, () => ({ ...standbyWriter, pendingReplicas: 0 })),
  stack("Stack: services with 1 MB of variables", 16, () => ({
    container: { Env: repeat(10_000, (index) => `V${index}=${"x".repeat(90)}`) },
  })),
  files("Configs", 128, limits.configBytesMax - 1),
  files("Secrets", limits.collectionSizeMax, 100),
  service("labels", 9_999, (count) => ({
    labels: Object.fromEntries(repeat(count, (index) => [`l${index}`, "x".repeat(90)])),
  })),
  service("volumes", limits.collectionSizeMax, (count) => ({ container: { Mounts: repeat(count, toMount) } })),
  ...["volume", "bind"].map((Type) =>
    service(`${Type} mounts that an update replaces`, limits.collectionSizeMax, (count, version) => {
      const toSource = (index: number): string => `${Type === "bind" ? "/srv/" : ""}v${version}-${index}`;
      const Mounts = repeat(count, (index) => ({ ...toMount(index), Type, Source: toSource(index) }));
      return { container: { Mounts }, pendingReplicas: 1 };
    }),
  ),
  service("routes with 100 hosts", 32, (count) => toRoutes(1, count, hosts)),
  {
    name: "Service: replicas",
    limit: limits.serviceTasksMax,
    async send(leader, Replicas) {
      const TaskTemplate = { ContainerSpec: { Image: "busybox" }, Placement: { Constraints: ["node.role==worker"] } };
      const toScaled = (count: number) => ({ Name: "web", TaskTemplate, Mode: { Replicated: { Replicas: count } } });
      await leader.send("create", "POST", "/services/create", toScaled(Replicas));
      await leader.waitUntilIdle();
      await leader.send("list tasks", "GET", "/tasks");
      await leader.send("list", "GET", "/services?status=true");
      const { Version } = JSON.parse(await leader.send("inspect", "GET", "/services/web"));
      await leader.send(
        "scale down",
        "POST",
        `/services/web/update?version=${Version.Index}`,
        toScaled(Replicas * 0.9),
      );
      await leader.waitUntilIdle();
      await leader.send("remove", "DELETE", "/services/web");
    },
  },
  {
    name: "Any request: KiB of empty JSON objects",
    limit: limits.requestBytesMax / 1024 - 1,
    async send(leader, count) {
      await leader.send(
        "create",
        "POST",
        "/configs/create",
        `{"Name":"n","Data":"eA==","X":[${"{},".repeat(count * 341)}{}]}`,
      );
    },
  },
];
