import type { Instant } from "../base/clock.ts";
import { addToCount } from "../base/count.ts";
import type { NodeId, TaskId } from "../base/id.ts";
import { isAssigned, isAvailable, isLive, type Task } from "../model/task/task.ts";

/** A task that waits for another's end, and that one. */
export interface Pair {
  readonly predecessor: Task;
  readonly successor: Task;
}

/** One service's live tasks by node, and the nodes on which its tasks have failed in the last minutes. */
export class ServiceLoad {
  readonly #counts = new Map<NodeId, TaskCounts>();
  #nodesCount = 0;
  readonly #failed = new Map<TaskId, Task>();
  #available = 0;

  constructor(tasks: Iterable<Task> = []) {
    for (const task of tasks) this.add(task);
  }

  add(task: Task): void {
    this.#move(task, 1);
    if (hasFailed(task)) this.#failed.set(task.id, task);
    if (isAvailable(task)) this.#available += 1;
  }

  remove(task: Task): void {
    this.#move(task, -1);
    this.#failed.delete(task.id);
    if (isAvailable(task)) this.#available -= 1;
  }

  /** How many of its tasks run and are to go on. */
  get available(): number {
    return this.#available;
  }

  /** Of two counted tasks the successor starts when its predecessor has stopped: on one node they are one. */
  pair({ predecessor, successor }: Pair, by: 1 | -1): void {
    const { nodeId } = predecessor;
    if (!isLive(predecessor) || nodeId === undefined) return;
    this.#change(nodeId, { live: successor.nodeId === nodeId ? -by : 0, staying: -by, placed: 0 });
  }

  /** A counted task that runs only until its replacement does no longer counts as staying. */
  leave({ nodeId }: Task, by: 1 | -1): void {
    if (nodeId !== undefined) this.#change(nodeId, { live: 0, staying: -by, placed: 0 });
  }

  /** How many tasks may run there at the same time: what `MaxReplicas` limits. */
  liveOn(node: NodeId): number {
    return this.#counts.get(node)?.live ?? 0;
  }

  /** How many tasks will be there when those that have a successor have stopped. */
  stayingOn(node: NodeId): number {
    return this.#counts.get(node)?.staying ?? 0;
  }

  /** How many tasks the node was told of: one of a global service may still wait for its node. */
  placedOn(node: NodeId): number {
    return this.#counts.get(node)?.placed ?? 0;
  }

  /** Nodes on which some of its tasks stay. */
  *nodes(): Generator<NodeId> {
    for (const [node, { staying }] of this.#counts) if (staying > 0) yield node;
  }

  /** On how many nodes some of its tasks stay. */
  get nodesCount(): number {
    return this.#nodesCount;
  }

  #move(task: Task, by: 1 | -1): void {
    if (!isLive(task) || task.nodeId === undefined) return;
    this.#change(task.nodeId, { live: by, staying: by, placed: isAssigned(task) ? by : 0 });
  }

  #change(node: NodeId, by: Readonly<TaskCounts>): void {
    const known = this.#counts.get(node);
    const counts = known ?? { live: 0, staying: 0, placed: 0 };
    const hadSome = counts.staying > 0;
    counts.live += by.live;
    counts.staying += by.staying;
    counts.placed += by.placed;
    this.#nodesCount += Number(counts.staying > 0) - Number(hadSome);
    if (counts.live === 0 && counts.staying === 0 && counts.placed === 0) this.#counts.delete(node);
    else if (known === undefined) this.#counts.set(node, counts);
  }

  /** Failures by node of tasks of this spec; nodes with too few to mean anything are left out. */
  recentFailures(specVersion: number, now: Instant): ReadonlyMap<NodeId, number> {
    if (this.#failed.size === 0) return none;
    const failures = new Map<NodeId, number>();
    for (const task of this.#failed.values()) {
      if (now - task.status.timestamp > failureMemoryMs) this.#failed.delete(task.id);
      else if (task.specVersion === specVersion && task.nodeId !== undefined) addToCount(failures, task.nodeId, 1);
    }
    for (const [node, count] of failures) if (count < failuresThatMatter) failures.delete(node);
    return failures;
  }
}

/** One service's tasks on one node. */
interface TaskCounts {
  live: number;
  /** Without those whose successor is there already: what the next one is ranked by. */
  staying: number;
  /** Of the live ones, those that the node was told of. */
  placed: number;
}

const none: ReadonlyMap<NodeId, number> = new Map();
const failuresThatMatter = 5;
const failureMemoryMs = 5 * 60_000;

function hasFailed({ status }: Task): boolean {
  return status.state === "failed" || status.state === "rejected";
}
