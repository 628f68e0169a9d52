export interface SegmentFile {
  readonly name: string;
  readonly sequence: number;
  /** The name of the key with which the file was written. */
  readonly keyName: string;
}

/** The log segments, oldest first. The newest segment is the one being written. */
export class Segments {
  /**
   * The segment files. For each segment, `maxIndex` is the highest valid entry index in that segment and all earlier
   * segments. The values therefore never decrease along the list.
   */
  readonly #list: (SegmentFile & { maxIndex: number })[] = [];

  get newest(): SegmentFile | undefined {
    return this.#list.at(-1);
  }

  /** Adds a segment to the end of the log. */
  add(file: SegmentFile): void {
    this.#list.push({ ...file, maxIndex: this.#list.at(-1)?.maxIndex ?? 0 });
  }

  /**
   * Records that entries `first` to `last` were written to the newest segment. They replace all older entries with an
   * index of `first` or higher.
   */
  recordEntries(first: number, last: number): void {
    for (let at = this.#list.length - 1; at >= 0; at -= 1) {
      const olderSegment = this.#list[at];
      if (olderSegment === undefined || olderSegment.maxIndex < first) break;
      olderSegment.maxIndex = first - 1;
    }
    this.recordSnapshotMark(last);
  }

  /** Records that a snapshot marker was written to the newest segment. */
  recordSnapshotMark(index: number): void {
    const newest = this.#list.at(-1);
    if (newest !== undefined) newest.maxIndex = Math.max(newest.maxIndex, index);
  }

  /**
   * Returns the oldest segment if all its entries are at or before `index`. Only the oldest segment can be removed, to
   * keep the log contiguous. The newest segment is never removed.
   */
  findRemovable(index: number): SegmentFile | undefined {
    const [oldest] = this.#list;
    return this.#list.length > 1 && oldest !== undefined && oldest.maxIndex <= index ? oldest : undefined;
  }

  /** Records that the oldest segment was removed. */
  removeOldest(): void {
    this.#list.shift();
  }

  get keyNames(): readonly string[] {
    return this.#list.map(({ keyName }) => keyName);
  }

  /**
   * Returns the index of the last entry that is not encrypted with the key `keyName`. Returns undefined if all segments
   * use that key.
   */
  findLastIndexWithOtherKey(keyName: string): number | undefined {
    return this.#list.findLast((segment) => segment.keyName !== keyName)?.maxIndex;
  }
}
