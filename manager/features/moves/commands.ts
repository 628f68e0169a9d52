import type { Instant } from "../../../base/clock.ts";
import { omit } from "../../../base/collections.ts";
import { formatAge } from "../../../base/duration.ts";
import type { CommandResult } from "../../../model/cluster/command.ts";
import { volumeId } from "../../../model/cluster/volume.ts";
import { getHostname, getNodeName } from "../../../model/node/description.ts";
import { admit, describeConflict } from "../../../model/operation/overlap.ts";
import type { Service } from "../../../model/service/service.ts";
import { precondition, type SkeinError } from "../../../model/shared/error.ts";
import { getOldCopy, getReservation, mayBeMounted } from "../../../model/volume/copy-state.ts";
import { isHostPath } from "../../../model/volume/data-mount.ts";
import type { MoveCommand, MoveStep, VolumeMove } from "../../../model/volume/move.ts";
import { getOldCopyRetentionMs } from "../../../model/volume/move-labels.ts";
import { findMove, isMoveActive, type MoveSwitch } from "../../../model/volume/switch.ts";
import { parseServiceId, respondOk } from "../../api/command-route.ts";
import { requireOwnService, requireService } from "../../authz/rbac/commands.ts";
import { requireMovableVolumes } from "../../authz/rbac/own-data.ts";
import { describeTargetNode } from "../../control/audit/describe.ts";
import { done, requireRow } from "../../control/check.ts";
import type { CommandTable } from "../../control/commands/definition.ts";
import type { Context } from "../../control/context.ts";
import { listSlotReplicas } from "../../operations/replica.ts";
import {
  beginSwitch,
  commitSwitch,
  endSwitch,
  stopForSwitch,
  undoSwitch,
  updateSwitch,
} from "../../operations/volume-switch.ts";
import type { Draft } from "../../store/draft.ts";
import {
  findLostSource,
  findMoveProblem,
  findReservingMove,
  findServiceProblem,
  findSourceProblem,
  findTargetProblem,
  hasSlotStopped,
  listOldCopiesToKeep,
  listReservedTogether,
  type MovePlan,
  mayStopSlot,
} from "../../volume/move-checks.ts";
import { pinsReplicas } from "../../volume/replicas.ts";
import { findSharingProblem } from "../../volume/sharing-services.ts";
import { listSidecarTasks } from "../../volume/sidecars.ts";
import { getSlotVolumes, listVolumeSlots, locateSlotData } from "../../volume/slot-data.ts";
import { applyCopyEvent } from "../../volume/transitions.ts";
import { respondWithEffects } from "./api/copy-routes.ts";
import { previewMove, startMove } from "./api/routes.ts";
import { moveCanceled } from "./canceled.ts";
import { findRetryableReturn, returnDelaysMs } from "./move-start.ts";

declare module "../../../model/cluster/command.ts" {
  interface CommandTypes {
    readonly moves: MoveCommand;
  }
}

export const commands: CommandTable<MoveCommand> = {
  moveService: {
    routes: [
      { method: "POST", path: "/skein/v1/services/:id/move", role: "deploy", handle: startMove },
      {
        method: "POST",
        path: "/skein/v1/services/:id/move/preview",
        role: "deploy",
        handle: previewMove,
        replay: respondWithEffects,
      },
    ],
    access: ({ id }, caller, rows) => requireMovableVolumes(caller, requireService(rows, id), rows),
    audit: {
      table: "service",
      action: ({ isDryRun }) => (isDryRun ? "service move --dry-run" : "service move"),
      getDetails: describeTargetNode,
    },
    apply: moveService,
  },
  cancelMove: {
    routes: [
      {
        method: "DELETE",
        path: "/skein/v1/services/:id/move",
        role: "deploy",
        parse: parseServiceId,
        respond: respondOk,
      },
    ],
    access: requireOwnService,
    audit: { table: "service", action: "service move --cancel" },
    apply: cancelMove,
  },
  advanceMove: { access: "admin", audit: "none", apply: advanceMove },
  noteBlockedMove: { access: "admin", audit: "none", apply: noteBlockedMove },
  releaseVolume: { access: "admin", audit: "none", apply: releaseVolume },
};

