import { EngineError } from "../../base/docker/error.ts";
import { limits } from "../../base/limit.ts";
import type { LogLine } from "./engine.ts";

/**
 * Splits the engine's log stream, requested with timestamps, into lines. The log of a terminal (`tty`) has no frames,
 * and only stdout.
 */
export class LogFrames {
  readonly #tty: boolean;
  /**
   * Received bytes without a complete line. They are joined only when a line is complete, because a long one comes in
   * many chunks.
   */
  #chunks: Uint8Array[] = [];
  #length = 0;
  /** The number of received bytes that completes the next line. */
  #lengthNeeded = 0;
  /** The timestamp of a terminal's long line whose first part was already returned. */
  #timestamp: string | undefined;

  constructor(tty: boolean) {
    this.#tty = tty;
  }

  /** Returns the lines that are complete now. Throws EngineError "refused" for an impossibly long frame. */
  push(chunk: Uint8Array): readonly LogLine[] {
    this.#chunks.push(chunk);
    this.#length += chunk.length;
    if (this.#length < this.#lengthNeeded && !(this.#tty && chunk.includes(lineFeed))) return [];
    const bytes = this.#chunks.length === 1 ? chunk : joined(this.#chunks, this.#length);
    const lines: LogLine[] = [];
    let at = 0;
    let end = this.#endOf(bytes, at);
    for (; end <= bytes.length; end = this.#endOf(bytes, at)) {
      lines.push(this.#tty ? this.#terminalLine(bytes.subarray(at, end)) : lineOfFrame(bytes.subarray(at, end)));
      at = end;
    }
    this.#chunks = at === bytes.length ? [] : [bytes.subarray(at)];
    this.#length = bytes.length - at;
    this.#lengthNeeded = end - at;
    return lines;
  }

  /** The end of the line that begins at `start`. If the line is incomplete, that is beyond the received bytes. */
  #endOf(bytes: Uint8Array, start: number): number {
    if (!this.#tty) return endOfFrame(bytes, start);
    const end = bytes.indexOf(lineFeed, start) + 1;
    // A program that draws on a terminal may never end its line, so a long line is returned in parts.
    const last = start + limits.logLineBytesMax;
    return end === 0 ? last : Math.min(end, last);
  }

  #terminalLine(bytes: Uint8Array): LogLine {
    const begun = this.#timestamp;
    const line =
      begun === undefined ? lineOf("stdout", bytes) : ({ stream: "stdout", timestamp: begun, text: bytes } as const);
    this.#timestamp = bytes.at(-1) === lineFeed ? undefined : line.timestamp;
    return line;
  }
}

/** A frame has a header of eight bytes (stream, 0, 0, 0, length), then a line. */
function endOfFrame(bytes: Uint8Array, start: number): number {
  if (bytes.length - start < headLength) return start + headLength;
  const length = new DataView(bytes.buffer, bytes.byteOffset + start).getUint32(4);
  if (length <= limits.engineLineMax) return start + headLength + length;
  throw new EngineError("refused", `the engine sent a log line of ${length} bytes: its log cannot be read`);
}

function lineOfFrame(frame: Uint8Array): LogLine {
  return lineOf(frame[0] === 2 ? "stderr" : "stdout", frame.subarray(headLength));
}

const decoder = new TextDecoder();
const headLength = 8;
const lineFeed = 10;
const space = 32;

/** Parses "TIMESTAMP text". */
function lineOf(stream: LogLine["stream"], bytes: Uint8Array): LogLine {
  const at = bytes.indexOf(space);
  const timestamp = decoder.decode(bytes.subarray(0, Math.max(at, 0)));
  return { stream, timestamp, text: bytes.subarray(at + 1) };
}

function joined(chunks: readonly Uint8Array[], length: number): Uint8Array {
  const all = new Uint8Array(length);
  let at = 0;
  for (const chunk of chunks) {
    all.set(chunk, at);
    at += chunk.length;
  }
  return all;
}
