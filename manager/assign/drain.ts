import { listHostClaims } from "../../model/http/claims.ts";
import { listIngressNodes } from "../../model/http/ingress-node.ts";
import { stackLabel } from "../../model/labels/affinity.ts";
import { getServiceSettings } from "../../model/labels/settings.ts";
import { getRequestedService } from "../../model/release/hold.ts";
import { mountsData } from "../../model/service/mount-kind.ts";
import type { Service } from "../../model/service/service.ts";
import type { NetworkId, NodeId } from "../../model/shared/id.ts";
import { isBackend } from "../../model/task/backends.ts";
import { isDesiredAlive, isTerminal, type Task } from "../../model/task/task.ts";
import { getTrafficRole } from "../../model/task/traffic-role.ts";
import type { IndexedView } from "../store/reads.ts";
import { getRoutes, listClaimOwners } from "../store/routes.ts";
import type { AppliedChange } from "../store/state.ts";
import { getIngressPorts } from "./shared-items.ts";

/**
 * A connection drain. It lists the running tasks of a service that must stop, and the nodes whose load balancers may
 * still send connections to those tasks.
 */
export interface Drain {
  readonly tasks: readonly Task[];
  readonly callers: ReadonlySet<NodeId>;
  /**
   * Set if the nodes in `callers` are ingress nodes. The proxies on these nodes must also finish their in-flight
   * requests.
   */
  readonly isProxy?: true;
  /**
   * True if the service has no other backend. The proxies then queue new requests until the replacement task is
   * running.
   */
  readonly holdsRequests?: boolean;
}

/**
 * Returns the tasks that must stop because of these changes, and that are therefore removed from the load balancers.
 */
export function findNewlyStoppingTasks(changes: readonly AppliedChange[]): readonly Task[] {
  return changes.flatMap(({ change, before }) => {
    if (change.table !== "task" || change.row === undefined || before === undefined) return [];
    return isStopping(change.row) && isBackend(before as Task) ? change.row : []; // Both rows belong to the task table.
  });
}

export function isStopping(task: Task): boolean {
  return getTrafficRole(task) === "draining";
}

/**
 * Groups the stopping tasks into one connection drain per service. Omits tasks that receive no traffic from other
 * nodes. Also omits tasks of removed services, unless another service takes over their routes.
 */
export function planDrains(view: IndexedView, stopping: readonly Task[]): readonly Drain[] {
  return [...planLoadBalancerDrains(view, stopping), ...planProxyDrains(view, stopping)];
}

/** Returns one drain per task, so that a long request delays the shutdown of only the task that serves it. */
function planProxyDrains(view: IndexedView, stopping: readonly Task[]): readonly Drain[] {
  const tasksWithRoutes = stopping.filter(({ serviceId }) => {
    const service = view.service(serviceId);
    return service !== undefined && getServiceSettings(service.spec).routes.length > 0;
  });
  const callers = new Set(tasksWithRoutes.length === 0 ? [] : listIngressNodes(view).map(({ id }) => id));
  if (callers.size === 0) return [];
  return [...Map.groupBy(tasksWithRoutes, ({ serviceId }) => serviceId)].flatMap(([serviceId, tasks]) => {
    const service = view.service(serviceId);
    if (service?.removedAt !== undefined && !mayHaveSuccessor(view, service)) return [];
    const all = [...view.tasksOfService(serviceId)];
    const holdsRequests = all.some(isDesiredAlive) && !all.some(isBackend);
    return tasks.map((task): Drain => ({ tasks: [task], callers, isProxy: true, holdsRequests }));
  });
}

/**
 * Whether a removed service may have been renamed. A proxy sends it requests until that proxy has switched to the
 * successor, which has the same host and path, or which the stack's `forward-auth` now names.
 */
function mayHaveSuccessor(view: IndexedView, removed: Service): boolean {
  const { spec } = getRequestedService(removed);
  const claims = listHostClaims(getServiceSettings(spec).routes);
  if (claims.some((claim) => listClaimOwners(view, claim).length > 0)) return true;
  // Without a clear successor, a drain must not delay a task whose data a new service may be about to use.
  if (mountsData(spec.TaskTemplate)) return false;
  const stack = spec.Labels[stackLabel];
  return view
    .find("service", "trait", "routed")
    .some(
      (other) =>
        stack !== undefined &&
        other.spec.Labels[stackLabel] === stack &&
        getRoutes(other).some(({ options }) => options?.forwardAuth !== undefined),
    );
}

function planLoadBalancerDrains(view: IndexedView, stopping: readonly Task[]): readonly Drain[] {
  const nodesByNetwork = new Map<NetworkId, readonly NodeId[]>();
  const getNetworkNodes = (id: NetworkId): readonly NodeId[] => {
    const nodes = nodesByNetwork.get(id) ?? findNodesOnNetwork(view, id);
    nodesByNetwork.set(id, nodes);
    return nodes;
  };
  return [...Map.groupBy(stopping, (task) => task.serviceId)].flatMap(([serviceId, tasks]) => {
    const service = view.service(serviceId);
    if (service === undefined || service.removedAt !== undefined) return [];
    const networks = new Set(tasks.flatMap(({ attachments }) => attachments.map(({ networkId }) => networkId)));
    const isPublished = getIngressPorts(service).length > 0;
    const callers = new Set(
      isPublished ? [...view.nodes()].map(({ id }) => id) : [...networks].flatMap(getNetworkNodes),
    );
    // A worker always updates its own load balancers before it stops a task, so purely local traffic needs no drain.
    const isLocal = [...callers].every((node) => tasks.every(({ nodeId }) => nodeId === node));
    return isLocal ? [] : { tasks, callers };
  });
}

function findNodesOnNetwork(view: IndexedView, id: NetworkId): readonly NodeId[] {
  if (view.network(id)?.kind !== "overlay") return [];
  return [
    ...new Set(view.find("task", "network", id).flatMap((task) => (isTerminal(task) ? [] : (task.nodeId ?? [])))),
  ];
}
