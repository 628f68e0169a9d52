import type { NodeId, TaskId } from "../../base/id.ts";
import type { Wanted } from "../../manager/assign/assigner.ts";
import { AssignmentStream } from "../../manager/io/assignment-stream.ts";
import type { Assignments, TaskReport } from "../../model/task/assignment.ts";
import { compareStates, type DesiredState, type TaskState } from "../../model/task/task.ts";
import type { Random } from "../../raft/test/random.ts";
import { AssignmentReader } from "../../worker/assignment-set.ts";
import { parseAssignmentPart } from "../../worker/io/session/assignment-part.ts";
import { digestSharedBuckets } from "../../worker/io/session/bucket-digests.ts";

/** A worker without an engine: it holds what it was told, and its containers change only when a test says so. */
export class Worker {
  readonly id: NodeId;
  #stream = new AssignmentStream();
  #reader = new AssignmentReader();
  #items: Assignments = new Map();
  /** What the worker held before the last message. */
  #earlier: Assignments = new Map();
  #returns = 0;
  readonly #containers = new Map<TaskId, TaskState>();
  #outbox: TaskReport[] = [];

  constructor(id: NodeId) {
    this.id = id;
  }

  /**
   * Opens a new session, in which the leader sends everything that this node does not claim to have, and the node
   * reports all its tasks. The reason is by turns a broken connection, a restart, or a former leader that sent one more
   * message after the next one was greeted.
   */
  reconnect(): void {
    const manner = this.#returns++ % 3;
    if (manner === 1) this.#items = fromDisk(this.#items);
    const held = manner === 2 ? this.#earlier : this.#items;
    this.#stream = new AssignmentStream(digestSharedBuckets(held));
    this.#reader = new AssignmentReader(held);
    for (const [id, state] of this.#containers) this.#report(id, state);
  }

  take(wanted: Wanted): void {
    for (const part of this.#stream.next(wanted)) {
      this.#earlier = this.#items;
      this.#items = this.#reader.read(this.#items, parseAssignmentPart(part)) ?? this.#items;
    }
    const told = new Set(this.#told().map(({ id }) => id));
    for (const id of this.#containers.keys()) if (!told.has(id)) this.#containers.delete(id);
  }

  /** Everything that the worker holds, sorted. */
  get text(): string {
    return textOf(this.#items);
  }

  /** The tasks whose containers are at work, whether or not the managers know of it. */
  atWork(): readonly TaskId[] {
    return [...this.#containers].flatMap(([id, state]) => (state === "starting" || state === "running" ? [id] : []));
  }

  /** Moves most containers one step on; some of these steps fail. */
  move(random: Random): void {
    for (const { id, desiredState } of this.#told()) {
      if (random.chance(0.7)) this.#step(id, desiredState, random.chance(0.08) ? random : undefined);
    }
  }

  /** Moves every container as far as it is wanted; those of jobs complete. Returns true if any moved. */
  finish(): boolean {
    let moved = false;
    for (const { id, desiredState } of this.#told()) {
      while (this.#step(id, desiredState, undefined)) moved = true;
      if (desiredState === "complete" && this.#containers.get(id) === "running") this.#report(id, "complete");
    }
    return moved;
  }

  /** Ends one running container, with success or a failure. */
  fault(random: Random): void {
    const running = [...this.#containers].filter(([, state]) => state === "running");
    const victim = random.pick(running);
    if (victim !== undefined) this.#report(victim[0], random.chance(0.3) ? "complete" : "failed");
  }

  /** The machine restarts: no container survives. */
  crash(): void {
    for (const [id, state] of this.#containers) if (isAlive(state)) this.#report(id, "failed");
  }

  /** Returns the reports to deliver. With `random` some are kept for later, so that others overtake them. */
  deliver(random: Random | undefined): readonly TaskReport[] {
    if (random === undefined) return this.#outbox.splice(0);
    const [now, later] = [[] as TaskReport[], [] as TaskReport[]];
    for (const report of this.#outbox) (random.chance(0.7) ? now : later).push(report);
    this.#outbox = later;
    return random.chance(0.3) ? now.reverse() : now;
  }

  #told() {
    return [...this.#items.values()].filter((item) => item.kind === "task");
  }

  #step(id: TaskId, desired: DesiredState, fate: Random | undefined): boolean {
    const next = nextOf(this.#containers.get(id) ?? "assigned", desired, fate);
    if (next !== undefined) this.#report(id, next);
    return next !== undefined;
  }

  #report(id: TaskId, state: TaskState): void {
    this.#containers.set(id, state);
    this.#outbox.push({ taskId: id, state, timestamp: 0, message: state });
  }
}

/** The items as text, sorted, so that all who hold the same have the same text. */
export function textOf(items: ReadonlyMap<string, unknown>): string {
  return JSON.stringify([...items].sort(([left], [right]) => (left < right ? -1 : 1)));
}

/** The items as worker/io/state/store.ts restores them: without secrets. */
function fromDisk(items: Assignments): Assignments {
  const kept = [...items].filter(([, item]) => item.kind !== "secret");
  return new Map(JSON.parse(JSON.stringify(kept)) as typeof kept); // The cast: the items come back as they were.
}

const path: readonly TaskState[] = ["assigned", "accepted", "preparing", "ready", "starting", "running"];

function nextOf(state: TaskState, desired: DesiredState, fate: Random | undefined): TaskState | undefined {
  if (!isAlive(state)) return undefined;
  if (desired === "shutdown" || desired === "remove") return fate === undefined ? "shutdown" : undefined;
  if (fate !== undefined && state !== "assigned") return wrong(state, fate);
  if (state === "ready" && desired === "ready") return undefined;
  return path[path.indexOf(state) + 1];
}

/** An image is missing, or a container does not start, gets unhealthy, or ends. */
function wrong(state: TaskState, fate: Random): TaskState {
  if (compareStates(state, "starting") < 0) return "rejected";
  return state === "running" && fate.chance(0.3) ? "complete" : "failed";
}

function isAlive(state: TaskState): boolean {
  return compareStates(state, "running") <= 0;
}
