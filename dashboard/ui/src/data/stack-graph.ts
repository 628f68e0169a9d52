import type { LiveService } from "../../../../model/api/live.ts";
import type { ServiceRow } from "./derive.ts";
import type { Cluster } from "./live.ts";
import { getResourcePath, getVolumePath } from "./navigation.ts";

/** A resource that a stack's services use. */
export interface StackResource {
  readonly key: string;
  readonly name: string;
  readonly note: string;
  readonly href?: string;
  /** The indexes of the services that use the resource. */
  readonly users: readonly number[];
}

/**
 * Returns the stack's ports and networks, and its mounts. Each resource is placed near the services that use it, to
 * minimize line crossings.
 */
export function buildStackGraph(
  { tables }: Cluster,
  stack: string,
  services: readonly LiveService[],
): Record<"ways" | "mounts", readonly StackResource[]> {
  const findUsers = (list: "networks" | "secrets" | "configs" | "volumes", id: string): readonly number[] =>
    services.flatMap((service, index) => (service[list].includes(id) ? [index] : []));
  const externalServices = [...tables.service.values()].filter((service) => service.stack !== stack);
  const listResources = (kind: "network" | "secret" | "config"): readonly StackResource[] =>
    [...tables[kind].values()].flatMap((row) => {
      const users = findUsers(`${kind}s`, row.id);
      if (users.length === 0 && row.stack !== stack) return [];
      const externalUsers = externalServices
        .filter((service) => service[`${kind}s`].includes(row.id))
        .map(({ name }) => name);
      const noun = "isInternal" in row && row.isInternal ? "internal network" : kind;
      const note =
        externalUsers.length === 0
          ? noun
          : `${noun}, shared with ${externalUsers.length > 2 ? `${externalUsers.length} other services` : externalUsers.join(", ")}`;
      return [{ key: row.id, name: row.name, note, href: getResourcePath(kind, row), users }];
    });
  const ports = services.flatMap(({ id, ports: published }, index) =>
    published.length === 0
      ? []
      : [{ key: `ports ${id}`, name: published.join(" "), note: "published", users: [index] }],
  );
  const volumes = [...new Set(services.flatMap((service) => service.volumes))].map((name) => ({
    key: `volume ${name}`,
    name,
    note: "volume",
    // Do not link a templated name, because it expands to a different volume for each task.
    ...(!name.includes("{{") && { href: getVolumePath(name) }),
    users: findUsers("volumes", name),
  }));
  const getAveragePosition = ({ users }: StackResource): number =>
    users.length === 0 ? services.length : users.reduce((sum, index) => sum + index) / users.length;
  const sortResources = (all: readonly StackResource[]): readonly StackResource[] =>
    all.toSorted((left, right) => getAveragePosition(left) - getAveragePosition(right));
  return {
    ways: sortResources([...ports, ...listResources("network")]),
    mounts: sortResources([...volumes, ...listResources("secret"), ...listResources("config")]),
  };
}

/** Sorts services breadth-first by shared networks, starting from the services with published ports. */
export function sortByDistanceFromPublishedPorts(rows: readonly ServiceRow[]): readonly ServiceRow[] {
  const reachedRows = new Set(rows.filter(({ service }) => service.ports.length > 0));
  // Set iteration also visits the items added during the loop.
  for (const { service } of reachedRows) {
    for (const row of rows) if (row.service.networks.some((id) => service.networks.includes(id))) reachedRows.add(row);
  }
  return [...new Set([...reachedRows, ...rows])];
}
