import { addToCount } from "../../../base/collections.ts";
import type { View } from "../../../model/cluster/view.ts";
import type { Node } from "../../../model/node/node.ts";
import { getRequestedService } from "../../../model/release/hold.ts";
import type { Service } from "../../../model/service/service.ts";
import type { NetworkId, NodeId, ServiceId, TaskId } from "../../../model/shared/id.ts";
import { holdsAddresses, isAssigned, isLive, type Task, taskStates } from "../../../model/task/task.ts";
import { Fleet } from "../../../scheduler/fleet.ts";
import type { Host } from "../../../scheduler/host.ts";
import { holdsResources } from "../../../scheduler/load.ts";
import { ServiceLoad, type SuccessorPair } from "../../../scheduler/service-load.ts";
import { getNetworks } from "../../store/index.ts";
import { PlanErrors } from "../fault/plan-errors.ts";
import { AffinityIndex } from "./affinity-index.ts";
import type { AffinityLookup } from "./affinity-rules.ts";
import { MeshAddresses } from "./mesh-addresses.ts";
import { MissingVirtualIps } from "./missing-virtual-ips.ts";
import { PendingQueue } from "./queue.ts";
import { ReservedCapacity } from "./reserved-capacity.ts";
import { SlotIndex } from "./slot-index.ts";
import { SuccessorIndex } from "./successor-index.ts";

interface ClusterIndexOptions {
  readonly fullReconcileMaxTasks?: number | undefined;
  readonly errors?: PlanErrors;
}

/**
 * The planner's cluster-wide index. It tracks the load of each node, the tasks of each service per node, and the
 * pending tasks. The index is built from the cluster state once, and then updated incrementally on every write.
 */
