import type { Grant } from "../../../../model/api/responses.ts";
import { formatLabels } from "../components/format.ts";
import { getStackNames, isJob } from "../data/derive.ts";
import type { Cluster } from "../data/live.ts";
import { getNodePath, getResourcePath, getServicePath, getStackPath, getVolumePath } from "../data/navigation.ts";
import { hasPermission } from "../data/permission.ts";
import { sections } from "./sections.ts";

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
  const { tables } = cluster;
  yield* listPages(cluster);
  for (const name of getStackNames(cluster)) yield { kind: "stack", name, href: getStackPath(name) };
  for (const service of tables.service.values()) {
    const { id, name, image, ports, volumes, hosts = [] } = service;
    yield {
      kind: isJob(service) ? "job" : "service",
      name,
      href: getServicePath(service),
      keywords: [id, image, ...ports, ...volumes, ...hosts].join(" "),
    };
  }
  for (const { id, name, address, labels } of tables.node.values())
    yield { kind: "node", name, href: getNodePath({ id, name }), keywords: `${id} ${address} ${formatLabels(labels)}` };
  for (const kind of ["network", "secret", "config"] as const) {
    for (const { id, name } of tables[kind].values())
      yield { kind, name, href: getResourcePath(kind, { id, name }), keywords: id };
  }
  // Skip templated names, because they expand to a different volume for each task and are not actual volume names.
  for (const name of new Set([...tables.service.values()].flatMap(({ volumes }) => volumes)))
    if (!name.includes("{{")) yield { kind: "volume", name, href: getVolumePath(name) };
  yield* listTaskResults(cluster);
}

function* listPages({ caller }: Cluster): Generator<SearchResult> {
  for (const { links } of sections) for (const link of links) yield { kind: "page", ...link };
  yield { kind: "page", name: "Events", href: "/activity/events" };
  if (!hasPermission(caller, "deploy")) return;
  yield { kind: "page", name: "Deploy a stack", href: "/deploy", keywords: "compose" };
  yield { kind: "page", name: "Create service", href: "/services/new", keywords: "new add" };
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
