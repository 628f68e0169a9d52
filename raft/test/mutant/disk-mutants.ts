import type { Mutant } from "./mutant.ts";

/** Bugs in the disk log and in recovery after a restart. */
export const diskMutants: readonly Mutant[] = [
  {
    name: "restart forgets the vote",
    description: "The term and entries are recovered from disk, but the vote is not.",
    file: "io/startup.ts",
    find: "vote: isSavedTermOutdated ? 0 : hard.vote,",
    replace: "vote: 0,",
  },
  {
    name: "restart forgets the term",
    description: "The term is taken from the last entry instead of the hard state.",
    file: "io/startup.ts",
    find: "term: isSavedTermOutdated ? lastTerm : hard.term,",
    replace: "term: lastTerm,",
  },
  {
    name: "recovery reads no vote",
    description: "The hard state record is decoded without its vote.",
    file: "io/log/writer.ts",
    find: "vote: bytes.readDoubleLE(8),",
    replace: "vote: 0,",
  },
  {
    name: "torn write accepted",
    description: "Recovery trusts the header of a write that only partly reached the disk.",
    file: "io/log/frame.ts",
    find: 'if (checksum !== actualChecksum) return { kind: "bad", reason: "checksum mismatch" };',
    replace: 'if (checksum === 0) return { kind: "bad", reason: String(actualChecksum) };',
  },
  {
    name: "corruption mistaken for a torn write",
    description: "Any unreadable frame is truncated, along with all durable data after it.",
    file: "io/log/replay.ts",
    find: "if (first || hasDurabilityProof(bytes, at, fileContext.salt)) throw createDamagedError(file, at, result.reason);",
    replace: "if (first) throw createDamagedError(file, at, result.reason);",
  },
  {
    name: "torn write left in place",
    description: "The torn write is skipped but stays in the file, where the next startup reports it as corruption.",
    file: "io/log/recover.ts",
    find: "await files.truncate(descriptor, offset);",
    replace: "",
  },
  {
    name: "overwritten entries come back",
    description: "An entry that overwrote another entry is replayed as if it followed that entry.",
    file: "io/log/replay.ts",
    find: "if (entry.index < next) this.entries.length = Math.max(0, Math.min(this.entries.length, entry.index - first));",
    replace: "if (entry.index < first) this.entries.length = 0;",
  },
  {
    name: "entries older than the snapshot survive it",
    description: "After a snapshot replaces a divergent log, the divergent entries reappear on the next startup.",
    file: "io/log/replay.ts",
    find: "if (this.#termAt(index) !== term) {",
    replace: "if (this.#termAt(index) === undefined) {",
  },
  {
    name: "new segment without term and vote",
    description: "A new segment does not repeat the term and vote, and compaction removes the segment that had them.",
    file: "io/log/writer.ts",
    find: "frames.add({ kind: frameKind.hardState, index: 0, term: 0, synced: 0 }, encodeHardState(this.#hard));",
    replace: "frames.add({ kind: frameKind.cleanStop, index: 0, term: 0, synced: 0 }, Buffer.alloc(24));",
  },
  {
    name: "vote waits for the next entry",
    description: "A vote is treated like a commit index, and is not written until the next save.",
    file: "io/log/writer.ts",
    find: "const termOrVoteChanged = save.hard.term !== this.#hard.term || save.hard.vote !== this.#hard.vote;",
    replace: `const termOrVoteChanged = save.hard.term !== this.#hard.term;
      if (save.hard.vote !== this.#hard.vote && !termOrVoteChanged && save.entries.length === 0) {
        this.#hard = save.hard;
        return;
      }`,
  },
  {
    name: "saved before fdatasync",
    description: "A save is confirmed while it is only in the page cache.",
    file: "io/log/disk-log.ts",
    find: "if (batch.some(requiresSync)) await this.#sync(this.#requireFile());",
    replace: "if (batch.some(requiresSync)) void this.#sync(this.#requireFile());",
  },
  {
    name: "new segment without a directory sync",
    description: "A power failure loses the directory entry of the new segment, along with everything saved in it.",
    file: "io/log/disk-log.ts",
    find: "    await files.syncDirectory(directory);\n    this.#segments.add(segment);",
    replace: "    this.#segments.add(segment);",
  },
  {
    name: "compaction removes a needed segment",
    description: "A segment is removed although its newest entries are beyond the snapshot.",
    file: "io/log/segments.ts",
    find: "oldest !== undefined && oldest.maxIndex <= index ?",
    replace: "oldest !== undefined && index > 0 ?",
  },
];
