import type { View } from "../../../model/cluster/view.ts";
import { getClosedPorts } from "../../../model/http/route-ports.ts";
import { getRequestedService, isReplica } from "../../../model/release/hold.ts";
import type { ConfiguredService } from "../../../model/service/service.ts";
import type { PortConfig, TaskSpec } from "../../../model/service/spec.ts";
import { isSame } from "../../../model/service/spec-equality.ts";
import { failsReadyCheck } from "../../../model/task/checks.ts";
import type { Task } from "../../../model/task/task.ts";
import { getConstraints, satisfiesConstraints } from "../../../scheduler/constraint.ts";
import { matchesPlatform } from "../../../scheduler/filter.ts";
import { getNetworks } from "../../store/index.ts";

/**
 * Whether a task must be replaced because the service spec changed. Two kinds of change need no replacement. The first
 * is a change to placement rules that the task's node already satisfies. The second is the rollback of a forced
 * restart.
 */
export function isOutdated(task: Task, service: ConfiguredService, view: View): boolean {
  if (task.specVersion === service.specVersion) return false;
  const desired = getTaskSpec(service);
  const differsOnlyInPlacement =
    task.spec.ForceUpdate >= desired.ForceUpdate &&
    isSame(toComparableSpec(task.spec, desired), toComparableSpec(desired, desired)) &&
    hasPorts(task, service.endpoint.ports);
  if (!differsOnlyInPlacement) return true;
  const node = task.nodeId === undefined ? undefined : view.node(task.nodeId);
  if (node === undefined) return true;
  return !satisfiesConstraints(getConstraints(desired), node) || !matchesPlatform(desired, node);
}

/**
 * Whether the task has the required ports. Only host-mode ports matter, because the routing mesh publishes all other
 * ports on every node.
 */
function hasPorts(task: Task, ports: readonly PortConfig[]): boolean {
  const desired = getHostModePorts(ports);
  return isSame(maskAssignedPorts(getHostModePorts(task.ports), desired), desired);
}

function getHostModePorts(ports: readonly PortConfig[]): readonly PortConfig[] {
  return ports.filter((port) => port.PublishMode === "host");
}

/** Masks automatically assigned host-mode ports, so that they are not seen as a difference between specs. */
function maskAssignedPorts(ports: readonly PortConfig[], requested: readonly PortConfig[]): readonly PortConfig[] {
  return ports.map((port, index) => {
    const desired = requested[index];
    if (desired === undefined || (desired.PublishedPort ?? 0) > 0) return port;
    const { PublishedPort: _, ...rest } = port;
    return "PublishedPort" in desired ? { ...port, PublishedPort: 0 } : rest;
  });
}

/** Masks a log driver that came from the cluster defaults, so that it is not seen as a difference between specs. */
function toComparableSpec(spec: TaskSpec, desired: TaskSpec): unknown {
  return { ...spec, Placement: undefined, ForceUpdate: undefined, LogDriver: desired.LogDriver && spec.LogDriver };
}

/**
 * Returns the spec of the service's next task. This is the task template, plus any networks defined at the top level of
 * the service spec.
 */
export function getTaskSpec(service: ConfiguredService): TaskSpec {
  const networks = getNetworks(service);
  const template = service.spec.TaskTemplate;
  return networks.length === 0 || networks === template.Networks ? template : { ...template, Networks: networks };
}

/**
 * Whether the task is a replica that matches the current spec of its service. Clients use the number of such tasks to
 * show the progress of an update.
 */
export function isUpToDate(view: View, task: Task): boolean {
  const service = view.service(task.serviceId);
  if (service === undefined) return false;
  // The docker CLI stops waiting once enough up-to-date tasks are running, even if the update is still in progress.
  const isUpdating = service.updateStatus?.state === "updating";
  if (
    isUpdating &&
    task.status.state === "running" &&
    (failsReadyCheck(task) || getClosedPorts(service, task) !== undefined)
  )
    return false;
  return isReplica(task) && !isOutdated(task, getRequestedService(service), view);
}
