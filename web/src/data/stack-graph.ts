import type { LiveService } from "../../../model/api/live.ts";
import type { ServiceRow } from "./derive.ts";
import type { Cluster } from "./live.ts";

/** A resource that a stack's services use. */
export interface Shared {
  readonly key: string;
  readonly name: string;
  readonly note: string;
  readonly href?: string;
  /** The indexes of the services that use the resource. */
  readonly users: readonly number[];
}

/**
 * Returns the stack's ports and networks, and its mounts. Each is placed near its services to minimize line crossings.
 */
export function stackGraph(
  { tables }: Cluster,
  stack: string,
  services: readonly LiveService[],
): Record<"ways" | "mounts", readonly Shared[]> {
  const usersOf = (list: "networks" | "secrets" | "configs" | "volumes", id: string): readonly number[] =>
    services.flatMap((service, at) => (service[list].includes(id) ? [at] : []));
  const strangers = [...tables.service.values()].filter((service) => service.stack !== stack);
  const objects = (kind: "network" | "secret" | "config"): readonly Shared[] =>
    [...tables[kind].values()].flatMap((row) => {
      const users = usersOf(`${kind}s`, row.id);
      if (users.length === 0 && row.stack !== stack) return [];
      const others = strangers.filter((service) => service[`${kind}s`].includes(row.id)).map(({ name }) => name);
      const noun = "isInternal" in row && row.isInternal ? "internal network" : kind;
      const note =
        others.length === 0
          ? noun
          : `${noun}, shared with ${others.length > 2 ? `${others.length} other services` : others.join(", ")}`;
      return [{ key: row.id, name: row.name, note, href: `/${kind}s/${row.id}`, users }];
    });
  const ports = services.flatMap(({ id, ports: published }, at) =>
    published.length === 0 ? [] : [{ key: `ports ${id}`, name: published.join(" "), note: "published", users: [at] }],
  );
  const volumes = [...new Set(services.flatMap((service) => service.volumes))].map((name) => ({
    key: `volume ${name}`,
    name,
    note: "volume",
    users: usersOf("volumes", name),
  }));
  const middle = ({ users }: Shared): number =>
    users.length === 0 ? services.length : users.reduce((sum, at) => sum + at) / users.length;
  const sorted = (all: readonly Shared[]): readonly Shared[] =>
    all.toSorted((left, right) => middle(left) - middle(right));
  return {
    ways: sorted([...ports, ...objects("network")]),
    mounts: sorted([...volumes, ...objects("secret"), ...objects("config")]),
  };
}

/** Sorts services breadth-first by shared networks, starting from the services with published ports. */
export function fromOutsideIn(rows: readonly ServiceRow[]): readonly ServiceRow[] {
  const reached = new Set(rows.filter(({ service }) => service.ports.length > 0));
  // Set iteration also visits the items added during the loop.
  for (const { service } of reached) {
    for (const row of rows) if (row.service.networks.some((id) => service.networks.includes(id))) reached.add(row);
  }
  return [...new Set([...reached, ...rows])];
}
