import { assert } from "./assert.ts";
import { getEntryBytes, totalEntryBytes } from "./entry.ts";
import type { Entry, SavedState, SnapshotMark } from "./types.ts";

interface PendingSave {
  readonly sequence: number;
  /**
   * The index of the last entry in this pending disk write. The index is lowered if entries are overwritten while the
   * write is in progress.
   */
  last: number;
  readonly snapshot: SnapshotMark | undefined;
}

/**
 * The in-memory log. Entries pass through five stages: saving, saved, committed, applying and applied. The log tracks
 * the last index that has reached each stage. Disk writes complete in the order in which they were issued.
 */
export class Log {
  #entries: Entry[];
  /** The index and term of the entry that precedes the first entry in memory. */
  #base: { readonly index: number; readonly term: number };
  #lastSavedIndex: number;
  #lastSavingIndex: number;
  #pendingSaves: PendingSave[] = [];
  #snapshotBeingRestored: SnapshotMark | undefined;
  #hasRestoreStarted = false;
  #applyingBytes = 0;
  #maxApplyBytes = Number.POSITIVE_INFINITY;
  /**
   * While true, `takeApplicable` returns no entries. The flag is cleared once the caller has applied some of the
   * entries from earlier calls.
   */
  #applyPaused = false;
  committed: number;
  applying: number;
  applied: number;
  /** The newest snapshot that can be sent to a follower. */
  snapshot: SnapshotMark | undefined;

