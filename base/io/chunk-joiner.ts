import { Socket } from "node:net";

const [carriageReturn, lineFeed] = [13, 10];
const lineEnd = Buffer.from("\r\n");
const noBytes: Buffer = Buffer.alloc(0);
const maxSizeDigits = 8;
const digitValues = Int8Array.from({ length: 256 }, (_, byte) =>
  "0123456789abcdef".indexOf(String.fromCharCode(byte).toLowerCase()),
);

/**
 * A connection for a single HTTP response. Docker Engine sends each log line as a chunk, and Node's HTTP parser
 * allocates a buffer and calls JavaScript for each chunk, which costs as much as all other handling of the line.
 */
export class ChunkJoiningSocket extends Socket {
  readonly #joiner = new ChunkJoiner();

  override push(bytes: unknown, encoding?: BufferEncoding): boolean {
    return super.push(Buffer.isBuffer(bytes) ? this.#joiner.join(bytes) : bytes, encoding);
  }
}

/**
 * Rewrites the chunks of each read as one chunk, and holds back no data. The HTTP parser still validates the response
 * and detects truncation, because it receives everything else unchanged: the headers, and all bytes from the last chunk
 * or the first unusual size line on.
 */
export class ChunkJoiner {
  #state: "head" | "joining" | "passing" = "head";
  /** The start of an incomplete size line. */
  #partialLine = noBytes;
  /** The bytes that remain of the current chunk, including its line end. */
  #remainingBytes = 0;

  /** Overwrites `bytes`. */
  join(bytes: Buffer): Buffer {
    if (this.#state === "passing") return bytes;
    if (this.#state === "joining") return this.#joinChunks(bytes);
    const headEnd = bytes.indexOf("\r\n\r\n") + 4;
    const head = bytes.subarray(0, headEnd);
    const isChunked = /\r\ntransfer-encoding: chunked\r\n/i.test(head.toString("latin1"));
    this.#state = isChunked ? "joining" : "passing";
    return isChunked ? Buffer.concat([head, this.#joinChunks(bytes.subarray(headEnd))]) : bytes;
  }

  #joinChunks(read: Buffer): Buffer {
    const bytes = this.#partialLine.length === 0 ? read : Buffer.concat([this.#partialLine, read]);
    let [offset, length] = [0, 0];
    while (offset < bytes.length) {
      if (this.#remainingBytes === 0) {
        const dataStart = this.#readSizeLine(bytes, offset);
        if (dataStart === undefined) break;
        offset = dataStart;
      }
      const available = Math.min(this.#remainingBytes, bytes.length - offset);
      const dataBytes = Math.max(0, Math.min(available, this.#remainingBytes - lineEnd.length));
      bytes.copyWithin(length, offset, offset + dataBytes);
      length += dataBytes;
      offset += available;
      this.#remainingBytes -= available;
    }
    const chunk = length === 0 ? [] : [Buffer.from(`${length.toString(16)}\r\n`), bytes.subarray(0, length), lineEnd];
    if (this.#state === "passing") return Buffer.concat([...chunk, bytes.subarray(offset)]);
    this.#partialLine = offset === bytes.length ? noBytes : bytes.subarray(offset);
    return Buffer.concat(chunk);
  }

  /** Returns the offset of the chunk's data. Returns undefined if the line is incomplete, or if joining has ended. */
  #readSizeLine(bytes: Buffer, start: number): number | undefined {
    let [offset, size] = [start, 0];
    for (; offset < start + maxSizeDigits; offset += 1) {
      const digit = digitValues[bytes[offset] ?? 0] ?? -1;
      if (digit === -1) break;
      size = size * 16 + digit;
    }
    if (offset + lineEnd.length > bytes.length) return undefined;
    if (size === 0 || bytes[offset] !== carriageReturn || bytes[offset + 1] !== lineFeed) {
      this.#state = "passing";
      return undefined;
    }
    this.#remainingBytes = size + lineEnd.length;
    return offset + lineEnd.length;
  }
}
