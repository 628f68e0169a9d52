import { awaitsEncryption } from "../../model/network/encryption.ts";
import type { Service } from "../../model/service/service.ts";
import type { NetworkId, NodeId, ServiceId, TaskId } from "../../model/shared/id.ts";
import {
  type AssignmentItem,
  type Assignments,
  getItemKey,
  type PortItem,
  type ServiceItem,
  type TaskItem,
} from "../../model/task/assignment.ts";
import { isTerminal, type Task } from "../../model/task/task.ts";
import { indexes } from "../store/index.ts";
import type { IndexedView } from "../store/reads.ts";
import type { AppliedChange } from "../store/state.ts";
import { AssignmentChanges } from "./assignment-changes.ts";
import { type Drain, findNewlyStoppingTasks, isStopping, planDrains } from "./drain.ts";
import { FaultGuard } from "./fault-guard.ts";
import type { FeatureAssignments, ProxyAssignments } from "./feature-assignments.ts";
import { buildNodeItems, getAssignedTasks, ItemCache } from "./node-items.ts";
import {
  buildEndpointItem,
  buildIngressItems,
  buildNetworkItem,
  buildPeerItem,
  buildServiceItem,
} from "./shared-items.ts";
import { SharedPart } from "./shared-part.ts";

/** The nodes whose assignments may have been changed by a Raft entry. */
export interface AffectedNodes {
  /** The nodes that are affected individually. Cluster-wide changes do not add nodes to this set. */
  readonly nodes: ReadonlySet<NodeId>;
  /**
   * The subset of `nodes` whose update can be delayed. Two kinds of update can be delayed: adding backends to a service
   * that already has some, and removing a task that no longer receives traffic.
   */
  readonly deferrable: ReadonlySet<NodeId>;
  /** True if an item that is assigned to all nodes has changed. */
  readonly affectsAll: boolean;
  /**
   * True if the update for all nodes can be delayed, because only node addresses have changed. The delay is safe
   * because traffic to a new node starts only after a later change, which is sent immediately.
   */
  readonly canWait: boolean;
}

/** The complete set of assignments for a node. */
export interface DesiredAssignments {
  /** Node-specific items. The same map instance is reused until an item may have changed. */
  readonly own: Assignments;
  /** Items shared by several nodes. An item in `own` overrides a shared item with the same key. */
  readonly shared: readonly SharedPart[];
  /** Set for ingress nodes. Refers to the element of `shared` that contains the proxy's assignments. */
  readonly proxy?: SharedPart;
}

interface NodeItems {
  readonly items: Assignments;
  readonly networks: readonly NetworkId[];
}

interface NetworkPart {
  readonly part: SharedPart;
  /** The nodes that this network is assigned to. */
  readonly readers: Set<NodeId>;
}

/**
 * Computes each node's assignments (its tasks, networks, secrets and so on) from the committed state. Assignments are
 * cached and shared between nodes. After a Raft entry is applied, only the affected assignments are rebuilt. The cache
 * can be discarded safely, because a new assigner returns the same assignments, except for the `isDraining` flag.
 */
export class Assigner {
  readonly #view: () => IndexedView;
  readonly #features: readonly FeatureAssignments[];
  readonly #guard: FaultGuard;
  #cachedView: IndexedView | undefined;
  #cache = new ItemCache();
  readonly #nodeItems = new Map<NodeId, NodeItems>();
  readonly #staleNodeIds = new Set<NodeId>();
  readonly #networks = new Map<NetworkId, NetworkPart>();
  readonly #drainingTaskIds = new Set<TaskId>();
  readonly #proxyDrainingTaskIds = new Set<TaskId>();
  #proxy: ProxyAssignments | undefined;
  #peers = new SharedPart();
  #ingress = new SharedPart();

  /**
   * `onInternalError` is called when an item cannot be built. Such a failure indicates a bug. Nodes then keep their
   * current version of the shared item.
   */
  constructor(
    view: () => IndexedView,
    features: readonly { readonly assignments?: FeatureAssignments }[],
    onInternalError: (error: Error) => void = () => undefined,
  ) {
    this.#view = view;
    this.#features = features.flatMap(({ assignments }) => assignments ?? []);
    this.#guard = new FaultGuard(onInternalError);
  }

