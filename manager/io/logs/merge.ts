import type { TimestampedLogLine } from "../../../model/shared/log-position.ts";
import type { LogTask } from "../../api/backend.ts";

/** A task's stream is paused while this much of its log is waiting for the lines of other tasks. */
const maxWaitingBytes = 64 * 1024;
const lineOverheadBytes = 100;
/** If fewer logs than this are open, further archives are opened before their lines are due. */
const readAheadCount = 8;

/** Receives one task's log. */
export interface MergeInput {
  push(line: TimestampedLogLine): void;
  isFull(): boolean;
  end(): void;
}

interface MergePort {
  /** Starts reading a task's log. Returns a function that resumes the log after the input was full. */
  open(task: LogTask, input: MergeInput): () => void;
  emit(task: LogTask, line: TimestampedLogLine): void;
  onEnd(): void;
}

interface OpenLog {
  readonly task: LogTask;
  readonly lines: TimestampedLogLine[];
  bytes: number;
  hasEnded: boolean;
  resume(): void;
}

/**
 * Merges the logs of several tasks by timestamp, with a small buffer for each task. A log with a known start time is
 * opened only when the merge reaches that time, so that thousands of archives are not read at once.
 */
export class LogMerger {
  readonly #port: MergePort;
  /** The latest start time comes first. */
  readonly #unopened: LogTask[];
  readonly #logs = new Set<OpenLog>();
  #isAdvancing = false;

  constructor(tasks: readonly LogTask[], port: MergePort) {
    this.#port = port;
    this.#unopened = tasks.toSorted((left, right) => (getStart(left) < getStart(right) ? 1 : -1));
  }

  /** Emits lines until an open log has no line to compare. */
  advance(): void {
    if (this.#isAdvancing) return; // A log can end while it is being opened.
    this.#isAdvancing = true;
    while (this.#step());
    this.#isAdvancing = false;
  }

  #step(): boolean {
    const next = this.#unopened.at(-1);
    if (next !== undefined && (getStart(next) === "" || this.#logs.size < readAheadCount)) return this.#open(next);
    let earliest: OpenLog | undefined;
    for (const log of this.#logs) {
      const [line] = log.lines;
      if (line === undefined) return log.hasEnded && this.#logs.delete(log);
      // The engine's timestamps are in UTC and have a fixed width, so they can be compared as strings.
      if (earliest === undefined || line.timestamp < (earliest.lines[0]?.timestamp ?? "")) earliest = log;
    }
    const line = earliest?.lines[0];
    if (earliest === undefined || line === undefined) {
      this.#port.onEnd();
      return false;
    }
    if (next !== undefined && getStart(next) <= line.timestamp) return this.#open(next);
    earliest.lines.shift();
    earliest.bytes -= line.text.length + lineOverheadBytes;
    this.#port.emit(earliest.task, line);
    if (earliest.lines.length === 0) earliest.resume();
    return true;
  }

  #open(task: LogTask): true {
    this.#unopened.pop();
    const log: OpenLog = { task, lines: [], bytes: 0, hasEnded: false, resume: () => undefined };
    this.#logs.add(log);
    log.resume = this.#port.open(task, {
      push: (line) => {
        log.lines.push(line);
        log.bytes += line.text.length + lineOverheadBytes;
        if (log.lines.length === 1) this.advance();
      },
      isFull: () => log.bytes > maxWaitingBytes,
      end: () => {
        log.hasEnded = true;
        this.advance();
      },
    });
    return true;
  }
}

function getStart({ from = "" }: LogTask): string {
  return from;
}
