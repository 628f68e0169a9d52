import { getErrorMessage } from "../../base/error.ts";
import type { View } from "../../model/cluster/view.ts";
import { getHostname } from "../../model/node/description.ts";
import type { NodePlacementResult } from "../../model/node/fit.ts";
import { isImmediateDrain, type Node } from "../../model/node/node.ts";
import { getRequestedService, getServingService, isReplica } from "../../model/release/hold.ts";
import { describeShortage } from "../../model/service/availability.ts";
import { type ConfiguredService, getMode, type Service } from "../../model/service/service.ts";
import type { NodeId } from "../../model/shared/id.ts";
import { isAssigned, isLive, isRunning, type Task } from "../../model/task/task.ts";
import { explainWithdrawal, isWithdrawn } from "../../model/task/withdrawal.ts";
import { getRejectionReasons, type Requirements, type Tolerance } from "../../scheduler/filter.ts";
import { Host } from "../../scheduler/host.ts";
import { findTolerance } from "../../scheduler/last-resort.ts";
import { buildRequirements } from "../../scheduler/place.ts";
import { staysDuringDrain } from "../volume/move-checks.ts";
import { overlapsOnMove } from "../volume/single-writer.ts";
import { findSchemaViolation } from "./fault/node-schema.ts";
import { ClusterIndex } from "./index/cluster-index.ts";
import type { CapacityReservation } from "./index/reserved-capacity.ts";
import { isPlacedAlone } from "./index/waiting-group.ts";
import { listFailoverReservations } from "./place/failover-capacity.ts";
import {
  describeVolumeNode,
  getSlotsAwaitingVolumeNode,
  getVolumeWaitReasons,
  isPinnedByVolumes,
} from "./place/volume-affinity.ts";
import { getQuarantineReason } from "./quarantine/reason.ts";
import { buildGroup } from "./reconcile/rebalance.ts";

/**
 * Lists, for every node, the reasons why the node cannot run the service's next task (or its pending replacement task).
 * This function is slow, because it recomputes the load of every node. It runs only on user request and never in a
 * planning cycle.
 */
export function explainService(
  view: View,
  service: Service,
  { ignoresVolumes = false }: { readonly ignoresVolumes?: boolean } = {},
): readonly NodePlacementResult[] {
  const quarantineReasons = [...view.tasksOfService(service.id)].map((task) => getQuarantineReason(task.status?.error));
  const quarantine = quarantineReasons.find((reason) => reason !== undefined);
  let evaluate: ((node: Node) => NodePlacementResult) | undefined;
  return [...view.nodes()].map((node) => {
    const reject = (reason: string): NodePlacementResult => {
      return { nodeId: node.id, hostname: getHostname(node), tasks: 0, reasons: [reason] };
    };
    const cause = quarantine ?? getQuarantineReason(node.status?.message);
    if (cause !== undefined) return reject(cause);
    try {
      evaluate ??= createNodeEvaluator(view, service, ignoresVolumes);
      return evaluate(node);
    } catch (error) {
      // The planner would fail on this node too, so report the error as the reason.
      return reject(`failed to evaluate the node: ${findSchemaViolation(node) ?? getErrorMessage(error)}`);
    }
  });
}

/**
 * Returns a function that lists the reasons why the scheduler would reject a node for the next task. Volumes are not
 * taken into account. Without a tolerance, a node is rejected if it is only a last resort.
 */
export function createPlacementCheck(
  view: View,
  service: Service,
  holds: readonly CapacityReservation[] = [],
  tolerance: Tolerance = "none",
): (node: Node) => readonly string[] {
  const { requirements, clusterIndex } = getNextTaskRequirements(view, getServingService(service), tolerance);
  clusterIndex.reservedCapacity.set(holds);
  return (node) => getRejectionReasons(requirements, clusterIndex.fleet.get(node.id) ?? new Host(node));
}

/** Describes why the scheduler would not start the service's task on a node that receives its data. */
export function findPlacementProblem(view: View, service: Service, nodeId: NodeId): string | undefined {
  const node = view.node(nodeId);
  if (node === undefined) return undefined;
  const reasons = createPlacementCheck(view, service, [], "all")(node);
  if (reasons.length === 0) return undefined;
  const hostname = getHostname(node);
  return `the task cannot run on ${hostname}: ${reasons.join("; ")} (to list the tasks there, run "skein node ps ${hostname}")`;
}

function getNextTaskRequirements(view: View, service: ConfiguredService, tolerance: Tolerance = "none") {
  const clusterIndex = new ClusterIndex(view);
  const serviceLoad = clusterIndex.serviceLoad(view, service.id);
  const pendingSuccessor = [...view.tasksOfService(service.id)].find((task) => isPlacedAlone(task));
  const predecessor = pendingSuccessor === undefined ? undefined : clusterIndex.predecessorOf(pendingSuccessor);
  const requirements = buildRequirements(
    {
      ...buildGroup(service, { view, clusterIndex }),
      tolerance,
      ...(predecessor === undefined ? {} : { predecessor }),
    },
    serviceLoad,
  );
  return { requirements, clusterIndex, serviceLoad };
}

