import { addToCount } from "../../../base/count.ts";
import type { NetworkId, NodeId, ServiceId, TaskId } from "../../../base/id.ts";
import type { View } from "../../../model/cluster/view.ts";
import type { Node } from "../../../model/node/node.ts";
import type { Service } from "../../../model/service/service.ts";
import { isAssigned, isTerminal, type Task, taskStates } from "../../../model/task/task.ts";
import { Fleet } from "../../../scheduler/fleet.ts";
import type { Host } from "../../../scheduler/host.ts";
import { takesPart } from "../../../scheduler/load.ts";
import { type Pair, ServiceLoad } from "../../../scheduler/service-load.ts";
import { networksOf } from "../../store/index.ts";
import { Mistakes } from "../fault/mistakes.ts";
import { AffinityIndex } from "./affinity-index.ts";
import { MeshAddresses } from "./mesh-addresses.ts";
import type { Neighbourhood } from "./neighbours.ts";
import { Queue } from "./queue.ts";
import { SlotIndex } from "./slot-index.ts";
import { SuccessorIndex } from "./successor-index.ts";
import { Unaddressed } from "./unaddressed.ts";

interface ClusterIndexOptions {
  readonly wholeMax?: number | undefined;
  readonly mistakes?: Mistakes;
}

/**
 * What the planner needs to know of the whole cluster: the load of each node, each service's tasks by node, the tasks
 * that wait. It is counted from the rows once, and then updated with every row that is written.
 */
export class ClusterIndex {
  readonly fleet = new Fleet();
  readonly queue = new Queue();
  readonly affinities = new AffinityIndex();
  /** By node, how many of its tasks are `crowded`: the node offers less than they reserve. */
  readonly crowds = new Map<NodeId, number>();
  readonly unaddressed = new Unaddressed();
  /** An address may have been freed since tasks and services last looked for one in vain. */
  mayAddress = true;
  /**
   * Networks that had no free address when last searched. They are not searched again, which is slow, until an address
   * is freed.
   */
  readonly full = new Set<NetworkId>();
  /** By service, the number of turns in a row in which its reconciler still had something to do at the end. */
  readonly restless = new Map<ServiceId, number>();
  /** The rows in which a task's predecessor and removed networks are looked up. */
  rows: Pick<View, "task" | "networks">;
  /**
   * Services with at most this many tasks are always reconciled as a whole: for them that is faster than keeping a slot
   * index.
   */
  readonly wholeMax: number;
  /** Counted when first asked for, as are the addresses: most services and nodes get no new task for a long time. */
  readonly #serviceLoads = new Map<ServiceId, ServiceLoad>();
  readonly #addresses = new Map<NodeId, MeshAddresses>();
  readonly #slotIndexes = new Map<ServiceId, SlotIndex>();
  readonly #successors = new SuccessorIndex();
  #touched = new Set<Host>();
  #hasMoved = true;

  /**
   * Rows that cannot be counted are added to `mistakes`. What was counted may then be enough to answer a user's
   * question, but never for a plan.
   */
  constructor(view: View, { wholeMax = 128, mistakes = new Mistakes() }: ClusterIndexOptions = {}) {
    this.wholeMax = wholeMax;
    this.rows = view;
    for (const node of view.nodes()) this.changeNode(node.id, node);
    for (const service of view.services()) {
      try {
        this.affinities.change(undefined, service);
        this.unaddressed.change(undefined, service);
      } catch (error) {
        mistakes.add("service", service.id, error);
      }
    }
    for (const task of view.tasks()) {
      try {
        this.changeTask(undefined, task);
      } catch (error) {
        mistakes.add("service", task.serviceId, error);
      }
    }
  }

