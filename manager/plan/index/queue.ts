import { Heap } from "../../../base/heap.ts";
import type { NodeId, ServiceId, TaskId } from "../../../model/shared/id.ts";
import { isAssigned, isLive, type Task } from "../../../model/task/task.ts";
import type { Host } from "../../../scheduler/host.ts";
import type { PlacementFailure } from "../../../scheduler/placement-failure.ts";
import { byAge, getGroupKey, getWaitingTask, isSameGroup, WaitingGroup, type WaitingTask } from "./waiting-group.ts";

/**
 * The queue of pending tasks. Tasks with the same service and spec form a group, so that the scheduler's filters run
 * once per group. The group with the oldest task comes first. An unschedulable group is skipped until its tasks change,
 * or until a node changes in a way that affects the filter results.
 */
export class PendingQueue {
  /** The groups of pending tasks for each service. There is usually one group per spec version. */
  readonly #groups = new Map<ServiceId, WaitingGroup[]>();
  readonly #heap = new Heap<Entry>((left, right) => byAge(left.first, right.first) < 0);
  /** The latest heap entry of each group. Older entries remain in the heap and are skipped. */
  readonly #entries = new Map<WaitingGroup, Entry>();
  readonly #unschedulableGroups = new Set<WaitingGroup>();
  /** The task groups that depend on volumes and are currently out of the queue. `wakeVolumeUsers` requeues them. */
  readonly #volumeDependentGroups = new Set<WaitingGroup>();
  /**
   * The pending tasks that must run on a specific node, such as global tasks. The outer key is the node. The inner map
   * leads from each task to its group.
   */
  readonly #preassignedByNode = new Map<NodeId, Map<TaskId, WaitingGroup>>();
  /**
   * The tasks that still need an address on one of their networks. A task is queued for scheduling only after it has
   * all its addresses.
   */
  readonly #tasksWithoutAddress = new Map<TaskId, WaitingTask>();
  #dequeuedGroups: WaitingGroup[] = [];
  #hasLateTask = false;

