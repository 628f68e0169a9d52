/**
 * Splits a TCP stream into DNS messages, each prefixed with a two-byte length. Every byte is copied only once,
 * regardless of chunk boundaries.
 */
export class FrameReader {
  #isReadingLength = true;
  /** The length prefix or message currently being received, and the number of bytes received so far. */
  #partBuffer = new Uint8Array(2);
  #filledBytes = 0;

  /**
   * Yields the messages that this chunk completes. The caller must iterate to the end, because the chunk is consumed
   * lazily.
   */
  *push(chunk: Uint8Array): Generator<Uint8Array, void> {
    for (let at = 0; at < chunk.length || this.#filledBytes === this.#partBuffer.length; ) {
      const piece = chunk.subarray(at, at + this.#partBuffer.length - this.#filledBytes);
      this.#partBuffer.set(piece, this.#filledBytes);
      this.#filledBytes += piece.length;
      at += piece.length;
      if (this.#filledBytes < this.#partBuffer.length) return;
      const completedPart = this.#partBuffer;
      this.#partBuffer = new Uint8Array(
        this.#isReadingLength ? ((completedPart[0] ?? 0) << 8) | (completedPart[1] ?? 0) : 2,
      );
      this.#filledBytes = 0;
      this.#isReadingLength = !this.#isReadingLength;
      if (this.#isReadingLength) yield completedPart;
    }
  }
}

/** Adds the two-byte length prefix used for DNS over TCP. */
export function frameMessage(message: Uint8Array): Uint8Array {
  const bytes = new Uint8Array(2 + message.length);
  new DataView(bytes.buffer).setUint16(0, message.length);
  bytes.set(message, 2);
  return bytes;
}
