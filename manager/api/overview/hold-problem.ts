import type { Instant } from "../../../base/clock.ts";
import type { Problem } from "../../../model/api/live.ts";
import { isCanaryPhase, type UpdateHold } from "../../../model/release/hold.ts";
import type { Service } from "../../../model/service/service.ts";

/** How long a held update may wait for a node, an image or another service before that is a problem. */
const startTimeoutMs = 5 * 60_000;
/** How long canary tasks may wait for a user, and how long an automatic rollback is reported. */
const reminderMs = 60 * 60_000;

type Finding = Pick<Problem, "level" | "title" | "command">;

/** Reports a release command or a canary update that has failed or is stuck. */
export function findHoldProblems(
  { id, spec: { Name: name }, updateStatus }: Service,
  now: Instant,
): readonly Problem[] {
  if (updateStatus === undefined) return [];
  const { hold, failedHold, message: cause, startedAt: since } = updateStatus;
  const found = hold === undefined ? checkRollback(name, failedHold, now - since) : checkHold(name, hold, now - since);
  return found === undefined
    ? []
    : [{ id: `hold/${id}`, about: { kind: "service", id, name }, cause, since, ...found }];
}

function checkHold(name: string, hold: UpdateHold, ageMs: number): Finding | undefined {
  const explain = `skein service explain ${name}`;
  switch (hold.phase) {
    case "release_failed":
    case "canary_failed":
      return { level: "error", title: `${describeStage(name, hold)} failed`, command: formatLogsCommand(name, hold) };
    case "release_unknown":
      return { level: "error", title: `${describeStage(name, hold)} has an unknown result`, command: explain };
    case "release_pending":
    case "canary_starting":
      if (ageMs < startTimeoutMs) return undefined;
      return { level: "warning", title: `${describeStage(name, hold)} has not started yet`, command: explain };
    case "canary_ready":
      if (ageMs < reminderMs) return undefined;
      return {
        level: "warning",
        title: `The update of ${name} is waiting for promotion`,
        command: `skein service promote ${name}`,
      };
    default:
      return undefined;
  }
}

function checkRollback(name: string, failed: UpdateHold | undefined, ageMs: number): Finding | undefined {
  if (failed === undefined || ageMs >= reminderMs) return undefined;
  const title = `${describeStage(name, failed)} failed, and the update was rolled back`;
  return { level: "warning", title, command: formatLogsCommand(name, failed) };
}

function describeStage(name: string, hold: UpdateHold): string {
  return `The ${isCanaryPhase(hold) ? "canary" : "release command"} of ${name}`;
}

function formatLogsCommand(name: string, { releaseTaskId }: UpdateHold): string {
  return `skein service logs ${releaseTaskId ?? name}`;
}
