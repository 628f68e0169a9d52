import type { Instant } from "../../base/clock.ts";
import type { View } from "../cluster/view.ts";
import { withHttpRoutePorts } from "../http/route-ports.ts";
import { keepsVolumes } from "../labels/volume-affinity.ts";
import { needsDataPath } from "../network/requirements.ts";
import { getServingService, isReplica } from "../release/hold.ts";
import type { Service } from "../service/service.ts";
import { isAvailable } from "../task/task.ts";
import { findCondition, type NodeCondition } from "./condition.ts";
import { getHostname } from "./description.ts";
import type { Node } from "./node.ts";

/** Whether tasks leave the node because other nodes cannot reach it. */
export function isIsolated(node: Node | undefined): boolean {
  return findIsolation(node) !== undefined;
}

function findIsolation(node: Node | undefined): NodeCondition | undefined {
  return node?.conditions && findCondition(node, ({ evacuates }) => evacuates === "networked");
}

/** Describes the outage of a service that runs only on isolated nodes, and whose replica count therefore looks healthy. */
export function describeIsolatedService(
  view: View,
  service: Service,
): { readonly title: string; readonly cause: string; readonly since: Instant } | undefined {
  const tasks = [...view.tasksOfService(service.id)].filter((task) => isReplica(task) && isAvailable(task));
  const [task] = tasks;
  const node = task?.nodeId && view.node(task.nodeId);
  const condition = findIsolation(node);
  if (task === undefined || node === undefined || condition === undefined) return undefined;
  if (!tasks.every(({ nodeId }) => isIsolated(nodeId && view.node(nodeId)))) return undefined;
  const serving = getServingService(service);
  if (!needsDataPath(task.spec, view, withHttpRoutePorts(service.endpoint.ports, serving))) return undefined;
  const { Name } = service.spec;
  const move = keepsVolumes(serving.spec) ? `, or run "skein service move ${Name} --to NODE"` : "";
  return {
    title: `${Name} is unreachable from other nodes`,
    cause: `its node ${getHostname(node)} has no data path: repair the node's network${move}`,
    since: condition.since,
  };
}