  constructor(saved: Pick<SavedState, "base" | "entries" | "applied" | "snapshot" | "hard">) {
    this.#base = saved.base;
    this.#entries = [...saved.entries];
    this.snapshot = saved.snapshot;
    this.applied = saved.applied;
    this.applying = saved.applied;
    this.committed = Math.max(saved.hard.commit, saved.applied);
    this.#lastSavedIndex = this.lastIndex;
    this.#lastSavingIndex = this.lastIndex;
    this.#entries.forEach((entry, at) => {
      assert(entry.index === this.#base.index + 1 + at, "saved entries must be contiguous");
    });
    assert(
      this.committed >= this.#base.index && this.committed <= this.lastIndex,
      "the commit index must be within the saved log",
    );
  }

  get firstIndex(): number {
    return this.#base.index + 1;
  }

  get lastIndex(): number {
    return this.#base.index + this.#entries.length;
  }

  get lastTerm(): number {
    return this.#entries.at(-1)?.term ?? this.#base.term;
  }

  get savedTo(): number {
    return this.#lastSavedIndex;
  }

  /** Whether a snapshot is waiting to be saved and restored. No entries are applied until it has been restored. */
  get restoring(): boolean {
    return this.#snapshotBeingRestored !== undefined;
  }

  /** Returns the term at an index, or undefined if the entry is compacted or does not exist yet. */
  term(index: number): number | undefined {
    if (index === this.#base.index) return this.#base.term;
    return this.#entries[index - this.#base.index - 1]?.term;
  }

  /**
   * Returns the entries in [from, to], truncated to a total size of `maxBytes`. Always returns at least one entry if
   * the range is not empty.
   */
  slice(from: number, to: number, maxBytes: number): readonly Entry[] {
    assert(from > this.#base.index, "requested entries must not be compacted");
    const start = from - this.#base.index - 1;
    const limit = Math.min(to, this.lastIndex) - this.#base.index;
    let end = start;
    let bytes = 0;
    while (end < limit) {
      const entry = this.#entries[end];
      if (entry === undefined) break;
      bytes += getEntryBytes(entry);
      if (end > start && bytes > maxBytes) break;
      end += 1;
    }
    return this.#entries.slice(start, end);
  }

  /** Appends new entries that this member created as the leader. */
  append(entries: readonly Entry[]): void {
    for (const entry of entries) {
      assert(entry.index === this.lastIndex + 1, "appended entries must be contiguous with the log");
      this.#entries.push(entry);
    }
  }

  /**
   * Appends the leader's entries after the entry `previous`. Returns the last index that is now known to match the
   * leader's log. Returns undefined if this log does not contain `previous`.
   */
  appendAfter(
    previous: { index: number; term: number },
    entries: readonly Entry[],
    commit: number,
  ): number | undefined {
    if (this.term(previous.index) !== previous.term) return undefined;
    const firstConflict = entries.findIndex((entry) => this.term(entry.index) !== entry.term);
    if (firstConflict >= 0) {
      const rest = entries.slice(firstConflict);
      this.#truncateFrom(rest[0]?.index ?? 0);
      this.append(rest);
    }
    const last = previous.index + entries.length;
    this.commitTo(Math.min(commit, last));
    return last;
  }

  commitTo(index: number): void {
    if (index <= this.committed) return;
    assert(index <= this.lastIndex, `commit index ${index} must not exceed the last index ${this.lastIndex}`);
    this.committed = index;
  }

  /**
   * Commits up to `index` if that entry is from the leader's current term. Entries from older terms are only committed
   * indirectly.
   */
  maybeCommit(index: number, term: number): boolean {
    if (index <= this.committed || this.term(index) !== term) return false;
    this.commitTo(index);
    return true;
  }

  /** Returns true if a log that ends at (index, term) is at least as up to date as this log. */
  isUpToDate(index: number, term: number): boolean {
    return term > this.lastTerm || (term === this.lastTerm && index >= this.lastIndex);
  }

  /**
   * Finds the last position at which this log may match a peer's log. That position is the highest index that is at
   * most `index` and has a term of at most `term`. This lets the caller skip whole terms. If the term at that position
   * is unknown, the returned term is 0.
   */
  findConflictByTerm(index: number, term: number): { readonly index: number; readonly term: number } {
    for (let at = index; at > 0; at -= 1) {
      const localTerm = this.term(at);
      if (localTerm === undefined) return { index: at, term: 0 };
      if (localTerm <= term) return { index: at, term: localTerm };
    }
    return { index: 0, term: 0 };
  }

  /** Replaces the log with a snapshot. Everything that the snapshot covers is committed. */
  restore(snapshot: SnapshotMark): void {
    this.#base = { index: snapshot.index, term: snapshot.term };
    this.#entries = [];
    for (const pendingSave of this.#pendingSaves) pendingSave.last = Math.min(pendingSave.last, snapshot.index);
    this.#lastSavedIndex = snapshot.index;
    this.#lastSavingIndex = snapshot.index;
    this.#snapshotBeingRestored = snapshot;
    this.#hasRestoreStarted = false;
    this.committed = snapshot.index;
  }

  /** Discards entries up to `index`. These entries must already be applied and included in a snapshot. */
  compact(index: number): void {
    if (index <= this.#base.index) return;
    const term = this.term(index);
    assert(term !== undefined && index <= this.applied, "only applied entries may be compacted");
    this.#entries = this.#entries.slice(index - this.#base.index);
    this.#base = { index, term };
    this.#lastSavedIndex = Math.max(this.#lastSavedIndex, index);
    this.#lastSavingIndex = Math.max(this.#lastSavingIndex, index);
  }

  hasUnsaved(): boolean {
    return (
      this.#lastSavingIndex < this.lastIndex || (this.#snapshotBeingRestored !== undefined && !this.#hasRestoreStarted)
    );
  }

  /**
   * Returns the entries and snapshot that must be written to disk now. After writing them, the caller must call
   * `saved(sequence)`.
   */
  takeUnsaved(sequence: number): { readonly entries: readonly Entry[]; readonly snapshot: SnapshotMark | undefined } {
    const entries = this.#entries.slice(this.#lastSavingIndex - this.#base.index);
    const snapshot = this.#hasRestoreStarted ? undefined : this.#snapshotBeingRestored;
    this.#hasRestoreStarted = this.#snapshotBeingRestored !== undefined;
    this.#lastSavingIndex = this.lastIndex;
    this.#pendingSaves.push({ sequence, last: this.lastIndex, snapshot });
    return { entries, snapshot };
  }

  /**
   * Marks all disk writes up to `sequence` as durable. If one of these writes included a snapshot, returns that
   * snapshot.
   */
  saved(sequence: number): SnapshotMark | undefined {
    let restored: SnapshotMark | undefined;
    for (
      let first = this.#pendingSaves[0];
      first !== undefined && first.sequence <= sequence;
      first = this.#pendingSaves[0]
    ) {
      this.#pendingSaves.shift();
      this.#lastSavedIndex = Math.max(this.#lastSavedIndex, first.last);
      if (first.snapshot !== undefined && first.snapshot === this.#snapshotBeingRestored) {
        restored = first.snapshot;
        this.#snapshotBeingRestored = undefined;
        this.#hasRestoreStarted = false;
        this.snapshot = restored;
      }
    }
    return restored;
  }

  /** Returns true if there are committed entries that are ready to be applied. */
  hasApplicable(applyUnsaved: boolean): boolean {
    return !this.restoring && !this.#applyPaused && this.applying < this.#getLastApplicableIndex(applyUnsaved);
  }

  /**
   * Returns the next entries to apply. `maxBytes` limits the total size of all entries that have been returned but not
   * yet applied.
   */
  takeApplicable(applyUnsaved: boolean, maxBytes: number): readonly Entry[] {
    if (!this.hasApplicable(applyUnsaved)) return [];
    const limit = this.#getLastApplicableIndex(applyUnsaved);
    const entries = this.slice(this.applying + 1, limit, maxBytes - this.#applyingBytes);
    this.applying = entries.at(-1)?.index ?? this.applying;
    this.#applyingBytes += totalEntryBytes(entries);
    this.#maxApplyBytes = maxBytes;
    this.#applyPaused = this.#applyingBytes >= maxBytes || this.applying < limit;
    return entries;
  }

  appliedTo(index: number): void {
    assert(
      index >= this.applied && index <= this.committed,
      "entries must be applied in order and after they are committed",
    );
    this.applied = index;
    this.applying = Math.max(this.applying, index);
  }

  /**
   * Call this after the entries have been applied, so that they no longer count toward the size limit of
   * `takeApplicable`.
   */
  releaseApplyBudget(entries: readonly Entry[]): void {
    this.#applyingBytes = Math.max(0, this.#applyingBytes - totalEntryBytes(entries));
    this.#applyPaused = this.#applyingBytes >= this.#maxApplyBytes;
  }

  #getLastApplicableIndex(applyUnsaved: boolean): number {
    return applyUnsaved ? this.committed : Math.min(this.committed, this.#lastSavedIndex);
  }

  #truncateFrom(index: number): void {
    assert(index > this.committed, `conflicting entry ${index} must be after the commit index ${this.committed}`);
    if (index > this.lastIndex) return;
    this.#entries.length = index - this.#base.index - 1;
    this.#lastSavedIndex = Math.min(this.#lastSavedIndex, index - 1);
    this.#lastSavingIndex = Math.min(this.#lastSavingIndex, index - 1);
    // Disk writes that are in progress still include the truncated entries. This is harmless, because the replacement
    // entries are written later and override the truncated entries.
    for (const pendingSave of this.#pendingSaves) pendingSave.last = Math.min(pendingSave.last, index - 1);
  }
}
