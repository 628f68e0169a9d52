import { setImmediate } from "node:timers/promises";
import { countStreamedBytes } from "../../../base/io/streamed-bytes.ts";
import { formatSince, minNanos, parseTimestampNanos } from "../../../model/shared/log-position.ts";
import type { LogLine, LogRequest } from "../../engine/engine.ts";

/** Reads one task's log in batches of lines, from its container or from an archive. */
export type LogOpener = (request: LogRequest, signal: AbortSignal) => AsyncIterable<readonly LogLine[]>;
type Matcher = (text: Uint8Array) => boolean;

const lineFeed = 10;
/** A longer line is searched in parts. */
const maxLineBytes = 256 * 1024;
/** The amount of log that is searched in one iteration of the event loop. This takes a few milliseconds. */
const bytesPerTurn = 128 * 1024;
const lineOverheadBytes = 48;

/**
 * All searches in the process take turns, so that they use the same share of the event loop regardless of their number.
 * A limit on concurrent searches would instead let one slow client block all other clients.
 */
let lastTurn: Promise<unknown> = Promise.resolve();

function awaitTurn(): Promise<unknown> {
  lastTurn = lastTurn.then(() => setImmediate());
  return lastTurn;
}

/**
 * Returns a log that has only the matching lines, and that applies `tail` to those lines. To use little memory, `tail`
 * reads the log twice: first to find the time of the first line to send, and then from that time.
 */
export function filterLog(open: LogOpener, matches: Matcher): LogOpener {
  return async function* (request, signal) {
    if (request.tail === "all" || Number(request.tail) === 0) return yield* scan(open(request, signal), matches);
    const count = Number(request.tail);
    const start = await findTailStart(scan(open({ ...request, tail: "all", follow: false }, signal), matches), count);
    if (start === undefined && !request.follow) return;
    const batches = scan(open({ ...request, tail: "all", since: start?.since ?? request.since }, signal), matches);
    let [skipCount, hasStarted] = [start?.skipCount ?? 0, false];
    let remainingCount = request.follow ? Number.POSITIVE_INFINITY : count;
    const isInTail = ({ timestamp }: LogLine): boolean => {
      if (hasStarted || start === undefined) return true;
      if (timestamp === start.timestamp) skipCount -= 1;
      hasStarted = timestamp === start.timestamp ? skipCount < 0 : timestamp > start.timestamp;
      return hasStarted;
    };
    for await (const batch of batches) {
      const lines = batch.filter(isInTail).slice(0, remainingCount);
      yield lines;
      remainingCount -= lines.length;
      if (remainingCount === 0) return;
    }
  };
}

interface LinePosition {
  readonly timestamp: string;
  /** The number of preceding lines with the same timestamp. */
  readonly skipCount: number;
}

async function findTailStart(
  batches: AsyncIterable<readonly LogLine[]>,
  count: number,
): Promise<(LinePosition & { readonly since: string }) | undefined> {
  const ring: LinePosition[] = [];
  let [total, skipCount, previous] = [0, 0, ""];
  for await (const lines of batches) {
    for (const { timestamp } of lines) {
      skipCount = timestamp === previous ? skipCount + 1 : 0;
      previous = timestamp;
      ring[total % count] = { timestamp, skipCount };
      total += 1;
    }
  }
  const first = ring[total > count ? total % count : 0];
  // The first line may not have the earliest time, because stdout and stderr can be slightly out of order.
  const times = ring.map(({ timestamp }) => parseTimestampNanos(timestamp));
  return first && { ...first, since: formatSince(times.reduce(minNanos)) };
}

/** Yields the matching lines. The engine splits lines at 16 KiB, so their parts are joined before they are searched. */
async function* scan(batches: AsyncIterable<readonly LogLine[]>, matches: Matcher): AsyncGenerator<readonly LogLine[]> {
  const incompleteLines = new Map<LogLine["stream"], LogLine>();
  let scannedBytes = 0;
  for await (const parts of batches) {
    const found: LogLine[] = [];
    for (const part of parts) {
      const start = incompleteLines.get(part.stream);
      if (start !== undefined) incompleteLines.delete(part.stream);
      const line = start === undefined ? part : { ...start, text: Buffer.concat([start.text, part.text]) };
      if (line.text.at(-1) !== lineFeed && line.text.length < maxLineBytes) incompleteLines.set(line.stream, line);
      else if (matches(line.text)) found.push(line);
      scannedBytes += part.text.length + lineOverheadBytes;
    }
    if (found.length > 0) yield found;
    if (scannedBytes < bytesPerTurn) continue;
    countStreamedBytes(2 * scannedBytes); // The buffers of the lines that do not match must be freed too.
    scannedBytes = 0;
    await awaitTurn();
  }
  yield [...incompleteLines.values()].filter(({ text }) => matches(text));
}
