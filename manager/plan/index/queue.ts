import { Heap } from "../../../base/heap.ts";
import type { NodeId, ServiceId, TaskId } from "../../../base/id.ts";
import { isAssigned, isLive, type Task } from "../../../model/task/task.ts";
import type { Host } from "../../../scheduler/host.ts";
import type { Refusal } from "../../../scheduler/refusal.ts";
import { byAge, groupKeyOf, isSameGroup, WaitingGroup, type WaitingTask, waitingTaskOf } from "./waiting-group.ts";

/**
 * Tasks that wait for a node, in groups for which the scheduler's filters run once, the group with the oldest task
 * first. A group that no host takes is skipped until its tasks change, or until a host would answer it otherwise.
 */
export class Queue {
  /** The groups of each service: one for each of its spec versions, mostly. */
  readonly #groups = new Map<ServiceId, WaitingGroup[]>();
  readonly #line = new Heap<Entry>((left, right) => byAge(left.first, right.first) < 0);
  /** Each group's latest entry in the line. Older ones are still in the heap, and are skipped. */
  readonly #entries = new Map<WaitingGroup, Entry>();
  readonly #refused = new Set<WaitingGroup>();
  /** The groups that are out of the line and depend on volumes. */
  readonly #parked = new Set<WaitingGroup>();
  /** By node, the tasks that have to run on it, each with its group. */
  readonly #expectedOn = new Map<NodeId, Map<TaskId, WaitingGroup>>();
  /** Tasks that have no address on one of their networks yet: they wait for that before they wait for a node. */
  readonly #addressless = new Map<TaskId, WaitingTask>();
  #judged: WaitingGroup[] = [];

