import { assertPresent } from "../../base/assert.ts";
import type { Instant } from "../../base/clock.ts";
import { addToCount } from "../../base/collections.ts";
import type { View } from "../../model/cluster/view.ts";
import { volumeId } from "../../model/cluster/volume.ts";
import { getServiceSettings } from "../../model/labels/settings.ts";
import type { Node } from "../../model/node/node.ts";
import type { OutageCause, ServiceOutage } from "../../model/node/outage.ts";
import { getServingService, isReplica } from "../../model/release/hold.ts";
import { describeShortage } from "../../model/service/availability.ts";
import { getMode, type Service, type SharedSpec } from "../../model/service/service.ts";
import { asId, type Id, type NodeId } from "../../model/shared/id.ts";
import { times } from "../../model/shared/limit.ts";
import { isAssigned, isAvailable, isLive, type Task } from "../../model/task/task.ts";
import { movesVolumesOnDrain } from "../../model/volume/move-labels.ts";
import { createDraft, type Draft } from "../store/draft.ts";
import type { IndexedView } from "../store/reads.ts";
import { listHoldingMounts, pinsReplicas } from "../volume/replicas.ts";
import { listSidecarTasks } from "../volume/sidecars.ts";
import { chooseMoveTarget } from "./drain-moves.ts";
import { findFaultyRows } from "./fault/faulty-rows.ts";
import { plan } from "./plan.ts";
import { Quarantine } from "./quarantine/quarantine.ts";

/** The maximum number of simulated planning cycles. Each cycle processes thousands of tasks. */
const maxCycles = 20;

/** A feature's part in the predictions of `skein node outage`. */
export interface OutageHooks {
  /** Returns notes about a replica that would lose its node. `view` is the state after the other tasks have moved. */
  readonly explainOutage?: (view: View, replica: ReplicaOnNode, now: Instant) => readonly string[];
}

export interface ReplicaOnNode {
  readonly service: Service;
  readonly slot: number;
  readonly nodeId: NodeId;
}

interface OutageContext {
  readonly now: Instant;
  readonly features: readonly OutageHooks[];
}

/**
 * Predicts where a node's tasks would be rescheduled if the node failed or were drained. This function runs the planner
 * in a transaction, and then discards the transaction. Like `explainService`, it runs only on user request.
 */
export function simulateOutage(
  view: IndexedView,
  nodeId: NodeId,
  { now, features }: OutageContext,
  cause: OutageCause = "failure",
): readonly ServiceOutage[] {
  const lost = view.tasksOfNode(nodeId).filter((task) => isActiveReplica(task, view));
  if (lost.length === 0) return [];
  const after = planWithoutNode(view, withOutage(assertPresent(view.node(nodeId), "the node"), cause, now), now);
  const outages = [...Map.groupBy(lost, ({ serviceId }) => serviceId)].map(([serviceId, tasks]): ServiceOutage => {
    const service = assertPresent(view.service(serviceId), "the task's service");
    const { spec } = getServingService(service);
    const outage = { serviceId, tasks: tasks.length, moves: new Map<NodeId, number>() };
    if (getMode(spec.Mode).kind.startsWith("global"))
      return { ...outage, reasons: ["global tasks are not rescheduled"] };
    const reasons = new Set<string>();
    // The simulated drain is immediate, but a real drain would leave a replica with data running.
    const isGuarded = cause === "drain" && pinsReplicas(view, service) && !movesVolumesOnDrain(spec);
    const shortage = isGuarded ? describeShortage(view, service, tasks.filter(isAvailable).length) : undefined;
    if (shortage !== undefined && tasks.some(isAvailable))
      return { ...outage, reasons: [`the drain would wait, because ${shortage}`] };
    if (cause === "drain" && movesVolumesOnDrain(spec) && pinsReplicas(view, service)) {
      for (const { slot } of tasks) {
        const file = listHoldingMounts(view, service, slot, nodeId).find(
          ({ name }) => view.volume(volumeId(nodeId, name))?.isFile,
        );
        const target = chooseMoveTarget(view, service, { slot, from: nodeId });
        if (file !== undefined) reasons.add(`a move cannot copy the single file ${file.name}; mount its directory`);
        else if ("error" in target) reasons.add(target.error);
        else addToCount(outage.moves, target.nodeId, 1);
      }
      return { ...outage, reasons: [...reasons] };
    }
    for (const replacement of findReplacements(tasks, after)) {
      if (replacement === undefined) reasons.add(explainNoReplacement(spec, cause));
      else if (replacement.nodeId === undefined || !isAssigned(replacement))
        reasons.add(replacement.status.error ?? "not scheduled yet");
      else addToCount(outage.moves, replacement.nodeId, 1);
    }
    const notes = tasks.flatMap(({ slot }) =>
      features.flatMap(({ explainOutage }) => explainOutage?.(after, { service, slot, nodeId }, now) ?? []),
    );
    for (const note of notes) reasons.add(note);
    return { ...outage, reasons: [...reasons] };
  });
  return cause === "drain" ? outages.map((outage) => followMove(view, nodeId, outage, outages)) : outages;
}

