/** A log record, such as an entry, a hard state or a snapshot marker. */
export interface LogRecord {
  readonly kind: number;
  readonly index: number;
  readonly term: number;
  readonly payload: Uint8Array;
}

/** The size of a record's header. */
export const recordOverheadBytes = 17;

/** Collects records that are written together, so that they are checksummed and encrypted only once. */
export class RecordBuffer {
  #bytes = Buffer.allocUnsafe(64 * 1024);
  #length = 0;

  get empty(): boolean {
    return this.#length === 0;
  }

  add(record: LogRecord): void {
    const { byteLength } = record.payload;
    this.#reserve(recordOverheadBytes + byteLength);
    const bytes = this.#bytes;
    let at = bytes.writeUInt8(record.kind, this.#length);
    at = bytes.writeUIntLE(record.index, at, 6);
    at = bytes.writeUIntLE(record.term, at, 6);
    at = bytes.writeUInt32LE(byteLength, at);
    bytes.set(record.payload, at);
    this.#length = at + byteLength;
  }

  /** Returns the records buffered since the last call. The bytes are valid until the next record is added. */
  take(): Buffer {
    const bytes = this.#bytes.subarray(0, this.#length);
    this.#length = 0;
    return bytes;
  }

  #reserve(bytes: number): void {
    if (this.#length + bytes <= this.#bytes.length) return;
    const largerBuffer = Buffer.allocUnsafe(Math.max(this.#bytes.length * 2, this.#length + bytes));
    this.#bytes.copy(largerBuffer, 0, 0, this.#length);
    this.#bytes = largerBuffer;
  }
}

/** Decodes the records in a batch frame. The payload of each record is a view into `bytes`, not a copy. */
export function* decodeRecords(bytes: Buffer): Generator<LogRecord & { readonly payload: Buffer }> {
  for (let at = 0; at < bytes.length; ) {
    const start = at + recordOverheadBytes;
    const end = start + bytes.readUInt32LE(at + 13);
    const payload = bytes.subarray(start, end);
    yield { kind: bytes.readUInt8(at), index: bytes.readUIntLE(at + 1, 6), term: bytes.readUIntLE(at + 7, 6), payload };
    at = end;
  }
}
