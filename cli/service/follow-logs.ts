import { setTimeout as delay } from "node:timers/promises";
import { nanosPerMs } from "../../base/clock.ts";
import { readChunks, UnavailableError } from "../../client/api/api.ts";
import { createFrameReader, type Frame, parseLogLine } from "../../client/service/log-frames.ts";
import {
  advancePosition,
  formatSince,
  getResumeNanos,
  type LogPosition,
  maxNanos,
  minNanos,
  parseSince,
  parseTimestampNanos,
  ReplayFilter,
  type TimestampedLogLine,
} from "../../model/shared/log-position.ts";
import type { Context } from "../command.ts";

type Query = Readonly<Record<string, string>>;

const reconnectDelayMs = 500;

/**
 * Follows a multiplexed log stream, and reconnects if the daemon restarts. The daemon itself handles all other
 * interruptions. Yields the frames of each chunk together. Frames include timestamps and details only if `query` requests them.
 */
export async function* followFrames(
  { api, signal, terminal }: Context,
  path: string,
  query: Query,
): AsyncGenerator<Iterable<Frame>> {
  let progress: LogProgress | undefined;
  let isConnected = true;
  for (;;) {
    try {
      const response = await api.stream(
        path,
        { ...query, ...progress?.rewind(), details: "1", timestamps: "1" },
        signal,
      );
      progress ??= new LogProgress(query, Date.parse(response.headers.date ?? "") || Date.now());
      if (!isConnected) terminal.warn("skein: warning: reconnected to the daemon; resuming logs\n");
      isConnected = true;
      const decodeFrames = createFrameReader();
      for await (const chunk of readChunks(response)) yield progress.accept(decodeFrames(chunk));
      return;
    } catch (error) {
      if (!(error instanceof UnavailableError) || progress === undefined || signal.aborted) throw error;
    }
    if (isConnected)
      terminal.warn("skein: warning: lost the connection to the daemon; logs will resume when it is available\n");
    isConnected = false;
    await delay(reconnectDelayMs, undefined, { signal });
  }
}

/** Tracks the last printed log position of each task. */
class LogProgress {
  readonly #query: Query;
  readonly #startNanos: bigint;
  readonly #positions = new Map<string, LogPosition>();
  #replays = new Map<string, ReplayFilter>();
  /**
   * After a reconnect, log lines older than this time are dropped. This applies only to tasks that have no recorded log
   * position.
   */
  #floorNanos = 0n;

  constructor(query: Query, startedAtMs: number) {
    this.#query = query;
    this.#startNanos = BigInt(startedAtMs) * BigInt(nanosPerMs);
  }

  /**
   * Prepares for a new stream after a reconnect, and returns the query parameters that resume the log. The API accepts
   * only one `since` value for all tasks, so the log resumes from the earliest of the tasks' positions.
   */
  rewind(): Query {
    this.#replays = new Map([...this.#positions].map(([taskId, position]) => [taskId, new ReplayFilter(position)]));
    if (this.#query["tail"] === "all") return {};
    this.#floorNanos = maxNanos(this.#startNanos, parseSince(this.#query["since"] ?? ""));
    const times = [...this.#positions.values()].map(getResumeNanos);
    return {
      tail: "all",
      since: formatSince(times.reduce(minNanos, this.#floorNanos)),
    };
  }

  /**
   * Yields the frames that have not been printed yet, without any timestamps or details that the user did not request.
   */
  *accept(frames: readonly Frame[]): Generator<Frame> {
    for (const frame of frames) {
      const { stream } = frame;
      if (stream === "system") {
        yield frame;
        continue;
      }
      const { taskId, timestamp = "", details, text } = parseLogLine(frame.text, true);
      const isWarning = details.includes("skein.warning=true");
      const unprintedText = isWarning ? text : this.#advance(taskId, { stream, timestamp, text });
      if (unprintedText === undefined) continue;
      const allDetails = frame.text.slice(timestamp.length + 1, frame.text.length - text.length);
      const prefix = `${"timestamps" in this.#query ? `${timestamp} ` : ""}${"details" in this.#query ? allDetails : ""}`;
      yield { stream, text: prefix + unprintedText };
    }
  }

  #advance(taskId: string, line: Omit<TimestampedLogLine, "text"> & { readonly text: string }): string | undefined {
    const { stream, timestamp } = line;
    const position = this.#positions.get(taskId);
    if (position === undefined && parseTimestampNanos(timestamp) < this.#floorNanos) return undefined;
    const replay = this.#replays.get(taskId);
    if (replay === undefined) {
      const text = { length: Buffer.byteLength(line.text) };
      this.#positions.set(taskId, advancePosition(position, { stream, timestamp, text }));
      return line.text;
    }
    const text = replay.filter({ stream, timestamp, text: Buffer.from(line.text) });
    if (text === undefined) return undefined;
    this.#positions.set(taskId, advancePosition(position, { stream, timestamp, text }));
    return Buffer.from(text).toString("utf8");
  }
}
