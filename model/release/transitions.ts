import type { Instant } from "../../base/clock.ts";
import type { TaskId } from "../../base/id.ts";
import { getServiceSettings } from "../labels/settings.ts";
import { hasSameTasks } from "../service/canonical-spec.ts";
import { getMode, type Service, type UpdateStatus } from "../service/service.ts";
import type { ServiceSpec } from "../service/spec.ts";
import { countCanaries } from "./canary.ts";
import type { HeldService, HeldStatus } from "./hold.ts";

/* Decides which updates are held, and builds the update status at the start and at the end of each stage. */

/**
 * Whether the containers of both specs are identical. If they are, the release command has nothing new to run. Limits,
 * placement, ports and forced restarts are not part of the container spec.
 */
export function hasSameContainer(before: ServiceSpec, after: ServiceSpec): boolean {
  const { ContainerSpec } = after.TaskTemplate;
  return hasSameTasks(before, { ...before, TaskTemplate: { ...before.TaskTemplate, ContainerSpec } });
}

/** Returns the number of canary tasks for an update. Restarts and changes of placement or ports need none. */
export function countRequiredCanaries({ spec, previousSpec }: Pick<Service, "spec" | "previousSpec">): number {
  const { canary } = getServiceSettings(spec);
  const mode = getMode(spec.Mode);
  if (canary === undefined || previousSpec === undefined || mode.kind !== "replicated") return 0;
  const comparable = ({ EndpointSpec: _, TaskTemplate, ...rest }: ServiceSpec): ServiceSpec => ({
    ...rest,
    TaskTemplate: { ...TaskTemplate, ForceUpdate: 0, Placement: {} },
  });
  return hasSameTasks(comparable(previousSpec), comparable(spec)) ? 0 : countCanaries(canary, mode.replicas);
}

export function startRelease(startedAt: Instant): HeldStatus {
  return { state: "paused", startedAt, message: "preparing the release command", hold: { phase: "release_pending" } };
}

export function startCanaries(startedAt: Instant): HeldStatus {
  return { state: "paused", startedAt, message: "starting canary tasks", hold: { phase: "canary_starting" } };
}

/** Returns the update status after the release command. */
export function finishRelease(service: HeldService): UpdateStatus | undefined {
  return countRequiredCanaries(service) > 0 ? startCanaries(service.updateStatus.startedAt) : endHold(service);
}

/** Returns the status of the rolling update that follows the hold. A first deploy has no update status. */
export function endHold({ previousSpec, updateStatus: { startedAt } }: HeldService): UpdateStatus | undefined {
  return previousSpec === undefined ? undefined : { state: "updating", startedAt, message: "update in progress" };
}

export function withUpdateStatus(service: Service, updateStatus: UpdateStatus | undefined): Service {
  const { updateStatus: _, ...rest } = service;
  return updateStatus === undefined ? rest : { ...rest, updateStatus };
}

/** Returns the status of a canary update that has failed. The planner then stops the canary tasks. */
export function failCanaries({ spec, updateStatus }: HeldService, reason: string, taskId?: TaskId): HeldStatus {
  const cause = `canary failed: ${reason}`;
  return {
    ...updateStatus,
    message: `${cause}${formatRetryHint(spec)}`,
    failure: { cause, ...(taskId !== undefined && { taskId }) },
    hold: { phase: "canary_failed" },
  };
}

/** Returns the end of a failure message. The docker CLI shows only this message, so it names the next commands. */
export function formatRetryHint({ Name }: ServiceSpec): string {
  return `${retryHintPrefix} deploy again or run "docker service update ${Name}"`;
}

export function withoutRetryHint(message: string): string {
  return message.split(retryHintPrefix)[0] ?? message;
}

const retryHintPrefix = "; to retry,";
