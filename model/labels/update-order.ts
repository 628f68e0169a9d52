import { mountsData } from "../service/mount-kind.ts";
import { getMode, isJob } from "../service/service.ts";
import type { ServiceSpec, UpdateConfig } from "../service/spec.ts";
import { invalid } from "../shared/error.ts";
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
  const order = config?.Order || spec.UpdateConfig?.Order || getDefaultOrder(spec);
  if (order === "start-first" || (settings.requiresAllReplicas && !keepsVolumes(spec))) return "start-first";
  return "stop-first";
}

/**
 * A service that receives requests starts first, so that no request fails. Any other service may rely on running alone,
 * like a queue worker, and so may a service with data.
 */
function getDefaultOrder(spec: ServiceSpec): NonNullable<UpdateConfig["Order"]> {
  const { TaskTemplate: task, EndpointSpec } = spec;
  const hasMeshPort = EndpointSpec?.Ports?.some(({ PublishMode }) => PublishMode !== "host") === true;
  const receivesRequests = hasMeshPort || getServiceSettings(spec).routes.length > 0;
  return receivesRequests && !mountsData(task) && !isJob(spec) ? "start-first" : "stop-first";
}

/** Whether the user has requested start-first. The default start-first gives way to stop-first when there is no room. */
export function insistsOnStartFirst(spec: ServiceSpec, config: UpdateConfig | undefined): boolean {
  return (config?.Order || spec.UpdateConfig?.Order) === "start-first" || getServiceSettings(spec).requiresAllReplicas;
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
