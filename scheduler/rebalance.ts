import { addToCount } from "../base/collections.ts";
import { getConditions } from "../model/node/condition.ts";
import type { Move } from "../model/service/rebalance.ts";
import type { NodeId } from "../model/shared/id.ts";
import type { Task } from "../model/task/task.ts";
import { getRemainingCapacity } from "./capacity.ts";
import { getAttributeReader } from "./constraint.ts";
import { type Bin, buildGroup, distributeEvenly } from "./distribute.ts";
import { findRejectingFilter, type Requirements } from "./filter.ts";
import type { Host } from "./host.ts";
import { buildRequirements, type Group, getActiveFilters } from "./place.ts";
import { getSpreadLabels } from "./spread.ts";

/**
 * Returns the fewest moves needed to make the distribution of tasks as even as a fresh placement. Ineligible nodes (not
 * ready, paused, or excluded by constraints) neither lose nor gain tasks. Nodes on which the service failed recently,
 * and nodes with a condition, gain no tasks.
 */
export function rebalance(input: {
  readonly group: Group;
  /** All of the service's tasks that have a node. Only running tasks are moved. */
  readonly tasks: readonly Task[];
  readonly hosts: Iterable<Host>;
  readonly failures: ReadonlyMap<NodeId, number>;
}): readonly Move[] {
  const { group, tasks, failures } = input;
  const counts = new Map<NodeId, number>();
  for (const { nodeId } of tasks) if (nodeId !== undefined) addToCount(counts, nodeId, 1);
  const requirements = buildRequirements(group, { liveOn: (id) => counts.get(id) ?? 0 });
  const hostBins = [...filterEligibleHosts(requirements, input.hosts)]
    .sort(byLoad)
    .map((host, rank) => toNodeCapacityBin(host, { ask: requirements, rank, failures }));
  const tree = buildTree(getSpreadLabels(group.spec.Placement?.Preferences ?? []), hostBins, 0);
  const targets = distributeEvenly(tree, tree.count);
  const changes = hostBins.map((place) => ({ place, by: (targets.get(place) ?? 0) - place.count }));
  const sources = changes.filter(({ by }) => by < 0).sort((left, right) => right.place.count - left.place.count);
  const gainingHosts = changes.filter(({ by }) => by > 0).sort((left, right) => left.place.count - right.place.count);
  const byNode = Map.groupBy(tasks, ({ nodeId }) => nodeId);
  const tasksToMove = sources.flatMap(({ place, by }) =>
    sortNewestFirst(byNode.get(place.host.node.id) ?? []).slice(0, -by),
  );
  const destinations = gainingHosts.flatMap(({ place, by }) => Array.from({ length: by }, () => place.host.node.id));
  return tasksToMove.flatMap((task, index) => {
    const [from, to] = [task.nodeId, destinations[index]];
    return from === undefined || to === undefined ? [] : [{ task, from, to }];
  });
}

interface HostBin extends Bin {
  readonly host: Host;
}

function* filterEligibleHosts(requirements: Requirements, hosts: Iterable<Host>): Generator<Host> {
  const staticFilters = getActiveFilters(requirements).filter((filter) => !filter.dependsOnLoad);
  for (const host of hosts) if (findRejectingFilter(staticFilters, requirements, host) === undefined) yield host;
}

/**
 * Orders hosts by total task count, then by ID. The scheduler uses the same order for nodes that run the same number of
 * the service's tasks.
 */
function byLoad(left: Host, right: Host): number {
  return left.load.wanted - right.load.wanted || (left.node.id < right.node.id ? -1 : 1);
}

function toNodeCapacityBin(
  host: Host,
  { ask: requirements, rank, failures }: { ask: Requirements; rank: number; failures: ReadonlyMap<NodeId, number> },
): HostBin {
  const count = requirements.ofService(host.node.id);
  const capacity = getRemainingCapacity(requirements, host);
  const isFaulty = failures.has(host.node.id) || getConditions(host.node).length > 0;
  return {
    host,
    count,
    cap: Math.max(0, count + (isFaulty ? Math.min(0, capacity) : capacity)),
    rank,
    bins: [],
  };
}

function buildTree(labels: readonly string[], hostBins: readonly HostBin[], rank: number): Bin {
  const [label, ...rest] = labels;
  if (label === undefined) return buildGroup(hostBins, rank);
  const read = getAttributeReader(label);
  const binsByLabelValue = Map.groupBy(hostBins, ({ host }) => read?.(host.node) ?? "");
  const values = [...binsByLabelValue].sort(([left], [right]) => (left < right ? -1 : 1));
  return buildGroup(
    values.map(([, members], index) => buildTree(rest, members, index)),
    rank,
  );
}

function sortNewestFirst(tasks: readonly Task[]): readonly Task[] {
  const running = tasks.filter((task) => task.status.state === "running");
  return running.sort((left, right) => right.meta.createdAt - left.meta.createdAt || (left.id < right.id ? 1 : -1));
}