/** A sidecar waits for the drained node in the simulation, but a real move takes it along. */
function followMove(view: View, nodeId: NodeId, own: ServiceOutage, all: readonly ServiceOutage[]): ServiceOutage {
  if (own.moves.size > 0) return own;
  for (const { serviceId, moves } of all) {
    const [owner, [target]] = [view.service(serviceId), moves.keys()];
    if (owner === undefined || target === undefined || !movesVolumesOnDrain(owner.spec)) continue;
    const names = [...view.replicasOf(serviceId)].flatMap((replica) =>
      replica.nodeId === nodeId ? replica.mounts.map(({ name }) => name) : [],
    );
    if (listSidecarTasks(view, owner, nodeId, names).some((task) => task.serviceId === own.serviceId))
      return { ...own, moves: new Map([[target, own.tasks]]), reasons: [] };
  }
  return own;
}

/**
 * Whether the task is a replica that would be lost with its node. Replacement tasks that have not started yet and
 * standalone containers are excluded.
 */
function isActiveReplica(task: Task, view: IndexedView): boolean {
  if (!isLive(task) || !isAssigned(task) || task.desiredState === "ready" || !isReplica(task)) return false;
  const service = view.service(task.serviceId);
  return service !== undefined && service.removedAt === undefined && service.attachedTo === undefined;
}

function withOutage(node: Node, cause: OutageCause, now: Instant): Node {
  // Simulate a downtime of just under a day. A full day would also orphan the tasks that are configured to wait for the
  // node.
  if (cause === "failure")
    return { ...node, status: { ...node.status, state: "down", downSince: now - times.orphanMs + 1 } };
  // Simulate an immediate drain. An immediate drain needs the same capacity as a gradual drain, but can be computed in
  // a single plan.
  return {
    ...node,
    spec: { ...node.spec, Availability: "drain", Labels: { ...node.spec.Labels, "skein.drain": "now" } },
  };
}

/** Returns the state as it would be after all services have left the node. */
function planWithoutNode(view: IndexedView, node: Node, now: Instant): Draft {
  const quarantine = new Quarantine();
  for (;;) {
    const draft = createDraft(view);
    draft.put("node", node);
    const maskedDraft = quarantine.mask(draft);
    try {
      planUntilConverged(maskedDraft, now);
      return draft;
    } catch (error) {
      if (quarantine.add(findFaultyRows(error, maskedDraft).faultyRows, view, now) === undefined) throw error;
    }
  }
}

function planUntilConverged(draft: Draft, now: Instant): void {
  let nextIdNumber = 0;
  const mint = <Kind extends string>(): Id<Kind> => {
    nextIdNumber += 1;
    return asId(`outage${nextIdNumber}`);
  };
  for (let cycle = 0; cycle < maxCycles; cycle += 1) {
    if (plan(draft, { now, mint, dirty: "everything" }).wakeAt > now) return;
  }
}

/** Returns each lost task's replacement in the same slot, if any. */
function findReplacements(lost: readonly Task[], after: IndexedView): readonly (Task | undefined)[] {
  const lostIds = new Set(lost.map(({ id }) => id));
  const serviceTasks = lost.slice(0, 1).flatMap(({ serviceId }) => after.tasksOfService(serviceId));
  const replacements = new Map(
    serviceTasks.filter((task) => isLive(task) && !lostIds.has(task.id)).map((task) => [task.slot, task]),
  );
  return lost.map(({ slot }) => replacements.get(slot));
}

function explainNoReplacement(spec: SharedSpec, cause: OutageCause): string {
  const { onLost } = getServiceSettings(spec);
  return cause === "drain" || onLost.kind === "replace"
    ? "no replacement task would be started"
    : `the task waits for the node to return (label skein.on-lost=${onLost.kind})`;
}