  /** Call when a task is created, updated or deleted. `undefined` means that the task does not exist. */
  change(before: Task | undefined, after: Task | undefined): void {
    const oldReason = getWaitReason(before);
    const newReason = getWaitReason(after);
    const staysInGroup =
      oldReason === newReason &&
      (before === undefined ||
        after === undefined ||
        (before.nodeId === after.nodeId &&
          before.withdrawal?.state === after.withdrawal?.state &&
          isSameGroup(getGroupKey(before), getGroupKey(after))));
    if (before !== undefined && oldReason !== undefined && !staysInGroup) this.#remove(before, oldReason);
    if (after !== undefined && newReason !== undefined && !staysInGroup) this.#add(after, newReason);
    const serviceId = (after ?? before)?.serviceId;
    if (serviceId !== undefined) for (const group of this.#groups.get(serviceId) ?? []) this.reopen(group);
  }

  /** Returns the tasks that are waiting for an address, oldest first. */
  listTasksWithoutAddress(): readonly TaskId[] {
    return [...this.#tasksWithoutAddress.values()].sort(byAge).map(({ id }) => id);
  }

  get hasTasksWithoutAddress(): boolean {
    return this.#tasksWithoutAddress.size > 0;
  }

  /** Returns all tasks that are waiting for a node, by group name. */
  waiting(): readonly (readonly [string, readonly TaskId[]])[] {
    const named = [...this.#groups.values()].flat().map((group) => [group.name, group] as const);
    named.sort(([left], [right]) => (left < right ? -1 : 1));
    return named.map(([name, group]) => [name, [...group.inOrder()].map(({ id }) => id)]);
  }

  /**
   * Requeues the unschedulable groups that may have become schedulable because these hosts changed. Pass "all" if hosts
   * joined or left. Returns true if any group was requeued.
   */
  wake(hosts: ReadonlySet<Host> | "all"): boolean {
    // Return early. Most changes affect no host, and should not cause a scan of all pending services.
    if (hosts !== "all" && hosts.size === 0) return false;
    const changed = hosts === "all" ? [] : [...hosts];
    let hasRequeued = false;
    for (const group of [...this.#unschedulableGroups]) {
      const isUnchanged = hosts !== "all" && changed.every((host) => group.failure?.isUnchanged(host) === true);
      if (isUnchanged) continue;
      this.reopen(group);
      hasRequeued = true;
    }
    const nodes = hosts === "all" ? [...this.#preassignedByNode.keys()] : changed.map(({ node }) => node.id);
    for (const nodeId of nodes) if (this.#requeuePreassigned(nodeId)) hasRequeued = true;
    return hasRequeued;
  }

  /**
   * Requeues the unschedulable groups that have affinity rules. Call this after a service was added or removed, or
   * after its affinity rules changed.
   */
  wakeAffinityGroups(): void {
    for (const group of [...this.#unschedulableGroups])
      if (group.failure?.hasAffinityRules === true) this.reopen(group);
  }

  /** Requeues the groups that depend on volumes, after volumes, nodes or services have changed. */
  wakeVolumeUsers(): void {
    for (const group of [...this.#volumeDependentGroups]) {
      if (group.isPreassigned) for (const { id } of group.inOrder()) group.open.add(id);
      this.reopen(group);
    }
  }

  /** Returns the services that have a pending preassigned task. */
  preassignedServices(): readonly ServiceId[] {
    return [...this.#groups].flatMap(([id, groups]) => (groups.some(({ isPreassigned }) => isPreassigned) ? [id] : []));
  }

  /** Dequeues the next group to place. `finishRound` requeues the groups that still have tasks. */
  next(): WaitingGroup | undefined {
    for (let entry = this.#heap.pop(); entry !== undefined; entry = this.#heap.pop()) {
      const { group, first } = entry;
      if (this.#entries.get(group) !== entry) continue;
      this.#entries.delete(group);
      if (group.first()?.id === first.id) {
        group.isBeingPlaced = true;
        this.#dequeuedGroups.push(group);
        return group;
      }
      // The group was sorted by a task that is no longer the oldest in the group. Requeue the group at its correct
      // position.
      this.#push(group);
    }
    return undefined;
  }

  /**
   * Ends a placement round. Unschedulable groups stay out of the queue until something changes. All other groups that
   * still have tasks are requeued.
   */
  finishRound(failures: ReadonlyMap<WaitingGroup, PlacementFailure>): void {
    for (const group of this.#dequeuedGroups) {
      group.isBeingPlaced = false;
      if (group.size === 0) continue;
      group.failure = failures.get(group);
      if (group.failure !== undefined) this.#unschedulableGroups.add(group);
      else if (!group.isAwaitingVolumes) this.reopen(group);
      if (group.dependsOnVolumes) this.#volumeDependentGroups.add(group);
    }
    this.#dequeuedGroups = [];
  }

  /** Returns true once if a task was pinned to a node after the round had already dequeued the task's new group. */
  takeLateTask(): boolean {
    const hasLateTask = this.#hasLateTask;
    this.#hasLateTask = false;
    return hasLateTask;
  }

  #add(task: Task, waitReason: WaitReason): void {
    if (waitReason === "address") {
      this.#tasksWithoutAddress.set(task.id, getWaitingTask(task));
      return;
    }
    const group = this.#findGroup(task) ?? this.#createGroup(task);
    group.put(task);
    if (task.nodeId === undefined) {
      const entry = this.#entries.get(group);
      if (entry !== undefined && byAge(getWaitingTask(task), entry.first) < 0) this.#push(group);
      return;
    }
    const preassigned = this.#preassignedByNode.get(task.nodeId);
    if (preassigned === undefined) this.#preassignedByNode.set(task.nodeId, new Map([[task.id, group]]));
    else preassigned.set(task.id, group);
    if (group.isBeingPlaced) this.#hasLateTask = true;
    this.#requeuePreassigned(task.nodeId);
  }

  #remove(task: Task, waitReason: WaitReason): void {
    if (waitReason === "address") {
      this.#tasksWithoutAddress.delete(task.id);
      return;
    }
    const group = this.#findGroup(task);
    if (group === undefined) return;
    group.delete(task.id);
    if (task.nodeId !== undefined) {
      const preassigned = this.#preassignedByNode.get(task.nodeId);
      preassigned?.delete(task.id);
      if (preassigned?.size === 0) this.#preassignedByNode.delete(task.nodeId);
      this.#requeuePreassigned(task.nodeId);
    }
    if (group.size > 0) return;
    this.#unschedulableGroups.delete(group);
    this.#volumeDependentGroups.delete(group);
    this.#entries.delete(group);
    const remaining = this.#groups.get(task.serviceId)?.filter((other) => other !== group) ?? [];
    if (remaining.length > 0) this.#groups.set(task.serviceId, remaining);
    else this.#groups.delete(task.serviceId);
  }

  #findGroup(task: Task): WaitingGroup | undefined {
    const key = getGroupKey(task);
    return this.#groups.get(task.serviceId)?.find((group) => group.matchesKey(key));
  }

  #createGroup(task: Task): WaitingGroup {
    const group = new WaitingGroup(getGroupKey(task));
    this.#groups.set(task.serviceId, [...(this.#groups.get(task.serviceId) ?? []), group]);
    return group;
  }

  /**
   * Requeues a group of pending tasks. Does nothing while the group is being placed, because any change to the group at
   * that time comes from the placement itself.
   */
  reopen(group: WaitingGroup): void {
    if (group.isBeingPlaced) return;
    this.#unschedulableGroups.delete(group);
    // Of a preassigned group, only the open tasks are checked again. The other tasks still need `wakeVolumeUsers`.
    if (!group.isPreassigned) this.#volumeDependentGroups.delete(group);
    group.isAwaitingVolumes = false;
    group.failure = undefined;
    const hasWork = !group.isPreassigned || group.open.size > 0;
    if (hasWork && !this.#entries.has(group)) this.#push(group);
  }

  /** Requeues the tasks that are preassigned to this node. Returns true if there are any. */
  #requeuePreassigned(nodeId: NodeId): boolean {
    const preassigned = this.#preassignedByNode.get(nodeId);
    for (const [id, group] of preassigned ?? []) {
      group.open.add(id);
      this.reopen(group);
    }
    return preassigned !== undefined;
  }

  #push(group: WaitingGroup): void {
    const first = group.first();
    if (first === undefined) return;
    const entry = { group, first };
    this.#entries.set(group, entry);
    this.#heap.push(entry);
  }
}

interface Entry {
  readonly group: WaitingGroup;
  /** The oldest task in the group at the time when the group was queued. This task determines the heap order. */
  readonly first: WaitingTask;
}

type WaitReason = "address" | "node";

/** Returns what a task is waiting for, or undefined if it is not pending. */
function getWaitReason(task: Task | undefined): WaitReason | undefined {
  if (task === undefined || !isLive(task) || isAssigned(task)) return undefined;
  return task.status.state === "new" ? "address" : "node";
}
