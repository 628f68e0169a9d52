import type { Grant } from "../../../model/api/responses.ts";
import { pairs } from "../parts/text.ts";
import { isJob, stackNames } from "./derive.ts";
import type { Cluster } from "./live.ts";
import { places, stackPath } from "./places.ts";

export interface Hit {
  readonly kind: string;
  readonly name: string;
  readonly href: string;
  /** Additional search terms. */
  readonly also?: string;
}

const hitsMax = 12;

/**
 * Finds the objects that match all words. Exact names rank first, then partial names, then IDs, images and addresses.
 */
export function hitsFor(cluster: Cluster, grants: readonly Grant[], text: string): readonly Hit[] {
  const wanted = text.trim().toLowerCase();
  const words = wanted.split(/\s+/);
  const has = (said: string): boolean => words.every((word) => said.toLowerCase().includes(word));
  const rank = ({ name, kind }: Hit): number => Number(name.toLowerCase() === wanted) + Number(has(`${name} ${kind}`));
  const all = [
    ...everything(cluster),
    ...grants.map(({ Name }): Hit => ({ kind: "access", name: Name, href: "/access" })),
  ];
  const found = all.filter(({ name, kind, also = "" }) => has(`${name} ${kind} ${also}`));
  return found.sort((left, right) => rank(right) - rank(left)).slice(0, hitsMax);
}

function* everything(cluster: Cluster): Generator<Hit> {
  const { tables, caller } = cluster;
  for (const [href, name] of places) yield { kind: "page", name, href };
  yield { kind: "page", name: "Events", href: "/activity/events" };
  if (caller?.role !== "view") yield { kind: "page", name: "Deploy a stack", href: "/deploy", also: "compose" };
  for (const name of stackNames(cluster)) yield { kind: "stack", name, href: stackPath(name) };
  for (const service of tables.service.values()) {
    const { id, name, image, ports, volumes } = service;
    yield {
      kind: isJob(service) ? "job" : "service",
      name,
      href: `/services/${id}`,
      also: [id, image, ...ports, ...volumes].join(" "),
    };
  }
  for (const { id, name, address, labels } of tables.node.values())
    yield { kind: "node", name, href: `/nodes/${id}`, also: `${id} ${address} ${pairs(labels)}` };
  for (const kind of ["network", "secret", "config"] as const) {
    for (const { id, name } of tables[kind].values()) yield { kind, name, href: `/${kind}s/${id}`, also: id };
  }
  yield* tasksOf(cluster);
}

function* tasksOf({ tables }: Cluster): Generator<Hit> {
  for (const { id, service, slot, node = "" } of tables.task.values()) {
    const name = tables.service.get(service)?.name;
    if (name !== undefined)
      yield {
        kind: "task",
        name: `${name}.${slot || (tables.node.get(node)?.name ?? 0)}`,
        href: `/tasks/${id}`,
        also: id,
      };
  }
}
