import type { BackupRun, BackupSchedule } from "../../../model/backup/run.ts";
import type { Task } from "../../../model/task/task.ts";
import { hasStackPrefix } from "./stack-owner.ts";

/*
 * Removes the names of other stacks' objects from stored error messages, such as the name of a container that uses the
 * same volume. Names are recognized by their form, and not by a lookup. The object may no longer exist, and a lookup
 * would let a user test names, because these messages can contain the output of the user's commands.
 */

/** The name of a task or of a task's container contains a dot, which distinguishes it from an ordinary word. */
const namePattern = /\b(?:(container|task) (\w[\w-]*\.\w[\w.-]*)|(removed service|removed network) (\w[\w.-]*))/g;

function redactMessage(stacks: readonly string[], message: string): string {
  return message.replace(namePattern, (match, taskKind?: string, task?: string, kind?: string, object = "") =>
    stacks.some((stack) => hasStackPrefix(task ?? object, stack)) ? match : `${taskKind ?? kind} (of another stack)`,
  );
}

export function redactTaskError(stacks: readonly string[], task: Task): Task {
  const { error: original } = task.status;
  const error = original === undefined ? undefined : redactMessage(stacks, original);
  if (error === undefined || error === original) return task;
  return { ...task, status: { ...task.status, error } };
}

export function redactRunErrors(stacks: readonly string[], run: BackupRun): BackupRun {
  const { error, waitingFor } = run;
  return {
    ...run,
    ...(error !== undefined && { error: redactMessage(stacks, error) }),
    ...(waitingFor !== undefined && { waitingFor: redactMessage(stacks, waitingFor) }),
  };
}

export function redactScheduleErrors(stacks: readonly string[], schedule: BackupSchedule): BackupSchedule {
  const slots = Object.entries(schedule.slots).map(([slot, status]) => {
    const failures = Object.entries(status.failures ?? {}).map(([kind, failure]) => {
      return [kind, { ...failure, error: redactMessage(stacks, failure.error) }] as const;
    });
    return [slot, { ...status, failures: Object.fromEntries(failures) }] as const;
  });
  return { ...schedule, slots: Object.fromEntries(slots) };
}
