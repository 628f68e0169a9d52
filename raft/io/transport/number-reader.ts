import protobuf from "protobufjs/minimal.js";

/**
 * Decodes 64-bit integers as plain numbers. If the `long` package is installed, protobufjs would otherwise return Long
 * objects, although the generated types say `number`. No precision is lost, because all integers in raft-ts messages
 * are below 2^53.
 */
export class NumberReader extends protobuf.BufferReader {
  // The return type is `never`, because the base class declares a Long and this method returns a number.
  override uint64(): never {
    let value = 0;
    let factor = 1;
    for (let count = 0; count < 8; count += 1) {
      const byte = this.buf[this.pos];
      if (byte === undefined || this.pos >= this.len)
        throw new RangeError("message is truncated in the middle of a varint");
      this.pos += 1;
      value += (byte & 0x7f) * factor;
      // The cast is needed because the return type is `never` (see above).
      if (byte < 0x80) return value as never;
      factor *= 128;
    }
    throw new RangeError("varint in message is too large");
  }
}
