import { backoffDelay } from "../../../base/backoff.ts";
import { type Instant, nanosPerMs } from "../../../base/clock.ts";
import {
  advancePosition,
  formatSince,
  getResumeNanos,
  type LogPosition,
  maxNanos,
  parseSince,
  parseTimestampNanos,
  ReplayFilter,
  type TimestampedLogLine,
} from "../../../model/shared/log-position.ts";
import { isTerminal } from "../../../model/task/task.ts";
import type { LogsRequest } from "../../api/backend.ts";
import type { LogReader, LogSource, LogStreamOutcome, PlacedTask, RelayPort } from "./log-source.ts";

export interface FollowContext {
  readonly reader: LogReader;
  readonly request: LogsRequest;
  readonly port: RelayPort;
  /** The time at which the client started following the logs. A different manager may have been the leader then. */
  readonly startedAt: Instant;
  warn(task: PlacedTask, message: string): void;
  /** Called once, when the task's log has ended. */
  onFinished(task: PlacedTask): void;
}

const maxRetryTicks = 16;
/** The log of a terminated task is abandoned after this many failed reads. */
const maxFailures = 3;

type Range = Pick<LogsRequest, "tail" | "since">;

/** Follows the log of one task. After each interruption, the remaining lines are requested again. */
export class TaskFollower {
  readonly task: PlacedTask;
  readonly #context: FollowContext;
  #position: LogPosition | undefined;
  #source: LogSource | undefined;
  /**
   * True if the log is requested from the worker noticeably later than the client sent its request. With the `tail`
   * option, the worker could then skip lines that were written between the two requests.
   */
  #isRequestDelayed: boolean;
  #ignoresTail = false;
  #isFinished = false;
  #retries = 0;
  #retryInTicks = 0;
  #failures = 0;
  #lastFailure = "";

  constructor(
    task: PlacedTask,
    context: FollowContext,
    start: { readonly position: LogPosition | undefined; readonly isLate: boolean },
  ) {
    this.task = task;
    this.#context = context;
    this.#position = start.position;
    this.#isRequestDelayed = start.isLate;
  }

  /** Reconnects if the node has a new session or a retry is due. */
  tick(): void {
    const { port, reader } = this.#context;
    const { id, nodeId } = this.task;
    if (this.#source !== undefined) {
      if (this.#source.session === port.sessionOf(nodeId)) return;
      reader.cancel(this.#source);
      this.#source = undefined;
    }
    this.#retryInTicks -= 1;
    if (port.view().task(id) === undefined || port.view().node(nodeId) === undefined) this.#finish();
    else if (this.#retryInTicks <= 0) this.connect();
  }

  /** Requests the remaining lines of the log, unless a request is already in progress. */
  connect(): void {
    if (this.#source !== undefined || this.#isFinished) return;
    const { reader, request } = this.#context;
    const range = this.#getRange();
    const position = this.#position;
    const replayFilter = position && new ReplayFilter(position);
    const mustVerifyTail = this.#isRequestDelayed && range.tail !== "all";
    const wasTerminal = this.#isTerminal();
    this.#isRequestDelayed = true;
    const onLine = (line: TimestampedLogLine): void => {
      if (
        mustVerifyTail &&
        this.#position === undefined &&
        parseTimestampNanos(line.timestamp) > this.#getStartNanos()
      ) {
        this.#restartWithoutTail();
        return;
      }
      const text = replayFilter === undefined ? line.text : replayFilter.filter(line);
      if (text !== undefined) this.#deliver(text === line.text ? line : { ...line, text });
    };
    const onEnd = (end: LogStreamOutcome): void =>
      this.#handleStreamEnd(end, wasTerminal && this.#position === position);
    this.#source = reader.open(this.task, { ...request, ...range }, { onLine, onEnd });
  }

  #getRange(): Range {
    const { request, startedAt } = this.#context;
    const { tail, since } = request;
    if (this.#position !== undefined) return { tail: "all", since: formatSince(getResumeNanos(this.#position)) };
    if (!this.#isRequestDelayed) return { tail, since };
    if (tail === "all" || this.task.meta.createdAt >= startedAt) return { tail: "all", since };
    if (!this.#ignoresTail && Number(tail) > 0) return { tail, since };
    return { tail: "all", since: formatSince(maxNanos(parseSince(since), this.#getStartNanos())) };
  }

  /**
   * Requests the log again without `tail`. The task has written at least `tail` lines since the client started
   * following, so the request with `tail` may have skipped some of those lines.
   */
  #restartWithoutTail(): void {
    if (this.#source !== undefined) this.#context.reader.cancel(this.#source);
    this.#source = undefined;
    this.#ignoresTail = true;
    this.connect();
  }

  #deliver(line: TimestampedLogLine): void {
    this.#position = advancePosition(this.#position, line);
    this.#retries = 0;
    this.#failures = 0;
    this.#context.reader.pushLine(this.task, line);
  }

  /**
   * Handles the end of a log stream. The log may still be incomplete, because a stream also ends without an error when
   * the engine or the worker restarts. The log is therefore requested again after the task has terminated, and is
   * considered complete if that request returns no new lines.
   */
  #handleStreamEnd(end: LogStreamOutcome, isDrained: boolean): void {
    this.#source = undefined;
    if (end.kind === "failed") this.#recordFailure(end.message);
    const isAbandoned = this.#failures >= maxFailures && this.#isTerminal();
    if (isAbandoned || (end.kind === "complete" && isDrained)) this.#finish();
    else if (end.kind === "complete" && this.#isTerminal()) this.connect();
    else {
      this.#retryInTicks = backoffDelay({ first: 1, max: maxRetryTicks }, this.#retries);
      this.#retries += 1;
    }
  }

  #recordFailure(message: string): void {
    this.#failures += 1;
    if (message !== this.#lastFailure)
      this.#context.warn(this.task, `failed to read the log of task ${this.task.id}: ${message}`);
    this.#lastFailure = message;
  }

  #finish(): void {
    this.#isFinished = true;
    this.#context.onFinished(this.task);
  }

  #isTerminal(): boolean {
    const task = this.#context.port.view().task(this.task.id);
    return task === undefined || isTerminal(task);
  }

  #getStartNanos(): bigint {
    return BigInt(Math.floor(this.#context.startedAt)) * BigInt(nanosPerMs);
  }
}
