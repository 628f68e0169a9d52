import type { NetworkId, NodeId, ServiceId, TaskId } from "../../base/id.ts";
import { isMeshEncrypted } from "../../model/network/encryption.ts";
import type { Service } from "../../model/service/service.ts";
import {
  type AssignmentItem,
  type Assignments,
  getItemKey,
  type PortItem,
  type ServiceItem,
} from "../../model/task/assignment.ts";
import { isTerminal, type Task } from "../../model/task/task.ts";
import { indexes } from "../store/index.ts";
import type { IndexedView } from "../store/reads.ts";
import type { AppliedChange } from "../store/state.ts";
import { AssignmentChanges } from "./assignment-changes.ts";
import { type Drain, findNewlyStopping, isStopping, planDrains } from "./drain.ts";
import { FaultGuard } from "./fault-guard.ts";
import { assignedTasks, ItemMemory, ownItems } from "./own-items.ts";
import { endpointItem, ingressItems, networkItem, peerItem, serviceItem } from "./shared-items.ts";
import { SharedPart } from "./shared-part.ts";

/** The nodes whose assignments an entry may have changed. */
export interface Affected {
  /** Nodes for which something has changed that only some nodes hold. */
  readonly nodes: ReadonlySet<NodeId>;
  /**
   * Those of them that may be told later: all that has changed is that a service has more tasks than the ones that
   * already serve them, or that a task has gone that served nobody any more.
   */
  readonly patient: ReadonlySet<NodeId>;
  /** True if something has changed that all nodes hold. */
  readonly everybody: boolean;
  /**
   * True if the change for all nodes only says where nodes are: it may be sent later. Traffic to a new node begins only
   * after a change that cannot wait.
   */
  readonly canWait: boolean;
}

/** Everything that a node has to hold. */
export interface Wanted {
  /** The same map as long as nothing in it may have changed. */
  readonly own: Assignments;
  /** Items that several nodes hold alike. If a key is in `own` as well, the item in `own` counts. */
  readonly shared: readonly SharedPart[];
}

interface Own {
  readonly items: Assignments;
  readonly networks: readonly NetworkId[];
}

interface NetworkPart {
  readonly part: SharedPart;
  /** The nodes that hold this network. */
  readonly readers: Set<NodeId>;
}

/**
 * Makes every node's assignments from committed rows. It keeps what it has made, is told of every entry, and makes only
 * those items anew that the entry has changed, once for all nodes that share them. It is only a cache: a new assigner
 * returns the same assignments, except for the flag `isDraining`.
 */
export class Assigner {
  readonly #view: () => IndexedView;
  readonly #guard: FaultGuard;
  #seen: IndexedView | undefined;
  #memory = new ItemMemory();
  readonly #own = new Map<NodeId, Own>();
  readonly #stale = new Set<NodeId>();
  readonly #networks = new Map<NetworkId, NetworkPart>();
  readonly #draining = new Set<TaskId>();
  #peers = new SharedPart();
  #ingress = new SharedPart();

  /**
   * `onMistake` is called when an item cannot be made, which is a bug. Nodes then keep the shared item that they have.
   */
  constructor(view: () => IndexedView, onMistake: (error: Error) => void = () => undefined) {
    this.#view = view;
    this.#guard = new FaultGuard(onMistake);
  }

