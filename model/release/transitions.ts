import type { Instant } from "../../base/clock.ts";
import { getServiceSettings } from "../labels/settings.ts";
import { producesSameTasks } from "../service/canonical-spec.ts";
import {
  type ConfiguredService,
  getMode,
  type Service,
  type SharedSpec,
  type UpdateStatus,
} from "../service/service.ts";
import type { ServiceSpec } from "../service/spec.ts";
import type { TaskId } from "../shared/id.ts";
import { countCanaries } from "./canary.ts";
import { getRequestedService, type HeldService, type HeldUpdateStatus } from "./hold.ts";

/*
 * Decides which updates must wait for a release command or for a canary promotion. Also builds the update status at the
 * start and end of each of these stages.
 */

/**
 * Whether both service specs have the same container spec. If so, the release command does not need to run again.
 * Resource limits, placement, ports and forced restarts are not part of the container spec.
 */
export function hasSameContainer(before: ServiceSpec, after: ServiceSpec): boolean {
  const { ContainerSpec } = after.TaskTemplate;
  return producesSameTasks(before, { ...before, TaskTemplate: { ...before.TaskTemplate, ContainerSpec } });
}

/**
 * Returns the number of canary tasks for an update. Returns 0 if the update only forces a restart or changes placement
 * or ports.
 */
export function countRequiredCanaries({
  spec,
  previousSpec,
}: Pick<ConfiguredService, "spec" | "previousSpec">): number {
  const { canary } = getServiceSettings(spec);
  const mode = getMode(spec.Mode);
  if (canary === undefined || previousSpec === undefined || mode.kind !== "replicated") return 0;
  const toComparableSpec = ({ EndpointSpec: _, TaskTemplate, ...rest }: ServiceSpec): ServiceSpec => ({
    ...rest,
    TaskTemplate: { ...TaskTemplate, ForceUpdate: 0, Placement: {} },
  });
  return producesSameTasks(toComparableSpec(previousSpec), toComparableSpec(spec))
    ? 0
    : countCanaries(canary, mode.replicas);
}

export function startRelease(startedAt: Instant): HeldUpdateStatus {
  return { state: "paused", startedAt, message: "preparing the release command", hold: { phase: "release_pending" } };
}

export function startCanaries(startedAt: Instant): HeldUpdateStatus {
  return { state: "paused", startedAt, message: "starting canary tasks", hold: { phase: "canary_starting" } };
}

/** Returns the update status to use once the release command has finished. */
export function finishRelease(service: HeldService): UpdateStatus | undefined {
  return countRequiredCanaries(service) > 0
    ? startCanaries(service.updateStatus.startedAt)
    : getRollingUpdateStatus(service);
}

/**
 * Returns the status of the rolling update that follows the release command and canary stages. Returns undefined for a
 * service's first deploy.
 */
export function getRollingUpdateStatus({
  previousSpec,
  updateStatus: { startedAt },
}: HeldService): UpdateStatus | undefined {
  return previousSpec === undefined ? undefined : { state: "updating", startedAt, message: "update in progress" };
}

export function withUpdateStatus(service: Service, updateStatus: UpdateStatus | undefined): ConfiguredService {
  const { updateStatus: _, ...rest } = getRequestedService(service);
  return updateStatus === undefined ? rest : { ...rest, updateStatus };
}

/** Returns the status of a canary update that has failed. The planner then stops the canary tasks. */
export function failCanaries({ spec, updateStatus }: HeldService, reason: string, taskId?: TaskId): HeldUpdateStatus {
  const cause = `canary failed: ${reason}`;
  return {
    ...updateStatus,
    message: `${cause}${formatRetryHint(spec)}`,
    failure: { cause, ...(taskId !== undefined && { taskId }) },
    hold: { phase: "canary_failed" },
  };
}

/**
 * Returns a hint with the command for retrying the update. The hint is appended to the failure message, because the
 * docker CLI shows only that message.
 */
export function formatRetryHint({ Name }: SharedSpec): string {
  return `${retryHintPrefix} deploy again or run "docker service update ${Name}"`;
}

export function withoutRetryHint(message: string): string {
  return message.split(retryHintPrefix)[0] ?? message;
}

const retryHintPrefix = "; to retry,";