function createNodeEvaluator(
  view: View,
  service: Service,
  ignoresVolumes: boolean,
): (node: Node) => NodePlacementResult {
  // During a held update, only a release task or a canary task gets the new spec.
  const waiting = [...view.tasksOfService(service.id)].filter((task) => isLive(task) && !isAssigned(task));
  const isNewSpec = waiting.length > 0 && !waiting.some(isReplica);
  const next = isNewSpec ? getRequestedService(service) : getServingService(service);
  const { requirements: strict, clusterIndex, serviceLoad } = getNextTaskRequirements(view, next);
  const { kind } = getMode(service.spec.Mode);
  const isGlobal = kind === "global" || kind === "global-job";
  const waitingSlotsByNode = ignoresVolumes ? new Map<NodeId, number[]>() : getSlotsAwaitingVolumeNode(service, view);
  const unlocatedVolumeReasons = ignoresVolumes ? [] : getVolumeWaitReasons(service, view);
  const pinned = ignoresVolumes ? undefined : findPinnedReplica(view, service);
  const withdrawals = ignoresVolumes ? [] : waiting.filter(isWithdrawn).map(({ withdrawal }) => withdrawal);
  const holds = isGlobal || waiting.some(({ nodeId }) => nodeId !== undefined) ? [] : listFailoverReservations(view);
  clusterIndex.reservedCapacity.set(holds.filter(({ serviceId }) => serviceId !== service.id));
  const isPreassigned = isGlobal || (!ignoresVolumes && waiting.some(({ nodeId }) => nodeId !== undefined));
  const tolerance = isPreassigned ? "all" : findTolerance(strict, clusterIndex.fleet, waiting);
  const requirements: Requirements = { ...strict, tolerance };
  return (node) => {
    const tasks = serviceLoad.liveOn(node.id);
    const host = clusterIndex.fleet.get(node.id) ?? new Host(node);
    const slotsOnOtherNodes = [...waitingSlotsByNode].filter(([volumeNodeId]) => volumeNodeId !== node.id);
    const rejections = getRejectionReasons(requirements, host);
    const isReserved =
      rejections.length > 0 &&
      clusterIndex.reservedCapacity.ignore(() => getRejectionReasons(requirements, host)).length === 0;
    const reasons = [
      ...rejections,
      ...(isReserved ? ["capacity is reserved for the failover of a service whose node is down"] : []),
      ...unlocatedVolumeReasons,
      ...withdrawals
        .filter(({ nodeId }) => nodeId === node.id)
        .map((each) => explainWithdrawal(each, getHostname(node))),
      ...slotsOnOtherNodes.map(([volumeNodeId, slots]) => describeVolumeNode(slots, view.node(volumeNodeId))),
    ];
    // Mention that this node holds the volume data only if the node cannot run the task for some other reason.
    const slots = waitingSlotsByNode.get(node.id);
    if (slots !== undefined && reasons.length > 0) reasons.push(describeVolumeNode(slots, node));
    if (reasons.length === 0 && pinned?.nodeId !== undefined && pinned.nodeId !== node.id)
      reasons.push(describeVolumeNode([pinned.slot], view.node(pinned.nodeId)));
    const hostname = node.description?.hostname ?? "";
    const globalTaskReasons = isGlobal && tasks > 0 ? ["already runs a task of this global service"] : [];
    const runningTasks = [...view.tasksOfNode(node.id)].filter(
      (task) => task.serviceId === service.id && isRunning(task) && task.away === undefined,
    );
    return {
      nodeId: node.id,
      hostname,
      tasks,
      reasons: [...globalTaskReasons, ...reasons, ...explainPendingDrain(view, service, node, runningTasks)],
    };
  };
}

/** Returns the service's only task, if its successor needs the same node. */
function findPinnedReplica(view: View, service: Service): Task | undefined {
  const [only, other] = [...view.tasksOfService(service.id)].filter(isLive);
  return only !== undefined && other === undefined && isPinnedByVolumes(view, only, service) ? only : undefined;
}

/** Explains why the service's tasks are still running on a drained node. */
function explainPendingDrain(view: View, service: Service, node: Node, running: readonly Task[]): readonly string[] {
  const { move } = service;
  const isGradualDrain = node.spec.Availability === "drain" && node.status.state !== "down" && !isImmediateDrain(node);
  if (!isGradualDrain || running.length === 0) return [];
  const subject = running.length === 1 ? "the task keeps running" : `${running.length} tasks keep running`;
  if (running.some((task) => staysDuringDrain(view, service, task, node))) {
    const failure =
      move?.state === "failed" && move.from === node.id ? ` (the last attempt failed: ${move.error})` : "";
    return [`${subject} until the volumes have been moved${failure}`];
  }
  if (overlapsOnMove(view, getServingService(service))) return [`${subject} until replacement tasks are running`];
  const shortage = describeShortage(view, service, 1);
  return shortage === undefined ? [] : [`${subject}, because ${shortage}`];
}
