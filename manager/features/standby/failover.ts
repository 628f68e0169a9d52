import type { Instant } from "../../../base/clock.ts";
import { omit } from "../../../base/collections.ts";
import { formatWaitTime } from "../../../base/duration.ts";
import type { CommandResult } from "../../../model/cluster/command.ts";
import type { View } from "../../../model/cluster/view.ts";
import { volumeId } from "../../../model/cluster/volume.ts";
import { stackLabel } from "../../../model/labels/affinity.ts";
import { describeConflict, findBlocker } from "../../../model/operation/overlap.ts";
import { getServingService } from "../../../model/release/hold.ts";
import type { Service } from "../../../model/service/service.ts";
import type { NodeId, ServiceId } from "../../../model/shared/id.ts";
import { getReservation, getStandbyState, isChosenCopy } from "../../../model/volume/copy-state.ts";
import { getDecisionTime } from "../../../model/volume/mark.ts";
import { getKeptVolumeName } from "../../../model/volume/move-protocol.ts";
import type { Failover, Standby } from "../../../model/volume/standby.ts";
import { type FailoverSwitch, findSwitch, isFailoverInPlace, listFailovers } from "../../../model/volume/switch.ts";
import { done, requireRow } from "../../control/check.ts";
import type { Context } from "../../control/context.ts";
import { abandonReleaseTasks } from "../../operations/recovery.ts";
import { findTasksUsingVolumes, hasReplicaStopped, isNodeLost } from "../../operations/replica.ts";
import { listReplicasOnCopy } from "../../operations/shared-copies.ts";
import {
  beginSwitch,
  commitSwitch,
  endSwitch,
  stopForSwitch,
  switchVolumes,
  undoSwitch,
} from "../../operations/volume-switch.ts";
import { findPlacementProblem } from "../../plan/explain.ts";
import type { Draft } from "../../store/draft.ts";
import { findTargetProblem } from "../../volume/move-checks.ts";
import { formatAbandonFilesHint, listStrandedFiles } from "../../volume/recovery.ts";
import { listHoldingMounts } from "../../volume/replicas.ts";
import { findSharingProblem } from "../../volume/sharing-services.ts";
import { isSidecar, listSidecarTasks } from "../../volume/sidecars.ts";
import { getSlotVolumes, locateSlotData } from "../../volume/slot-data.ts";
import { applyStandbyEvent } from "../../volume/standby-transitions.ts";
import { applyCopyEvent } from "../../volume/transitions.ts";
import {
  createFailoverError,
  type FailoverPlan,
  findSource,
  findStandbyNodeProblem,
  getNodeName,
  hasSameVolumes,
  isSourceLost,
  requireFailoverCopy,
  type Source,
} from "./replica.ts";

/*
 * A failover without the source has three steps. The first entry reserves the volume names and locks the slot. The
 * standby's node then installs its copy. The second entry switches the replica, and abandons the source.
 *
 * A selected copy may replace available data, so the node installs it only after the task has stopped. If that data is
 * on the copy's own node, nothing is reserved, and the slot stays locked until the switch is committed or undone.
 */

export interface StartFailover {
  readonly kind: "startFailover";
  readonly id: ServiceId;
  readonly slot: number;
  /** The copy whose age the user has accepted. */
  readonly standbyId: string;
  /** See `Failover`. */
  readonly replacesData?: boolean;
}

export interface EndFailover {
  readonly kind: "endFailover";
  readonly standbyId: string;
  /** `capturedAt` is the time of the copy that the node has installed. */
  readonly outcome: Pick<Failover, "capturedAt" | "keptVolumes"> | { readonly error: string };
}