type CommandOf<Kind> = MoveCommand & { readonly kind: Kind };

/**
 * Starts a volume move. Reserves the volume names on the destination node, so that no task mounts an incomplete copy.
 */
function moveService(draft: Draft, command: CommandOf<"moveService">, context: Context): CommandResult {
  const service = requireRow(draft, "service", command.id);
  const target = requireRow(draft, "node", command.nodeId);
  const reject = (cause: string): SkeinError => precondition(`failed to move service ${service.spec.Name}: ${cause}`);
  const serviceProblem = findServiceProblem(service);
  if (serviceProblem !== undefined) throw reject(serviceProblem);
  const slots = listVolumeSlots(draft, service);
  const slot = command.slot ?? (slots.length === 1 ? slots[0] : undefined);
  if (slot === undefined || !slots.includes(slot))
    throw reject(`select a replica with --slot (${slots.slice(0, 10).join(", ")}${slots.length > 10 ? ", …" : ""})`);
  const conflict = admit(draft, service, { kind: "move", slot });
  if (conflict?.decision === "reject") throw reject(describeConflict(conflict.operation));
  const from = locateSlotData(draft, service, slot);
  if (from === undefined && !pinsReplicas(draft, service)) throw reject("the service has no data on its nodes");
  if (from === undefined) throw reject(`no single node has the data of slot ${slot}: see "skein volume ls"`);
  if (from === target.id) throw reject(`its volumes are already on ${getHostname(target)}`);
  const plan = { slot, volumes: getSlotVolumes(draft, service, slot, from), from, to: target.id };
  const problem =
    findSharingProblem(draft, service, plan) ??
    findSourceProblem(draft, service, plan) ??
    findTargetProblem(draft, service, plan);
  if (problem !== undefined) throw reject(problem);
  if (command.isDryRun === true) return { warnings: listMoveEffects(draft, service, plan) };
  const { drainAttempt } = command;
  beginMove(draft, service, { ...plan, ...(drainAttempt && { drainAttempt }) }, context);
  return { id: service.id, warnings: [] };
}

function listMoveEffects(draft: Draft, service: Service, plan: MovePlan): readonly string[] {
  const [from, to] = [plan.from, plan.to].map((id) => getNodeName(draft, id));
  const renamed = listOldCopiesToKeep(draft, plan);
  const replaced = plan.volumes.flatMap((name) => {
    const old = getOldCopy(draft.volume(volumeId(plan.to, name)));
    const verb = renamed.includes(name) || isHostPath(name) || old?.keptFor !== undefined ? "rename" : "overwrite";
    return old === undefined ? [] : [`${verb} the old copy of volume ${name} on ${to}`];
  });
  const sidecars = new Set(listSidecarTasks(draft, service, plan.from, plan.volumes).map((task) => task.serviceName));
  return [
    `copy volume ${plan.volumes.join(", ")} from ${from} to ${to}, if ${to} has enough disk space and can pull the image`,
    ...replaced,
    `stop ${service.spec.Name}.${plan.slot} to copy the last changes, and switch it to ${to}`,
    ...[...sidecars].map((name) => `stop ${name}, which reads the volumes, and start it on ${to}`),
    ...(plan.volumes.every(isHostPath)
      ? []
      : [`keep the old copy on ${from} for ${formatAge(getOldCopyRetentionMs(service.spec))}`]),
    ...plan.volumes.filter(isHostPath).map((path) => `leave the files in ${path} on ${from}`),
  ];
}

type MoveRequest = MovePlan & Pick<VolumeMove, "drainAttempt" | "retriesLeft">;

function beginMove(draft: Draft, { id: serviceId }: Service, request: MoveRequest, context: Context): void {
  draft.put("service", omit(requireRow(draft, "service", serviceId), ["move"]));
  const start = { id: context.mint(), startedAt: context.now };
  beginSwitch(draft, { ...request, ...start, serviceId, source: "live", phase: "staging" });
}

