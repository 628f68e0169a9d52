import { concatBytes } from "../../../base/bytes.ts";
import { EngineError } from "../../../base/docker/error.ts";
import { LogFrameDecoder } from "../../../base/docker/log-frames.ts";
import { limits } from "../../../model/shared/limit.ts";
import type { LogLine } from "../engine.ts";

const textDecoder = new TextDecoder();
const lineFeed = 10;
const spaceByte = 32;

/**
 * Splits a container's log stream into lines. The stream must have been requested with timestamps. If the container has
 * a TTY, the stream has no frames and no stderr.
 */
export class LogLineDecoder {
  readonly #tty: boolean;
  readonly #frames = new LogFrameDecoder({
    maxLength: limits.engineLineMax,
    createError: (length) =>
      new EngineError("refused", `failed to read logs: Docker Engine sent a log line of ${length} bytes`),
  });
  /** TTY output that does not form a complete line yet. */
  #chunks: Uint8Array[] = [];
  #bufferedLength = 0;
  /** The timestamp of a long TTY line that has been split. The remaining parts of the line use the same timestamp. */
  #timestamp: string | undefined;

  constructor(tty: boolean) {
    this.#tty = tty;
  }

  /**
   * Adds a chunk, and returns all lines that are now complete. Throws an EngineError of kind "refused" if a frame is
   * too large.
   */
  push(chunk: Uint8Array): readonly LogLine[] {
    if (this.#tty) return this.#pushTty(chunk);
    return this.#frames
      .push(chunk)
      .map(({ stream, payload }) => parseLine(stream === "stderr" ? stream : "stdout", payload));
  }

  #pushTty(chunk: Uint8Array): readonly LogLine[] {
    this.#chunks.push(chunk);
    this.#bufferedLength += chunk.length;
    if (this.#bufferedLength < limits.logLineBytesMax && !chunk.includes(lineFeed)) return [];
    let bytes = concatBytes(this.#chunks);
    const lines: LogLine[] = [];
    for (let end = findLineEnd(bytes); end <= bytes.length; end = findLineEnd(bytes)) {
      lines.push(this.#parseTtyLine(bytes.subarray(0, end)));
      bytes = bytes.subarray(end);
    }
    this.#chunks = bytes.length === 0 ? [] : [bytes];
    this.#bufferedLength = bytes.length;
    return lines;
  }

  #parseTtyLine(bytes: Uint8Array): LogLine {
    const timestamp = this.#timestamp;
    const line: LogLine =
      timestamp === undefined ? parseLine("stdout", bytes) : { stream: "stdout", timestamp, text: bytes };
    this.#timestamp = bytes.at(-1) === lineFeed ? undefined : line.timestamp;
    return timestamp === undefined && line.text.length <= enginePartBytes ? line : withoutPartTimestamps(line);
  }
}

const enginePartBytes = 16 * 1024;

/** The engine splits a long line into parts, and repeats the line's timestamp before each part. */
function withoutPartTimestamps(line: LogLine): LogLine {
  const text = Buffer.from(line.text).toString("latin1").replaceAll(`${line.timestamp} `, "");
  return { ...line, text: new Uint8Array(Buffer.from(text, "latin1")) };
}

/** A full-screen terminal application may never write a newline, so long lines are split at the size limit. */
function findLineEnd(bytes: Uint8Array): number {
  const end = bytes.indexOf(lineFeed) + 1;
  return end === 0 ? limits.logLineBytesMax : Math.min(end, limits.logLineBytesMax);
}

/** Parses "TIMESTAMP text". */
function parseLine(stream: LogLine["stream"], bytes: Uint8Array): LogLine {
  const separator = bytes.indexOf(spaceByte);
  const timestamp = textDecoder.decode(bytes.subarray(0, Math.max(separator, 0)));
  return { stream, timestamp, text: bytes.subarray(separator + 1) };
}
