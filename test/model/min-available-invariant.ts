import type { AppliedChange, State } from "../../manager/store/state.ts";
import { isRestoreOrRecovery } from "../../model/backup/run.ts";
import { getMinAvailable } from "../../model/labels/min-available.ts";
import { isStopped } from "../../model/labels/stopped.ts";
import { isImmediateDrain } from "../../model/node/node.ts";
import { isReplica } from "../../model/release/hold.ts";
import type { Service } from "../../model/service/service.ts";
import { findSlotLock } from "../../model/service/slot-lock.ts";
import { isAvailable, isTerminal, type Task } from "../../model/task/task.ts";
import { assertInvariant } from "./invariant.ts";

/**
 * Checks every Raft entry in which the planner chooses to stop a task. Afterwards, the service must still have its
 * minimum number of running tasks.
 */
export function checkMinAvailable(state: State, changes: readonly AppliedChange[]): void {
  for (const { change, before } of changes) {
    if (change.table !== "task" || change.row === undefined || before === undefined) continue;
    const [old, task] = [before as Task, change.row]; // The cast is safe because this is a task change.
    const service = state.service(task.serviceId);
    // The same entry may report that the task has been interrupted, or is no longer ready.
    const wasAvailable = isAvailable(old) && isAvailable({ ...task, desiredState: old.desiredState });
    if (service === undefined || !wasAvailable || !isStoppedOnPurpose(state, service, task)) continue;
    const running = state.tasksOfService(service.id).filter(isAvailable).length;
    const needed = getMinAvailable(getGuardedSpec(state, service, task));
    assertInvariant(
      running >= needed,
      `${task.id} of ${service.spec.Name} was stopped with only ${running} of ${needed} required tasks running`,
    );
  }
}

/** The replicas that an update adds do not start until the backups before its new image have ended. */
export function getGuardedSpec(state: State, service: Service, stopped: Task): Service["spec"] {
  const { id, spec } = service;
  const isWaiting = [...state.unfinishedBackupRuns()].some(
    (run) => run.service?.id === id && run.precedes?.kind === "update",
  );
  const { size } = new Set(
    state
      .tasksOfService(id)
      .filter(isReplica)
      .map(({ slot }) => slot),
  );
  return findSlotLock(service, stopped.slot) !== undefined && isWaiting && size < (spec.Mode.Replicated?.Replicas ?? 0)
    ? { ...spec, Mode: { Replicated: { Replicas: size } } }
    : spec;
}

/**
 * Returns true if the planner chose to stop the task. Returns false if the user removed the replica slot or the
 * service, if the task exited, or if its node failed.
 */
export function isStoppedOnPurpose(state: State, service: Service, task: Task): boolean {
  const node = task.nodeId === undefined ? undefined : state.node(task.nodeId);
  if (node === undefined || node.status.state === "down" || isImmediateDrain(node)) return false;
  if (service.removedAt !== undefined || isStopped(service.spec)) return false;
  // A restore replaces the data that the task is using, so the user has asked for it to stop.
  const run = state.get("backupRun", findSlotLock(service, task.slot)?.owner ?? "");
  if (!isReplica(task) || (run !== undefined && isRestoreOrRecovery(run))) return false;
  return task.desiredState === "shutdown" && !isTerminal(task);
}