/**
 * Moves the data back after the task did not start on the target. This is a move of its own, because the task may have
 * written to the volumes before it failed.
 */
function returnMove(draft: Draft, service: Service, move: MoveSwitch, error: string, context: Context): void {
  const { id, from, to, installed: fingerprints = [] } = move;
  undoSwitch(draft, move);
  const back = { from: to, to: from, returnOf: { fingerprints, id, error }, retriesLeft: returnDelaysMs.length };
  beginReturn(draft, service, { ...omit(toResult(move), ["stoppedAt"]), ...back }, context);
}

function beginReturn(draft: Draft, service: Service, request: MoveRequest, context: Context): void {
  const error = findSourceProblem(draft, service, request) ?? findTargetProblem(draft, service, request);
  const { now } = context;
  if (error === undefined) beginMove(draft, service, request, context);
  else noteFailure(draft, service, { ...request, id: context.mint(), startedAt: now }, { error, now });
}

function retryReturn(draft: Draft, service: Service | undefined, moveId: string, context: Context): CommandResult {
  const move = service && findRetryableReturn(service, context.now);
  if (service === undefined || move?.id !== moveId) return done;
  const conflict = admit(draft, service, { kind: "move", slot: move.slot });
  if (conflict?.decision === "reject") throw precondition(describeConflict(conflict.operation));
  const request = omit(move, ["state", "stoppedAt", "endedAt", "error"]);
  beginReturn(draft, service, { ...request, retriesLeft: move.retriesLeft - 1 }, context);
  return done;
}

function cancelMove(draft: Draft, { id }: CommandOf<"cancelMove">, context: Context): CommandResult {
  const service = requireRow(draft, "service", id);
  const failedReturn = findRetryableReturn(service, context.now);
  const move = findMove(draft, id);
  if (move !== undefined) failMove(draft, service, omit(move, ["retriesLeft"]), moveCanceled, context);
  else if (failedReturn !== undefined)
    setMove(draft, service, { ...omit(failedReturn, ["retriesLeft"]), error: "moving the data back was canceled" });
  else throw precondition(`service ${service.spec.Name} has no move in progress`);
  return done;
}

/**
 * Applies the next step of a volume move. Throws PRECONDITION if the move has ended, or if the cluster state no longer
 * allows the step. The step `stop` does nothing while the move must wait for another operation, or for
 * `skein.min-available`.
 */
function advanceMove(draft: Draft, { id, moveId, step }: CommandOf<"advanceMove">, context: Context): CommandResult {
  const { now } = context;
  const service = draft.service(id);
  const move = findMove(draft, id);
  if (step.kind === "retry") return retryReturn(draft, service, moveId, context);
  if (service === undefined || move?.id !== moveId || (step.kind === "confirm" && isMoveActive(move))) {
    if (step.kind !== "fail") throw precondition("the move is no longer in progress");
    if (service === undefined) endSwitch(draft, moveId);
    return done;
  }
  if (step.kind === "fail") failMove(draft, service, move, step.error, context);
  else if (step.kind === "confirm") endSwitch(draft, moveId);
  else {
    const problem = isMoveActive(move) ? findMoveProblem(draft, service, move) : "the move has already been committed";
    if (problem !== undefined) throw precondition(problem);
    if (step.kind === "commit") commitMove(draft, service, move, { ...step, now });
    else if (mayStopSlot(draft, service, move)) stopForSwitch(draft, { ...move, stoppedAt: now }, { reason: "a move" });
  }
  return done;
}

