import type { ContainerSpec } from "../service/spec.ts";
import { isSame } from "../service/spec-equality.ts";
import { times } from "../shared/limit.ts";
import { isCommand } from "./role.ts";
import type { Task } from "./task.ts";

/** The exit code of a process that SIGKILL has ended. */
const killedExitCode = 137;

/**
 * Describes the fix if the task that has stopped last was killed after its grace period, and a task with the `current`
 * settings would be killed too. A user who has shortened the grace period expects that.
 */
export function describeIgnoredSignal(tasks: Iterable<Task>, current: ContainerSpec): string | undefined {
  let last: Task | undefined;
  for (const task of tasks) {
    const { state, exitCode, timestamp } = task.status;
    // A task on a node that was down may have been killed together with its engine.
    const hasStopped = state === "shutdown" && exitCode !== undefined && !isCommand(task) && task.away === undefined;
    if (hasStopped && timestamp >= (last?.status.timestamp ?? 0)) last = task;
  }
  if (last?.status.exitCode !== killedExitCode || !isSame(getSettings(last.spec.ContainerSpec), getSettings(current)))
    return undefined;
  const { Init, StopSignal, StopGracePeriod = Number.POSITIVE_INFINITY } = current;
  if (StopGracePeriod / 1e6 < times.stopGraceMs || /^(9|(SIG)?KILL)$/i.test(StopSignal ?? "")) return undefined;
  const fix =
    Init === true
      ? "make the application exit on that signal, or raise stop_grace_period"
      : 'set "init: true" (--init) if the application ignores that signal, or else raise stop_grace_period';
  return `an earlier task did not exit on ${StopSignal || "its stop signal (usually SIGTERM)"}, and was killed after the grace period, which delays each update: ${fix}`;
}

function getSettings({ Init, StopSignal, StopGracePeriod }: ContainerSpec): readonly unknown[] {
  return [Init === true, StopSignal ?? "", StopGracePeriod ?? -1];
}