export function startFailover(draft: Draft, command: StartFailover, { now }: Context): CommandResult {
  const service = requireRow(draft, "service", command.id);
  const plan = requireFailoverCopy(draft, service, command.slot, command.replacesData ? command.standbyId : undefined);
  const { source, standby, replacesData } = plan;
  const problem =
    standby.id === command.standbyId
      ? findStartProblem(draft, service, plan)
      : "another standby copy would now be used: check its age, and retry";
  if (problem !== undefined) throw createFailoverError(service, problem);
  const { slot, from } = source;
  const { id, to, capturedAt } = standby;
  const subject = { ...source, id, serviceId: service.id, to, startedAt: now, ...(replacesData && { replacesData }) };
  const failover = { ...subject, source: "standby", phase: "switching", capturedAt } as const;
  draft.put("service", omit(service, ["failover"]));
  abandonReleaseTasks(draft, { service: getServingService(service), slot }, now);
  beginSwitch(draft, failover);
  stopForSwitch(draft, failover, { reason: "a failover" });
  if (from === to && locateSlotData(draft, service, slot) === to) {
    // A chosen copy keeps the replica on its node after a failure, even if the node has last reported the copy as absent.
    const volumes = source.volumes.filter((name) => draft.volume(volumeId(to, name))?.content === "data");
    switchVolumes(draft, { ...failover, volumes }, now);
  }
  const stack = service.spec.Labels[stackLabel];
  const owner = { serviceId: service.id, slot, ...(stack !== undefined && { stack }) };
  applyStandbyEvent(draft, { ...standby, ...owner }, { kind: "install" }, now);
  return { warnings: [] };
}

export function findStartProblem(view: View, service: Service, plan: FailoverPlan): string | undefined {
  const { source, standby, replacesData } = plan;
  const blocker = findBlocker(view, service, { kind: "recover", slot: source.slot });
  if (blocker !== undefined) return describeConflict(blocker);
  if (listFailovers(view).some(({ serviceId }) => serviceId === service.id))
    return "another failover of the service is in progress: wait for it";
  if (!replacesData && !isSourceLost(view, source))
    return `node ${getNodeName(view, source.from)} is available again: retry`;
  const isInPlace = source.from === standby.to;
  const problem =
    (replacesData && findReplacementProblem(view, service, source, standby.to)) ??
    (isInPlace ? undefined : findStandbyNodeProblem(view, service, source, standby.to));
  if (problem !== undefined) return problem;
  const names = listHoldingMounts(view, service, source.slot, source.from).map(({ name }) => name);
  const files = listStrandedFiles(view, names, { from: source.from, to: standby.to });
  if (files.length > 0)
    return `the task would still wait for its files: first ${formatAbandonFilesHint(files, getNodeName(view, source.from))}`;
  if (getStandbyState(standby) === "installing") return "the previous failover is still being undone: retry later";
  // The next task takes over the resources of a task on the same node.
  const hasTask = isInPlace && findTasksUsingVolumes(view, standby.to, source.volumes).length > 0;
  return hasTask ? undefined : findPlacementProblem(view, service, standby.to);
}

/** Returns the reason why a selected copy must not replace the source's data. */
function findReplacementProblem(view: View, service: Service, source: Source, to: NodeId): string | undefined {
  const { slot, from, volumes } = source;
  if (isNodeLost(view, to)) return `node ${getNodeName(view, to)} is down`;
  if (isNodeLost(view, from)) return undefined;
  const subject = `volume ${volumes.join(", ")} on ${getNodeName(view, from)}`;
  const copies = volumes.flatMap((name) => view.volume(volumeId(from, name)) ?? []);
  if (copies.some((copy) => getReservation(copy) !== undefined)) return `${subject} is reserved by a move: retry later`;
  const replicas = copies.flatMap((copy) => listReplicasOnCopy(view, copy));
  if (replicas.some((other) => other.service.id === service.id && other.slot !== slot))
    return `${subject} has the data of another replica: move that replica first`;
  const hasOtherUser = (name: string): boolean =>
    findTasksUsingVolumes(view, from, [name]).some(
      (task) => task.serviceId !== service.id && !isSidecar(view, service, task, name),
    );
  if (volumes.some(hasOtherUser))
    return `${subject} is also used by another service: find it with "skein volume ls", and stop it first`;
  return from === to ? undefined : findSharingProblem(view, service, { ...source, to });
}

/** Whether a task can still use the data that a selected copy replaces. */
export function isStopping(view: View, standby: Standby, { slot, from, replacesData }: FailoverSwitch): boolean {
  const service = view.service(standby.serviceId);
  if (replacesData !== true || service === undefined || isNodeLost(view, from)) return false;
  if (listSidecarTasks(view, service, from, standby.volumes).length > 0) return true;
  return !hasReplicaStopped(view, { service: getServingService(service), slot }, from);
}