  /** Undefined for a node that is no member. */
  wantedOf(nodeId: NodeId): Wanted | undefined {
    this.#begin();
    const own = this.#ownOf(nodeId);
    if (own === undefined) return undefined;
    const networks = own.networks.flatMap((id) => this.#networks.get(id)?.part ?? []);
    const view = this.#view();
    // A node that went back to a version without encryption would send requests into the mesh in clear.
    const isLeftOut = isMeshEncrypted(view.cluster()) && view.node(nodeId)?.description?.encryption === undefined;
    return { own: own.items, shared: [this.#peers, ...(isLeftOut ? [] : [this.#ingress]), ...networks] };
  }

  /** To be called after every applied entry. Returns whose assignments may have changed. */
  committed(changes: readonly AppliedChange[]): Affected {
    if (this.#begin()) return { nodes: new Set(), patient: new Set(), everybody: true, canWait: false };
    const view = this.#view();
    const affected = new AssignmentChanges(view, changes, this.#guard);
    const nodes = new Set(affected.own);
    for (const id of affected.isForAll ? this.#own.keys() : affected.own) this.#stale.add(id);
    const [peers, ingress] = [this.#peers.version, this.#ingress.version];
    for (const id of affected.peers) this.#put(this.#peers, `peer/${id}`, view.node(id), peerItem);
    this.#refreshPorts(view, affected);
    const readers = this.#refreshNetworks(view, affected);
    for (const id of readers.urgent) nodes.add(id);
    const patient = new Set([...readers.patient].filter((id) => !nodes.has(id)));
    const isUrgent = affected.isForAll || affected.hasNewKey || this.#ingress.version !== ingress;
    return {
      nodes: new Set([...nodes, ...patient]),
      patient,
      everybody: isUrgent || this.#peers.version !== peers,
      canWait: !isUrgent,
    };
  }

  /**
   * Sets `isDraining` on the tasks that these changes begin to stop; without `changes`, on all stopping tasks. The caller must end each
   * returned drain.
   */
  beginDrains(changes?: readonly AppliedChange[]): readonly Drain[] {
    const view = this.#view();
    const find = (): readonly Task[] =>
      changes === undefined ? [...view.tasks()].filter(isStopping) : findNewlyStopping(changes);
    const drains = this.#guard.make({ id: "stopping tasks" }, () => planDrains(view, find())) ?? [];
    for (const { id, nodeId } of drains.flatMap(({ tasks }) => tasks)) {
      this.#draining.add(id);
      if (nodeId !== undefined) this.#stale.add(nodeId);
    }
    return drains;
  }

  /** Clears `isDraining`. Returns the nodes whose assignments have changed. */
  endDrain({ tasks }: Drain): ReadonlySet<NodeId> {
    for (const { id } of tasks) this.#draining.delete(id);
    const nodes = new Set(tasks.flatMap(({ nodeId }) => nodeId ?? []));
    for (const id of nodes) this.#stale.add(id);
    return nodes;
  }

  /** Whether the node is down or removed, so that it receives no assignments. */
  isDown(id: NodeId): boolean {
    return (this.#view().node(id)?.status.state ?? "down") === "down";
  }

  /** Begins anew on first use and whenever the whole state was replaced. True if it did. */
  #begin(): boolean {
    const view = this.#view();
    if (this.#seen === view) return false;
    this.#seen = view;
    this.#memory = new ItemMemory();
    this.#own.clear();
    this.#stale.clear();
    this.#networks.clear();
    [this.#peers, this.#ingress] = [new SharedPart(), new SharedPart()];
    for (const node of view.nodes()) this.#put(this.#peers, `peer/${node.id}`, node, peerItem);
    for (const service of view.find("service", "trait", "ingress")) {
      for (const item of this.#portsOf(view, service) ?? []) this.#ingress.put(item);
    }
    return true;
  }

  #ownOf(nodeId: NodeId): Own | undefined {
    const known = this.#own.get(nodeId);
    if (known !== undefined && !this.#stale.has(nodeId)) return known;
    this.#stale.delete(nodeId);
    const own = this.#makeOwn(nodeId);
    for (const id of known?.networks ?? []) this.#networks.get(id)?.readers.delete(nodeId);
    for (const id of own?.networks ?? []) this.#networkOf(id).readers.add(nodeId);
    for (const id of known?.networks ?? []) this.#forgetUnread(id);
    if (own === undefined) this.#own.delete(nodeId);
    else this.#own.set(nodeId, own);
    return own;
  }

  /** A network that is being removed stays assigned until the last task on this node has left it. */
  #makeOwn(nodeId: NodeId): Own | undefined {
    const view = this.#view();
    const node = view.node(nodeId);
    if (node === undefined) return undefined;
    const guard = this.#guard;
    const networks = new Set(
      assignedTasks(view, node, guard).flatMap(
        (task) => guard.make(task, () => (isTerminal(task) ? [] : task.attachments.map((leg) => leg.networkId))) ?? [],
      ),
    );
    const items = ownItems(view, node, { memory: this.#memory, guard }).map((item) =>
      item.kind === "task" && this.#draining.has(item.id) ? { ...item, isDraining: true as const } : item,
    );
    return { items: new Map(items.map((item) => [getItemKey(item), item])), networks: [...networks] };
  }

  #networkOf(id: NetworkId): NetworkPart {
    const known = this.#networks.get(id);
    if (known !== undefined) return known;
    const view = this.#view();
    const part = new SharedPart();
    const network = view.network(id);
    if (network !== undefined) this.#put(part, `network/${id}`, network, networkItem);
    if (network?.kind === "overlay") {
      for (const task of view.find("task", "network", id)) this.#putEndpoint(view, id, part, task.id);
      for (const service of view.find("service", "network", id)) this.#putService(view, id, part, service.id);
    }
    const made = { part, readers: new Set<NodeId>() };
    this.#networks.set(id, made);
    return made;
  }

  /**
   * In one entry a service may give up a port and another may take it: ports in use are written last, so that they
   * stay.
   */
  #refreshPorts(view: IndexedView, affected: AssignmentChanges): void {
    const items = [...affected.services.keys()].flatMap((id) => {
      const service = view.service(id);
      return service === undefined ? [] : (this.#portsOf(view, service) ?? []);
    });
    const kept = new Set(items.map(getItemKey));
    const dropped = [...affected.formerPorts].filter((key) => !kept.has(key));
    // Each service is checked once, because a service can have thousands of ports.
    const holders = new Set(dropped.flatMap((key) => view.find("service", "port", key.slice("port/".length))));
    for (const service of holders) {
      // If the items cannot be made, the nodes keep all of the service's ports.
      const held =
        this.#portsOf(view, service)?.map(getItemKey) ?? indexes.service.port(service)?.map((key) => `port/${key}`);
      for (const key of held ?? []) kept.add(key);
    }
    for (const key of dropped) if (!kept.has(key)) this.#ingress.drop(key);
    for (const item of items) this.#ingress.put(item);
  }

  /** Undefined if the items cannot be made. */
  #portsOf(view: IndexedView, service: Service): readonly PortItem[] | undefined {
    return this.#guard.make(service, () => ingressItems(view, service));
  }

  /** Returns the nodes that hold one of the networks that changed, and whether that may wait. */
  #refreshNetworks(view: IndexedView, affected: AssignmentChanges): Record<"urgent" | "patient", ReadonlySet<NodeId>> {
    const changed = { urgent: new Set<NetworkId>(), patient: new Set<NetworkId>() };
    const refresh = (id: NetworkId, key: string, write: (part: SharedPart) => void): void => {
      const part = this.#networks.get(id)?.part;
      if (part === undefined) return;
      const [version, before] = [part.version, part.get(key)?.item];
      write(part);
      if (part.version !== version) changed[canWait(before, part.get(key)?.item) ? "patient" : "urgent"].add(id);
    };
    for (const id of affected.networks) {
      const key = `network/${id}`;
      refresh(id, key, (part) => this.#put(part, key, view.network(id), networkItem));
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
    const readersOf = (ids: ReadonlySet<NetworkId>): ReadonlySet<NodeId> =>
      new Set([...ids].flatMap((id) => [...(this.#networks.get(id)?.readers ?? [])]));
    const readers = { urgent: readersOf(changed.urgent), patient: readersOf(changed.patient) };
    for (const id of [...changed.urgent, ...changed.patient]) this.#forgetUnread(id);
    return readers;
  }

  /**
   * Forgets a network whose row is gone and that no node holds any more. Called on both events: either may come first.
   */
  #forgetUnread(id: NetworkId): void {
    const isRead = (this.#networks.get(id)?.readers.size ?? 0) > 0;
    if (!isRead && this.#view().network(id) === undefined) this.#networks.delete(id);
  }

  #putEndpoint(view: IndexedView, id: NetworkId, part: SharedPart, taskId: TaskId): void {
    const task = view.network(id)?.kind === "overlay" ? view.task(taskId) : undefined;
    this.#put(part, `endpoint/${id}/${taskId}`, task, (row) => endpointItem(view, id, row));
  }

  #putService(view: IndexedView, id: NetworkId, part: SharedPart, serviceId: ServiceId): void {
    const service = view.network(id)?.kind === "overlay" ? view.service(serviceId) : undefined;
    this.#put(part, `service/${id}/${serviceId}`, service, (row) => serviceItem(view, id, row));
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

/** Whether nodes do well with the item that they have. */
function canWait(before: AssignmentItem | undefined, after: AssignmentItem | undefined): boolean {
  if (after === undefined) return before?.kind === "endpoint";
  if (before?.kind !== "service" || after.kind !== "service" || before.backends.length === 0) return false;
  const known = new Set([...after.backends, ...(after.starting ?? [])].map((task) => JSON.stringify(task)));
  const withoutTasks = ({ backends: _backends, starting: _starting, ...rest }: ServiceItem): string =>
    JSON.stringify(rest);
  return (
    [...before.backends, ...(before.starting ?? [])].every((task) => known.has(JSON.stringify(task))) &&
    withoutTasks(before) === withoutTasks(after)
  );
}