  /** Returns undefined if the node is not in the cluster. */
  getAssignments(nodeId: NodeId): DesiredAssignments | undefined {
    this.#resetIfReplaced();
    const own = this.#getNodeItems(nodeId);
    if (own === undefined) return undefined;
    const networks = own.networks.flatMap((id) => this.#networks.get(id)?.part ?? []);
    const view = this.#view();
    const proxy = this.#proxy?.getPart(view, nodeId);
    const ingress = awaitsEncryption(view.cluster(), nodeId) ? [] : [this.#ingress];
    const shared = [this.#peers, ...ingress, ...networks];
    return proxy === undefined ? { own: own.items, shared } : { own: own.items, shared: [...shared, proxy], proxy };
  }

  /** Call after every applied entry. Returns the nodes whose assignments may have changed. */
  onCommit(changes: readonly AppliedChange[]): AffectedNodes {
    if (this.#resetIfReplaced()) return { nodes: new Set(), deferrable: new Set(), affectsAll: true, canWait: false };
    const view = this.#view();
    const affected = new AssignmentChanges(view, changes, this.#guard, this.#features);
    const nodes = new Set(affected.own);
    for (const id of affected.affectsAllNodes ? this.#nodeItems.keys() : affected.own) this.#staleNodeIds.add(id);
    const [peers, ingress] = [this.#peers.version, this.#ingress.version];
    for (const id of affected.peers)
      this.#put(this.#peers, `peer/${id}`, view.node(id), (peer) => buildPeerItem(view, peer));
    this.#refreshPorts(view, affected);
    const readers = this.#refreshNetworks(view, affected);
    for (const id of readers.urgent) nodes.add(id);
    const deferrable = new Set([...readers.deferrable].filter((id) => !nodes.has(id)));
    const isProxyChanged = this.#proxy?.update(view, affected.rows, affected.services.keys()) === true;
    const isUrgent =
      isProxyChanged || affected.affectsAllNodes || affected.hasUrgentPeer || this.#ingress.version !== ingress;
    return {
      nodes: new Set([...nodes, ...deferrable]),
      deferrable,
      affectsAll: isUrgent || this.#peers.version !== peers,
      canWait: !isUrgent,
    };
  }

  /**
   * Starts connection draining by setting `isDraining` on the tasks that must stop because of `changes`. If `changes`
   * is omitted, all stopping tasks are drained. The caller must call `endDrain` for each returned drain.
   */
  beginDrains(changes?: readonly AppliedChange[]): readonly Drain[] {
    const view = this.#view();
    const findStoppingTasks = (): readonly Task[] =>
      changes === undefined ? [...view.tasks()].filter(isStopping) : findNewlyStoppingTasks(changes);
    const drains = this.#guard.make({ id: "stopping tasks" }, () => planDrains(view, findStoppingTasks())) ?? [];
    for (const drain of drains) {
      for (const { id, nodeId } of drain.tasks) {
        this.#getDrainingTasks(drain).add(id);
        if (nodeId !== undefined) this.#staleNodeIds.add(nodeId);
      }
    }
    return drains;
  }

  /** Clears `isDraining`. Returns the nodes whose assignments have changed. */
  endDrain(drain: Drain): ReadonlySet<NodeId> {
    const { tasks } = drain;
    for (const { id } of tasks) this.#getDrainingTasks(drain).delete(id);
    const nodes = new Set(tasks.flatMap(({ nodeId }) => nodeId ?? []));
    for (const id of nodes) this.#staleNodeIds.add(id);
    return nodes;
  }

  #getDrainingTasks({ isProxy }: Drain): Set<TaskId> {
    return isProxy === true ? this.#proxyDrainingTaskIds : this.#drainingTaskIds;
  }

  #withDrainFlags(item: TaskItem): TaskItem {
    if (this.#proxyDrainingTaskIds.has(item.id)) return { ...item, isDraining: true, isProxyDraining: true };
    return this.#drainingTaskIds.has(item.id) ? { ...item, isDraining: true } : item;
  }

  /** Whether the node is down or removed, and therefore receives no assignments. */
  isDown(id: NodeId): boolean {
    return (this.#view().node(id)?.status.state ?? "down") === "down";
  }

  /**
   * Resets the cache on first use and whenever the whole state has been replaced. Returns true if the cache was reset.
   */
  #resetIfReplaced(): boolean {
    const view = this.#view();
    if (this.#cachedView === view) return false;
    this.#cachedView = view;
    this.#cache = new ItemCache();
    this.#nodeItems.clear();
    this.#staleNodeIds.clear();
    this.#networks.clear();
    [this.#peers, this.#ingress] = [new SharedPart(), new SharedPart()];
    for (const node of view.nodes())
      this.#put(this.#peers, `peer/${node.id}`, node, (peer) => buildPeerItem(view, peer));
    for (const service of view.find("service", "trait", "ingress")) {
      for (const item of this.#buildPortItems(view, service) ?? []) this.#ingress.put(item);
    }
    this.#proxy = this.#features.find(({ createProxy }) => createProxy)?.createProxy?.(view, this.#guard);
    return true;
  }

  #getNodeItems(nodeId: NodeId): NodeItems | undefined {
    const cached = this.#nodeItems.get(nodeId);
    if (cached !== undefined && !this.#staleNodeIds.has(nodeId)) return cached;
    this.#staleNodeIds.delete(nodeId);
    const own = this.#buildNodeItems(nodeId);
    for (const id of cached?.networks ?? []) this.#networks.get(id)?.readers.delete(nodeId);
    for (const id of own?.networks ?? []) this.#getNetworkPart(id).readers.add(nodeId);
    for (const id of cached?.networks ?? []) this.#evictIfUnused(id);
    if (own === undefined) this.#nodeItems.delete(nodeId);
    else this.#nodeItems.set(nodeId, own);
    return own;
  }

  /**
   * Builds the node-specific assignments. A network that is being removed stays assigned until no task on this node
   * uses the network.
   */
  #buildNodeItems(nodeId: NodeId): NodeItems | undefined {
    const view = this.#view();
    const node = view.node(nodeId);
    if (node === undefined) return undefined;
    const guard = this.#guard;
    const networks = new Set(
      getAssignedTasks(view, node, guard).flatMap(
        (task) =>
          guard.make(task, () =>
            isTerminal(task) ? [] : task.attachments.map((attachment) => attachment.networkId),
          ) ?? [],
      ),
    );
    const items = buildNodeItems(view, node, { memory: this.#cache, guard, features: this.#features }).map((item) =>
      item.kind === "task" ? this.#withDrainFlags(item) : item,
    );
    return { items: new Map(items.map((item) => [getItemKey(item), item])), networks: [...networks] };
  }

  #getNetworkPart(id: NetworkId): NetworkPart {
    const cached = this.#networks.get(id);
    if (cached !== undefined) return cached;
    const view = this.#view();
    const part = new SharedPart();
    const network = view.network(id);
    if (network !== undefined) this.#put(part, `network/${id}`, network, buildNetworkItem);
    if (network?.kind === "overlay") {
      for (const task of view.find("task", "network", id)) this.#putEndpoint(view, id, part, task.id);
      for (const service of view.find("service", "network", id)) this.#putService(view, id, part, service.id);
    }
    const entry = { part, readers: new Set<NodeId>() };
    this.#networks.set(id, entry);
    return entry;
  }

  /**
   * Updates the ingress port assignments. A single Raft entry can move a port from one service to another. Removed
   * ports are therefore dropped before the ports in use are written.
   */
  #refreshPorts(view: IndexedView, affected: AssignmentChanges): void {
    const items = [...affected.services.keys()].flatMap((id) => {
      const service = view.service(id);
      return service === undefined ? [] : (this.#buildPortItems(view, service) ?? []);
    });
    const keptPortKeys = new Set(items.map(getItemKey));
    const droppedPortKeys = [...affected.removedPorts].filter((key) => !keptPortKeys.has(key));
    // Each service is checked once, because a service can have thousands of ports.
    const portOwners = new Set(
      droppedPortKeys.flatMap((key) => view.find("service", "port", key.slice("port/".length))),
    );
    for (const service of portOwners) {
      // If the port assignments cannot be built, leave the service's existing ports on the nodes unchanged.
      const portKeys =
        this.#buildPortItems(view, service)?.map(getItemKey) ??
        indexes.service.port(service)?.map((key) => `port/${key}`);
      for (const key of portKeys ?? []) keptPortKeys.add(key);
    }
    for (const key of droppedPortKeys) if (!keptPortKeys.has(key)) this.#ingress.drop(key);
    for (const item of items) this.#ingress.put(item);
  }

  /** Returns undefined if the items cannot be built. */
  #buildPortItems(view: IndexedView, service: Service): readonly PortItem[] | undefined {
    return this.#guard.make(service, () => buildIngressItems(view, service));
  }

  /** Returns the nodes that use a changed network, grouped by whether their update can be deferred. */
  #refreshNetworks(
    view: IndexedView,
    affected: AssignmentChanges,
  ): Record<"urgent" | "deferrable", ReadonlySet<NodeId>> {
    const changed = { urgent: new Set<NetworkId>(), deferrable: new Set<NetworkId>() };
    const refresh = (id: NetworkId, key: string, write: (part: SharedPart) => void): void => {
      const part = this.#networks.get(id)?.part;
      if (part === undefined) return;
      const [version, before] = [part.version, part.get(key)?.item];
      write(part);
      if (part.version !== version)
        changed[canDeferUpdate(before, part.get(key)?.item) ? "deferrable" : "urgent"].add(id);
    };
    for (const id of affected.networks) {
      const key = `network/${id}`;
      refresh(id, key, (part) => this.#put(part, key, view.network(id), buildNetworkItem));
    }
    for (const [id, tasks] of affected.endpoints) {
      for (const taskId of tasks) {
        refresh(id, `endpoint/${id}/${taskId}`, (part) => this.#putEndpoint(view, id, part, taskId));
      }
    }
    for (const [serviceId, networks] of affected.services) {
      for (const id of networks) {
        refresh(id, `service/${id}/${serviceId}`, (part) => this.#putService(view, id, part, serviceId));
      }
    }
    const getAssignedNodes = (ids: ReadonlySet<NetworkId>): ReadonlySet<NodeId> =>
      new Set([...ids].flatMap((id) => [...(this.#networks.get(id)?.readers ?? [])]));
    const readers = { urgent: getAssignedNodes(changed.urgent), deferrable: getAssignedNodes(changed.deferrable) };
    for (const id of [...changed.urgent, ...changed.deferrable]) this.#evictIfUnused(id);
    return readers;
  }

  /**
   * Evicts a network from the cache if the network has been deleted and is no longer assigned to any node. These two
   * events can happen in either order, so this method is called after each of them.
   */
  #evictIfUnused(id: NetworkId): void {
    const hasReaders = (this.#networks.get(id)?.readers.size ?? 0) > 0;
    if (!hasReaders && this.#view().network(id) === undefined) this.#networks.delete(id);
  }

  #putEndpoint(view: IndexedView, id: NetworkId, part: SharedPart, taskId: TaskId): void {
    const task = view.network(id)?.kind === "overlay" ? view.task(taskId) : undefined;
    this.#put(part, `endpoint/${id}/${taskId}`, task, (row) => buildEndpointItem(view, id, row));
  }

  #putService(view: IndexedView, id: NetworkId, part: SharedPart, serviceId: ServiceId): void {
    const service = view.network(id)?.kind === "overlay" ? view.service(serviceId) : undefined;
    this.#put(part, `service/${id}/${serviceId}`, service, (row) => buildServiceItem(view, id, row));
  }

  #put<Row extends { readonly id: string }>(
    part: SharedPart,
    key: string,
    row: Row | undefined,
    make: (row: Row) => AssignmentItem | undefined,
  ): void {
    if (row === undefined) part.drop(key);
    else this.#guard.make(row, () => put(part, key, make(row)));
  }
}

function put(part: SharedPart, key: string, item: AssignmentItem | undefined): void {
  if (item === undefined) part.drop(key);
  else part.put(item);
}

/**
 * Whether the update can be delayed. That is the case if nodes can safely keep using the previous version of the
 * assignment for a while.
 */
function canDeferUpdate(before: AssignmentItem | undefined, after: AssignmentItem | undefined): boolean {
  if (after === undefined) return before?.kind === "endpoint";
  if (before?.kind !== "service" || after.kind !== "service" || before.backends.length === 0) return false;
  const cached = new Set([...after.backends, ...(after.starting ?? [])].map((task) => JSON.stringify(task)));
  const withoutTasks = ({ backends: _backends, starting: _starting, ...rest }: ServiceItem): string =>
    JSON.stringify(rest);
  return (
    [...before.backends, ...(before.starting ?? [])].every((task) => cached.has(JSON.stringify(task))) &&
    withoutTasks(before) === withoutTasks(after)
  );
}
