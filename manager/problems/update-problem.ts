import type { Problem } from "../../model/api/live.ts";
import { describeKeptAccess, listKeptLabels } from "../../model/http/kept-access.ts";
import type { Service } from "../../model/service/service.ts";
import { getAutomaticRollback, getUpdateFailure } from "../../model/service/update-failure.ts";
import { features } from "../features/registry.ts";

/**
 * Reports a rolling update or a rollback that is paused because a task failed. Do not call this for an update that is
 * on hold (see `isHeld`), even if its release command or canary has failed.
 */
export function findPausedUpdateProblem(service: Service): Problem | undefined {
  const { id, spec, updateStatus, previousSpec } = service;
  const failure = getUpdateFailure(service);
  if (updateStatus === undefined || failure === undefined) return undefined;
  const { Name: name } = spec;
  const isRollback = updateStatus.state === "rollback_paused";
  // Do not suggest a rollback if the rollback itself is paused, because that would restore the spec that failed.
  const canRollBack = !isRollback && previousSpec !== undefined;
  return {
    id: `update/${id}`,
    level: "error",
    about: { kind: "service", id, name },
    title: `The ${isRollback ? "rollback" : "update"} of ${name} is paused`,
    cause: failure.cause,
    since: updateStatus.startedAt,
    command: `skein service ${canRollBack ? "rollback" : "ps --no-trunc"} ${name}`,
    task: failure.taskId,
    action: { kind: canRollBack ? "rollback" : "edit" },
  };
}

const stageNames = { release: "release command", canary: "canary" } as const;

/**
 * Reports an automatic rollback. The service is healthy after the rollback, so without this report the user could
 * assume that the update had succeeded.
 */
export function findRollbackProblems(service: Service): readonly Problem[] {
  const rollback = getAutomaticRollback(service);
  if (rollback === undefined) return [];
  const { at, revision, image, stage, cause, taskId } = rollback;
  const { Name: name } = service.spec;
  const keptLabels = listKeptLabels(service);
  const kept = keptLabels.length === 0 ? "" : `; ${describeKeptAccess(keptLabels)}`;
  const problem: Problem = {
    // Each rollback has its own ID, so that webhooks get an alert if the next release fails too.
    id: `rollback/${service.id}/${at}`,
    level: "warning",
    about: { kind: "service", id: service.id, name },
    state: "rolled back",
    title:
      stage === undefined
        ? `The update of ${name} failed and was rolled back`
        : `The ${stageNames[stage]} of ${name} failed, and the update was rolled back`,
    cause: `${cause} (revision ${revision}, image ${image.replace(/(@sha256:\w{12})\w+$/, "$1")})${kept}`,
    since: at,
    command: taskId === undefined ? `skein service history ${name}` : `skein service logs ${taskId}`,
    task: taskId,
    action: { kind: "dismiss" },
  };
  return [features.reduce((result, feature) => feature.amendRollbackProblem?.(result, service) ?? result, problem)];
}
