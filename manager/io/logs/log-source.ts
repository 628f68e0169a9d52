import type { Instant } from "../../../base/clock.ts";
import { countStreamedBytes } from "../../../base/io/streamed-bytes.ts";
import type { View } from "../../../model/cluster/view.ts";
import { stackLabel } from "../../../model/labels/affinity.ts";
import type { NodeId } from "../../../model/shared/id.ts";
import type { TimestampedLogLine } from "../../../model/shared/log-position.ts";
import { getRun } from "../../../model/task/role.ts";
import { compareStates, type Task } from "../../../model/task/task.ts";
import type { CommittedChange, LogRecord, LogsRequest, LogTask } from "../../api/backend.ts";
import type { Session } from "../dispatcher/session.ts";
import { AsyncQueue } from "../leader/async-queue.ts";

export interface RelayPort {
  readonly view: () => View;
  readonly now: () => Instant;
  readonly sessionOf: (node: NodeId) => Session | undefined;
  readonly onCommit: (listener: (changes: readonly CommittedChange[]) => void) => () => void;
  readonly mint: () => string;
}

/**
 * The maximum bytes buffered for a slow client. Above this limit, the workers' streams are paused. In a larger buffer,
 * the lines would survive minor garbage collections and make the heap grow.
 */
const maxBufferBytes = 512 * 1024;
/** The estimated size of a log record in bytes, excluding its text. */
const recordOverheadBytes = 400;
/** Only this many of a client's open logs arrive in large messages, because a paused log holds up to 16 messages. */
const maxLargeSources = 3;

export type LogStreamOutcome =
  | { readonly kind: "complete" }
  /** The connection to the node was lost. */
  | { readonly kind: "disconnected"; readonly message: string }
  /** The node failed to read the log. */
  | { readonly kind: "failed"; readonly message: string };

export interface SourceListener {
  onLine(line: TimestampedLogLine): void;
  onEnd(end: LogStreamOutcome): void;
  /** While this returns true, the worker's stream is paused until the listener calls `LogSource.resume`. */
  readonly isFull?: (() => boolean) | undefined;
}

/** One request to a worker for the log of one task. */
export interface LogSource extends SourceListener {
  readonly id: string;
  readonly node: NodeId;
  readonly session: Session;
  readonly reader: LogReader;
  /** Whether the worker has begun to send the log. */
  hasBegun: boolean;
  resume(): void;
}

export type PlacedTask = Task & { readonly nodeId: NodeId };

/** Whether the task has had a container, and therefore has a log. */
export function hasLog(task: Task): task is PlacedTask {
  if (getRun(task)?.expiresAt !== undefined) return false; // The output of an attached one-off task goes only to its client.
  const { state, containerId } = task.status;
  return task.nodeId !== undefined && containerId !== undefined && compareStates(state, "starting") >= 0;
}

export function getTargetTasks(view: View, { target }: LogsRequest): readonly Task[] {
  if (target.kind === "service") return [...view.tasksOfService(target.id)];
  if (target.kind === "stack") return [...view.tasks()].filter((task) => isTargetTask(task, target));
  const task = view.task(target.id);
  return task === undefined ? [] : [task];
}

export function isTargetTask(task: Task, target: LogsRequest["target"]): boolean {
  if (target.kind !== "stack") return target.id === (target.kind === "service" ? task.serviceId : task.id);
  return task.serviceLabels[stackLabel] === target.id && (target.serviceNames?.includes(task.serviceName) ?? true);
}

/** Holds a client's log buffer, and the requests to workers that fill the buffer. */
export class LogReader {
  readonly records: AsyncQueue<LogRecord>;
  readonly #port: RelayPort;
  /** The open log requests of all clients, keyed by request ID. */
  readonly #registry: Map<string, LogSource>;
  readonly #sources = new Set<LogSource>();
  readonly #pausedCalls = new Set<{ resume(): unknown }>();
  readonly #closed = new AbortController();

  constructor(port: RelayPort, registry: Map<string, LogSource>) {
    this.#port = port;
    this.#registry = registry;
    this.records = new AsyncQueue({
      onTaken: (left) => {
        if (left < maxBufferBytes / 2) this.#resume();
      },
      onClosed: () => this.close(),
      weightOf: (record) => recordOverheadBytes + (record.kind === "line" ? record.text.length : 0),
    });
  }

  /** Registers a cleanup function. Must be called before the reader can close. */
  onClose(listener: () => void): void {
    this.#closed.signal.addEventListener("abort", listener, { once: true });
  }

  /** Requests a task's log from its node. Returns undefined if the node has no session. */
  open(task: LogTask, request: Omit<LogsRequest, "target">, listener: SourceListener): LogSource | undefined {
    const session = this.#port.sessionOf(task.nodeId);
    if (session === undefined || this.#closed.signal.aborted) return undefined;
    const { follow, stdout, stderr, since, search, tail } = request;
    const source: LogSource = {
      id: this.#port.mint(),
      node: task.nodeId,
      session,
      reader: this,
      hasBegun: false,
      isFull: listener.isFull,
      resume: () => undefined,
      onLine: (line) => {
        if (this.#sources.has(source)) listener.onLine(line);
      },
      onEnd: (end) => {
        if (this.#remove(source)) listener.onEnd(end);
      },
    };
    this.#sources.add(source);
    this.#registry.set(source.id, source);
    const filter = search && { search: search.text, ignoresCase: search.ignoresCase };
    const size = this.#sources.size <= maxLargeSources && { largeChunks: true };
    session.send({
      logRequest: { id: source.id, taskId: task.id, follow, stdout, stderr, tail, since, ...filter, ...size },
    });
    return source;
  }

  /** Cancels a request without calling its listener. */
  cancel(source: LogSource): void {
    if (this.#remove(source)) this.#port.sessionOf(source.node)?.send({ logCancel: { id: source.id } });
  }

  pushLine({ id: taskId, serviceId, nodeId }: LogTask, { stream, timestamp, text }: TimestampedLogLine): void {
    this.records.push({ kind: "line", nodeId, serviceId, taskId, stream, timestamp, text });
    // The text is copied about four times between the two sockets.
    countStreamedBytes(recordOverheadBytes + 4 * text.length);
  }

  pauseIfFull(source: LogSource, call: { pause(): unknown; resume(): unknown }): void {
    if (this.#sources.has(source) && source.isFull?.() === true) {
      call.pause();
      source.resume = () => {
        source.resume = () => undefined;
        // The task's lines have only moved to the client's buffer, which may be full too.
        if (this.records.weight > maxBufferBytes) this.#pausedCalls.add(call);
        else call.resume();
      };
      return;
    }
    if (this.records.weight <= maxBufferBytes) return;
    call.pause();
    this.#pausedCalls.add(call);
  }

  /** Ends the stream once the buffered records have been read. If `error` is set, the stream ends with that error. */
  close(error?: unknown): void {
    this.records.close(error);
    this.#closed.abort();
    for (const source of this.#sources) this.cancel(source);
    this.#resume();
  }

  #remove(source: LogSource): boolean {
    source.resume();
    this.#registry.delete(source.id);
    return this.#sources.delete(source);
  }

  #resume(): void {
    for (const call of this.#pausedCalls) call.resume();
    this.#pausedCalls.clear();
  }
}
