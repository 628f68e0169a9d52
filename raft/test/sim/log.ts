import { type Key, KeyRing, keyIdOf, keyName } from "../../io/keys.ts";
import { fileHeaderBytes, saltBytes } from "../../io/log/frame.ts";
import { LogReplay, type ReplayedLog } from "../../io/log/replay.ts";
import type { Segments } from "../../io/log/segments.ts";
import { estimateSaveBytes, formatSegmentName, LogWriter, requiresSync, type Save } from "../../io/log/writer.ts";
import type { Random } from "../random.ts";
import { type Disk, LogFile } from "./disk.ts";

export interface LogPort {
  readonly id: number;
  readonly disk: Disk;
  readonly random: Random;
  readonly segmentBytes: number;
  readonly key: Key;
  /** Runs a callback after a virtual delay, even if the process has crashed. */
  readonly after: (delayMs: number, run: () => void) => void;
  /**
   * Runs a callback in the simulated process. The callback is deferred while the process is paused, and dropped if the
   * process has crashed.
   */
  readonly runInProcess: (run: () => void) => void;
  readonly onFull: () => void;
  readonly onSpace: () => void;
  readonly onNewFile: () => void;
  /** Called when a sync starts, with the sync's duration. A power failure during the sync causes torn writes. */
  readonly onSync: (durationMs: number) => void;
}

export interface QueuedSave extends Save {
  readonly done: () => void;
}

const retryMs = 100;

/**
 * Simulates DiskLog. This class uses the production LogWriter, and performs file operations in the same order as
 * DiskLog.
 */
export class SimLog {
  readonly #port: LogPort;
  readonly #segments: Segments;
  readonly #writer: LogWriter;
  #queue: QueuedSave[] = [];
  #busy = false;
  #file = new LogFile(0, 0);
  full = false;

  constructor(port: LogPort, recovered: ReplayedLog) {
    this.#port = port;
    this.#segments = recovered.segments;
    this.#writer = new LogWriter(recovered);
  }

