import type { SnapshotMark } from "../../core/types.ts";
import { formatSegmentName } from "../../io/log/writer.ts";
import type { Random } from "../random.ts";
import { DurableLog } from "./durable-log.ts";
import type { StateImage } from "./state-machine.ts";

export interface StoredSnapshot {
  readonly mark: SnapshotMark;
  readonly image: StateImage;
}

/** A log segment in the page cache. The bytes before the offset `synced` are also on disk. */
export class LogFile {
  readonly sequence: number;
  bytes: Buffer;
  written = 0;
  synced = 0;
  /** Whether the file's name would survive a power failure. */
  named = false;

  constructor(sequence: number, sizeBytes: number) {
    this.sequence = sequence;
    this.bytes = Buffer.alloc(sizeBytes);
  }

  get name(): string {
    return formatSegmentName(this.sequence);
  }
}

const sectorBytes = 512;

/** A member's simulated disk. Killing the process loses no writes, but a power failure may lose any unsynced data. */
export class Disk {
  files: LogFile[] = [];
  /** Files that were removed, but may reappear after a power failure. Removals become durable in order. */
  removed: LogFile[] = [];
  /** The newest snapshot. This field is set only after the snapshot's file is durable. */
  snapshot: StoredSnapshot | undefined;
  full = false;
  /** The part of the log that would survive a power failure. */
  durable = new DurableLog();
  /** The number of power failures so far. An operation that was in progress during a power failure never completes. */
  failures = 0;
  #syncMs = { low: 1, high: 5 };

  /** The content that a restore has replaced. The checks count it as stored, because the member has acknowledged it. */
  #lost: Disk | undefined;

  /** Returns what a snapshot of the block device would contain at this moment. */
  copy(random: Random): Disk {
    const copyFile = (file: LogFile): LogFile =>
      Object.assign(new LogFile(file.sequence, 0), file, { bytes: Buffer.from(file.bytes) });
    const copy = Object.assign(new Disk(), {
      files: this.files.map(copyFile),
      removed: this.removed.map(copyFile),
      snapshot: this.snapshot,
    });
    copy.failPower(random);
    return copy;
  }

  /** Replaces the content with a copy. The member's host must be off. */
  restore({ files, snapshot }: Disk): void {
    this.#lost = Object.assign(new Disk(), { snapshot: this.snapshot, durable: this.durable });
    Object.assign(this, { files, snapshot, removed: [], durable: new DurableLog() });
  }

  setSyncLatency(range: { readonly low: number; readonly high: number }): void {
    this.#syncMs = range;
  }

  drawSyncMs(random: Random): number {
    const { low, high } = this.#syncMs;
    return low + random.below(high - low + 1);
  }

  remove(file: LogFile): void {
    this.files = this.files.filter((other) => other !== file);
    this.removed.push(file);
  }

  /** Marks the removal of this file, and all earlier removals, as durable. */
  removedUpTo(file: LogFile): void {
    this.removed = this.removed.slice(this.removed.indexOf(file) + 1);
  }

  /** Makes the current directory entries durable. */
  syncNames(): void {
    for (const file of this.files) file.named = true;
  }

  /** Returns true if the entry, or a snapshot that includes the entry, would survive a power failure. */
  has(index: number, term: number): boolean {
    return (
      (this.snapshot?.mark.index ?? 0) >= index ||
      this.durable.termAt(index) === term ||
      this.#lost?.has(index, term) === true
    );
  }

  /**
   * The term in which the member would start after a power failure. An entry or snapshot can imply a newer term than
   * the hard state.
   */
  get term(): number {
    return Math.max(this.durable.hard.term, this.durable.lastTerm, this.snapshot?.mark.term ?? 0);
  }

  /**
   * Simulates a power failure, in which unsynced data only partly reaches the disk. Returns true if a write was torn.
   */
  failPower(random: Random): boolean {
    this.failures += 1;
    const restoredCount = random.below(this.removed.length + 1);
    // Bring back the most recently removed files. Removals become durable oldest first, so a power failure can undo
    // only the newest removals.
    this.files = [...this.removed.slice(this.removed.length - restoredCount), ...this.files];
    this.removed = [];
    // Directory entries also become durable in order, so losing a file loses all files created after it.
    let lost = false;
    this.files = this.files.filter((file) => {
      lost ||= !file.named && random.chance(0.5);
      return !lost;
    });
    let torn = false;
    for (const file of this.files) {
      file.named = true;
      torn = tear(file, random) || torn;
    }
    return torn;
  }
}

/**
 * Simulates a power failure for one file. The unsynced bytes either survive completely, are lost completely, or survive
 * in part (a prefix or random sectors). Returns true if the write was torn.
 */
function tear(file: LogFile, random: Random): boolean {
  const { synced, written } = file;
  file.synced = written;
  if (synced >= written) return false;
  const style = random.next();
  if (style < 0.15) return false;
  if (style < 0.3) {
    file.bytes.fill(0, synced);
    return false;
  }
  if (style < 0.65) {
    file.bytes.fill(0, synced + random.below(written - synced));
    return true;
  }
  const keep = random.next();
  for (let at = synced; at < written; at = nextSector(at)) {
    if (!random.chance(keep)) file.bytes.fill(0, at, Math.min(nextSector(at), file.bytes.length));
  }
  return true;
}

function nextSector(at: number): number {
  return (Math.floor(at / sectorBytes) + 1) * sectorBytes;
}
