import type { HardState } from "../../core/types.ts";
import { type FileContext, FrameReader, fileHeaderBytes, frameKind } from "../../io/log/frame.ts";
import { decodeRecords, type LogRecord } from "../../io/log/records.ts";
import type { ReplayedLog } from "../../io/log/replay.ts";
import { decodeHardState } from "../../io/log/writer.ts";
import { checkInvariant } from "./invariant.ts";

/**
 * The part of a log that would survive a power failure, decoded from the bytes on disk. This class shares no code with
 * log recovery, so a bug in either implementation shows up as a mismatch.
 */
export class DurableLog {
  hard: HardState = { term: 0, vote: 0, commit: 0 };
  /** The terms of the entries before `#next`, by index. */
  readonly #terms = new Map<number, number>();
  #next: number | undefined;
  #reader: FrameReader | undefined;
  #at = 0;

  /** Starts reading a new segment. */
  nextFile(fileContext: FileContext): void {
    this.#reader = new FrameReader(fileContext);
    this.#at = fileHeaderBytes;
  }

  /** Reads the newly durable bytes of the current segment, up to `end`. */
  syncedTo(bytes: Buffer, end: number, memberId: number): void {
    while (this.#at < end) {
      const result = this.#reader?.read(bytes, this.#at);
      checkInvariant(result?.kind === "frame", memberId, () => "failed to read back a frame that was just written");
      const { frame } = result;
      const records = frame.kind === frameKind.batch ? decodeRecords(frame.payload) : [frame];
      for (const record of records) this.#take(record, memberId);
      this.#at = result.frame.next;
    }
  }

  /** Replaces the tracked state with the result of log recovery, which is durable at this point. */
  adoptRecovered({ hard, entries, mark }: ReplayedLog): void {
    this.hard = hard;
    this.#terms.clear();
    for (const { index, term } of entries) this.#terms.set(index, term);
    const last = entries.at(-1)?.index ?? mark?.index;
    this.#next = last === undefined ? undefined : last + 1;
  }

  get lastTerm(): number {
    return this.#terms.get((this.#next ?? 0) - 1) ?? 0;
  }

  termAt(index: number): number | undefined {
    return this.#terms.get(index);
  }

  #take(
    { kind, index, term, payload }: Pick<LogRecord, "kind" | "index" | "term"> & { payload: Buffer },
    memberId: number,
  ): void {
    if (kind === frameKind.hardState) {
      this.hard = decodeHardState(payload);
    } else if (kind === frameKind.snapshotMark) {
      if (this.#terms.get(index) === term) return;
      this.#terms.clear();
      this.#next = index + 1;
    } else if (kind === frameKind.entry || kind === frameKind.change) {
      const next = this.#next ?? index;
      checkInvariant(
        index <= next,
        memberId,
        () => `entry ${index} follows entry ${next - 1} on disk, which recovery would reject`,
      );
      for (let gone = index; gone < next; gone += 1) this.#terms.delete(gone);
      this.#terms.set(index, term);
      this.#next = index + 1;
    }
  }
}