export class ClusterIndex {
  readonly fleet = new Fleet();
  readonly reservedCapacity = new ReservedCapacity(this.fleet, (host) => this.#markHostChanged(host));
  readonly queue = new PendingQueue();
  readonly affinities = new AffinityIndex();
  /** For each overcommitted node, the number of tasks that no longer fit on it (marked `crowded`). */
  readonly overcommittedNodes = new Map<NodeId, number>();
  /** For each service, the number of live tasks that are marked `colocated`. */
  readonly colocatedServices = new Map<ServiceId, number>();
  readonly missingVirtualIps = new MissingVirtualIps();
  /** True if an address may have been freed since the last failed allocation. */
  mayHaveFreeAddress = true;
  /**
   * The networks that had no free address at the last search. Searching is slow, so these networks are skipped until an
   * address is freed.
   */
  readonly fullNetworks = new Set<NetworkId>();
  /** For each service, the number of consecutive cycles in which its reconciler did not converge. */
  readonly unconvergedCycles = new Map<ServiceId, number>();
  /** The view used to look up predecessors and removed networks. */
  rows: Pick<View, "task" | "networks">;
  /**
   * A service with at most this many tasks is always reconciled in full. For a small service, a full reconciliation is
   * faster than tracking which replica slots changed.
   */
  readonly fullReconcileMaxTasks: number;
  /** Service loads and mesh addresses are computed lazily, because most services and nodes rarely get new tasks. */
  readonly #serviceLoads = new Map<ServiceId, ServiceLoad>();
  readonly #addresses = new Map<NodeId, MeshAddresses>();
  readonly #slotIndexes = new Map<ServiceId, SlotIndex>();
  readonly #successors = new SuccessorIndex();
  #changedHosts = new Set<Host>();
  #hasMembershipChanged = true;

  /**
   * If an object cannot be indexed, its error is added to `errors`, and the index is incomplete. An incomplete index
   * can still be used for API requests, but not for planning.
   */
  constructor(view: View, { fullReconcileMaxTasks = 128, errors = new PlanErrors() }: ClusterIndexOptions = {}) {
    this.fullReconcileMaxTasks = fullReconcileMaxTasks;
    this.rows = view;
    for (const node of view.nodes()) this.changeNode(node.id, node);
    for (const service of view.services()) {
      try {
        this.affinities.change(undefined, service);
        this.missingVirtualIps.change(undefined, service);
      } catch (error) {
        errors.add("service", service.id, error);
      }
    }
    for (const task of view.tasks()) {
      try {
        this.changeTask(undefined, task);
      } catch (error) {
        errors.add("service", task.serviceId, error);
      }
    }
  }

  /**
   * Call this when a task is created, updated or deleted. `before` and `after` are versions of the same task.
   * `undefined` means that the task does not exist.
   */
  changeTask(before: Task | undefined, after: Task | undefined): void {
    const task = after ?? before;
    if (task === undefined) return;
    if (after !== undefined) requireValidTask(after);
    for (const pair of this.#successors.of(task)) this.#countSuccessorPair(pair, -1);
    if (before !== undefined) this.#uncountTask(before);
    if (after !== undefined) this.#countTask(after);
    this.#successors.change(before, after, (id: TaskId) => this.rows.task(id));
    for (const pair of this.#successors.of(task)) this.#countSuccessorPair(pair, 1);
    this.queue.change(before, after);
    this.#slotIndexes.get(task.serviceId)?.change(before, after);
    if (before !== undefined && freesAddresses(before, after)) this.markAddressFreed();
    // A new error means that the node failed to kill this task. Pending tasks may be waiting for this task to release
    // the subnet of a removed network, and that wait must end now.
    if (after?.desiredState === "remove" && after.status.error !== before?.status.error) this.mayHaveFreeAddress = true;
  }

  markAddressFreed(): void {
    this.mayHaveFreeAddress = true;
    this.fullNetworks.clear();
  }

  changeNode(id: NodeId, after: Node | undefined): void {
    // Pending tasks may be waiting for old tasks to release the subnet of a removed network. That wait ends if the node
    // that runs the old tasks goes down or is removed.
    if (after === undefined || after.status.state === "down")
      this.mayHaveFreeAddress ||= [...this.rows.networks()].some(({ removedAt }) => removedAt !== undefined);
    if (this.fleet.setNode(id, after)) this.#hasMembershipChanged = true;
    else this.#markHostChanged(this.fleet.get(id));
  }

  /**
   * Call when a service is created, updated or deleted. Pending tasks with affinity rules may then become schedulable.
   */
  changeService(before: Service | undefined, after: Service | undefined): void {
    this.missingVirtualIps.change(before, after);
    if (before !== undefined && (freesVirtualIp(before, after) || hasChangedNetworks(before, after)))
      this.markAddressFreed();
    const change = this.affinities.change(before, after);
    if (change === "presence") this.queue.wakeAffinityGroups();
    if (change === "asked") this.queue.wake("all");
  }

  /** Returns the service's task counts per node, and its recent failures. */
  serviceLoad(view: View, id: ServiceId): ServiceLoad {
    const cached = this.#serviceLoads.get(id);
    if (cached !== undefined) return cached;
    const serviceLoad = new ServiceLoad(view.tasksOfService(id));
    for (const pair of this.#successors.ofService(id)) serviceLoad.pair(pair, 1);
    this.#serviceLoads.set(id, serviceLoad);
    return serviceLoad;
  }

  /** Returns the service and task lookups that are needed to evaluate affinity rules. */
  affinityLookup(view: View): AffinityLookup {
    return {
      view,
      serviceLoad: (id) => this.serviceLoad(view, id),
      getAntiAffinityServices: (name) => this.affinities.getAntiAffinityServices(name),
    };
  }

  /**
   * Returns the predecessor that must stop before `task` starts. Returns undefined if the predecessor holds no
   * resources or ports on a node.
   */
  predecessorOf(task: Task): Task | undefined {
    const pair = this.#successors.of(task).find(({ successor }) => successor.id === task.id);
    const predecessor = pair?.predecessor;
    return predecessor !== undefined && isAssigned(predecessor) && holdsResources(predecessor)
      ? predecessor
      : undefined;
  }

  /** The mesh addresses that tasks on a node hold. */
  addresses(view: View, id: NodeId): MeshAddresses {
    const cached = this.#addresses.get(id);
    if (cached !== undefined) return cached;
    const addresses = new MeshAddresses([...view.tasksOfNode(id)].filter(isAssigned));
    this.#addresses.set(id, addresses);
    return addresses;
  }

  /** Returns the service's slot index. It is built on first use and maintained from then on. */
  slotIndex(view: View, id: ServiceId): SlotIndex {
    const cached = this.#slotIndexes.get(id);
    if (cached !== undefined) return cached;
    const slotIndex = new SlotIndex(view.tasksOfService(id));
    this.#slotIndexes.set(id, slotIndex);
    return slotIndex;
  }

  knownSlotIndex(id: ServiceId): SlotIndex | undefined {
    return this.#slotIndexes.get(id);
  }

  /** Forces a full reconciliation of these services. */
  invalidateSlots(services: Iterable<ServiceId> = this.#slotIndexes.keys()): void {
    for (const id of services) {
      const slotIndex = this.#slotIndexes.get(id);
      if (slotIndex !== undefined) slotIndex.reconciledFingerprint = undefined;
    }
  }

  /** Whether a task or service is waiting for an address that may now be free. */
  get isAddressDue(): boolean {
    return this.mayHaveFreeAddress && (this.missingVirtualIps.size > 0 || this.queue.hasTasksWithoutAddress);
  }

  /** Drops the indexed data of a service. Call after the service has been deleted. */
  forget(id: ServiceId): void {
    this.#slotIndexes.delete(id);
    this.#serviceLoads.delete(id);
    this.unconvergedCycles.delete(id);
  }

  /**
   * Returns the hosts whose stored node or load has changed since the last call. Returns "all" if any node has joined
   * or left.
   */
  takeChangedHosts(): ReadonlySet<Host> | "all" {
    const changedHosts = this.#hasMembershipChanged ? "all" : this.#changedHosts;
    this.#changedHosts = new Set();
    this.#hasMembershipChanged = false;
    return changedHosts;
  }

  #countTask(task: Task): void {
    this.#serviceLoads.get(task.serviceId)?.add(task);
    if (task.colocated === true && isLive(task)) addToCount(this.colocatedServices, task.serviceId, 1);
    if (task.nodeId === undefined || !isAssigned(task)) return;
    this.#markHostChanged(this.fleet.add(task.nodeId, task));
    if (task.crowded === true) addToCount(this.overcommittedNodes, task.nodeId, 1);
    this.#addresses.get(task.nodeId)?.count(task, 1);
  }

  #uncountTask(task: Task): void {
    this.#serviceLoads.get(task.serviceId)?.remove(task);
    if (task.colocated === true && isLive(task)) addToCount(this.colocatedServices, task.serviceId, -1);
    if (task.nodeId === undefined || !isAssigned(task)) return;
    this.#markHostChanged(this.fleet.remove(task.nodeId, task));
    if (task.crowded === true) addToCount(this.overcommittedNodes, task.nodeId, -1);
    this.#addresses.get(task.nodeId)?.count(task, -1);
  }

  /** Adjusts the loads so that a task and its waiting successor are counted as one task. */
  #countSuccessorPair(pair: SuccessorPair, by: 1 | -1): void {
    const { predecessor, successor } = pair;
    this.#serviceLoads.get(predecessor.serviceId)?.pair(pair, by);
    const { nodeId } = predecessor;
    if (nodeId === undefined || !isAssigned(predecessor)) return;
    const isColocated = successor.nodeId === nodeId && isAssigned(successor);
    this.#markHostChanged(this.fleet.pair(nodeId, predecessor, isColocated ? successor : undefined, by));
  }

  #markHostChanged(host: Host | undefined): void {
    if (host !== undefined) this.#changedHosts.add(host);
  }
}

