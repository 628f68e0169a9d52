import { type Instant, never } from "../../../base/clock.ts";
import type { View } from "../../../model/cluster/view.ts";
import { withHttpRoutePorts } from "../../../model/http/route-ports.ts";
import { getServiceSettings } from "../../../model/labels/settings.ts";
import { needsDataPath } from "../../../model/network/requirements.ts";
import { findCondition, getConditions, type NodeCondition } from "../../../model/node/condition.ts";
import { isIsolated } from "../../../model/node/isolation.ts";
import type { Node } from "../../../model/node/node.ts";
import { mountsData } from "../../../model/service/mount-kind.ts";
import { type ConfiguredService, getMode } from "../../../model/service/service.ts";
import { isCommand } from "../../../model/task/role.ts";
import { isAssigned, isAvailable, type Task } from "../../../model/task/task.ts";
import { overlapsOnMove } from "../../volume/single-writer.ts";
import type { Slot } from "../index/slot.ts";
import { isPinnedByVolumes } from "../place/volume-affinity.ts";
import { isOutdated } from "./outdated.ts";

/* Decides which tasks leave a node because of its conditions. */

/** Returns the time from which the task must leave its node, or `never`. */
export function getEvacuationTime(task: Task, node: Node, service: ConfiguredService, view: View): Instant {
  if (node.conditions === undefined) return never;
  const condition = findCondition(
    node,
    ({ evacuates }) =>
      evacuates === "all" ||
      (evacuates === "networked" &&
        needsDataPath(task.spec, view, withHttpRoutePorts(service.endpoint.ports, service))),
  );
  return getDepartureTime(task, condition, service, view);
}

/** Returns the time from which a successor no longer waits for this task, because the node cannot stop any task. */
export function getAbandonTime(task: Task, node: Node, service: ConfiguredService, view: View): Instant {
  const condition = findCondition(node, (effects) => effects.cannotStopTasks);
  return getDepartureTime(task, condition, service, view);
}

function getDepartureTime(
  task: Task,
  condition: NodeCondition | undefined,
  service: ConfiguredService,
  view: View,
): Instant {
  if (condition === undefined || !isMovable(task, service, view)) return never;
  const { onLost } = getServiceSettings(service.spec);
  return onLost.kind === "replace" ? condition.since + onLost.afterMs : never;
}

/**
 * Whether a task on a node without a data path keeps running next to its replacement. Only local tasks can reach a
 * database on that node, so this task may be the only replica that works. The replacement is needed too, because the
 * task may not use the database at all.
 */
export function staysWithLocalData(
  task: Task,
  node: Node | undefined,
  { service, view }: { readonly service: ConfiguredService; readonly view: View },
): boolean {
  if (node === undefined || !isIsolated(node) || mountsData(task.spec) || isOutdated(task, service, view)) return false;
  const networks = new Set(task.attachments.map(({ networkId }) => networkId));
  const sharesNetwork = ({ attachments }: Task): boolean =>
    attachments.some(({ networkId }) => networks.has(networkId));
  return [...view.tasksOfNode(node.id)].some(
    (other) =>
      other.status.state === "running" &&
      (mountsData(other.spec) || other.anonymousVolumes !== undefined) &&
      sharesNetwork(other),
  );
}

/** Whether the task is on a flapping node, and its replacement already runs on a healthy node. */
export function yieldsToReplacement(
  task: Task,
  node: Node,
  slot: Slot,
  { service, view }: { readonly service: ConfiguredService; readonly view: View },
): boolean {
  if (findCondition(node, ({ keepsReplacements }) => keepsReplacements) === undefined) return false;
  if (!isMovable(task, service, view)) return false;
  return slot.wanted.some((other) => {
    const otherNode = other.nodeId && view.node(other.nodeId);
    const isHealthy = otherNode?.status.state === "ready" && getConditions(otherNode).length === 0;
    if (!isHealthy || !isAvailable(other) || other.slot !== task.slot) return false;
    // An update that only relaxes the placement rules changes the version, but replaces no task.
    return other.specVersion === task.specVersion || ![task, other].some((each) => isOutdated(each, service, view));
  });
}

/**
 * Whether a second copy of the task may start on another node while the task still runs. Its data
 * would be left behind or get two writers, so the service must allow the overlap with its update order.
 */
function isMovable(task: Task, service: ConfiguredService, view: View): boolean {
  const { spec, attachedTo } = service;
  if (getMode(spec.Mode).kind !== "replicated" || attachedTo !== undefined || isPinnedByVolumes(view, task, service))
    return false;
  if (!isAssigned(task) || isCommand(task) || task.spec.RestartPolicy?.Condition === "none") return false;
  return overlapsOnMove(view, service) || !mountsData(task.spec);
}
