import type { Entry, HardState } from "../../core/types.ts";
import { DamagedError, KeyMissingError } from "../errors.ts";
import { type KeyRing, keyName } from "../keys.ts";
import { decodeChange } from "../transport/codec.ts";
import {
  decodeFileHeader,
  type FileContext,
  type Frame,
  FrameReader,
  fileHeaderBytes,
  frameKind,
  getFrameBytes,
  hasDurabilityProof,
} from "./frame.ts";
import { decodeRecords } from "./records.ts";
import { Segments } from "./segments.ts";
import { decodeHardState, formatSegmentName, segmentMagic } from "./writer.ts";

/** The raw content of one log segment. */
export interface SegmentBytes {
  /** The path, for error messages. */
  readonly file: string;
  readonly sequence: number;
  readonly bytes: Buffer;
  /** True for the newest segment, which is the only segment that may end in a torn write. */
  readonly last: boolean;
}

/**
 * The offset at which the caller must truncate the newest segment. If the offset is 0, the caller must remove the file.
 */
export interface Truncation {
  readonly offset: number;
  /** Describes the invalid data that is being truncated. Undefined if only preallocated space is truncated. */
  readonly reason: string | undefined;
}

/**
 * The replayed log. The entries are contiguous. If a snapshot replaced earlier entries, `mark` holds the index and term
 * of the last such snapshot.
 */
export interface ReplayedLog {
  readonly hard: HardState;
  readonly entries: readonly Entry[];
  readonly mark: { readonly index: number; readonly term: number } | undefined;
  readonly segments: Segments;
  readonly chain: number;
  readonly nextSequence: number;
}

export interface ReplayOptions {
  readonly keys: KeyRing;
  /** Entries before this index are verified and then discarded. */
  readonly keepFrom: number;
}

/**
 * Rebuilds the log from its segments, oldest first. A torn write at the end is truncated. Any other corruption is an
 * error, because the damaged data may hold entries that this member has already acknowledged.
 */
export class LogReplay {
  readonly #options: ReplayOptions;
  readonly #content: LogContent;
  readonly #segments = new Segments();
  #chain: number | undefined;

  constructor(options: ReplayOptions) {
    this.#options = options;
    this.#content = new LogContent(options.keepFrom);
  }

  /** Replays the next segment. If it is the newest segment, returns the offset at which to truncate it. */
  take(read: SegmentBytes): Truncation | undefined {
    const { file, sequence, bytes, last } = read;
    const previous = this.#segments.newest;
    if (previous !== undefined && sequence !== previous.sequence + 1) {
      throw createDamagedError(file, 0, `the previous segment ${formatSegmentName(previous.sequence + 1)} is missing`);
    }
    // The newest segment can be removed if its first frame is incomplete. This loses no data, because the first frame
    // only repeats the previous segment's hard state. If this is the very first segment, the log is still empty.
    const isRemovable = last && (previous !== undefined || sequence === 1);
    if (isRemovable && bytes.length < fileHeaderBytes) return { offset: 0, reason: "the file ends inside its header" };
    const fileContext = this.#readHeader(read);
    if (isRemovable && bytes.length < fileHeaderBytes + getFrameBytes(fileContext, hardStateBytes)) {
      return { offset: 0, reason: "the file ends inside its first frame" };
    }
    this.#segments.add({ name: formatSegmentName(sequence), sequence, keyName: keyName(fileContext.keyId) });
    const end = this.#replayFrames(read, fileContext);
    this.#content.trim();
    return end;
  }

  /** True if retained entries still reference the bytes that were read so far. */
  get isBufferInUse(): boolean {
    return this.#content.entries.length > 0;
  }