  /** To be called when a task's row was written, with `undefined` where there is no row. */
  change(before: Task | undefined, after: Task | undefined): void {
    const then = waitsFor(before);
    const now = waitsFor(after);
    const stays =
      then === now &&
      (before === undefined ||
        after === undefined ||
        (before.nodeId === after.nodeId && isSameGroup(groupKeyOf(before), groupKeyOf(after))));
    if (before !== undefined && then !== undefined && !stays) this.#remove(before, then);
    if (after !== undefined && now !== undefined && !stays) this.#add(after, now);
    const serviceId = (after ?? before)?.serviceId;
    if (serviceId !== undefined) for (const group of this.#groups.get(serviceId) ?? []) this.reopen(group);
  }

  /** Tasks that wait for an address before they can wait for a node, oldest first. */
  addressless(): readonly TaskId[] {
    return [...this.#addressless.values()].sort(byAge).map(({ id }) => id);
  }

  get hasAddressless(): boolean {
    return this.#addressless.size > 0;
  }

  /** All tasks that wait for a node, by the names of their groups. */
  waiting(): readonly (readonly [string, readonly TaskId[]])[] {
    const named = [...this.#groups.values()].flat().map((group) => [group.name, group] as const);
    named.sort(([left], [right]) => (left < right ? -1 : 1));
    return named.map(([name, group]) => [name, [...group.inOrder()].map(({ id }) => id)]);
  }

  /**
   * Puts back the refused groups that might get a node now that these hosts have changed; "all" if hosts joined or
   * left. True if there are any.
   */
  wake(hosts: ReadonlySet<Host> | "all"): boolean {
    // Most changes touch no host, and must not cost time for each waiting service.
    if (hosts !== "all" && hosts.size === 0) return false;
    const changed = hosts === "all" ? [] : [...hosts];
    let isWoken = false;
    for (const group of [...this.#refused]) {
      const stands = hosts !== "all" && changed.every((host) => group.refusal?.stands(host) === true);
      if (stands) continue;
      this.reopen(group);
      isWoken = true;
    }
    const nodes = hosts === "all" ? [...this.#expectedOn.keys()] : changed.map(({ node }) => node.id);
    for (const nodeId of nodes) if (this.#expect(nodeId)) isWoken = true;
    return isWoken;
  }

  /** Puts back the refused groups with affinity rules, because a service was added, removed, or has other rules now. */
  wakeNeighbours(): void {
    for (const group of [...this.#refused]) if (group.refusal?.hasNeighbours === true) this.reopen(group);
  }

  /** Puts back the groups that depend on volumes, because volumes, nodes or services have changed. */
  wakeVolumeUsers(): void {
    for (const group of [...this.#parked]) this.reopen(group);
  }

  /** The services with a task that waits for a given node. */
  preassignedServices(): readonly ServiceId[] {
    return [...this.#groups].flatMap(([id, groups]) => (groups.some(({ isPreassigned }) => isPreassigned) ? [id] : []));
  }

  /** Takes the next group out of the line, for the scheduler to place. `rest` puts back what has to wait. */
  next(): WaitingGroup | undefined {
    for (let entry = this.#line.pop(); entry !== undefined; entry = this.#line.pop()) {
      const { group, first } = entry;
      if (this.#entries.get(group) !== entry) continue;
      this.#entries.delete(group);
      if (group.first()?.id === first.id) {
        group.isBeingJudged = true;
        this.#judged.push(group);
        return group;
      }
      this.#push(group); // The group's first task has left it meanwhile.
    }
    return undefined;
  }

  /**
   * Ends this turn's placing. Groups with a refusal wait until that changes; other groups with tasks left go back into
   * the line.
   */
  rest(refusals: ReadonlyMap<WaitingGroup, Refusal>): void {
    for (const group of this.#judged) {
      group.isBeingJudged = false;
      if (group.size === 0) continue;
      group.refusal = refusals.get(group);
      if (group.dependsOnVolumes) this.#parked.add(group);
      if (group.refusal !== undefined) this.#refused.add(group);
      else if (!group.isAwaitingVolumes) this.reopen(group);
    }
    this.#judged = [];
  }

  #add(task: Task, what: Waited): void {
    if (what === "address") {
      this.#addressless.set(task.id, waitingTaskOf(task));
      return;
    }
    const group = this.#groupOf(task) ?? this.#begin(task);
    group.put(task);
    if (task.nodeId === undefined) {
      const entry = this.#entries.get(group);
      if (entry !== undefined && byAge(waitingTaskOf(task), entry.first) < 0) this.#push(group);
      return;
    }
    const expected = this.#expectedOn.get(task.nodeId);
    if (expected === undefined) this.#expectedOn.set(task.nodeId, new Map([[task.id, group]]));
    else expected.set(task.id, group);
    this.#expect(task.nodeId);
  }

  #remove(task: Task, what: Waited): void {
    if (what === "address") {
      this.#addressless.delete(task.id);
      return;
    }
    const group = this.#groupOf(task);
    if (group === undefined) return;
    group.delete(task.id);
    if (task.nodeId !== undefined) {
      const expected = this.#expectedOn.get(task.nodeId);
      expected?.delete(task.id);
      if (expected?.size === 0) this.#expectedOn.delete(task.nodeId);
      this.#expect(task.nodeId);
    }
    if (group.size > 0) return;
    this.#refused.delete(group);
    this.#parked.delete(group);
    this.#entries.delete(group);
    const others = this.#groups.get(task.serviceId)?.filter((other) => other !== group) ?? [];
    if (others.length > 0) this.#groups.set(task.serviceId, others);
    else this.#groups.delete(task.serviceId);
  }

  #groupOf(task: Task): WaitingGroup | undefined {
    const key = groupKeyOf(task);
    return this.#groups.get(task.serviceId)?.find((group) => group.isFor(key));
  }

  #begin(task: Task): WaitingGroup {
    const group = new WaitingGroup(groupKeyOf(task));
    this.#groups.set(task.serviceId, [...(this.#groups.get(task.serviceId) ?? []), group]);
    return group;
  }

  /** Puts a group back into the line, but not one that is being placed: then the change was made by placing it. */
  reopen(group: WaitingGroup): void {
    if (group.isBeingJudged) return;
    this.#refused.delete(group);
    this.#parked.delete(group);
    group.isAwaitingVolumes = false;
    group.refusal = undefined;
    const hasWork = !group.isPreassigned || group.open.size > 0;
    if (hasWork && !this.#entries.has(group)) this.#push(group);
  }

  /** Has the scheduler look again at the tasks that have to run on this node. True if there are any. */
  #expect(nodeId: NodeId): boolean {
    const expected = this.#expectedOn.get(nodeId);
    for (const [id, group] of expected ?? []) {
      group.open.add(id);
      this.reopen(group);
    }
    return expected !== undefined;
  }

  #push(group: WaitingGroup): void {
    const first = group.first();
    if (first === undefined) return;
    const entry = { group, first };
    this.#entries.set(group, entry);
    this.#line.push(entry);
  }
}

interface Entry {
  readonly group: WaitingGroup;
  /** The group's oldest task when the group went into the line. */
  readonly first: WaitingTask;
}

type Waited = "address" | "node";

/** What a task waits for; undefined if it does not wait. */
function waitsFor(task: Task | undefined): Waited | undefined {
  if (task === undefined || !isLive(task) || isAssigned(task)) return undefined;
  return task.status.state === "new" ? "address" : "node";
}
