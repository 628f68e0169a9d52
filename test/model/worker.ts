import type { DesiredAssignments } from "../../manager/assign/assigner.ts";
import { AssignmentStream } from "../../manager/io/dispatcher/assignment-stream.ts";
import type { BackupJobItem } from "../../model/backup/job.ts";
import type { NodeId, TaskId } from "../../model/shared/id.ts";
import type { Assignments, TaskItem, TaskReport } from "../../model/task/assignment.ts";
import { compareStates, type DesiredState, type TaskState } from "../../model/task/task.ts";
import type { Random } from "../../raft/test/random.ts";
import { AssignmentReader } from "../../worker/assignment-set.ts";
import { decideResume } from "../../worker/interruption.ts";
import { parseAssignmentPart } from "../../worker/io/session/assignment-part.ts";
import { digestSharedBuckets } from "../../worker/io/session/bucket-digests.ts";
import { addRestart, decideRestart, mustWaitForRestarted } from "../../worker/local-restart.ts";
import { SimulatedChecks } from "./members/simulated-checks.ts";

/**
 * A worker without an engine. It stores its assignments, and its containers change state only when a test advances
 * them.
 */
export class Worker {
  readonly id: NodeId;
  /** Called whenever a container changes its state. The state is "remove" if its task is no longer assigned. */
  onContainerChange: (item: TaskItem, state: TaskState) => void = () => undefined;
  /** Decides whether a task passes the node's checks before its container is created. */
  accepts: (item: TaskItem) => boolean = () => true;
  /** Decides whether a container may start now. Otherwise its task waits. */
  mayStart: (item: TaskItem) => boolean = () => true;
  /** Returns the anonymous volumes of the task's container. */
  getKeptVolumes: (item: TaskItem) => TaskReport["keptVolumes"] = () => undefined;
  /** Whether the node is a member of the swarm, but cannot reach the leader. */
  isCutOff: () => boolean = () => false;
  /** Called before the container of an interrupted task starts again. */
  onResume: (item: TaskItem) => void = () => undefined;
  #stream = new AssignmentStream();
  #reader = new AssignmentReader();
  #items: Assignments = new Map();
  /** The worker's assignments before the last message. */
  #earlier: Assignments = new Map();
  #returns = 0;
  readonly #containers = new Map<TaskId, TaskState>();
  /** The assignment from which each container was created. */
  readonly #origins = new Map<TaskId, TaskItem>();
  readonly #exited = new Set<TaskId>();
  readonly #restarts = new Map<TaskId, readonly number[]>();
  /** The interrupted tasks that are not ready again yet. */
  readonly #interruptions = new Map<TaskId, "stopped" | "resumed">();
  readonly #checks = new SimulatedChecks();
  #hasCurrentAssignments = false;
  #outbox: TaskReport[] = [];

  constructor(id: NodeId) {
    this.id = id;
  }

