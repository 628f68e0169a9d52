import { validateLabelGroups } from "../labels/registry.ts";
import { invalid } from "../shared/error.ts";
import { limits } from "../shared/limit.ts";
import type { ServiceSpec } from "./spec.ts";

/**
 * Validates the settings that control how many tasks a service has, and where and when they run. Throws SkeinError for
 * the first invalid setting. Managers and the compose loader both call this function after `validateServiceSpec`, so
 * that they report the same error. Unlike `validateServiceSpec`, this function is also called for the spec that a
 * rollback restores.
 *
 * The caller passes the scheduler's `parseConstraints`, because `model` must not import the scheduler.
 */
export function validateSchedulingSettings(
  spec: ServiceSpec,
  parseConstraints: (constraints: readonly string[]) => unknown,
): void {
  parseConstraints(spec.TaskTemplate.Placement?.Constraints ?? []);
  validateTaskCount(spec);
  validateLabelGroups(spec);
}

/** Throws INVALID with the name of the offending field if the service would exceed the task limit. */
function validateTaskCount({ Mode: { Replicated, ReplicatedJob } }: Pick<ServiceSpec, "Mode">): void {
  const counts = {
    "Replicated.Replicas": Replicated?.Replicas,
    "ReplicatedJob.MaxConcurrent": ReplicatedJob?.MaxConcurrent,
    "ReplicatedJob.TotalCompletions": ReplicatedJob?.TotalCompletions,
  };
  for (const [field, count = 0] of Object.entries(counts)) {
    if (count > limits.serviceTasksMax)
      throw invalid(`Mode.${field}: ${count} exceeds the limit of ${limits.serviceTasksMax} tasks per service`);
  }
}