/** Leaves a database time to shut down, but a task that never stops must not keep the slot locked. */
const stopTimeoutMs = 10 * 60_000;

/** Returns the failover that is installing this copy. */
export function findRunningFailover(view: View, { id }: Standby): FailoverSwitch | undefined {
  return listFailovers(view).find((failover) => failover.id === id);
}

/** Returns the reason why a running failover must not be committed. */
export function findFailoverProblem(
  view: View,
  standby: Standby,
  failover: FailoverSwitch,
  now: Instant,
): string | undefined {
  const { slot, from, to, replacesData } = failover;
  const service = view.service(standby.serviceId);
  if (service === undefined || service.removedAt !== undefined) return "the service was removed";
  if (isNodeLost(view, to)) return `node ${getNodeName(view, to)} is down`;
  if (isStopping(view, standby, failover) && now - failover.startedAt >= stopTimeoutMs)
    return `the task on ${getNodeName(view, from)} did not stop within ${formatWaitTime(stopTimeoutMs)}`;
  // During a switch in place, the node may report the volumes as deleted or empty.
  const source =
    from === to ? { slot, from, volumes: getSlotVolumes(view, service, slot, to) } : findSource(view, service, slot);
  if (source?.from !== from || !hasSameVolumes(source, standby)) return "the replica's volumes have changed";
  const problem = replacesData && findReplacementProblem(view, service, source, to);
  if (problem !== undefined || from === to) return problem;
  // After a leader change, the state of a node is unknown until the node connects or times out.
  if (!replacesData && !isSourceLost(view, source) && view.node(from)?.status.state === "ready")
    return `node ${getNodeName(view, from)} is available again, so the replica keeps its data there`;
  return findTargetProblem(view, service, { ...source, to }, standby.id);
}

export function endFailover(draft: Draft, { standbyId, outcome }: EndFailover, { now }: Context): CommandResult {
  const standby = draft.standby(standbyId);
  const failover = standby && findRunningFailover(draft, standby);
  if (standby === undefined || failover === undefined) return done;
  const error = "error" in outcome ? outcome.error : findFailoverProblem(draft, standby, failover, now);
  if (error !== undefined) undoSwitch(draft, failover);
  else {
    commitSwitch(draft, failover, now);
    applyStandbyEvent(draft, standby, { kind: "commit" }, now);
  }
  const subject = { ...omit(failover, ["id", "source", "phase", "serviceId", "volumes"]), standbyId, endedAt: now };
  const result: Failover =
    error === undefined ? { ...subject, ...outcome, state: "completed" } : { ...subject, state: "failed", error };
  const service = draft.service(failover.serviceId);
  if (service !== undefined) draft.put("service", { ...service, failover: result });
  return done;
}

/**
 * Records that the node has undone a failed failover. The cleanup of moves then releases the reserved names. If the
 * node could not take the files back, they stay in the service's volumes as an old copy.
 */
export function noteRevert(draft: Draft, standby: Standby, hasCopy: boolean, { now }: Context): void {
  const isInPlace = isFailoverInPlace(findSwitch(draft, standby.id));
  endSwitch(draft, standby.id);
  applyStandbyEvent(draft, standby, { kind: "reverted", hasCopy }, now);
  const { id, to, volumes } = standby;
  if (to === undefined) return;
  for (const copy of volumes.flatMap((name) => draft.volume(volumeId(to, name)) ?? [])) {
    if (isInPlace && isChosenCopy(copy)) {
      if (hasCopy) applyCopyEvent(draft, copy, { kind: "revert", decidedAt: getDecisionTime([copy], now) });
      else if (draft.volume(volumeId(to, getKeptVolumeName(copy.name, id)))?.content === "data")
        applyCopyEvent(draft, copy, { kind: "fail-revert" });
    } else if (!hasCopy && getReservation(copy)?.by === id && copy.content !== "empty")
      applyCopyEvent(draft, copy, { kind: "keep-installed" });
  }
}
