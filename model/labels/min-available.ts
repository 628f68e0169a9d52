import { getMajority, keepsMajority } from "../service/members.ts";
import { getMode, type SharedSpec } from "../service/service.ts";
import type { ServiceSpec } from "../service/spec.ts";
import { getLabel } from "./table/read.ts";

/** Service label: the number of tasks that must keep running during planned disruptions, such as `2` or `50%`. */
export const minAvailableLabel = "skein.min-available";

/**
 * Returns the required number of running tasks. Percentages are rounded up, and the result is capped at the replica
 * count. Without the label, the result is 0, except for members with volumes, which keep a majority.
 */
export function getMinAvailable(spec: SharedSpec): number {
  const { Labels, Mode } = spec;
  // During a held update, this is the requested task config, which the replicas are about to get.
  const config = spec as ServiceSpec;
  if (Labels[minAvailableLabel] === undefined) return keepsMajority(config) ? getMajority(config) : 0;
  const mode = getMode(Mode);
  const requested = getLabel(Labels, minAvailableLabel);
  if (mode.kind !== "replicated" || requested === undefined) return 0;
  return Math.min(
    mode.replicas,
    requested.isPercentage ? Math.ceil((mode.replicas * requested.value) / 100) : requested.value,
  );
}

/**
 * Returns whether all replicas must stay available, so that a task can be stopped only after its replacement is
 * running.
 */
export function requiresAllReplicas(spec: SharedSpec): boolean {
  const mode = getMode(spec.Mode);
  return mode.kind === "replicated" && mode.replicas > 0 && getMinAvailable(spec) === mode.replicas;
}
