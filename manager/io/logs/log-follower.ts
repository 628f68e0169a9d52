import { getNodeName } from "../../../model/node/description.ts";
import type { NodeId, TaskId } from "../../../model/shared/id.ts";
import { isTerminal, type Task } from "../../../model/task/task.ts";
import type { CommittedChange, LogsRequest } from "../../api/backend.ts";
import { getTargetTasks, hasLog, isTargetTask, type LogReader, type PlacedTask, type RelayPort } from "./log-source.ts";
import { type FollowContext, TaskFollower } from "./task-follower.ts";

/** The interval for both retries and heartbeats. */
export const followTickMs = 1_000;
/**
 * How many ticks a node may be without a session before the client is warned, unless the node is marked down. Workers
 * need a moment to connect to a new leader.
 */
const reconnectGraceTicks = 3;

/** Follows the logs of a stack, a service or a task, including tasks that start later, and warns about unavailable nodes. */
export class LogFollower {
  readonly #context: FollowContext;
  readonly #followers = new Map<TaskId, TaskFollower>();
  readonly #finishedTasks: Set<TaskId>;
  /** For each node without a session, the number of ticks for which the session has been missing. */
  readonly #missedTicksByNode = new Map<NodeId, number>();
  readonly #warnedNodes = new Set<NodeId>();

  constructor(reader: LogReader, request: LogsRequest, port: RelayPort) {
    this.#finishedTasks = new Set(request.resume?.finished);
    this.#context = {
      reader,
      request,
      port,
      startedAt: request.resume?.startedAt ?? port.now(),
      warn: (task, message) => this.#warn(task, message),
      onFinished: ({ id }) => this.#finish(id),
    };
  }

  start(): void {
    const { reader, request, port } = this.#context;
    const timer = setInterval(() => this.#tick(), followTickMs);
    const unsubscribe = port.onCommit((changes) => this.#handleCommit(changes));
    reader.onClose(() => {
      clearInterval(timer);
      unsubscribe();
    });
    const knownTaskIds = [...this.#finishedTasks, ...(request.resume?.positions.keys() ?? [])];
    for (const id of knownTaskIds) if (port.view().task(id) === undefined) this.#forget(id);
    for (const task of getTargetTasks(port.view(), request)) this.#follow(task, request.resume?.isReconnect === true);
    this.#checkNodes();
  }

  #follow(task: Task, isLate: boolean): void {
    const { request } = this.#context;
    if (this.#finishedTasks.has(task.id)) return;
    const knownTaskIds = this.#followers.get(task.id);
    if (knownTaskIds !== undefined) {
      if (isTerminal(task)) knownTaskIds.connect();
    } else if (hasLog(task)) {
      const follower = new TaskFollower(task, this.#context, {
        position: request.resume?.positions.get(task.id),
        isLate,
      });
      this.#followers.set(task.id, follower);
      follower.connect();
    } else if (request.target.kind === "task" && isTerminal(task)) this.#finish(task.id);
  }

  #handleCommit(changes: readonly CommittedChange[]): void {
    const { target } = this.#context.request;
    for (const { change } of changes) {
      if (change.table !== "task") continue;
      const { id, row } = change;
      if (row === undefined)
        this.#handleTaskRemoved(id as TaskId); // The cast is safe because the table is "task".
      else if (isTargetTask(row, target)) this.#follow(row, true);
    }
  }

  /** Handles a deleted task. If the task's log is still being read, the deletion is handled when that stream ends. */
  #handleTaskRemoved(id: TaskId): void {
    if (this.#finishedTasks.has(id)) this.#forget(id);
    else if (this.#context.request.target.id === id && !this.#followers.has(id)) this.#finish(id);
  }

  #finish(taskId: TaskId): void {
    const { reader, request, port } = this.#context;
    this.#followers.delete(taskId);
    this.#finishedTasks.add(taskId);
    reader.records.push({ kind: "finished", taskId });
    if (request.target.kind === "task") reader.close();
    else if (port.view().task(taskId) === undefined) this.#forget(taskId);
  }

  /** Drops a deleted task from the list of finished tasks. This limits the memory usage of a long-running stream. */
  #forget(taskId: TaskId): void {
    this.#finishedTasks.delete(taskId);
    this.#context.reader.records.push({ kind: "removed", taskId });
  }

  #tick(): void {
    const { records } = this.#context.reader;
    this.#checkNodes();
    for (const follower of this.#followers.values()) follower.tick();
    if (records.weight === 0) records.push({ kind: "heartbeat" });
  }

  /** Warns the client about nodes that are unavailable, once per outage. */
  #checkNodes(): void {
    const { port } = this.#context;
    const view = port.view();
    const tasks = [...this.#followers.values()].map(({ task }) => task).filter(({ id }) => view.task(id) !== undefined);
    for (const [nodeId, task] of new Map(tasks.map((candidate) => [candidate.nodeId, candidate]))) {
      const name = getNodeName(view, nodeId);
      if (port.sessionOf(nodeId) !== undefined) {
        this.#missedTicksByNode.delete(nodeId);
        if (this.#warnedNodes.delete(nodeId))
          this.#warn(task, `node ${name} is available again; resuming its logs`, { isResumed: true });
        continue;
      }
      const missedTicks = (this.#missedTicksByNode.get(nodeId) ?? 0) + 1;
      this.#missedTicksByNode.set(nodeId, missedTicks);
      const state = view.node(nodeId)?.status.state;
      if (state === undefined) {
        this.#warn(task, `node ${name} was removed; its logs are incomplete`);
        this.#finishTasksOn(nodeId);
      } else if (!this.#warnedNodes.has(nodeId) && (state === "down" || missedTicks > reconnectGraceTicks)) {
        this.#warnedNodes.add(nodeId);
        this.#warn(task, `node ${name} is not available; its logs will resume when the node reconnects`);
      }
    }
  }

  #finishTasksOn(nodeId: NodeId): void {
    for (const follower of this.#followers.values()) if (follower.task.nodeId === nodeId) follower.tick();
  }

  #warn({ id: taskId, serviceId, nodeId }: PlacedTask, message: string, { isResumed = false } = {}): void {
    const { reader, port } = this.#context;
    // Skip lines of deleted tasks, because the docker CLI inspects the task of each line and exits if the task does not
    // exist.
    if (port.view().task(taskId) === undefined) return;
    reader.records.push({ kind: "warning", nodeId, serviceId, taskId, at: port.now(), message, isResumed });
  }
}
