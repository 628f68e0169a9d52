import { backoffDelay } from "../../base/backoff.ts";
import { type Instant, never } from "../../base/clock.ts";
import type { View } from "../../model/cluster/view.ts";
import { volumeId } from "../../model/cluster/volume.ts";
import { getHostname } from "../../model/node/description.ts";
import type { Node } from "../../model/node/node.ts";
import type { Service } from "../../model/service/service.ts";
import type { NodeId } from "../../model/shared/id.ts";
import { isLive } from "../../model/task/task.ts";
import type { VolumeMove } from "../../model/volume/move.ts";
import { listCompleteStandbys } from "../../model/volume/standby.ts";
import { findServiceProblem, findSourceProblem, findTargetProblem } from "../volume/move-checks.ts";
import { pinsReplicas } from "../volume/replicas.ts";
import { findSharingProblem } from "../volume/sharing-services.ts";
import { getSlotVolumes, listVolumeSlots, locateSlotData } from "../volume/slot-data.ts";
import { createPlacementCheck } from "./explain.ts";

/* Decides which volumes to move off a drained node, and selects the destination node. */

export interface DrainedSlot {
  readonly slot: number;
  readonly from: NodeId;
}

/** Returns the service's first slot whose volume data is on a node that is drained but still running. */
export function findDrainedSlot(view: View, service: Service): DrainedSlot | undefined {
  if (!pinsReplicas(view, service)) return undefined;
  for (const slot of listVolumeSlots(view, service)) {
    const from = locateSlotData(view, service, slot);
    const node = from === undefined ? undefined : view.node(from);
    if (node?.spec.Availability === "drain" && node.status.state === "ready") return { slot, from: node.id };
  }
  return undefined;
}

/**
 * The backoff between attempts to move a volume. The maximum is high, because an attempt that fails after stopping the
 * task causes downtime.
 */
const retryMs = { first: 15_000, max: 3_600_000 } as const;

/** Returns the number and the earliest start time of the next attempt to move the slot. */
export function getNextAttempt(
  view: View,
  last: VolumeMove | undefined,
  { slot, from }: DrainedSlot,
): { readonly attempt: number; readonly at: Instant } {
  const isRetry = last?.state === "failed" && last.to !== undefined && last.slot === slot && last.from === from;
  if (!isRetry) return { attempt: 1, at: 0 };
  const { drainAttempt = 1, endedAt = 0, keptVolumes = [] } = last;
  // Each further attempt could damage the data again, and would leave one more copy on the disk.
  if (keptVolumes.some((name) => view.volume(volumeId(from, name)) !== undefined))
    return { attempt: drainAttempt + 1, at: never };
  return { attempt: drainAttempt + 1, at: endedAt + backoffDelay(retryMs, drainAttempt - 1) };
}

/**
 * Selects the destination node for a volume move. This is the node with the standby copy, or else the eligible node
 * with the fewest tasks of this service. Ties are broken by total task count.
 * Each retry uses the next eligible node, because a lack of disk space can be detected
 * only by attempting the move.
 */
export function chooseMoveTarget(
  view: View,
  service: Service,
  { slot, from, attempt = 1 }: DrainedSlot & { readonly attempt?: number },
  isSupported: (node: NodeId) => boolean = () => true,
): { readonly nodeId: NodeId } | { readonly error: string } {
  const source = { slot, from, volumes: getSlotVolumes(view, service, slot, from) };
  const problem = findServiceProblem(service) ?? findSourceProblem(view, service, source);
  if (problem !== undefined) return { error: problem };
  const check = createPlacementCheck(view, service);
  const findObstacle = (node: Node): string | undefined =>
    findTargetProblem(view, service, { ...source, to: node.id }) ??
    findSharingProblem(view, service, { ...source, to: node.id }) ??
    check(node).map((reason) => `${getHostname(node)}: ${reason}`)[0] ??
    (isSupported(node.id) ? undefined : `node ${getHostname(node)} is not connected`);
  const nodes = [...view.nodes()].filter(({ id }) => id !== from).sort((left, right) => (left.id < right.id ? -1 : 1));
  const obstacles = nodes.map(findObstacle);
  const standbys = listCompleteStandbys(view, service.id, slot);
  const hasCopy = (id: NodeId): boolean => standbys.some(({ to }) => to === id);
  const candidates = nodes
    .filter((_, index) => obstacles[index] === undefined)
    .map(({ id }) => {
      const tasks = [...view.tasksOfNode(id)].filter(isLive);
      return { id, all: tasks.length, own: tasks.filter(({ serviceId }) => serviceId === service.id).length };
    })
    .sort(
      (left, right) =>
        Number(hasCopy(right.id)) - Number(hasCopy(left.id)) || left.own - right.own || left.all - right.all,
    );
  // The standby's node also gets the second attempt. The first may have been any earlier move, even to another node.
  const skipped = Math.max(0, attempt - (candidates.some(({ id }) => hasCopy(id)) ? 2 : 1));
  const selectedNode = candidates[skipped % Math.max(1, candidates.length)];
  if (selectedNode !== undefined) return { nodeId: selectedNode.id };
  return { error: ["no node can receive the volumes", ...[...new Set(obstacles)].slice(0, 3)].join("; ") };
}
