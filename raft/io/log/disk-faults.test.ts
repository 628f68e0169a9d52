import { expect, test } from "vitest";
import type { Entry } from "../../core/types.ts";
import { Random } from "../../test/random.ts";
import {
  applySave,
  continueLog,
  frameOffsets,
  type LogBytes,
  replayBytes,
  serializeContent,
  writeLog,
} from "../../test/sample-log.ts";
import { DamagedError } from "../errors.ts";
import { type Key, KeyRing } from "../keys.ts";
import { LogReplay } from "./replay.ts";
import { formatSegmentName, type Save } from "./writer.ts";

const key = new Uint8Array(32).fill(9);
const hard = (term: number, vote: number, commit: number): Save["hard"] => ({ term, vote, commit });

function entry(index: number, term: number): Entry {
  return { kind: "normal", index, term, data: new TextEncoder().encode(`entry ${index} of term ${term}`) };
}

function change(index: number, term: number): Entry {
  const member = { kind: "add-voter", id: index, address: `host-${index}:7000` } as const;
  return { kind: "change", index, term, change: { transition: "auto", changes: [member] } };
}

function save(parts: Partial<Save>): Save {
  return { hard: undefined, mark: undefined, entries: [], mustSync: true, ...parts };
}

/**
 * The log writes for three segments. They include votes, terms, overwritten entries, membership changes and a received
 * snapshot.
 */
const groups: readonly (readonly Save[])[] = [
  [
    save({ hard: hard(1, 2, 0) }),
    save({ entries: [change(1, 1), entry(2, 1), entry(3, 1)] }),
    save({ hard: hard(2, 0, 1), entries: [entry(3, 2)] }),
  ],
  [
    save({ hard: hard(2, 0, 3), mark: { index: 3, term: 2 } }),
    save({ hard: hard(3, 1, 3), mark: { index: 10, term: 3 } }),
    save({ entries: [entry(11, 3), change(12, 3)] }),
  ],
  [
    save({ entries: [entry(13, 3), entry(14, 3)] }),
    save({ hard: hard(4, 3, 12), entries: [entry(14, 4)] }),
    save({ entries: [entry(15, 4), change(16, 4), entry(17, 4)] }),
  ],
];

interface Variant {
  readonly name: string;
  readonly key: Key;
  readonly idleAtEnd: boolean;
  readonly groups: typeof groups;
}

const variants: readonly Variant[] = [
  { name: "unencrypted", key: undefined, idleAtEnd: false, groups },
  { name: "unencrypted, after an idle period", key: undefined, idleAtEnd: true, groups },
  { name: "encrypted, after an idle period", key, idleAtEnd: true, groups },
  { name: "unencrypted, with a new segment", key: undefined, idleAtEnd: false, groups: [...groups.slice(0, 2), []] },
];

/** Returns the expected log content if the last segment is truncated after the given number of complete writes. */
function contentAfter(log: LogBytes, variant: Variant, saves: number): string {
  const inLastFile = variant.groups.at(-1)?.length ?? 0;
  const content = log.contents.at(-1 - inLastFile + Math.min(saves, inLastFile));
  return content === undefined ? "" : serializeContent(content);
}

test.each(variants)("reads back the sample log ($name)", (variant) => {
  const log = writeLog(variant.groups, { ...variant, random: new Random(1) });
  const { replayed, cut } = replayBytes(log.segments, new KeyRing(variant.key));
  expect(serializeContent(replayed)).toBe(contentAfter(log, variant, Number.POSITIVE_INFINITY));
  expect(cut?.reason).toBeUndefined();
});

test.each(variants)("keeps all complete writes when the last segment is truncated at any byte ($name)", (variant) => {
  const keys = new KeyRing(variant.key);
  const random = new Random(2);
  const log = writeLog(variant.groups, { ...variant, random });
  const earlier = log.segments.slice(0, -1);
  const whole = log.segments.at(-1) ?? Buffer.alloc(0);
  const ends = frameOffsets(whole).slice(1);
  const end = ends.at(-1) ?? 0;
  for (let size = 0; size <= whole.length; size += 1) {
    const { replayed, cut } = replayBytes([...earlier, whole.subarray(0, size)], keys);
    const validEnd = ends.findLast((offset) => offset <= size) ?? 0;
    expect(cut?.offset, `cut at ${size}`).toBe(validEnd);
    // Recovery must report a reason unless it truncated only unused, preallocated space.
    expect(cut?.reason === undefined, `cut at ${size}`).toBe(ends.includes(size) || size > end);
    // Do not count the first frame of a segment, because it only repeats the hard state.
    const saves = Math.max(0, ends.indexOf(validEnd));
    expect(serializeContent(replayed), `cut at ${size}`).toBe(contentAfter(log, variant, saves));
    const next = save({ hard: hard(9, 1, 0), entries: [entry((replayed.entries.at(-1)?.index ?? 10) + 1, 9)] });
    const kept = validEnd === 0 ? earlier : [...earlier, whole.subarray(0, validEnd)];
    const again = replayBytes([...kept, continueLog(replayed, next, { key: variant.key, random })], keys);
    expect(serializeContent(again.replayed), `cut at ${size}`).toBe(serializeContent(applySave(replayed, next)));
  }
});

