import type { View } from "../../../model/cluster/view.ts";
import type { Service } from "../../../model/service/service.ts";
import type { PortConfig, TaskSpec } from "../../../model/service/spec.ts";
import { isSame } from "../../../model/service/spec-equality.ts";
import type { Task } from "../../../model/task/task.ts";
import { constraintsOf, meets } from "../../../scheduler/constraint.ts";
import { suitsPlatform } from "../../../scheduler/filter.ts";
import { networksOf } from "../../store/index.ts";

/**
 * Whether a task was made from another spec in a way that matters. Placement rules that the task's node meets do not
 * matter, nor does a forced restart that was taken back.
 */
export function isOutdated(task: Task, service: Service, view: View): boolean {
  if (task.specVersion === service.specVersion) return false;
  const wanted = taskSpecOf(service);
  const sameApartFromPlacement =
    task.spec.ForceUpdate >= wanted.ForceUpdate &&
    isSame(toCompare(task.spec, wanted), toCompare(wanted, wanted)) &&
    hasPorts(task, service.endpoint.ports);
  const node = task.nodeId === undefined ? undefined : view.node(task.nodeId);
  if (!sameApartFromPlacement || node === undefined) return true;
  return !meets(constraintsOf(wanted), node) || !suitsPlatform(wanted, node);
}

/**
 * Whether the task has the ports that it needs. Only host-mode ports count: the mesh publishes all others on every
 * node.
 */
function hasPorts(task: Task, ports: readonly PortConfig[]): boolean {
  const wanted = ofHost(ports);
  return isSame(asAsked(ofHost(task.ports), wanted), wanted);
}

function ofHost(ports: readonly PortConfig[]): readonly PortConfig[] {
  return ports.filter((port) => port.PublishMode === "host");
}

/**
 * A host-mode port that the spec leaves open got its number with the task's node. That does not make the specs differ.
 */
function asAsked(ports: readonly PortConfig[], asked: readonly PortConfig[]): readonly PortConfig[] {
  return ports.map((port, index) => {
    const wanted = asked[index];
    if (wanted === undefined || (wanted.PublishedPort ?? 0) > 0) return port;
    const { PublishedPort: _, ...rest } = port;
    return "PublishedPort" in wanted ? { ...port, PublishedPort: 0 } : rest;
  });
}

/** A log driver that the spec leaves open came from the cluster's defaults. That does not make the specs differ. */
function toCompare(spec: TaskSpec, wanted: TaskSpec): unknown {
  return { ...spec, Placement: undefined, ForceUpdate: undefined, LogDriver: wanted.LogDriver && spec.LogDriver };
}

/**
 * The spec of the service's next task: the template, with the networks in it even if the service's spec has them
 * elsewhere.
 */
export function taskSpecOf(service: Service): TaskSpec {
  const networks = networksOf(service);
  const template = service.spec.TaskTemplate;
  return networks.length === 0 || networks === template.Networks ? template : { ...template, Networks: networks };
}
