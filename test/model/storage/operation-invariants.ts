import type { AppliedChange, State } from "../../../manager/store/state.ts";
import { isRestoreOrRecovery, isUnfinished } from "../../../model/backup/run.ts";
import { isStopped } from "../../../model/labels/stopped.ts";
import { getServingService, isHeld, isReplica } from "../../../model/release/hold.ts";
import type { Service } from "../../../model/service/service.ts";
import { findSlotLock } from "../../../model/service/slot-lock.ts";
import type { TaskSpec } from "../../../model/service/spec.ts";
import type { NodeId } from "../../../model/shared/id.ts";
import { isLive, isRunning } from "../../../model/task/task.ts";
import { getReservation, isOutdatedCopy } from "../../../model/volume/copy-state.ts";
import type { VolumeMove } from "../../../model/volume/move.ts";
import { findMove, isMoveActive } from "../../../model/volume/switch.ts";
import { assertInvariant } from "../invariant.ts";
import type { DataInvariant } from "./data-invariant.ts";

/** Returns the moves that the entry has completed. */
export function listCompletedMoves(changes: readonly AppliedChange[]): readonly (Service & { move: VolumeMove })[] {
  return changes.flatMap(({ change, before }) => {
    if (change.table !== "service" || change.row?.move?.state !== "completed") return [];
    const old = before as Service | undefined; // The cast is safe because this is a service change.
    return old !== undefined && old.move?.id !== change.row.move.id ? [{ ...change.row, move: change.row.move }] : [];
  });
}

/** Checks the invariants of held updates, moves and restores after a Raft entry. */
export function checkOperations(state: State, changes: readonly AppliedChange[]): void {
  for (const service of state.services()) {
    const { id, spec, specVersion } = service;
    const move = findMove(state, id);
    if (isHeld(service)) {
      const early = state
        .tasksOfService(id)
        .find((task) => isReplica(task) && isLive(task) && task.specVersion === specVersion);
      assertInvariant(early === undefined, `replica ${early?.id} of ${spec.Name} has the pending config`);
    }
    if (!isMoveActive(move)) continue;
    const restore = [...state.backupRuns()].find(
      (run) => run.service?.id === id && run.slot === move.slot && isRestoreOrRecovery(run) && isUnfinished(run),
    );
    // A move whose task has not started returns the data, also while a recovery is queued behind it.
    const isWaiting = restore?.state === "queued" && move.returnOf !== undefined;
    assertInvariant(restore === undefined || isWaiting, `${spec.Name} is being moved and restored at the same time`);
  }
  for (const { id, source, phase, serviceId, slot } of state.switches()) {
    const [service, run] = [state.service(serviceId), state.get("backupRun", id)];
    assertInvariant(source !== "backup" || (run !== undefined && isUnfinished(run)), `switch ${id} outlives its run`);
    // The hold of a restore expires if the task does not stop.
    if (source === "backup" || service === undefined || service.removedAt !== undefined) continue;
    const isHeldBySwitch = findSlotLock(service, slot)?.owner === id;
    assertInvariant(
      isHeldBySwitch === (phase === "switching" || phase === "undoing"),
      `switch ${id} is ${phase}, but its slot is ${isHeldBySwitch ? "held" : "not held"}`,
    );
  }
  for (const service of listCompletedMoves(changes)) {
    const { spec, previousSpec, move } = service;
    // Read the stored fields, so that this check does not depend on the functions that choose a config.
    const template = isHeld(service) && previousSpec ? previousSpec.TaskTemplate : (spec.TaskTemplate as TaskSpec); // The cast only reveals the stored template.
    assertInvariant(allows(template, move.to), `${spec.Name} was moved to ${move.to}, where its replica cannot start`);
  }
}

/** Evaluates the constraints that the histories use. A node's ID starts with its hostname. */
function allows({ Placement }: TaskSpec, node: NodeId | undefined): boolean {
  return (Placement?.Constraints ?? []).every((rule) => rule.includes("==") === rule.endsWith(`=${node?.slice(0, 2)}`));
}

/**
 * Checks a healed and idle cluster: every operation has ended or waits for a user, and every replica runs unless a user's
 * constraints exclude the node that has its data, or a user has deleted the data.
 */
export function checkOperationsEnded(state: State, data: DataInvariant): void {
  const reserved = [...state.volumes()].find((copy) => getReservation(copy) !== undefined);
  assertInvariant(reserved === undefined, `volume ${reserved?.id} stays reserved`);
  for (const service of [...state.services()].map(getServingService)) {
    const { id, spec, holds, updateStatus } = service;
    const tasks = state.tasksOfService(id).filter(isLive);
    assertInvariant(holds === undefined, `${spec.Name} stays stopped for ${holds?.[0]?.reason}`);
    if (isStopped(spec)) continue;
    const waiting = tasks.filter((task) => !isRunning(task));
    for (const { id: taskId, slot, spec: template, status, anonymousVolumes = [] } of waiting) {
      const sources = (template.ContainerSpec.Mounts ?? []).map(({ Source = "" }) => Source);
      const names = sources
        .map((source) => source.replace("{{.Task.Slot}}", `${slot}`))
        .concat(anonymousVolumes.map(({ name }) => name));
      const isExcluded = names.flatMap((name) => data.locate(name)).some((node) => !allows(template, node));
      // Only a user may select another copy in place of a deleted one, even if both have the same data.
      const needsChoice = /was deleted|is outdated/.test(status.error ?? "");
      // A restored cluster state may have no record of the failover that has outdated one of the copies.
      const isAmbiguous =
        status.error?.includes("has data on several nodes") === true &&
        names.some((name) => [...state.volumesNamed(name)].some(isOutdatedCopy));
      const isDeleted =
        isAmbiguous || names.some((name) => data.isDeleted(name) || (needsChoice && data.withDeletedCopy.has(name)));
      assertInvariant(isExcluded || isDeleted || status.error === undefined, `${taskId} cannot start: ${status.error}`);
    }
    const phase = updateStatus?.hold?.phase;
    const needsUser = phase === undefined || phase.endsWith("_failed") || phase === "canary_ready";
    assertInvariant(needsUser || waiting.length > 0, `the update of ${spec.Name} stays in the phase ${phase}`);
  }
}
