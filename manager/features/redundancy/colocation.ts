import type { Instant } from "../../../base/clock.ts";
import { getMaximum, getMinimum } from "../../../base/collections.ts";
import type { Problem } from "../../../model/api/live.ts";
import type { View } from "../../../model/cluster/view.ts";
import { rebalanceLabel } from "../../../model/labels/service.ts";
import { getServiceSettings } from "../../../model/labels/settings.ts";
import { getNodeArgument } from "../../../model/node/argument.ts";
import { getHostname } from "../../../model/node/description.ts";
import { getUpdateOperation } from "../../../model/operation/operation.ts";
import { getServingService, isReplica } from "../../../model/release/hold.ts";
import { isSpreadByDefault } from "../../../model/service/rebalance.ts";
import type { Service } from "../../../model/service/service.ts";
import { isAvailable } from "../../../model/task/task.ts";
import { getConstraints, satisfiesConstraints } from "../../../scheduler/constraint.ts";
import { matchesPlatform } from "../../../scheduler/filter.ts";
import { findRebalanceBlocker, pinsReplicas } from "../../volume/replicas.ts";

/** The time that the planner gets to spread the replicas before an alert is raised. */
const spreadGraceMs = 120_000;

/** Describes a service whose replicas all run on one node, although its placement rules allow another ready node. */
export function findColocation(
  view: View,
  service: Service,
): { readonly problem: Problem; readonly reportAt: Instant } | undefined {
  const { id, spec } = getServingService(service);
  const replicas = spec.Mode.Replicated?.Replicas ?? 0;
  if (replicas < 2 || spec.Labels[rebalanceLabel] === "off" || getUpdateOperation(service) !== undefined)
    return undefined;
  const { needs = [], prefers = [] } = getServiceSettings(spec).affinity ?? {};
  if ([...needs, ...prefers].some(({ isTogether }) => isTogether)) return undefined;
  const tasks = [...view.tasksOfService(id)].filter((task) => isAvailable(task) && isReplica(task));
  const nodeId = tasks[0]?.nodeId;
  // Missing replicas are a problem of their own.
  if (nodeId === undefined || tasks.length < replicas || tasks.some((task) => task.nodeId !== nodeId)) return undefined;
  const constraints = getConstraints(spec.TaskTemplate);
  const otherNodes = [...view.nodes()]
    .filter((other) => other.id !== nodeId && other.status.state === "ready" && other.spec.Availability === "active")
    .filter((other) => satisfiesConstraints(constraints, other) && matchesPlatform(spec.TaskTemplate, other));
  const node = view.node(nodeId);
  const [target] = otherNodes;
  if (node === undefined || target === undefined) return undefined;
  const since = getMaximum(tasks.map(({ status }) => status.timestamp));
  const command = suggestCommand(
    view,
    service,
    getMaximum(tasks.map(({ slot }) => slot)),
    getNodeArgument(target, view.nodes()),
  );
  const problem: Problem = {
    id: `colocated/${id}`,
    level: "warning",
    about: { kind: "service", id, name: spec.Name },
    title: `All ${replicas} replicas of ${spec.Name} run on ${getHostname(node)}`,
    cause: `a failure of this node would stop the service; run "${command}", or set the label ${rebalanceLabel}=off to accept this`,
    since,
    command,
  };
  const isAutomatic =
    !pinsReplicas(view, service) && (isSpreadByDefault(service) || getServiceSettings(spec).isAutoRebalanced);
  const possibleSince = Math.max(since, getMinimum(otherNodes.map(({ meta }) => meta.updatedAt)));
  return { problem, reportAt: isAutomatic ? possibleSince + spreadGraceMs : since };
}

function suggestCommand(view: View, service: Service, slot: number, target: string): string {
  const { spec } = getServingService(service);
  if (pinsReplicas(view, service)) return `skein service move --slot ${slot} --to ${target} ${spec.Name}`;
  return `skein service ${findRebalanceBlocker(view, service) === undefined ? "rebalance" : "restart"} ${spec.Name}`;
}
