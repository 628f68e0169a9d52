import { concatBytes } from "../bytes.ts";

const headerLength = 8;
const streams = ["stdout", "stdout", "stderr", "system"] as const;

export interface LogFrame {
  /**
   * The stream that the frame belongs to. Docker reports log driver errors on the "system" stream. As in the docker
   * CLI, stdin frames are treated as stdout.
   */
  readonly stream: "stdout" | "stderr" | "system";
  readonly payload: Uint8Array;
}

export interface LogFrameOptions {
  /**
   * The maximum payload size in bytes. The default is 16 MiB, which is ample because Docker splits log lines at 16 KiB.
   */
  readonly maxLength?: number;
  /** Creates the error for a header with an unknown stream or an oversized payload. */
  readonly createError: (length: number) => Error;
}

/**
 * Decodes Docker's multiplexed log stream. Each frame has an 8-byte header (the stream, three zero bytes and the payload
 * length), followed by the payload.
 */
export class LogFrameDecoder {
  readonly #maxLength: number;
  readonly #createError: LogFrameOptions["createError"];
  /**
   * The buffered chunks. They are not concatenated until a frame is complete, because concatenating after every small
   * chunk would take quadratic time.
   */
  #chunks: Uint8Array[] = [];
  #bufferedLength = 0;
  #requiredLength = headerLength;

  constructor({ maxLength = 16 * 1024 * 1024, createError }: LogFrameOptions) {
    this.#maxLength = maxLength;
    this.#createError = createError;
  }

  /** Adds a chunk of the stream, and returns all frames that are now complete. */
  push(chunk: Uint8Array): readonly LogFrame[] {
    this.#chunks.push(chunk);
    this.#bufferedLength += chunk.length;
    if (this.#bufferedLength < this.#requiredLength) return [];
    const { buffer, byteOffset, length: totalLength } = concatBytes(this.#chunks);
    const view = new DataView(buffer, byteOffset, totalLength);
    const frames: LogFrame[] = [];
    let start = 0;
    this.#requiredLength = headerLength;
    while (totalLength - start >= headerLength) {
      const stream = streams[view.getUint8(start)];
      const length = view.getUint32(start + 4);
      if (stream === undefined || length > this.#maxLength) throw this.#createError(length);
      if (start + headerLength + length > totalLength) {
        this.#requiredLength = headerLength + length;
        break;
      }
      frames.push({ stream, payload: new Uint8Array(buffer, byteOffset + start + headerLength, length) });
      start += headerLength + length;
    }
    this.#bufferedLength = totalLength - start;
    this.#chunks = start === totalLength ? [] : [new Uint8Array(buffer, byteOffset + start, this.#bufferedLength)];
    return frames;
  }
}
