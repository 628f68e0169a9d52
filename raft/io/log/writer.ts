import { assert } from "../../core/assert.ts";
import type { Entry, HardState } from "../../core/types.ts";
import type { Key } from "../keys.ts";
import { encodeChange } from "../transport/codec.ts";
import { createFileContext, encodeFileHeader, type FileContext, FrameWriter, frameKind } from "./frame.ts";
import { RecordBuffer, recordOverheadBytes } from "./records.ts";

export const segmentMagic = "RAFTLOG1";

/**
 * The data from one Ready batch that must be written to disk. It is written in this order: hard state, snapshot marker,
 * entries.
 */
export interface Save {
  readonly hard: HardState | undefined;
  readonly mark: { readonly index: number; readonly term: number } | undefined;
  readonly entries: readonly Entry[];
  /** False if it is harmless to lose this data in a crash, for example because only the commit index changed. */
  readonly mustSync: boolean;
}

/** The state that was recovered by replaying the log. A new segment continues the log from this state. */
export interface RecoveredLogState {
  readonly hard: HardState;
  readonly chain: number;
  readonly nextSequence: number;
}

export interface NewSegment {
  readonly key: Key;
  readonly salt: Buffer;
}

export interface StartedSegment {
  readonly sequence: number;
  readonly fileContext: FileContext;
  readonly bytes: Buffer;
}

const noBytes = new Uint8Array(0);

/**
 * Encodes hard states, snapshot markers and entries in the log segment format. The caller writes the resulting bytes to
 * disk.
 */
export class LogWriter {
  #frames: FrameWriter | undefined;
  #chain: number;
  #nextSequence: number;
  #hard: HardState;
  /**
   * True if the commit index in the hard state has changed but has not been written yet. The new index is included in
   * the next write that requires a sync.
   */
  #isHardStatePending = false;
  #synced = 0;
  readonly #records = new RecordBuffer();

  constructor(start: RecoveredLogState) {
    this.#chain = start.chain;
    this.#nextSequence = start.nextSequence;
    this.#hard = start.hard;
  }

  /**
   * Starts the next segment. Its first frame repeats the hard state, so that the segment does not depend on older
   * segments. The returned bytes must be durable before the file gets its final name.
   */
  next({ key, salt }: NewSegment): StartedSegment {
    const sequence = this.#nextSequence;
    this.#nextSequence += 1;
    const previousChain = this.#frames?.chain ?? this.#chain;
    const frames = new FrameWriter(createFileContext({ magic: segmentMagic, sequence, previousChain, key }, salt));
    this.#frames = frames;
    this.#isHardStatePending = false;
    frames.add({ kind: frameKind.hardState, index: 0, term: 0, synced: 0 }, encodeHardState(this.#hard));
    const { fileContext } = frames;
    return { sequence, fileContext, bytes: Buffer.concat([encodeFileHeader(fileContext), frames.take()]) };
  }

  /** Adds the given data to the next write. `synced` is the offset up to which the current file is durable. */
  add(saves: readonly Save[], synced: number): void {
    this.#synced = synced;
    for (const save of saves) this.#add(save);
    if (saves.some(requiresSync)) this.#addHardState();
  }

  /**
   * Adds a durability proof: an extra frame that repeats the hard state and is not synced. If this frame survives a
   * crash, it proves that the file was durable up to the offset `synced`. Invalid data before that offset must then be
   * corruption, and cannot be a torn write.
   */
  addDurabilityProof(synced: number): void {
    this.#synced = synced;
    this.#isHardStatePending = true;
    this.#addHardState();
  }

  /** Adds a clean-shutdown marker, which proves that the file was durable up to `synced`. */
  addShutdownMarker(synced: number): void {
    this.#synced = synced;
    this.#addHardState();
    this.#records.add({ kind: frameKind.cleanStop, index: 0, term: 0, payload: noBytes });
  }

  /**
   * Returns the buffered records as a single frame, so that either all of them or none of them survive a crash. The
   * returned buffer is valid only until more data is added.
   */
  take(): Buffer {
    assert(this.#frames !== undefined, "a segment must be started before records are added");
    if (!this.#records.empty) {
      this.#frames.add({ kind: frameKind.batch, index: 0, term: 0, synced: this.#synced }, this.#records.take());
    }
    return this.#frames.take();
  }

  /** Creates the cipher for the next frame. Call this when there is no other work to do. */
  prepare(): void {
    this.#frames?.prepare();
  }

  #add(save: Save): void {
    if (save.hard !== undefined) {
      const termOrVoteChanged = save.hard.term !== this.#hard.term || save.hard.vote !== this.#hard.vote;
      this.#hard = save.hard;
      this.#isHardStatePending = true;
      // Write the hard state first, so that the log never ends with an entry whose term is higher than the saved term.
      if (termOrVoteChanged) this.#addHardState();
    }
    if (save.mark !== undefined) this.#records.add({ kind: frameKind.snapshotMark, ...save.mark, payload: noBytes });
    for (const entry of save.entries) {
      const { index, term } = entry;
      if (entry.kind === "normal") this.#records.add({ kind: frameKind.entry, index, term, payload: entry.data });
      else this.#records.add({ kind: frameKind.change, index, term, payload: encodeChange(entry.change) });
    }
  }

  #addHardState(): void {
    if (!this.#isHardStatePending) return;
    this.#isHardStatePending = false;
    this.#records.add({ kind: frameKind.hardState, index: 0, term: 0, payload: encodeHardState(this.#hard) });
  }
}

/**
 * Returns true if the data must be synced to disk before the write is reported as complete. This is required whenever
 * other members will rely on the data.
 */
export function requiresSync(save: Save): boolean {
  return save.mustSync || save.mark !== undefined;
}

/** Returns an upper bound for the encoded size of the data to save. */
export function estimateSaveBytes(save: Save): number {
  const fixedOverheadBytes = 3 * (recordOverheadBytes + 24);
  return save.entries.reduce(
    (sum, entry) => sum + recordOverheadBytes + estimatePayloadBytes(entry),
    fixedOverheadBytes,
  );
}

export function formatSegmentName(sequence: number): string {
  return `log-${String(sequence).padStart(10, "0")}.seg`;
}

export function decodeHardState(bytes: Buffer): HardState {
  return { term: bytes.readDoubleLE(0), vote: bytes.readDoubleLE(8), commit: bytes.readDoubleLE(16) };
}

function encodeHardState(hard: HardState): Buffer {
  const bytes = Buffer.allocUnsafe(24);
  bytes.writeDoubleLE(hard.term, 0);
  bytes.writeDoubleLE(hard.vote, 8);
  bytes.writeDoubleLE(hard.commit, 16);
  return bytes;
}

/**
 * Estimates an entry's payload size. The size of a configuration change is overestimated, to avoid encoding the change
 * twice.
 */
function estimatePayloadBytes(entry: Entry): number {
  return entry.kind === "normal" ? entry.data.byteLength : 64 + entry.change.changes.length * 512;
}