function commitMove(
  draft: Draft,
  service: Service,
  move: MoveSwitch,
  { fingerprints, pendingStart, keptVolumes = [], now }: MoveStep & { readonly kind: "commit"; readonly now: Instant },
): void {
  const { slot, volumes: names, from, to, returnOf } = move;
  if (move.phase !== "switching" || !hasSlotStopped(draft, service, move))
    throw precondition("the task has not stopped");
  commitSwitch(draft, move, now);
  const at = now + getOldCopyRetentionMs(service.spec);
  for (const [index, name] of names.entries()) {
    const copy = requireRow(draft, "volume", volumeId(from, name));
    applyCopyEvent(draft, copy, { kind: "set-expiry", at, fingerprint: fingerprints[index] ?? "" });
  }
  const result = { ...toResult(move), endedAt: now, ...(keptVolumes.length > 0 && { keptVolumes }) };
  if (returnOf === undefined) {
    setMove(draft, service, { ...result, state: "completed" });
    if (pendingStart) updateSwitch(draft, { ...move, phase: "starting", installed: pendingStart.fingerprints });
  } else {
    const original = { ...omit(result, ["returnOf", "retriesLeft"]), id: returnOf.id, from: to, to: from };
    const note = `; the task's writes were moved back, and the data from before the move is kept in volume ${keptVolumes.join(", ")}`;
    setMove(draft, service, {
      ...original,
      state: "failed",
      error: returnOf.error + (keptVolumes.length > 0 ? note : ""),
    });
    // Start a task even if the failures on the other node have used up the restart policy's attempts.
    const newest = listSlotReplicas(draft, service, slot).at(-1);
    if (newest !== undefined) draft.put("task", { ...newest, wasHeld: true });
  }
}

function failMove(draft: Draft, service: Service, move: MoveSwitch, error: string, context: Context): void {
  if (move.phase === "starting") returnMove(draft, service, move, error, context);
  else {
    undoSwitch(draft, move);
    noteFailure(draft, service, toResult(move), { error, now: context.now });
  }
}

function noteFailure(
  draft: Draft,
  service: Service,
  move: Omit<VolumeMove, "state">,
  { error, now }: { readonly error: string; readonly now: Instant },
): void {
  const retry = (move.retriesLeft ?? 0) > 0 ? "; Skein tries again if the task still does not run" : "";
  const cause =
    move.returnOf === undefined ? error : `${move.returnOf.error}; moving the data back failed: ${error}${retry}`;
  setMove(draft, service, { ...move, state: "failed", endedAt: now, error: cause });
}

function toResult(move: MoveSwitch): Omit<VolumeMove, "state"> {
  return omit(move, ["source", "phase", "serviceId", "installed"]);
}

function noteBlockedMove(
  draft: Draft,
  { id, slot, error }: CommandOf<"noteBlockedMove">,
  context: Context,
): CommandResult {
  const service = requireRow(draft, "service", id);
  const from = locateSlotData(draft, service, slot);
  if (from === undefined || findMove(draft, id) !== undefined) return done;
  const times = { startedAt: context.now, endedAt: context.now };
  const volumes = getSlotVolumes(draft, service, slot, from);
  setMove(draft, service, { id: context.mint(), slot, volumes, from, state: "failed", ...times, error });
  return done;
}

function releaseVolume(draft: Draft, { id, moveId, outcome }: CommandOf<"releaseVolume">): CommandResult {
  const copy = draft.volume(id);
  // Do nothing if the copy was taken over while the node was cleaning up: either a user selected the copy with `skein
  // volume use`, or another move reserved it.
  if (copy === undefined || mayBeMounted(copy) || getReservation(copy)?.by !== moveId) return done;
  // The move's other copies must stay too, even if only this volume was lost or the source comes back in between.
  const lostHost = outcome === "modified" ? findLostSource(draft, copy) : undefined;
  for (const other of listReservedTogether(draft, copy))
    if (lostHost !== undefined && other.id !== id)
      applyCopyEvent(draft, other, { kind: "lose-source", hostname: lostHost });
  if (outcome === "modified")
    applyCopyEvent(draft, copy, { kind: "keep", lostHost, stoppedAt: findReservingMove(draft, copy)?.stoppedAt });
  else applyCopyEvent(draft, copy, { kind: outcome === "absent" ? "drop" : "release" });
  return done;
}

function setMove(draft: Draft, service: Service, move: VolumeMove): void {
  draft.put("service", { ...(draft.service(service.id) ?? service), move });
}