  /** To be called when a task's row was written, with `undefined` where there is no row. Both rows have the same id. */
  changeTask(before: Task | undefined, after: Task | undefined): void {
    const task = after ?? before;
    if (task === undefined) return;
    if (after !== undefined) refuseUnreadable(after);
    for (const pair of this.#successors.of(task)) this.#pair(pair, -1);
    if (before !== undefined) this.#uncount(before);
    if (after !== undefined) this.#count(after);
    this.#successors.change(before, after, (id: TaskId) => this.rows.task(id));
    for (const pair of this.#successors.of(task)) this.#pair(pair, 1);
    this.queue.change(before, after);
    this.#slotIndexes.get(task.serviceId)?.change(before, after);
    if (before !== undefined && frees(before, after)) this.addressFreed();
    // Tasks that reuse a removed network's subnet do not wait for a task that its node failed to kill.
    if (after?.desiredState === "remove" && after.status.error !== before?.status.error) this.mayAddress = true;
  }

  addressFreed(): void {
    this.mayAddress = true;
    this.full.clear();
  }

  changeNode(id: NodeId, after: Node | undefined): void {
    // Tasks that reuse a removed network's subnet do not wait for a down node.
    if (after === undefined || after.status.state === "down")
      this.mayAddress ||= [...this.rows.networks()].some(({ removedAt }) => removedAt !== undefined);
    if (this.fleet.setNode(id, after)) this.#hasMoved = true;
    else this.#touch(this.fleet.get(id));
  }

  /** To be called when a service's row was written. Waiting tasks with affinity rules may then get a node. */
  changeService(before: Service | undefined, after: Service | undefined): void {
    this.unaddressed.change(before, after);
    if (before !== undefined && (givesUp(before, after) || asksElsewhere(before, after))) this.addressFreed();
    const change = this.affinities.change(before, after);
    if (change === "presence") this.queue.wakeNeighbours();
    if (change === "asked") this.queue.wake("all");
  }

  /** The service's tasks by node, and its recent failures. */
  serviceLoad(view: View, id: ServiceId): ServiceLoad {
    const known = this.#serviceLoads.get(id);
    if (known !== undefined) return known;
    const serviceLoad = new ServiceLoad(view.tasksOfService(id));
    for (const pair of this.#successors.ofService(id)) serviceLoad.pair(pair, 1);
    this.#serviceLoads.set(id, serviceLoad);
    return serviceLoad;
  }

  /** Where affinity rules look up services and their tasks. */
  around(view: View): Neighbourhood {
    return { view, serviceLoad: (id) => this.serviceLoad(view, id), against: (name) => this.affinities.against(name) };
  }

  /** The task that has to stop before this one starts, if it holds resources or ports on a node. */
  predecessorOf(task: Task): Task | undefined {
    const pair = this.#successors.of(task).find(({ successor }) => successor.id === task.id);
    const predecessor = pair?.predecessor;
    return predecessor !== undefined && isAssigned(predecessor) && takesPart(predecessor) ? predecessor : undefined;
  }

  /** The mesh addresses that tasks on a node hold. */
  addresses(view: View, id: NodeId): MeshAddresses {
    const known = this.#addresses.get(id);
    if (known !== undefined) return known;
    const addresses = new MeshAddresses([...view.tasksOfNode(id)].filter(isAssigned));
    this.#addresses.set(id, addresses);
    return addresses;
  }

  /** The service's slot index. It is made when first asked for, and kept up to date from then on. */
  slotIndex(view: View, id: ServiceId): SlotIndex {
    const known = this.#slotIndexes.get(id);
    if (known !== undefined) return known;
    const slotIndex = new SlotIndex(view.tasksOfService(id));
    this.#slotIndexes.set(id, slotIndex);
    return slotIndex;
  }

  knownSlotIndex(id: ServiceId): SlotIndex | undefined {
    return this.#slotIndexes.get(id);
  }

  /** Has all slots of these services reconciled again. */
  forgetOrder(services: Iterable<ServiceId> = this.#slotIndexes.keys()): void {
    for (const id of services) {
      const slotIndex = this.#slotIndexes.get(id);
      if (slotIndex !== undefined) slotIndex.orderedBy = undefined;
    }
  }

  /** A task or service waits for an address, and one may have been freed. */
  get isAddressDue(): boolean {
    return this.mayAddress && (this.unaddressed.size > 0 || this.queue.hasAddressless);
  }

  /** The service's row is gone. */
  forget(id: ServiceId): void {
    this.#slotIndexes.delete(id);
    this.#serviceLoads.delete(id);
    this.restless.delete(id);
  }

  /** The hosts whose row or load has changed since this was last asked; "all" if some came or went. */
  takeTouched(): ReadonlySet<Host> | "all" {
    const touched = this.#hasMoved ? "all" : this.#touched;
    this.#touched = new Set();
    this.#hasMoved = false;
    return touched;
  }

  #count(task: Task): void {
    this.#serviceLoads.get(task.serviceId)?.add(task);
    if (task.nodeId === undefined || !isAssigned(task)) return;
    this.#touch(this.fleet.add(task.nodeId, task));
    if (task.crowded === true) addToCount(this.crowds, task.nodeId, 1);
    this.#addresses.get(task.nodeId)?.count(task, 1);
  }

  #uncount(task: Task): void {
    this.#serviceLoads.get(task.serviceId)?.remove(task);
    if (task.nodeId === undefined || !isAssigned(task)) return;
    this.#touch(this.fleet.remove(task.nodeId, task));
    if (task.crowded === true) addToCount(this.crowds, task.nodeId, -1);
    this.#addresses.get(task.nodeId)?.count(task, -1);
  }

  /** Corrects the loads for a task and the successor that waits for its end: the two are not counted twice. */
  #pair(pair: Pair, by: 1 | -1): void {
    const { predecessor, successor } = pair;
    this.#serviceLoads.get(predecessor.serviceId)?.pair(pair, by);
    const { nodeId } = predecessor;
    if (nodeId === undefined || !isAssigned(predecessor)) return;
    const isBeside = successor.nodeId === nodeId && isAssigned(successor);
    this.#touch(this.fleet.pair(nodeId, predecessor, isBeside ? successor : undefined, by));
  }

  #touch(host: Host | undefined): void {
    if (host !== undefined) this.#touched.add(host);
  }
}

/** Throws if the row would later make the plan of another service fail or run for ever. */
function refuseUnreadable({ id, status, desiredState, gatewayAddress }: Task): void {
  const isKnown = taskStates[status.state] !== undefined && taskStates[desiredState] !== undefined;
  if (!isKnown) throw new Error(`task ${id} is in no known state`);
  if (gatewayAddress !== undefined && typeof gatewayAddress !== "string")
    throw new Error(`task ${id} has no readable address`);
}

/** Whether the change frees addresses on networks. */
function frees(before: Task, after: Task | undefined): boolean {
  if (before.attachments.length === 0 || isTerminal(before)) return false;
  if (after === undefined || isTerminal(after) || after.attachments.length < before.attachments.length) return true;
  // The address of a stopped standalone container is available on a full network.
  return after.status.isStopped === true && before.status.isStopped !== true;
}

/** Whether the change frees a virtual address. */
function givesUp(before: Service, after: Service | undefined): boolean {
  const kept = after?.endpoint.virtualIps ?? [];
  return before.endpoint.virtualIps.some(
    ({ networkId, address }) => !kept.some((ip) => ip.networkId === networkId && ip.address === address),
  );
}

/** Whether the service's tasks want addresses on other networks now. */
function asksElsewhere(before: Service, after: Service | undefined): boolean {
  if (after === undefined || before.spec === after.spec) return false;
  return JSON.stringify(networksOf(before)) !== JSON.stringify(networksOf(after));
}