  /**
   * Starts a new segment after the recovered segments. If the disk is full, the member keeps running but writes
   * nothing.
   */
  open(then: () => void): void {
    let opened = false;
    const once = (): void => {
      if (!opened) then();
      opened = true;
    };
    this.#busy = true;
    this.#whenSpace(
      () =>
        this.#openSegment(() => {
          this.#busy = false;
          once();
          this.#drain();
        }),
      once,
    );
  }

  append(save: QueuedSave): void {
    this.#queue.push(save);
    this.#drain();
  }

  /** Removes segments whose entries are all at or before `index`, oldest first. */
  compact(index: number): void {
    const { disk } = this.#port;
    const segment = this.#segments.findRemovable(index);
    const file = disk.files.find(({ sequence }) => sequence === segment?.sequence);
    if (file === undefined) return;
    this.#segments.removeOldest();
    disk.remove(file);
    const { failures } = disk;
    this.#port.after(disk.drawSyncMs(this.#port.random), () => {
      if (disk.failures !== failures) return;
      disk.removedUpTo(file);
      this.#port.runInProcess(() => this.compact(index));
    });
  }

  #drain(): void {
    if (this.#busy || this.#queue.length === 0) return;
    this.#busy = true;
    const batch = this.#queue;
    this.#queue = [];
    const needed = batch.reduce((sum, save) => sum + estimateSaveBytes(save), 128);
    const isNewSegment = this.#file.written <= fileHeaderBytes + 256;
    if (isNewSegment || this.#file.written + needed <= this.#port.segmentBytes) this.#write(batch);
    else this.#whenSpace(() => this.#rollOver(() => this.#write(batch)));
  }

  /** Runs the callback once the disk has space. Also reports when the disk becomes full and when it has space again. */
  #whenSpace(then: () => void, onFull?: () => void): void {
    if (!this.#port.disk.full) {
      if (this.full) {
        this.full = false;
        this.#port.onSpace();
      }
      then();
      return;
    }
    if (!this.full) {
      this.full = true;
      this.#port.onFull();
      onFull?.();
    }
    this.#port.after(retryMs, () => this.#port.runInProcess(() => this.#whenSpace(then)));
  }

  #write(batch: readonly QueuedSave[]): void {
    this.#writer.add(batch, this.#file.synced);
    for (const { mark, entries } of batch) {
      if (mark !== undefined) this.#segments.recordSnapshotMark(mark.index);
      const [first] = entries;
      if (first !== undefined) this.#segments.recordEntries(first.index, first.index + entries.length - 1);
    }
    const done = (): void => {
      for (const save of batch) save.done();
      this.#busy = false;
      this.#drain();
    };
    this.#whenSpace(() => {
      this.#put(this.#writer.take());
      if (batch.some(requiresSync)) this.#sync(done);
      else this.#port.after(1, () => this.#port.runInProcess(done));
    });
  }

  #put(bytes: Buffer): void {
    const file = this.#file;
    if (file.written + bytes.length > file.bytes.length) {
      file.bytes = Buffer.concat([file.bytes, Buffer.alloc(bytes.length)]);
    }
    bytes.copy(file.bytes, file.written);
    file.written += bytes.length;
  }

  /**
   * Syncs the current file. The kernel completes a started sync unless the power fails. A paused process sees the
   * result when it resumes.
   */
  #sync(then: () => void): void {
    const { disk, after, runInProcess, random, id, onSync } = this.#port;
    const file = this.#file;
    const position = file.written;
    const { failures, durable } = disk;
    const takesMs = disk.drawSyncMs(random);
    onSync(takesMs);
    after(takesMs, () => {
      if (disk.failures !== failures) return;
      file.synced = Math.max(file.synced, position);
      if (disk.durable === durable) durable.syncedTo(file.bytes, position, id);
      runInProcess(then);
    });
  }

  #rollOver(then: () => void): void {
    this.#port.onNewFile();
    this.#sync(() => this.#openSegment(then));
  }

  /**
   * Opens a new segment. The file is renamed only after its first bytes are durable, and is used only after the rename
   * is durable.
   */
  #openSegment(then: () => void): void {
    const { disk, segmentBytes, random, key, after, runInProcess } = this.#port;
    const salt = Buffer.alloc(saltBytes);
    for (let at = 0; at < saltBytes; at += 4) salt.writeUInt32LE(random.below(2 ** 32), at);
    const { sequence, bytes, fileContext } = this.#writer.next({ key, salt });
    const file = new LogFile(sequence, segmentBytes);
    this.#file = file;
    this.#put(bytes);
    disk.durable.nextFile(fileContext);
    this.#sync(() => {
      disk.files.push(file);
      const { failures } = disk;
      after(disk.drawSyncMs(random), () => {
        if (disk.failures !== failures) return;
        disk.syncNames();
        runInProcess(() => {
          this.#segments.add({ name: formatSegmentName(sequence), sequence, keyName: keyName(keyIdOf(key)) });
          then();
        });
      });
    });
  }
}

/** Replays the log after a crash, using the production code. Like DiskLog, this function truncates a torn write. */
export function recoverDisk(disk: Disk, options: { readonly key: Key; readonly keepFrom: number }): ReplayedLog {
  const replay = new LogReplay({ keys: new KeyRing(options.key), keepFrom: options.keepFrom });
  for (const file of [...disk.files]) {
    const { name, sequence, bytes } = file;
    const last = file === disk.files.at(-1);
    const cut = replay.take({ file: name, sequence, bytes, last });
    if (cut === undefined) continue;
    if (cut.offset === 0) disk.files = disk.files.filter((other) => other !== file);
    file.bytes = file.bytes.subarray(0, cut.offset);
    file.written = cut.offset;
  }
  return replay.end();
}
