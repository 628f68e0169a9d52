import type { Instant } from "../base/clock.ts";
import { addToCount } from "../base/collections.ts";
import type { NodeId, TaskId } from "../model/shared/id.ts";
import { isCommand } from "../model/task/role.ts";
import { isStartFailure } from "../model/task/start-failure.ts";
import { hasFailed, isAssigned, isAvailable, isLive, type Task } from "../model/task/task.ts";

/** A task, and the successor that waits for it to stop. */
export interface SuccessorPair {
  readonly predecessor: Task;
  readonly successor: Task;
}

/** Tracks a service's live tasks per node, and the nodes where its tasks failed recently. */
export class ServiceLoad {
  readonly #counts = new Map<NodeId, TaskCounts>();
  #nodesCount = 0;
  readonly #failedTasks = new Map<TaskId, Task>();
  #availableCount = 0;
  #healthyCount = 0;
  #reachableCount = 0;

  constructor(tasks: Iterable<Task> = []) {
    for (const task of tasks) this.add(task);
  }

  add(task: Task): void {
    this.#countTask(task, 1);
    if (hasFailed(task)) this.#failedTasks.set(task.id, task);
  }

  remove(task: Task): void {
    this.#countTask(task, -1);
    this.#failedTasks.delete(task.id);
  }

  /** The number of running tasks that are not being stopped. */
  get available(): number {
    return this.#availableCount;
  }

  /** The number of available tasks that did not replace a failed task. A task in a crash loop is often available too. */
  get healthy(): number {
    return this.#healthyCount;
  }

  /** The number of live tasks that are assigned to nodes that are not down. */
  get reachable(): number {
    return this.#reachableCount;
  }

  /**
   * Adjusts the counts for a replacement task that starts only after its predecessor stops. If both tasks are on the
   * same node, they are counted as one task.
   */
  pair({ predecessor, successor }: SuccessorPair, by: 1 | -1): void {
    const { nodeId } = predecessor;
    if (!isLive(predecessor) || nodeId === undefined) return;
    this.#adjustCounts(nodeId, { live: successor.nodeId === nodeId ? -by : 0, staying: -by, placed: 0 });
  }

  /** Excludes a task that is being replaced from its node's `staying` count. */
  leave({ nodeId }: Task, by: 1 | -1): void {
    if (nodeId !== undefined) this.#adjustCounts(nodeId, { live: 0, staying: -by, placed: 0 });
  }

  /** The number of tasks that may run concurrently on the node. `MaxReplicas` limits this count. */
  liveOn(node: NodeId): number {
    return this.#counts.get(node)?.live ?? 0;
  }

  /** The number of tasks that remain on the node once the replaced tasks have stopped. */
  stayingOn(node: NodeId): number {
    return this.#counts.get(node)?.staying ?? 0;
  }

  /** The number of tasks assigned to the node. Excludes a global service's task that is still pending. */
  placedOn(node: NodeId): number {
    return this.#counts.get(node)?.placed ?? 0;
  }

  /** Returns the nodes that run the service. Tasks that are being replaced are ignored. */
  *nodes(): Generator<NodeId> {
    for (const [node, { staying }] of this.#counts) if (staying > 0) yield node;
  }

  /** The number of nodes that run the service. Tasks that are being replaced are ignored. */
  get nodesCount(): number {
    return this.#nodesCount;
  }

  #countTask(task: Task, by: 1 | -1): void {
    if (isAvailable(task) && task.role.kind !== "canary") {
      this.#availableCount += by;
      if (task.restart === undefined) this.#healthyCount += by;
    }
    if (!isLive(task) || task.nodeId === undefined || isCommand(task)) return;
    if (isAssigned(task) && task.away === undefined) this.#reachableCount += by;
    this.#adjustCounts(task.nodeId, { live: by, staying: by, placed: isAssigned(task) ? by : 0 });
  }

  #adjustCounts(node: NodeId, by: Readonly<TaskCounts>): void {
    const known = this.#counts.get(node);
    const counts = known ?? { live: 0, staying: 0, placed: 0 };
    const hadTasks = counts.staying > 0;
    counts.live += by.live;
    counts.staying += by.staying;
    counts.placed += by.placed;
    this.#nodesCount += Number(counts.staying > 0) - Number(hadTasks);
    if (counts.live === 0 && counts.staying === 0 && counts.placed === 0) this.#counts.delete(node);
    else if (known === undefined) this.#counts.set(node, counts);
  }

  /**
   * Counts recent failures of this spec per node. A node below the failure threshold is omitted, unless it failed to
   * start a container. All such nodes count as 1, so that tasks still spread after a fault that affected every node.
   * A single replica would then return to the idlest node forever, so it tries the nodes in the order of their failures.
   */
  recentFailures(specVersion: number, now: Instant): ReadonlyMap<NodeId, number> {
    if (this.#failedTasks.size === 0) return noFailures;
    const failures = new Map<NodeId, number>();
    const failedStarts = new Map<NodeId, Instant>();
    const slots = new Set<number>();
    for (const task of this.#failedTasks.values()) {
      if (now - task.status.timestamp > failureWindowMs) this.#failedTasks.delete(task.id);
      else if (task.specVersion === specVersion && task.nodeId !== undefined) {
        addToCount(failures, task.nodeId, 1);
        slots.add(task.slot);
        if (isStartFailure(task))
          failedStarts.set(task.nodeId, Math.max(task.status.timestamp, failedStarts.get(task.nodeId) ?? 0));
      }
    }
    for (const [node, count] of failures) if (count < failureThreshold) failures.delete(node);
    const times = slots.size === 1 ? [...new Set(failedStarts.values())].sort((left, right) => left - right) : [];
    for (const [node, time] of failedStarts)
      failures.set(node, times.length > 1 ? times.indexOf(time) + 1 : (failures.get(node) ?? 1));
    return failures;
  }
}

/** One service's tasks on one node. */
interface TaskCounts {
  live: number;
  /** Live tasks that are not being replaced. Used for ranking. */
  staying: number;
  /** Live tasks that have been assigned to the node. */
  placed: number;
}

const noFailures: ReadonlyMap<NodeId, number> = new Map();
/** As in Swarm, a node is avoided after this many failures of a service within the window. */
const failureThreshold = 5;
const failureWindowMs = 5 * 60_000;
