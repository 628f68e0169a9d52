import { filterPausably, type Pausable } from "../../base/pausable.ts";
import { releaseLabels } from "../release/release-command.ts";
import type { DependencyGraph } from "./dependency-graph.ts";
import type { OrderedSpec } from "./spec.ts";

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
  // Two new services start together: there is no old version to protect, and the command may need the other service.
  const listPeers = (spec: OrderedSpec, candidates: readonly OrderedSpec[]): readonly string[] =>
    (existingNames.has(spec.Name) ? candidates : candidates.filter(({ Name }) => existingNames.has(Name)))
      .filter((other) => other !== spec && hasSameImage(spec, other))
      .map(({ Name }) => Name);
  for (const spec of releases) {
    addAwaitedServices(graph, stack, spec);
    yield;
  }
  if (existing.length === 0) return new Map();
  for (const spec of releases) {
    graph.addDependents(spec.Name, listPeers(spec, specs), "released");
    yield;
  }

  const laterReleases = new Map<string, readonly string[]>();
  for (const spec of releases.filter(({ Name }) => !portDonors.includes(Name))) {
    const [later, users] = [
      new Set(graph.listDependents(spec.Name, "released")),
      graph.listDependents(spec.Name, "running"),
    ];
    // Every step that waits for this rollout must come after the later command, or the deploy would deadlock.
    const names = yield* filterPausably(
      listPeers(spec, releases),
      (name) => later.has(name) && graph.addDependents(name, users, "released"),
    );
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

/** Services that are built from the same directory have different image names, but the same digest. */
function hasSameImage(left: OrderedSpec, right: OrderedSpec): boolean {
  const [leftName, leftDigest] = left.TaskTemplate.ContainerSpec.Image.split("@");
  const [rightName, rightDigest] = right.TaskTemplate.ContainerSpec.Image.split("@");
  return leftName === rightName || (leftDigest !== undefined && leftDigest === rightDigest);
}