/** Throws if the stored task is corrupt in a way that would later cause planning to fail or hang for other services. */
function requireValidTask({ id, status, desiredState, gatewayAddress }: Task): void {
  const hasValidStates = taskStates[status.state] !== undefined && taskStates[desiredState] !== undefined;
  if (!hasValidStates) throw new Error(`task ${id} has an unknown state`);
  if (gatewayAddress !== undefined && typeof gatewayAddress !== "string")
    throw new Error(`task ${id} has an invalid mesh address`);
}

/** Whether the change frees addresses on networks. */
function freesAddresses(before: Task, after: Task | undefined): boolean {
  if (before.attachments.length === 0 || !holdsAddresses(before)) return false;
  if (after === undefined || !holdsAddresses(after) || after.attachments.length < before.attachments.length)
    return true;
  // Treat the address of a stopped standalone container as free, because the address can be reclaimed when the network
  // is full.
  return after.status.isStopped === true && before.status.isStopped !== true;
}

/** Whether the change frees a virtual IP. */
function freesVirtualIp(before: Service, after: Service | undefined): boolean {
  const kept = after?.endpoint.virtualIps ?? [];
  return before.endpoint.virtualIps.some(
    ({ networkId, address }) => !kept.some((ip) => ip.networkId === networkId && ip.address === address),
  );
}

/** Whether the service's networks have changed. */
function hasChangedNetworks(before: Service, after: Service | undefined): boolean {
  if (after === undefined || before.spec === after.spec) return false;
  return (
    JSON.stringify(getNetworks(getRequestedService(before))) !== JSON.stringify(getNetworks(getRequestedService(after)))
  );
}
