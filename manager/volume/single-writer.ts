import { omit } from "../../base/collections.ts";
import type { View } from "../../model/cluster/view.ts";
import { minAvailableLabel } from "../../model/labels/min-available.ts";
import { getServiceSettings } from "../../model/labels/settings.ts";
import { switchLabel } from "../../model/labels/takeover.ts";
import { getUpdateOrder, startsReplacementFirst } from "../../model/labels/update-order.ts";
import { volumeAffinityLabel } from "../../model/labels/volume-affinity.ts";
import { isDataShareable, volumeSharingLabel } from "../../model/labels/volume-sharing.ts";
import { canaryLabels } from "../../model/release/canary.ts";
import { getRequestedService } from "../../model/release/hold.ts";
import { isDataMount } from "../../model/service/mount-kind.ts";
import { type ConfiguredService, getMode, type Service } from "../../model/service/service.ts";
import type { Mount, ServiceSpec, UpdateConfig } from "../../model/service/spec.ts";
import { isSame } from "../../model/service/spec-equality.ts";
import { precondition } from "../../model/shared/error.ts";
import { isDatabaseDirectory } from "../../model/volume/database.ts";
import { hasAnonymousData, pinsReplicas } from "./replicas.ts";
import { listSlots } from "./slot-data.ts";

/*
 * A replica's data has one writer. The planner therefore never overlaps two tasks of such a replica, and the managers
 * reject a spec that demands the overlap. Each worker enforces the rule among all containers on its node.
 */

/** Whether a replica has data of its own. Replicas that already write to the same files can overlap too. */
function needsSingleWriter(view: View, spec: ServiceSpec, service: Service | undefined): boolean {
  if (isDataShareable(spec)) return false;
  const mode = getMode(spec.Mode);
  const isSingle = mode.kind === "replicated" && mode.replicas <= 1;
  const isOwn = (mount: Mount): boolean => isSingle || isPerSlot(mount) || isDatabaseDirectory(spec, mount);
  return listWrittenMounts(spec).some(isOwn) || (service !== undefined && hasAnonymousData(view, service));
}

/** Like `getUpdateOrder`, but stop-first if the tasks would otherwise write to the same data. */
export function getReplicaOrder(
  view: View,
  service: ConfiguredService,
  config: UpdateConfig | undefined,
): NonNullable<UpdateConfig["Order"]> {
  const order = getUpdateOrder(service.spec, config);
  return order === "start-first" && needsSingleWriter(view, service.spec, service) ? "stop-first" : order;
}

/** Whether a task that moves to another node keeps running until its replacement is running. */
export function overlapsOnMove(view: View, service: ConfiguredService): boolean {
  const { spec } = service;
  return startsReplacementFirst(spec) && !needsSingleWriter(view, spec, service) && !pinsReplicas(view, service);
}

/** Rejects a change that would start a second task on a replica's data. A service may stay as it is. */
export function rejectSecondWriter(view: View, spec: ServiceSpec, service: Service | undefined): void {
  if (switchLabel in spec.Labels) return;
  const before = service && getRequestedService(service).spec;
  rejectSecondServer(view, spec, service);
  if (isSame(spec.TaskTemplate, before?.TaskTemplate)) return;
  const isExclusive = needsSingleWriter(view, spec, service);
  const next = service && { ...omit(service, ["updateStatus"]), spec };
  // Without volume affinity, the user has declared that a task may run without the data.
  const needsData =
    spec.Labels[volumeAffinityLabel] !== "off" && (isExclusive || (next !== undefined && pinsReplicas(view, next)));
  if (canaryLabels.size in spec.Labels && needsData)
    throw precondition(
      `label ${canaryLabels.size}: a canary task of service ${spec.Name} would run alongside the old task, without its data or as a second writer; remove the label`,
    );
  if (isExclusive && getServiceSettings(spec).requiresAllReplicas)
    throw precondition(
      `label ${minAvailableLabel}: service ${spec.Name} must keep all replicas running, but a replica with data stops before its new task starts; use a lower value, or set the label ${volumeSharingLabel}=on if two tasks may write to the data`,
    );
}

function rejectSecondServer(view: View, spec: ServiceSpec, service: Service | undefined): void {
  const mount = findSharedDatabase(spec);
  if (mount === undefined) return;
  const replicas = countReplicas(spec);
  if (service !== undefined && mayKeepServers(view, spec, service)) return;
  throw precondition(
    `service ${spec.Name} would run ${replicas} database servers on the files in ${mount.Source}, which can destroy the data: run one replica, or give each replica its own files with a source such as ${mount.Source}-{{.Task.Slot}}`,
  );
}

/** Existing servers may stay. Those that share a node cannot be replaced, because a new one would wait for the others. */
function mayKeepServers(view: View, spec: ServiceSpec, service: Service): boolean {
  const before = getRequestedService(service).spec;
  if (findSharedDatabase(before) === undefined || countReplicas(before) < countReplicas(spec)) return false;
  const nodes = listSlots(view, service).flatMap((slot) => view.replica(service.id, slot)?.nodeId ?? []);
  return isSame(spec.TaskTemplate, before.TaskTemplate) || new Set(nodes).size === nodes.length;
}

function findSharedDatabase(spec: ServiceSpec): Mount | undefined {
  if (countReplicas(spec) <= 1 || isDataShareable(spec) || spec.TaskTemplate.Placement?.MaxReplicas === 1)
    return undefined;
  return listWrittenMounts(spec).find((mount) => !isPerSlot(mount) && isDatabaseDirectory(spec, mount));
}

function countReplicas({ Mode }: ServiceSpec): number {
  const mode = getMode(Mode);
  return mode.kind === "replicated" ? mode.replicas : 0;
}

/** A source that contains the task's ID is new for each task. */
function listWrittenMounts({ TaskTemplate }: ServiceSpec): readonly Mount[] {
  return (TaskTemplate.ContainerSpec.Mounts ?? []).filter(
    (mount) => isDataMount(mount) && !/\.Task\.(ID|Name)/.test(mount.Source ?? ""),
  );
}

function isPerSlot({ Source, VolumeOptions }: Mount): boolean {
  return JSON.stringify([Source, VolumeOptions]).includes(".Task.Slot");
}
