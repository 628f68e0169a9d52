import { randomBytes } from "node:crypto";
import { dirname, join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { assert } from "../../core/assert.ts";
import { DiskError, StoppedError } from "../errors.ts";
import { type FileLayer, isNoSpace, removeTemporaries, writeAll } from "../files.ts";
import type { KeyRing } from "../keys.ts";
import type { Log } from "../types.ts";
import { fileHeaderBytes, frameOverheadBytes, saltBytes } from "./frame.ts";
import { recoverLog } from "./recover.ts";
import type { ReplayedLog } from "./replay.ts";
import type { Segments } from "./segments.ts";
import { SpareSegment } from "./spare-segment.ts";
import { estimateSaveBytes, formatSegmentName, LogWriter, type NewSegment, requiresSync, type Save } from "./writer.ts";

export interface DiskLogOptions {
  readonly directory: string;
  readonly files: FileLayer;
  readonly keys: KeyRing;
  /** Entries before this index are dropped when the log is read, because the newest snapshot covers them. */
  readonly keepFrom: number;
  readonly segmentBytes: number;
  readonly log: Log;
  /** Called once if the log fails. After a failure, no write completes. */
  readonly onError: (error: Error) => void;
  /** Called when the disk is full. Writes stay pending until there is free space. */
  readonly onFull: () => void;
  /** Called when a write succeeds again after `onFull`. */
  readonly onSpace: () => void;
}

/** Data that is waiting to be written to the log. */
export interface QueuedSave extends Save {
  readonly done: () => void;
}

/**
 * Controls when queued data is written to disk.
 *
 * "after-sending" delays the write until the next event loop iteration, so that outgoing messages reach the kernel
 * before the write blocks the event loop. "with-next" delays the data until the next write or an idle timeout. Use
 * "with-next" only when no caller is waiting for the data.
 */
export type WriteTiming = "now" | "after-sending" | "with-next";

/** The maximum amount of queued data in one write. The limit bounds memory usage. */
const maxWriteBytes = 8 * 1024 * 1024;
/**
 * After the log has been idle for this long, an extra frame is written to prove that the last write was durable (see
 * `LogWriter.addDurabilityProof`).
 */
const idleMs = 50;
const firstRetryMs = 100;
const maxRetryMs = 2_000;

/**
 * The write-ahead log. Segments are append-only. All queued data is stored with one write and one fdatasync. Data that
 * arrives in the meantime forms the next batch. Any error is fatal, because the disk state is unknown after a failed
 * fdatasync. The only exception is a full disk, in which case the write is retried.
 */
export class DiskLog {
  readonly #options: DiskLogOptions;
  readonly #segments: Segments;
  readonly #writer: LogWriter;
  readonly #spareSegment: SpareSegment;
  readonly #closeController = new AbortController();
  #queue: QueuedSave[] = [];
  #rotations: PromiseWithResolvers<void>[] = [];
  #drainPromise: Promise<void> | undefined;
  #hasFailed = false;
  #full = false;
  #file: number | undefined;
  #position = 0;
  #syncedOffset = 0;
  readonly #idleTimer: NodeJS.Timeout;
  #isDurabilityProofDue = false;

  private constructor(options: DiskLogOptions, recovered: ReplayedLog) {
    const { directory, files, segmentBytes } = options;
    this.#options = options;
    this.#segments = recovered.segments;
    this.#writer = new LogWriter(recovered);
    this.#spareSegment = new SpareSegment({
      directory,
      files,
      bytes: segmentBytes,
      onError: (error) => this.#fail(error),
    });
    this.#idleTimer = setTimeout(() => this.#onIdle(), idleMs).unref();
  }

  /**
   * Replays the existing segments and starts a new segment. On a full disk, the new segment is created once there is
   * space.
   */
  static async open(options: DiskLogOptions): Promise<{ readonly log: DiskLog; readonly recovered: ReplayedLog }> {
    const { directory, files } = options;
    await files.makeDirectory(directory);
    // Sync the parent directory, because this member would lose its vote if the log directory vanished in a crash.
    await files.syncDirectory(dirname(directory));
    await removeTemporaries(files, directory);
    const recovered = await recoverLog(options);
    const openResolvers = Promise.withResolvers<void>();
    let open = false;
    const log = new DiskLog(
      {
        ...options,
        onError: (error) => (open ? options.onError(error) : openResolvers.reject(error)),
        onFull: () => {
          openResolvers.resolve();
          options.onFull();
        },
      },
      recovered,
    );
    try {
      await Promise.race([openResolvers.promise, log.rotate()]);
    } catch (error) {
      await log.close();
      throw error;
    }
    open = true;
    return { log, recovered };
  }

  /** True while writes are waiting for free disk space. */
  get full(): boolean {
    return this.#full;
  }

  /** Names of the keys that are needed to read the log. */
  get keyNames(): readonly string[] {
    return this.#segments.keyNames;
  }

  /**
   * The index of the last entry that is still encrypted with an older key. Undefined if no segment uses an older key.
   */
  get lastIndexWithOlderKey(): number | undefined {
    return this.#segments.findLastIndexWithOtherKey(this.#options.keys.currentName);
  }

  /**
   * Queues data to be written to the log. The `done` callback runs once this data and all earlier data has been
   * written, and also synced if that is required.
   */
  append(save: QueuedSave, start: WriteTiming = "now"): void {
    this.#queue.push(save);
    if (start === "now") this.#wake();
    else if (start === "after-sending") setImmediate(() => this.#wake());
    else if (this.#queue.length === 1) this.#idleTimer.refresh();
  }

  /** Starts a new segment, encrypted with the key that is current when the segment is created. */
  rotate(): Promise<void> {
    const rotation = Promise.withResolvers<void>();
    this.#rotations.push(rotation);
    this.#wake();
    return rotation.promise;
  }

  /**
   * Removes the segments that contain no entries after `index`. A durable snapshot must already cover the removed
   * entries.
   */
  async compact(index: number): Promise<void> {
    const { directory, files } = this.#options;
    for (
      let file = this.#segments.findRemovable(index);
      file !== undefined;
      file = this.#segments.findRemovable(index)
    ) {
      await files.unlink(join(directory, file.name));
      // Sync the directory after each removal. Otherwise, after a crash, a later segment could be gone while an earlier
      // segment still exists, which would leave a gap in the log.
      await files.syncDirectory(directory);
      this.#segments.removeOldest();
    }
  }

  /** Writes the queued data if the disk has space, writes a clean-shutdown marker and closes the file. */
  async close(): Promise<void> {
    this.#closeController.abort();
    clearTimeout(this.#idleTimer);
    this.#wake();
    await this.#drainPromise;
    for (const rotation of this.#rotations) rotation.reject(new StoppedError());
    const file = this.#file;
    this.#file = undefined;
    try {
      if (file !== undefined && !this.#hasFailed && !this.#full) {
        this.#writer.addShutdownMarker(this.#syncedOffset);
        await this.#write(file);
        await this.#sync(file);
      }
    } finally {
      if (file !== undefined) await this.#options.files.close(file);
      await this.#spareSegment.close();
    }
  }

  #wake(): void {
    const isIdle = this.#rotations.length === 0 && this.#queue.length === 0 && !this.#isDurabilityProofDue;
    if (!this.#hasFailed && !isIdle) this.#drainPromise ??= this.#drain();
  }

  async #drain(): Promise<void> {
    try {
      while (!this.#hasFailed) {
        const rotations = this.#rotations.length;
        const batch = rotations > 0 ? [] : this.#takeBatch();
        if (rotations > 0) await this.#rollOver();
        else if (batch.length > 0) await this.#flush(batch);
        else if (this.#isDurabilityProofDue) await this.#writeDurabilityProof();
        else break;
        // Check for a failure again, because the background preallocation of the next segment may have failed in the
        // meantime.
        if (this.#hasFailed) break;
        for (const rotation of this.#rotations.splice(0, rotations)) rotation.resolve();
        for (const save of batch) save.done();
      }
      this.#idleTimer.refresh();
      this.#drainPromise = undefined;
    } catch (cause) {
      // Closing the log while the disk is full is not a failure, because the pending writes were never reported as
      // complete.
      if (!this.#closeController.signal.aborted || !this.#full) this.#fail(cause);
    }
  }

  /**
   * Called when the log becomes idle. Schedules an extra frame to prove that the last write was durable (see
   * `LogWriter.addDurabilityProof`). The frame is only useful if the last write was synced.
   */
  #onIdle(): void {
    if (this.#closeController.signal.aborted) return;
    this.#isDurabilityProofDue = this.#file !== undefined && this.#syncedOffset === this.#position;
    this.#wake();
  }

  async #writeDurabilityProof(): Promise<void> {
    this.#isDurabilityProofDue = false;
    this.#writer.addDurabilityProof(this.#syncedOffset);
    await this.#write(this.#requireFile());
  }

  #fail(cause: unknown): void {
    if (this.#hasFailed) return;
    this.#hasFailed = true;
    for (const rotation of this.#rotations) rotation.reject(new StoppedError());
    this.#options.onError(cause instanceof DiskError ? cause : new DiskError("writing the log", cause));
  }

  #takeBatch(): readonly QueuedSave[] {
    let bytes = 0;
    let count = 0;
    for (const save of this.#queue) {
      if (bytes >= maxWriteBytes) break;
      bytes += estimateSaveBytes(save);
      count += 1;
    }
    return this.#queue.splice(0, count);
  }

  async #flush(batch: readonly QueuedSave[]): Promise<void> {
    const requiredBytes = batch.reduce((sum, save) => sum + estimateSaveBytes(save), frameOverheadBytes + 64);
    const fitsInSegment = this.#position + requiredBytes <= this.#options.segmentBytes;
    if (!fitsInSegment && this.#position > fileHeaderBytes + 256) await this.#rollOver();
    this.#writer.add(batch, this.#syncedOffset);
    for (const { mark, entries } of batch) {
      if (mark !== undefined) this.#segments.recordSnapshotMark(mark.index);
      const [first] = entries;
      if (first !== undefined) this.#segments.recordEntries(first.index, first.index + entries.length - 1);
    }
    await this.#write(this.#requireFile());
    if (batch.some(requiresSync)) await this.#sync(this.#requireFile());
  }

  /** Writes the bytes buffered in the LogWriter. The position advances only after a complete write. */
  async #write(file: number): Promise<void> {
    const { files } = this.#options;
    const bytes = this.#writer.take();
    if (bytes.length > 0) await this.#retryWhileFull(() => writeAll(files, file, bytes, this.#position));
    this.#position += bytes.length;
  }

  #requireFile(): number {
    assert(this.#file !== undefined, "an opened log must have a segment file");
    return this.#file;
  }

  async #sync(file: number): Promise<void> {
    const position = this.#position;
    try {
      const synced = this.#options.files.fdatasync(file);
      // Create the cipher for the next frame now, while a worker thread is waiting for the disk.
      this.#writer.prepare();
      await synced;
    } catch (cause) {
      throw new DiskError("fdatasync of the log", cause);
    }
    this.#syncedOffset = position;
  }

  /** Switches to a new segment. The current segment stays open until the new file exists. */
  async #rollOver(): Promise<void> {
    const { directory, files, keys } = this.#options;
    const file = await this.#retryWhileFull(() => this.#spareSegment.take());
    const old = this.#file;
    if (old !== undefined) {
      await this.#sync(old);
      this.#file = undefined;
      await files.close(old);
    }
    const { sequence, bytes } = this.#writer.next(createNewSegment(keys));
    const segment = { name: formatSegmentName(sequence), sequence, keyName: keys.currentName };
    this.#file = file;
    this.#position = bytes.length;
    await this.#retryWhileFull(() => writeAll(files, file, bytes, 0));
    await this.#sync(file);
    await this.#retryWhileFull(() => files.rename(this.#spareSegment.path, join(directory, segment.name)));
    await files.syncDirectory(directory);
    this.#segments.add(segment);
    this.#spareSegment.prepare();
  }

  /** Retries the operation until there is enough disk space or the log is closed. */
  async #retryWhileFull<Result>(attempt: () => Promise<Result>): Promise<Result> {
    for (let waitMs = firstRetryMs; ; waitMs = Math.min(2 * waitMs, maxRetryMs)) {
      try {
        const result = await attempt();
        if (this.#full) {
          this.#full = false;
          this.#options.onSpace();
        }
        return result;
      } catch (error) {
        if (!isNoSpace(error)) throw error;
      }
      if (!this.#full) {
        this.#full = true;
        this.#options.onFull();
      }
      await pause(waitMs, undefined, { signal: this.#closeController.signal });
    }
  }
}

function createNewSegment(keys: KeyRing): NewSegment {
  return { key: keys.current, salt: randomBytes(saltBytes) };
}
