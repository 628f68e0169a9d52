import { invalid } from "../../base/error.ts";
import { limits } from "../../base/limit.ts";
import type { ServiceSpec } from "./spec.ts";

/** Throws INVALID with the name of the offending field if the service would exceed the task limit. */
export function validateTaskCount({ Mode: { Replicated, ReplicatedJob } }: Pick<ServiceSpec, "Mode">): void {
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