  /**
   * Opens a new session. The leader sends all assignments that the worker lacks, and the worker reports all its tasks.
   * Successive calls cycle through three cases: a broken connection, a worker restart, and a late message from the
   * previous leader. Every other search for the leader lasts long enough for the worker to restart its containers.
   */
  reconnect(): void {
    if (this.#returns % 2 === 0) this.#restartContainers();
    this.#hasCurrentAssignments = false;
    const mode = this.#returns++ % 3;
    if (mode === 1) this.#items = fromDisk(this.#items);
    const held = mode === 2 ? this.#earlier : this.#items;
    this.#stream = new AssignmentStream(digestSharedBuckets(held));
    this.#reader = new AssignmentReader(held);
    for (const [id, state] of this.#containers) this.#report(id, state);
  }

  take(desired: DesiredAssignments): void {
    for (const part of this.#stream.next(desired)) {
      this.#earlier = this.#items;
      this.#items = this.#reader.read(this.#items, parseAssignmentPart(part)) ?? this.#items;
    }
    this.#hasCurrentAssignments = true;
    const assigned = new Set(this.#assignedTasks().map(({ id }) => id));
    for (const [id, item] of this.#origins) {
      if (assigned.has(id)) continue;
      this.#containers.delete(id);
      this.#origins.delete(id);
      this.#exited.delete(id);
      this.#restarts.delete(id);
      this.#interruptions.delete(id);
      this.onContainerChange(item, "remove");
    }
    for (const item of this.#assignedTasks()) if (!this.#origins.has(item.id)) this.#origins.set(item.id, item);
  }

  /** All of the worker's assignments as a sorted string. */
  get text(): string {
    return toText(this.#items);
  }

  /** Returns the tasks whose containers are starting or running, even if the worker has not reported that state yet. */
  activeTasks(): readonly TaskId[] {
    return [...this.#containers]
      .filter(
        ([id, state]) => (state === "starting" || state === "running") && this.#interruptions.get(id) !== "stopped",
      )
      .map(([id]) => id);
  }

  backupJobs(): readonly BackupJobItem[] {
    return [...this.#items.values()].filter((item) => item.kind === "backupJob");
  }

  /** Advances most containers by one step. Some of the steps fail. */
  move(random: Random): void {
    if (this.isCutOff()) this.#restartContainers();
    for (const { id, desiredState } of this.#assignedTasks()) {
      if (random.chance(0.7)) this.#step(id, desiredState, random.chance(0.08) ? random : undefined);
    }
  }

  /**
   * Advances every container to its desired state, and ends the containers of jobs and release commands. The command `false` fails. Returns true if any container changed.
   */
  finish(): boolean {
    this.#reportChecks(this.#checks.recover());
    let moved = false;
    for (const { id, desiredState, spec } of this.#assignedTasks()) {
      while (this.#step(id, desiredState, undefined)) moved = true;
      if (desiredState === "complete" && this.#containers.get(id) === "running")
        this.#report(id, spec.ContainerSpec.Args?.[0] === "false" ? "failed" : "complete");
    }
    return moved;
  }

  /** Changes the results of the `ready` and `primary` checks. */
  probe(random: Random): void {
    const items = this.#assignedTasks().filter(({ checks }) => checks !== undefined);
    this.#checks.shuffle(items, random);
    this.#reportChecks(items.map(({ id }) => id));
  }

  #reportChecks(ids: readonly TaskId[]): void {
    for (const id of ids) if (this.#containers.get(id) === "running") this.#report(id, "running");
  }

  /** Makes one running container exit, either successfully or with a failure. */
  fault(random: Random): void {
    const running = [...this.#containers].filter(([, state]) => state === "running");
    const victim = random.pick(running);
    if (victim !== undefined) this.#report(victim[0], random.chance(0.3) ? "complete" : "failed");
  }

  /** Simulates a host reboot, which stops all containers and ends the session. */
  crash(): void {
    this.#hasCurrentAssignments = false;
    this.restartEngine();
  }

  /** Simulates a boot from an older disk, which lacks the containers that have been created but not started. */
  restoreDisk(): void {
    this.crash();
    for (const [id, state] of this.#containers) if (state === "ready") this.#report(id, "rejected");
  }

  /** Stops all containers. */
  restartEngine(): void {
    const active = this.activeTasks();
    for (const item of this.#assignedTasks().filter(({ id }) => active.includes(id))) {
      this.onContainerChange(this.#origins.get(item.id) ?? item, "failed");
      this.#interruptions.set(item.id, "stopped");
      this.#containers.set(item.id, "starting");
      this.#report(item.id, "starting");
      if (decideResume(item, "pending").do === "fail") this.#report(item.id, "failed");
    }
  }

  /**
   * Returns the reports to deliver. If `random` is given, some reports are delayed, so that they arrive out of order.
   */
  deliver(random: Random | undefined): readonly TaskReport[] {
    // A real session never reorders check results, so a delayed report gets the current ones.
    return this.#takeReports(random).map((report) => {
      const item = this.#items.get(`task/${report.taskId}`);
      const checks = item?.kind === "task" && report.state === "running" ? this.#checks.getResults(item) : undefined;
      return checks === undefined ? report : { ...report, checks };
    });
  }

  #takeReports(random: Random | undefined): readonly TaskReport[] {
    if (random === undefined) return this.#outbox.splice(0);
    const [now, later] = [[] as TaskReport[], [] as TaskReport[]];
    for (const report of this.#outbox) (random.chance(0.7) ? now : later).push(report);
    this.#outbox = later;
    return random.chance(0.3) ? now.reverse() : now;
  }

  #assignedTasks() {
    return [...this.#items.values()].filter((item) => item.kind === "task");
  }

  #restartContainers(): void {
    for (const item of this.#assignedTasks()) {
      if (this.#resume(item, "absent")) this.#report(item.id, "running");
      const [state, restartedAt = []] = [this.#containers.get(item.id), this.#restarts.get(item.id)];
      if (state === undefined || !this.#exited.has(item.id)) continue;
      const report = { taskId: item.id, state, timestamp: 0, message: "", restartedAt };
      if ("reason" in decideRestart(item, report) || !this.accepts(item)) continue;
      this.#restarts.set(item.id, addRestart(item, report, 0));
      this.#exited.delete(item.id);
      this.#interruptions.delete(item.id);
      this.#outbox = this.#outbox.filter(({ taskId }) => taskId !== item.id);
      this.#report(item.id, "running");
    }
  }

  /** Returns true if the task was interrupted, and its container has started again. */
  #resume(item: TaskItem, leader: "present" | "pending" | "absent"): boolean {
    const { id, desiredState } = item;
    if (this.#interruptions.get(id) !== "stopped" || this.#containers.get(id) !== "starting") return false;
    if (desiredState !== "running") return false;
    const decision = decideResume(item, leader).do;
    const isAccepted = this.accepts(item);
    if (decision === "fail" || (leader === "present" && !isAccepted)) this.#report(id, "failed");
    if (decision !== "resume" || !isAccepted || !this.mayStart(item)) return false;
    this.onResume(item);
    this.#interruptions.set(id, "resumed");
    this.onContainerChange(this.#origins.get(id) ?? item, "starting");
    return true;
  }

  #waitsForRestarted(item: TaskItem): boolean {
    return this.#assignedTasks().some(
      (other) =>
        this.#restarts.has(other.id) &&
        isAlive(this.#containers.get(other.id) ?? "shutdown") &&
        mustWaitForRestarted(item, other),
    );
  }

  #step(id: TaskId, desired: DesiredState, faultSource: Random | undefined): boolean {
    const current = this.#items.get(`task/${id}`);
    if (current?.kind === "task" && desired === "running" && this.#interruptions.get(id) === "stopped") {
      const before = this.#containers.get(id);
      const hasLeader = this.#hasCurrentAssignments && !this.isCutOff();
      return this.#resume(current, hasLeader ? "present" : "pending") || this.#containers.get(id) !== before;
    }
    const next = getNextState(this.#containers.get(id) ?? "assigned", desired, faultSource);
    const item = this.#origins.get(id);
    if (next === "starting" && item !== undefined && this.#waitsForRestarted(item)) return false;
    if (next === "starting" && current?.kind === "task" && !this.mayStart(current)) return false;
    const isRejected = next === "ready" && item !== undefined && !this.accepts(item);
    if (next !== undefined) this.#report(id, isRejected ? "rejected" : next);
    return next !== undefined;
  }

  #report(id: TaskId, state: TaskState): void {
    const item = this.#origins.get(id);
    if (item !== undefined && this.#containers.get(id) !== state) this.onContainerChange(item, state);
    // A container that waits for its first health check is "starting", and may already write to its volumes.
    const hasExited = this.activeTasks().includes(id) && !isAlive(state);
    this.#containers.set(id, state);
    if (hasExited) this.#exited.add(id);
    const exit = this.#exited.has(id) && { exitCode: state === "failed" ? 1 : 0 };
    const interruption = this.#interruptions.get(id);
    const isRestartable = item?.spec.RestartPolicy?.Condition !== "none";
    const isInterrupted =
      state === "starting"
        ? interruption !== undefined
        : state === "failed" && interruption === "stopped" && isRestartable;
    // The state goes backwards, so the reports must stay in order, as they do in a real session.
    if (interruption !== undefined) this.#outbox = this.#outbox.filter(({ taskId }) => taskId !== id);
    if (interruption === "resumed" && state !== "starting") this.#interruptions.delete(id);
    const keptVolumes = item && (state === "running" || exit) ? this.getKeptVolumes(item) : undefined;
    this.#outbox.push({
      ...(keptVolumes && { keptVolumes }),
      taskId: id,
      state,
      timestamp: 0,
      message: state,
      ...exit,
      ...(isInterrupted && { isInterrupted }),
    });
  }
}

/** Serializes the items in sorted order, so that equal sets give equal strings. */
export function toText(items: ReadonlyMap<string, unknown>): string {
  return JSON.stringify([...items].sort(([left], [right]) => (left < right ? -1 : 1)));
}

/**
 * Returns the assignments that a worker would restore from disk. Secrets are left out, because workers do not store
 * them on disk.
 */
function fromDisk(items: Assignments): Assignments {
  const kept = [...items].filter(([, item]) => item.kind !== "secret");
  return new Map(JSON.parse(JSON.stringify(kept)) as typeof kept); // The cast is safe because the items survive the JSON round trip unchanged.
}

const path: readonly TaskState[] = ["assigned", "accepted", "preparing", "ready", "starting", "running"];

function getNextState(state: TaskState, desired: DesiredState, faultSource: Random | undefined): TaskState | undefined {
  if (!isAlive(state)) return undefined;
  if (desired === "shutdown" || desired === "remove") return faultSource === undefined ? "shutdown" : undefined;
  if (faultSource !== undefined && state !== "assigned") return pickFailure(state, faultSource);
  if (state === "ready" && desired === "ready") return undefined;
  return path[path.indexOf(state) + 1];
}

/** Picks a failure: a missing image, or a container that fails to start, becomes unhealthy or exits. */
function pickFailure(state: TaskState, faultSource: Random): TaskState {
  if (compareStates(state, "starting") < 0) return "rejected";
  return state === "running" && faultSource.chance(0.3) ? "complete" : "failed";
}

function isAlive(state: TaskState): boolean {
  return compareStates(state, "running") <= 0;
}
