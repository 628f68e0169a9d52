import { omit } from "../../../base/collections.ts";
import type { ServiceId } from "../../../base/id.ts";
import type { CommandResult } from "../../../model/cluster/command.ts";
import type { View } from "../../../model/cluster/view.ts";
import { volumeId } from "../../../model/cluster/volume.ts";
import { describeConflict, findBlocker } from "../../../model/operation/overlap.ts";
import { getServingService } from "../../../model/release/hold.ts";
import type { Service } from "../../../model/service/service.ts";
import { getReservation } from "../../../model/volume/copy-state.ts";
import type { CompleteStandby, Failover, Standby } from "../../../model/volume/standby.ts";
import { done, requireRow } from "../../control/check.ts";
import type { Context } from "../../control/context.ts";
import { abandonReleaseTasks, recoverReplica } from "../../operations/recovery.ts";
import { isNodeLost } from "../../operations/replica.ts";
import { holdSlot, releaseSlots } from "../../operations/slot-hold.ts";
import { reserveVolumes } from "../../operations/volume-switch.ts";
import { findPlacementProblem } from "../../plan/explain.ts";
import type { Draft } from "../../store/draft.ts";
import { findTargetProblem } from "../../volume/move-checks.ts";
import { applyCopyEvent } from "../../volume/transitions.ts";
import {
  createFailoverError,
  findSource,
  findStandbyNodeProblem,
  getNodeName,
  hasSameVolumes,
  isSourceLost,
  requireFailoverCopy,
  type Source,
} from "./replica.ts";

/*
 * A failover without the source has three steps. The first entry reserves the volume names and holds the slot. The
 * standby's node then installs its copy. The second entry switches the replica, and abandons the source.
 */

export interface StartFailover {
  readonly kind: "startFailover";
  readonly id: ServiceId;
  readonly slot: number;
  /** The copy whose age the user has accepted. */
  readonly standbyId: string;
}

export interface EndFailover {
  readonly kind: "endFailover";
  readonly standbyId: string;
  /** `capturedAt` is the time of the copy that the node has installed. */
  readonly outcome: Pick<Failover, "capturedAt" | "keptVolumes"> | { readonly error: string };
}

export function startFailover(draft: Draft, command: StartFailover, { now }: Context): CommandResult {
  const service = requireRow(draft, "service", command.id);
  const { source, standby } = requireFailoverCopy(draft, service, command.slot);
  const problem =
    standby.id === command.standbyId
      ? findStartProblem(draft, service, source, standby)
      : "another standby copy would now be used: check its age, and retry";
  if (problem !== undefined) throw createFailoverError(service, problem);
  const { slot, from } = source;
  const { id, to, capturedAt } = standby;
  abandonReleaseTasks(draft, { service: getServingService(service), slot }, now);
  holdSlot(draft, service.id, { owner: id, slot, reason: "a failover" });
  reserveVolumes(draft, { ...source, id, to }, now);
  draft.put("standby", { ...standby, isInstalling: true });
  setFailover(draft, service.id, { standbyId: id, slot, from, to, state: "installing", startedAt: now, capturedAt });
  return { warnings: [] };
}

export function findStartProblem(
  view: View,
  service: Service,
  source: Source,
  standby: CompleteStandby,
): string | undefined {
  const blocker = findBlocker(view, service, { kind: "recover", slot: source.slot });
  if (blocker !== undefined) return describeConflict(blocker);
  if (service.failover?.state === "installing") return "another failover of the service is in progress: wait for it";
  if (!isSourceLost(view, source)) return `node ${getNodeName(view, source.from)} is available again: retry`;
  const problem = findStandbyNodeProblem(view, service, source, standby.to);
  if (problem !== undefined) return problem;
  if (standby.isInstalling === true) return "the previous failover is still being undone: retry later";
  return findPlacementProblem(view, service, standby.to);
}

/** Returns the failover that is installing this copy. */
export function findRunningFailover(view: View, { id, serviceId }: Standby): Failover | undefined {
  const failover = view.service(serviceId)?.failover;
  return failover?.state === "installing" && failover.standbyId === id ? failover : undefined;
}

/** Returns the reason why a running failover must not be committed. */
export function findFailoverProblem(view: View, standby: Standby, { slot, from, to }: Failover): string | undefined {
  const service = view.service(standby.serviceId);
  if (service === undefined || service.removedAt !== undefined) return "the service was removed";
  if (isNodeLost(view, to)) return `node ${getNodeName(view, to)} is down`;
  const source = findSource(view, service, slot);
  if (source?.from !== from || !hasSameVolumes(source, standby)) return "the replica's volumes have changed";
  // After a leader change, the state of a node is unknown until the node connects or times out.
  if (!isSourceLost(view, source) && view.node(from)?.status.state === "ready")
    return `node ${getNodeName(view, from)} is available again, so the replica keeps its data there`;
  return findTargetProblem(view, service, { ...source, to }, standby.id);
}

export function endFailover(draft: Draft, { standbyId, outcome }: EndFailover, { now }: Context): CommandResult {
  const standby = draft.standby(standbyId);
  const failover = standby && findRunningFailover(draft, standby);
  if (standby === undefined || failover === undefined) return done;
  const { serviceId, volumes: names } = standby;
  const { slot, from, to } = failover;
  const error = "error" in outcome ? outcome.error : findFailoverProblem(draft, standby, failover);
  if (error !== undefined) setFailover(draft, serviceId, { ...failover, state: "failed", endedAt: now, error });
  else {
    const service = getServingService(requireRow(draft, "service", serviceId));
    recoverReplica(draft, { service, slot }, { names, to, abandoned: [from], now });
    draft.put("standby", { ...omit(standby, ["capturedAt", "isInstalling"]), retiredAt: now });
    setFailover(draft, serviceId, { ...failover, ...outcome, state: "completed", endedAt: now });
  }
  releaseSlots(draft, serviceId, standbyId);
  return done;
}

/**
 * Records that the node has undone a failed failover. The cleanup of moves then releases the reserved names. If the
 * node could not take the files back, they stay in the service's volumes as an old copy.
 */
export function noteRevert(draft: Draft, standby: Standby, hasCopy: boolean, { now }: Context): void {
  const reverted = omit(standby, ["isInstalling"]);
  draft.put("standby", hasCopy ? reverted : { ...omit(reverted, ["capturedAt"]), retiredAt: now });
  if (hasCopy || standby.to === undefined) return;
  for (const name of standby.volumes) {
    const copy = draft.volume(volumeId(standby.to, name));
    if (copy !== undefined && getReservation(copy)?.by === standby.id && copy.content !== "empty")
      applyCopyEvent(draft, copy, { kind: "keep-installed" });
  }
}

function setFailover(draft: Draft, id: ServiceId, failover: Failover): void {
  draft.put("service", { ...requireRow(draft, "service", id), failover });
}
