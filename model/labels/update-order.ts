import { invalid } from "../../base/error.ts";
import { getMode } from "../service/service.ts";
import type { ServiceSpec, UpdateConfig } from "../service/spec.ts";
import { minAvailableLabel } from "./min-available.ts";
import { getServiceSettings } from "./settings.ts";
import { keepsVolumes } from "./volume-affinity.ts";

/**
 * Returns the effective update order. The configured order is overridden in two cases, to avoid a deadlock. If all
 * replicas must stay available, the order is start-first. If a replica's old and new tasks must never run at the same
 * time, the order is stop-first.
 */
export function getUpdateOrder(
  spec: ServiceSpec,
  config: UpdateConfig | undefined,
): NonNullable<UpdateConfig["Order"]> {
  const settings = getServiceSettings(spec);
  if (settings.onLost.kind === "fence") return "stop-first";
  // A rollback without an order of its own must not cause downtime that the update avoids.
  const order = config?.Order || spec.UpdateConfig?.Order;
  if (order === "start-first" || (settings.requiresAllReplicas && !keepsVolumes(spec))) return "start-first";
  return "stop-first";
}

/**
 * Returns whether a task that moves to another node keeps running until its replacement is running. This is false for a
 * task with local volume data, because such a task cannot be replaced on another node.
 */
export function startsReplacementFirst(spec: ServiceSpec): boolean {
  const isReplicated = getMode(spec.Mode).kind === "replicated";
  return isReplicated && !keepsVolumes(spec) && getUpdateOrder(spec, spec.UpdateConfig) === "start-first";
}

/**
 * Throws INVALID if the `skein.min-available` label does not apply to this kind of service or would block all updates.
 */
export function validateMinAvailable(spec: ServiceSpec): void {
  const text = spec.Labels[minAvailableLabel];
  if (text === undefined) return;
  const label = `label ${minAvailableLabel}`;
  if (getMode(spec.Mode).kind !== "replicated") {
    throw invalid(`${label}: only supported for replicated services; remove the label`);
  }
  const { requiresAllReplicas, onLost } = getServiceSettings(spec);
  if (!requiresAllReplicas) return;
  const prefix = `${label}: ${text} requires all replicas to keep running`;
  if (onLost.kind === "fence") {
    throw invalid(
      `${prefix}, but label skein.on-lost=fence does not allow a new task to start before the old task stops; use a lower value`,
    );
  }
  if (keepsVolumes(spec) && spec.UpdateConfig?.Order !== "start-first") {
    const reason =
      "a replica with volume data (label skein.volume-affinity) must stop its old task before starting a new task";
    throw invalid(`${prefix}, but ${reason}; use a lower value, or set UpdateConfig.Order to start-first`);
  }
}
