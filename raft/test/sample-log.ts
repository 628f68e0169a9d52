import type { Entry, HardState } from "../core/types.ts";
import type { Key, KeyRing } from "../io/keys.ts";
import { fileHeaderBytes, peekLength } from "../io/log/frame.ts";
import { LogReplay, type ReplayedLog, type Truncation } from "../io/log/replay.ts";
import { formatSegmentName, LogWriter, requiresSync, type Save } from "../io/log/writer.ts";
import type { Random } from "./random.ts";

/** The content of a log, in a comparable form. */
export interface Content {
  readonly hard: HardState;
  readonly entries: readonly Entry[];
  readonly mark: { readonly index: number; readonly term: number } | undefined;
}

export interface LogBytes {
  readonly segments: readonly Buffer[];
  /** The log content after each write, starting with the empty log. */
  readonly contents: readonly Content[];
  /** The offset up to which the last segment is provably durable. */
  readonly provenTo: number;
}

/**
 * The number of zero bytes that represent preallocated space. Corruption in that space must be either harmless or
 * detected.
 */
const preallocatedBytes = 48;

const emptyContent: Content = { hard: { term: 0, vote: 0, commit: 0 }, entries: [], mark: undefined };

/** Writes one segment per group of `Save` objects, like DiskLog. Records the log content after each write. */
export function writeLog(
  groups: readonly (readonly Save[])[],
  options: { readonly key: Key; readonly random: Random; readonly idleAtEnd: boolean },
): LogBytes {
  const writer = new LogWriter({ hard: emptyContent.hard, chain: 0, nextSequence: 1 });
  const contents: Content[] = [emptyContent];
  let synced = 0;
  let provenTo = 0;
  const segments = groups.map((saves, at) => {
    const { bytes } = writer.next({ key: options.key, salt: createSalt(options.random) });
    const parts = [bytes];
    let position = bytes.length;
    // A new segment exists only once its first frame is durable.
    synced = position;
    provenTo = position;
    for (const save of saves) {
      writer.add([save], synced);
      provenTo = synced;
      position += push(parts, writer);
      if (requiresSync(save)) synced = position;
      contents.push(applySave(contents.at(-1) ?? emptyContent, save));
    }
    if (options.idleAtEnd && at === groups.length - 1) {
      writer.addDurabilityProof(synced);
      provenTo = synced;
      push(parts, writer);
    }
    return Buffer.concat([...parts, Buffer.alloc(preallocatedBytes)]);
  });
  return { segments, contents, provenTo };
}

/** Simulates a restarted member that has replayed its log and then writes more data to a new segment. */
export function continueLog(replayed: ReplayedLog, save: Save, options: { key: Key; random: Random }): Buffer {
  const writer = new LogWriter(replayed);
  const { bytes } = writer.next({ key: options.key, salt: createSalt(options.random) });
  const parts = [bytes];
  writer.add([save], bytes.length);
  push(parts, writer);
  return Buffer.concat(parts);
}

export interface ReplayedBytes {
  readonly replayed: ReplayedLog;
  readonly cut: Truncation | undefined;
}

/** Replays the log segments as a starting member would. */
export function replayBytes(segments: readonly Buffer[], keys: KeyRing): ReplayedBytes {
  const replay = new LogReplay({ keys, keepFrom: 0 });
  let cut: Truncation | undefined;
  for (const [at, bytes] of segments.entries()) {
    const sequence = at + 1;
    cut = replay.take({ file: formatSegmentName(sequence), sequence, bytes, last: sequence === segments.length });
  }
  return { replayed: replay.end(), cut };
}

export function serializeContent({ hard, entries, mark }: Content): string {
  return JSON.stringify({ hard, entries: entries.map(plainEntry), mark });
}

/** Returns the offset of each frame in a segment, followed by the end of the last frame. */
export function frameOffsets(segment: Buffer): readonly number[] {
  const offsets: number[] = [];
  let at = fileHeaderBytes;
  for (let length = peekLength(segment, at); length !== undefined; length = peekLength(segment, at)) {
    offsets.push(at);
    at += length;
  }
  return [...offsets, at];
}

/**
 * Returns the expected log content after one more write. This function does not use the replay code, so that it can
 * serve as a reference.
 */
export function applySave(content: Content, { hard, mark, entries }: Save): Content {
  let kept = content.entries;
  if (mark !== undefined) {
    const same = kept.some((entry) => entry.index === mark.index && entry.term === mark.term);
    if (!same) kept = [];
  }
  const [first] = entries;
  if (first !== undefined) kept = [...kept.filter((entry) => entry.index < first.index), ...entries];
  return { hard: hard ?? content.hard, entries: kept, mark: mark ?? content.mark };
}

function plainEntry(entry: Entry): unknown {
  const { index, term } = entry;
  return entry.kind === "normal" ? [index, term, Buffer.from(entry.data).toString("hex")] : [index, term, entry.change];
}

function push(parts: Buffer[], writer: LogWriter): number {
  const bytes = Buffer.from(writer.take());
  parts.push(bytes);
  return bytes.length;
}

function createSalt(random: Random): Buffer {
  return Buffer.from(Array.from({ length: 16 }, () => random.below(256)));
}