  end(): ReplayedLog {
    const { hard, entries, mark } = this.#content;
    const nextSequence = (this.#segments.newest?.sequence ?? 0) + 1;
    return { hard, entries, mark, segments: this.#segments, chain: this.#chain ?? 0, nextSequence };
  }

  #readHeader({ file, sequence, bytes }: SegmentBytes): FileContext {
    const { keys } = this.#options;
    const header = decodeFileHeader(bytes, { magic: segmentMagic, keys });
    if (header.kind === "damaged") throw createDamagedError(file, 0, header.reason);
    if (header.kind === "key-missing") throw new KeyMissingError({ file, keyName: header.keyName, given: keys.names });
    const { fileContext } = header;
    if (fileContext.sequence !== sequence)
      throw createDamagedError(file, 0, `unexpected sequence number ${fileContext.sequence} in the header`);
    if (this.#chain !== undefined && fileContext.previousChain !== this.#chain) {
      throw createDamagedError(file, 0, "durable data in the previous segment is missing or modified");
    }
    return fileContext;
  }

  #replayFrames({ file, bytes, last }: SegmentBytes, fileContext: FileContext): Truncation | undefined {
    const reader = new FrameReader(fileContext);
    let at = fileHeaderBytes;
    let result = reader.read(bytes, at);
    for (; result.kind === "frame"; result = reader.read(bytes, at)) {
      const { frame } = result;
      const records = frame.kind === frameKind.batch ? decodeRecords(frame.payload) : [frame];
      for (const record of records) {
        const problem = this.#content.take(record);
        if (problem !== undefined) throw createDamagedError(file, at, problem);
        if (record.kind === frameKind.snapshotMark) this.#segments.recordSnapshotMark(record.index);
        else if (record.index > 0) this.#segments.recordEntries(record.index, record.index);
      }
      at = frame.next;
    }
    this.#chain = reader.chain;
    const rest = isAllZeros(bytes, at);
    if (!last) {
      if (!rest) throw createDamagedError(file, at, result.reason);
      return undefined;
    }
    // A segment gets its final name only after its first frame is durable, so a bad first frame is corruption.
    const first = at === fileHeaderBytes;
    if (first || hasDurabilityProof(bytes, at, fileContext.salt)) throw createDamagedError(file, at, result.reason);
    return { offset: at, reason: rest ? undefined : result.reason };
  }
}

const hardStateBytes = 24;

/** The state accumulated from the records of all segments. */
class LogContent {
  readonly #keepFrom: number;
  hard: HardState = { term: 0, vote: 0, commit: 0 };
  entries: Entry[] = [];
  mark: { readonly index: number; readonly term: number } | undefined;
  /** The expected index of the next entry. Undefined until a record with an index has been read. */
  #next: number | undefined;

  constructor(keepFrom: number) {
    this.#keepFrom = keepFrom;
  }

  /** Applies the next record. Returns an error message if the record is invalid. */
  take({ kind, index, term, payload }: Pick<Frame, "kind" | "index" | "term" | "payload">): string | undefined {
    switch (kind) {
      case frameKind.entry:
        return this.#add({ kind: "normal", index, term, data: payload });
      case frameKind.change:
        return this.#add({ kind: "change", index, term, change: decodeChange(payload) });
      case frameKind.hardState:
        this.hard = decodeHardState(payload);
        return undefined;
      case frameKind.snapshotMark:
        if (this.#termAt(index) !== term) {
          this.entries = [];
          this.#next = index + 1;
        }
        this.mark = { index, term };
        return undefined;
      case frameKind.cleanStop:
        return undefined;
      default:
        return `unexpected record kind ${kind} in the log`;
    }
  }

  /** Drops the entries before `keepFrom`. */
  trim(): void {
    const excessCount = this.#keepFrom - (this.entries[0]?.index ?? this.#keepFrom);
    if (excessCount > 0) this.entries = this.entries.slice(excessCount);
  }

  /** Adds an entry. An existing entry with the same index is discarded, along with all later entries. */
  #add(entry: Entry): string | undefined {
    const next = this.#next ?? entry.index;
    if (entry.index > next) return `entry ${entry.index} follows entry ${next - 1}`;
    const first = this.entries[0]?.index ?? next;
    if (entry.index < next) this.entries.length = Math.max(0, Math.min(this.entries.length, entry.index - first));
    this.entries.push(entry);
    this.#next = entry.index + 1;
    return undefined;
  }

  #termAt(index: number): number | undefined {
    return this.entries[index - (this.entries[0]?.index ?? 0)]?.term;
  }
}

const zeros = Buffer.alloc(64 * 1024);

function isAllZeros(bytes: Buffer, from: number): boolean {
  for (let at = from; at < bytes.length; at += zeros.length) {
    const part = bytes.subarray(at, at + zeros.length);
    if (!part.equals(zeros.subarray(0, part.length))) return false;
  }
  return true;
}

function createDamagedError(file: string, offset: number, reason: string): DamagedError {
  return new DamagedError({ file, offset, why: reason });
}
