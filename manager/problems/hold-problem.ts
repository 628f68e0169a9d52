import type { Instant } from "../../base/clock.ts";
import type { Problem } from "../../model/api/live.ts";
import { isCanaryPhase, isHeld, type UpdateHold } from "../../model/release/hold.ts";
import type { Service } from "../../model/service/service.ts";
import { getUpdateFailure } from "../../model/service/update-failure.ts";

/**
 * How long a release command or canary task may wait for a node, an image or another service before a problem is
 * reported.
 */
const startTimeoutMs = 5 * 60_000;
/** How long a canary update may wait for manual promotion before a reminder is reported. */
const reminderMs = 60 * 60_000;

type Finding = Pick<Problem, "level" | "title" | "command" | "action">;

/** Reports a release command or a canary update that has failed or is stuck. */
export function findHoldProblems(service: Service, now: Instant): readonly Problem[] {
  if (!isHeld(service)) return [];
  const { id, spec, updateStatus, previousSpec } = service;
  const { hold, message: cause, startedAt: since } = updateStatus;
  const finding = checkWaitingUpdate(spec.Name, hold, now - since);
  if (finding === undefined) return [];
  const failure = getUpdateFailure(service);
  // A service's first deploy has no previous spec to roll back to, so suggest editing the service instead.
  const fix = failure && ({ task: failure.taskId, action: { kind: previousSpec ? "rollback" : "edit" } } as const);
  return [{ id: `hold/${id}`, about: { kind: "service", id, name: spec.Name }, cause, since, ...finding, ...fix }];
}

function checkWaitingUpdate(name: string, hold: UpdateHold, ageMs: number): Finding | undefined {
  const explainSuggestion = { command: `skein service explain ${name}`, action: { kind: "explain" } } as const;
  switch (hold.phase) {
    case "release_failed":
    case "canary_failed":
      return { level: "error", title: `${describeStage(name, hold)} failed`, command: formatLogsCommand(name, hold) };
    case "release_unknown":
      return { level: "error", title: `${describeStage(name, hold)} has an unknown result`, ...explainSuggestion };
    case "release_pending":
    case "canary_starting":
      if (ageMs < startTimeoutMs) return undefined;
      if (hold.hasSucceeded === true)
        return { level: "warning", title: `The update of ${name} has not started yet`, ...explainSuggestion };
      return { level: "warning", title: `${describeStage(name, hold)} has not started yet`, ...explainSuggestion };
    case "canary_ready":
      if (ageMs < reminderMs) return undefined;
      return {
        level: "warning",
        title: `The update of ${name} is waiting for promotion`,
        command: `skein service promote ${name}`,
        action: { kind: "promote" },
      };
    default:
      return undefined;
  }
}

function describeStage(name: string, hold: UpdateHold): string {
  return `The ${isCanaryPhase(hold) ? "canary" : "release command"} of ${name}`;
}

function formatLogsCommand(name: string, { releaseTaskId }: UpdateHold): string {
  return `skein service logs ${releaseTaskId ?? name}`;
}
