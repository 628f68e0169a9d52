import { filterPausably, type Pausable } from "../../../../base/pausable.ts";
import { releaseLabels } from "../../../../model/release/release-command.ts";
import type { OrderedSpec } from "../../../../model/stack/spec.ts";
import type { DependencyGraph } from "./dependency-graph.ts";

interface ReleaseInput {
  readonly stack: string;
  readonly specs: readonly OrderedSpec[];
  readonly existing: readonly OrderedSpec[];
  /** The rollout of these services must not wait, because it frees a port for another service. */
  readonly portDonors: readonly string[];
}

/**
 * Keeps new code away from a database that has not been migrated. The release commands of one image run one at a time,
 * and all of them precede the rollouts. Returns `DeployOrder.laterReleases`.
 */
export function* addReleaseDependencies(
  graph: DependencyGraph,
  { stack, specs, existing, portDonors }: ReleaseInput,
): Pausable<ReadonlyMap<string, readonly string[]>> {
  const existingNames = new Set(existing.map(({ Name }) => Name));
  const releases = specs.filter(({ Labels }) => Labels[releaseLabels.command] !== undefined);
  const [allByImage, releasesByImage] = [groupByImage(specs), groupByImage(releases)];
  const positions = new Map(specs.map((spec, position) => [spec, position]));
  const listPeers = (spec: OrderedSpec, candidates: SpecsByImage): readonly string[] =>
    [...new Set(listImageKeys(spec).flatMap((key) => candidates.get(key) ?? []))]
      // Two new services start together: there is no old version to protect, and the command may need the other service.
      .filter((other) => other !== spec && (existingNames.has(spec.Name) || existingNames.has(other.Name)))
      .sort((left, right) => (positions.get(left) ?? 0) - (positions.get(right) ?? 0))
      .map(({ Name }) => Name);
  for (const spec of releases) {
    addAwaitedServices(graph, stack, spec);
    yield;
  }
  if (existing.length === 0) return new Map();
  for (const spec of releases) {
    graph.addDependents(spec.Name, listPeers(spec, allByImage), "released");
    yield;
  }

  const laterReleases = new Map<string, readonly string[]>();
  for (const spec of releases.filter(({ Name }) => !portDonors.includes(Name))) {
    const peers = listPeers(spec, releasesByImage);
    if (peers.length === 0) continue;
    const [later, users] = [
      new Set(graph.listDependents(spec.Name, "released")),
      graph.listDependents(spec.Name, "running"),
    ];
    // Every step that waits for this rollout must come after the later command, or the deploy would deadlock.
    const laterPeers = peers.filter((name) => later.has(name));
    const names =
      users.length === 0
        ? laterPeers
        : yield* filterPausably(laterPeers, (name) => graph.addDependents(name, users, "released"));
    if (names.length > 0) laterReleases.set(spec.Name, names);
    yield;
  }
  return laterReleases;
}

/** A service that the release command waits for must not wait for that command in turn. */
function addAwaitedServices(graph: DependencyGraph, stack: string, { Name, Labels }: OrderedSpec): void {
  for (const key of Labels[releaseLabels.waitFor]?.split(",") ?? []) {
    const name = [`${stack}_${key.trim()}`, key.trim()].find((candidate) => graph.has(candidate));
    if (name !== undefined) graph.addDependents(name, [Name], "running");
  }
}

type SpecsByImage = ReadonlyMap<string, readonly OrderedSpec[]>;

function groupByImage(specs: readonly OrderedSpec[]): SpecsByImage {
  const groups = new Map<string, OrderedSpec[]>();
  for (const spec of specs)
    for (const key of listImageKeys(spec)) if (groups.get(key)?.push(spec) === undefined) groups.set(key, [spec]);
  return groups;
}

/** Services that are built from the same directory have different image names, but the same digest. */
function listImageKeys({ TaskTemplate }: OrderedSpec): readonly string[] {
  const [name = "", digest] = TaskTemplate.ContainerSpec.Image.split("@");
  return digest === undefined ? [name] : [name, `@${digest}`];
}