test("rejects a compacted log that has lost its hard state record", () => {
  const log = writeLog(groups, { key: undefined, random: new Random(2), idleAtEnd: false });
  const whole = log.segments.at(-1) ?? Buffer.alloc(0);
  const [firstFrame = 0, firstEnd = 0] = frameOffsets(whole);
  const cutAt = (size: number): (() => unknown) => {
    const replay = new LogReplay({ keys: new KeyRing(undefined), keepFrom: 0 });
    return () => replay.take({ file: formatSegmentName(3), sequence: 3, bytes: whole.subarray(0, size), last: true });
  };
  for (const size of [0, 1, firstFrame - 1, firstFrame, firstEnd - 1]) expect(cutAt(size)).toThrow(DamagedError);
  expect(cutAt(firstEnd)()).toMatchObject({ offset: firstEnd });
});

interface Flip {
  readonly segment: number;
  readonly byte: number;
  readonly bit: number;
}

function* flips(segments: readonly Buffer[]): Generator<Flip> {
  for (const [segment, bytes] of segments.entries()) {
    for (let byte = 0; byte < bytes.length; byte += 1) {
      for (let bit = 0; bit < 8; bit += 1) yield { segment, byte, bit };
    }
  }
}

/** Returns the log segments with one bit flipped. */
function flipBit(segments: readonly Buffer[], flip: Flip): readonly Buffer[] {
  const damaged = Buffer.from(segments[flip.segment] ?? []);
  damaged.writeUInt8(damaged.readUInt8(flip.byte) ^ (1 << flip.bit), flip.byte);
  return segments.with(flip.segment, damaged);
}

type Outcome =
  | { readonly kind: "refused"; readonly error: unknown }
  | { readonly kind: "read"; readonly content: string; readonly offset: number; readonly reason: string | undefined };

function getOutcome(segments: readonly Buffer[], keys: KeyRing): Outcome {
  try {
    const { replayed, cut } = replayBytes(segments, keys);
    return { kind: "read", content: serializeContent(replayed), offset: cut?.offset ?? 0, reason: cut?.reason };
  } catch (error) {
    return { kind: "refused", error };
  }
}

/** Classifies the outcome of a bit flip, or describes why that outcome is unacceptable. */
function classifyOutcome(log: LogBytes, flip: Flip, outcome: Outcome): string {
  const location = `bit ${flip.bit} of byte ${flip.byte} in file ${flip.segment + 1}`;
  const whole = log.segments.at(-1) ?? Buffer.alloc(0);
  const offsets = frameOffsets(whole);
  const end = offsets.at(-1) ?? 0;
  if (outcome.kind === "refused") {
    const { error } = outcome;
    if (!(error instanceof DamagedError)) return `${location}: unexpected error, ${String(error)}`;
    if (error.file !== formatSegmentName(flip.segment + 1)) return `${location}: reported file ${error.file}`;
    if (error.offset > flip.byte) return `${location}: reported byte ${error.offset}`;
    return error.message.includes("rejoin it with a new ID") ? "refused" : `${location}: no recovery advice`;
  }
  if (flip.segment !== log.segments.length - 1) return `${location}: not detected`;
  if (outcome.reason === undefined) return `${location}: no reason reported`;
  if (flip.byte >= end) return outcome.offset === end ? "blank" : `${location}: cut at ${outcome.offset}`;
  const frame = offsets.findLast((offset) => offset <= flip.byte) ?? 0;
  if (outcome.offset !== frame) return `${location}: cut at ${outcome.offset}`;
  return frame >= log.provenTo ? "unproven" : `${location}: durable data was truncated`;
}

test.each(variants)("detects or tolerates every single-bit flip ($name)", (variant) => {
  const keys = new KeyRing(variant.key);
  const log = writeLog(variant.groups, { ...variant, random: new Random(3) });
  const full = contentAfter(log, variant, Number.POSITIVE_INFINITY);
  const counts = new Map<string, number>();
  const losses = new Set<string>();
  const wrong: string[] = [];
  for (const flip of flips(log.segments)) {
    const outcome = getOutcome(flipBit(log.segments, flip), keys);
    const classification = classifyOutcome(log, flip, outcome);
    counts.set(classification, (counts.get(classification) ?? 0) + 1);
    if (!["refused", "blank", "unproven"].includes(classification)) wrong.push(classification);
    if (outcome.kind === "read" && outcome.content !== full) losses.add(outcome.content);
  }
  console.info(`bit flips, ${variant.name}: ${JSON.stringify(Object.fromEntries(counts))}`);
  expect(wrong).toEqual([]);
  expect(counts.get("refused")).toBeGreaterThan(5_000);
  // Corruption in the last write can be mistaken for a torn write, unless the log became idle afterwards. An idle log
  // appends a frame that proves that the last write was durable. Corruption in earlier writes is always detected.
  const inLastFile = variant.groups.at(-1)?.length ?? 0;
  const lastIsUnproven = inLastFile > 0 && !variant.idleAtEnd;
  expect([...losses]).toEqual(lastIsUnproven ? [contentAfter(log, variant, inLastFile - 1)] : []);
});
