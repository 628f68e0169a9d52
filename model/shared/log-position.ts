/*
 * Tracks how much of a task's log a client has received, so that the log can be resumed. Docker Engine can resume a log
 * only from a timestamp, and several lines may share a timestamp. The log is therefore resumed slightly early, and the
 * bytes that were already received are dropped.
 */

export interface TimestampedLogLine {
  readonly stream: "stdout" | "stderr";
  /** An RFC 3339 timestamp from the clock of the node that runs the task. */
  readonly timestamp: string;
  readonly text: Uint8Array;
}

export interface StreamPosition {
  /** The timestamp of the last line. */
  readonly timestamp: string;
  /** The total number of bytes received in all lines that have this timestamp. */
  readonly bytes: number;
}

/** stdout and stderr have separate positions, because the engine may interleave their lines out of timestamp order. */
export interface LogPosition {
  /** The timestamp of the first line. Earlier lines were excluded by `tail` or `since`. */
  readonly first: string;
  readonly stdout?: StreamPosition | undefined;
  readonly stderr?: StreamPosition | undefined;
}

const nanosPerSecond = 1_000_000_000n;

export function advancePosition(
  position: LogPosition | undefined,
  { stream, timestamp, text }: Omit<TimestampedLogLine, "text"> & { readonly text: Pick<Uint8Array, "length"> },
): LogPosition {
  const last = position?.[stream];
  const bytes = text.length + (last?.timestamp === timestamp ? last.bytes : 0);
  const next = { timestamp, bytes };
  // This runs for every line, and a spread with a computed key is several times slower.
  return {
    first: position?.first ?? timestamp,
    stdout: stream === "stdout" ? next : position?.stdout,
    stderr: stream === "stderr" ? next : position?.stderr,
  };
}

/**
 * Returns the time to resume from, in nanoseconds. The result is one second before the timestamp of the last received
 * line, because stdout and stderr lines may be written out of timestamp order.
 */
export function getResumeNanos({ first, stdout, stderr }: LogPosition): bigint {
  const last = maxNanos(
    parseTimestampNanos(stdout?.timestamp ?? first),
    parseTimestampNanos(stderr?.timestamp ?? first),
  );
  return maxNanos(parseTimestampNanos(first), last - nanosPerSecond);
}

export function maxNanos(left: bigint, right: bigint): bigint {
  return left > right ? left : right;
}

export function minNanos(left: bigint, right: bigint): bigint {
  return left < right ? left : right;
}

/** Nanoseconds since 1970; 0 for an invalid timestamp. */
export function parseTimestampNanos(timestamp: string): bigint {
  const fraction = /\.(\d+)/.exec(timestamp)?.[1] ?? "";
  const ms = Date.parse(timestamp.replace(/\.\d+/, ""));
  return ms > 0 ? parseSince(`${ms / 1_000}.${fraction}`) : 0n;
}

/** Converts the API's `since` (Unix seconds with an optional fraction, or "") to nanoseconds. */
export function parseSince(since: string): bigint {
  const [seconds = "", fraction = ""] = since.split(".");
  return BigInt(seconds) * nanosPerSecond + BigInt(fraction.slice(0, 9).padEnd(9, "0"));
}

export function formatSince(nanos: bigint): string {
  return nanos === 0n ? "" : `${nanos / nanosPerSecond}.${String(nanos % nanosPerSecond).padStart(9, "0")}`;
}

/** Drops the part of a resumed log that the reader has already received. */
export class ReplayFilter {
  /**
   * The position up to which the reader has already received stdout and stderr. Each entry is deleted once the resumed
   * log has passed its position.
   */
  readonly #pendingPositions = new Map<TimestampedLogLine["stream"], { readonly nanos: bigint; bytes: number }>();

  constructor(position: LogPosition) {
    for (const stream of ["stdout", "stderr"] as const) {
      const { timestamp, bytes } = position[stream] ?? { timestamp: position.first, bytes: 0 };
      this.#pendingPositions.set(stream, { nanos: parseTimestampNanos(timestamp), bytes });
    }
  }

  /** Returns the bytes of the line that have not been received yet, or undefined if there are none. */
  filter({ stream, timestamp, text }: TimestampedLogLine): Uint8Array | undefined {
    const pendingPosition = this.#pendingPositions.get(stream);
    if (pendingPosition === undefined) return text;
    const nanos = parseTimestampNanos(timestamp);
    if (nanos < pendingPosition.nanos) return undefined;
    const skippedBytes = nanos === pendingPosition.nanos ? Math.min(pendingPosition.bytes, text.length) : 0;
    pendingPosition.bytes -= skippedBytes;
    // Stop filtering a stream once it has caught up. Otherwise, if the node's clock were set back, new lines would look
    // old and be dropped.
    if (nanos > pendingPosition.nanos || pendingPosition.bytes === 0) this.#pendingPositions.delete(stream);
    return skippedBytes === text.length ? undefined : text.subarray(skippedBytes);
  }
}
