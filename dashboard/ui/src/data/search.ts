import type { Grant } from "../../../../model/api/responses.ts";
import { formatLabels } from "../components/format.ts";
import { getStackNames, isJob } from "./derive.ts";
import type { Cluster } from "./live.ts";
import { getStackPath, navigationLinks } from "./navigation.ts";

export interface SearchResult {
  readonly kind: string;
  readonly name: string;
  readonly href: string;
  /** Additional search terms. */
  readonly keywords?: string;
}

const maxResults = 12;

/**
 * Finds the objects that match all words. Exact names rank first, then partial names, then IDs, images and addresses.
 */
export function searchCluster(cluster: Cluster, grants: readonly Grant[], text: string): readonly SearchResult[] {
  const query = text.trim().toLowerCase();
  const words = query.split(/\s+/);
  const matchesAllWords = (haystack: string): boolean => words.every((word) => haystack.toLowerCase().includes(word));
  const rank = ({ name, kind }: SearchResult): number =>
    Number(name.toLowerCase() === query) + Number(matchesAllWords(`${name} ${kind}`));
  const all = [
    ...listSearchables(cluster),
    ...grants.map(({ Name }): SearchResult => ({ kind: "access", name: Name, href: "/access" })),
  ];
  const matches = all.filter(({ name, kind, keywords = "" }) => matchesAllWords(`${name} ${kind} ${keywords}`));
  return matches.sort((left, right) => rank(right) - rank(left)).slice(0, maxResults);
}

function* listSearchables(cluster: Cluster): Generator<SearchResult> {
  const { tables, caller } = cluster;
  for (const [href, name] of navigationLinks) yield { kind: "page", name, href };
  yield { kind: "page", name: "Events", href: "/activity/events" };
  if (caller?.role !== "view") yield { kind: "page", name: "Deploy a stack", href: "/deploy", keywords: "compose" };
  for (const name of getStackNames(cluster)) yield { kind: "stack", name, href: getStackPath(name) };
  for (const service of tables.service.values()) {
    const { id, name, image, ports, volumes } = service;
    yield {
      kind: isJob(service) ? "job" : "service",
      name,
      href: `/services/${id}`,
      keywords: [id, image, ...ports, ...volumes].join(" "),
    };
  }
  for (const { id, name, address, labels } of tables.node.values())
    yield { kind: "node", name, href: `/nodes/${id}`, keywords: `${id} ${address} ${formatLabels(labels)}` };
  for (const kind of ["network", "secret", "config"] as const) {
    for (const { id, name } of tables[kind].values()) yield { kind, name, href: `/${kind}s/${id}`, keywords: id };
  }
  yield* listTaskResults(cluster);
}

function* listTaskResults({ tables }: Cluster): Generator<SearchResult> {
  for (const { id, service, slot, node = "" } of tables.task.values()) {
    const name = tables.service.get(service)?.name;
    if (name !== undefined)
      yield {
        kind: "task",
        name: `${name}.${slot || (tables.node.get(node)?.name ?? 0)}`,
        href: `/tasks/${id}`,
        keywords: id,
      };
  }
}
