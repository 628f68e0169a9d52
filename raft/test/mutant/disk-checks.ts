import { assert } from "../../core/assert.ts";
import type { Entry, HardState } from "../../core/types.ts";
import { DamagedError } from "../../io/errors.ts";
import { KeyRing } from "../../io/keys.ts";
import { DiskLog } from "../../io/log/disk-log.ts";
import type { ReplayedLog } from "../../io/log/replay.ts";
import type { Save } from "../../io/log/writer.ts";
import { Random } from "../random.ts";
import { MemoryFiles } from "./memory-files.ts";

/** Checks the guarantees of the disk log against an in-memory file system. Each check throws on a violation. */
export const diskChecks: Record<string, () => Promise<void>> = {
  "saves are durable": checkDurability,
  "a torn write is truncated": checkTornWrite,
  "corruption is rejected": checkCorruption,
};

interface OpenedLog {
  readonly log: DiskLog;
  readonly recovered: ReplayedLog;
}

const directory = "/log";

function open(files: MemoryFiles): Promise<OpenedLog> {
  return DiskLog.open({
    directory,
    files,
    keys: new KeyRing(undefined),
    keepFrom: 0,
    segmentBytes: 4_096,
    log: () => undefined,
    onError: (error) => {
      throw error;
    },
    onFull: () => undefined,
    onSpace: () => undefined,
  });
}

/**
 * Writes entries, with random shutdowns and power failures in between. Checks that each restart recovers exactly the
 * data that was saved.
 */
async function checkDurability(): Promise<void> {
  for (let seed = 1; seed <= 20; seed += 1) {
    const random = new Random(seed);
    const expected = new ExpectedLog();
    let files = new MemoryFiles();
    let { log, recovered } = await open(files);
    for (let restart = 1; restart <= 6; restart += 1) {
      expected.compare(recovered);
      for (let count = random.below(40); count > 0; count -= 1) await append(log, expected.next(random));
      if (random.chance(0.5)) await log.compact(expected.mark?.index ?? 0);
      const stopped = random.chance(0.5);
      if (stopped) await log.close();
      const next = stopped ? files.copy() : files.afterPowerFailure();
      if (!stopped) await log.close();
      files = next;
      ({ log, recovered } = await open(files));
    }
    expected.compare(recovered);
    await log.close();
  }
}

/** A model of the saved data, which the log must return after a restart. */
class ExpectedLog {
  hard: HardState = { term: 0, vote: 0, commit: 0 };
  entries: readonly Entry[] = [];
  mark: { readonly index: number; readonly term: number } | undefined;

  next(random: Random): Save {
    const last = this.entries.at(-1)?.index ?? this.mark?.index ?? 0;
    if (random.chance(0.3)) {
      const term = this.hard.term + random.below(2);
      this.hard = { term, vote: 1 + random.below(5), commit: this.hard.commit };
      return { hard: this.hard, mark: undefined, entries: [], mustSync: true };
    }
    if (random.chance(0.1)) {
      const mark = { index: last + random.below(4), term: this.hard.term };
      if (this.entries.find(({ index }) => index === mark.index)?.term !== mark.term) this.entries = [];
      this.mark = mark;
      return { hard: undefined, mark, entries: [], mustSync: true };
    }
    const first = Math.max((this.mark?.index ?? 0) + 1, last + 1 - (random.chance(0.2) ? random.below(4) : 0));
    const count = 1 + random.below(4);
    const entries = Array.from({ length: count }, (_, at) => entry(first + at, this.hard.term, random.below(200)));
    this.entries = [...this.entries.filter(({ index }) => index < first), ...entries];
    return { hard: undefined, mark: undefined, entries, mustSync: true };
  }

  compare({ hard, mark, entries }: ReplayedLog): void {
    assert(isSameJson(hard, this.hard), `hard state is ${JSON.stringify(hard)}, expected ${JSON.stringify(this.hard)}`);
    // The snapshot marker may be missing, because compaction may remove it along with earlier entries. The snapshot
    // file records its own index.
    assert(
      mark === undefined || isSameJson(mark, this.mark),
      `snapshot marker is ${mark?.index}, expected ${this.mark?.index}`,
    );
    const first = entries[0]?.index ?? Number.POSITIVE_INFINITY;
    const found = entries.map(formatPosition).join();
    const kept = this.entries.filter(({ index }) => index >= first);
    assert(
      found === kept.map(formatPosition).join(),
      `entries are ${found}, expected ${kept.map(formatPosition).join()}`,
    );
    // Entries that the snapshot covers may have been removed with their segment.
    const missing = this.entries.find(({ index }) => index > (this.mark?.index ?? 0) && index < first);
    assert(missing === undefined, `entry ${missing?.index} is missing`);
  }
}

/**
 * Simulates torn writes at the end of the log. Checks that a restart recovers a prefix of the torn write, and that the
 * log stays writable.
 */
async function checkTornWrite(): Promise<void> {
  const files = new MemoryFiles();
  const { log } = await open(files);
  for (let index = 1; index <= 3; index += 1) await append(log, createSave(index, index));
  const path = await findNewestSegment(files);
  const from = findWrittenEnd(files.getBytes(path));
  await append(log, createSave(4, 6));
  const bytes = files.getBytes(path);
  const to = findWrittenEnd(bytes);
  for (let at = from; at <= to; at += 11) {
    const short = Buffer.concat([bytes.subarray(0, at), Buffer.alloc(bytes.length - at)]);
    // Later sectors of a write may have reached the disk before earlier sectors.
    const holed = Buffer.concat([bytes.subarray(0, at), Buffer.alloc(30), bytes.subarray(at + 30)]);
    for (const torn of [short, holed]) {
      const copy = files.copy();
      copy.put(path, torn);
      await checkStillWritable(copy);
    }
  }
  await log.close();
}

async function checkStillWritable(files: MemoryFiles): Promise<void> {
  const { log, recovered } = await open(files);
  const count = recovered.entries.length;
  const follow = recovered.entries.every(({ index, term }, at) => index === at + 1 && term === 1);
  assert(
    follow && count >= 3 && count <= 6,
    `a torn write left entries ${recovered.entries.map(formatPosition).join()}`,
  );
  await append(log, createSave(count + 1, count + 1));
  await log.close();
  const again = await open(files);
  await again.log.close();
  assert(again.recovered.entries.length === count + 1, "the log is not writable after a torn write");
}

/** Checks that corruption of durable data is rejected and never mistaken for a torn write. */
async function checkCorruption(): Promise<void> {
  const files = new MemoryFiles();
  const { log } = await open(files);
  for (let index = 1; index <= 80; index += 1) await append(log, createSave(index, index));
  const paths = await listSegments(files);
  for (const [path, offset] of [
    [paths.at(0), 300],
    [paths.at(-2), 720],
    [paths.at(-1), 150],
  ] as const) {
    assert(path !== undefined, "the log must have several segments");
    const copy = files.copy();
    const bytes = Buffer.from(files.getBytes(path));
    bytes[offset] = (bytes[offset] ?? 0) ^ 1;
    copy.put(path, bytes);
    const opened: unknown = await open(copy).catch((error: unknown) => error);
    assert(opened instanceof DamagedError, `corruption at offset ${offset} of ${path} was mistaken for a torn write`);
  }
  await log.close();
}

function append(log: DiskLog, save: Save): Promise<void> {
  return new Promise((done) => log.append({ ...save, done }));
}

function createSave(first: number, last: number): Save {
  const entries = Array.from({ length: last - first + 1 }, (_, at) => entry(first + at, 1, 100));
  return { hard: undefined, mark: undefined, entries, mustSync: true };
}

function entry(index: number, term: number, size: number): Entry {
  return { kind: "normal", index, term, data: new Uint8Array(size).fill(1 + (index % 251)) };
}

function formatPosition({ index, term }: Entry): string {
  return `${index}@${term}`;
}

function isSameJson(left: unknown, right: unknown): boolean {
  return JSON.stringify(left) === JSON.stringify(right);
}

/** Returns the end offset of the written data in a preallocated file. */
function findWrittenEnd(bytes: Buffer): number {
  return bytes.findLastIndex((byte) => byte !== 0) + 1;
}

async function listSegments(files: MemoryFiles): Promise<readonly string[]> {
  const names = await files.list(directory);
  return names
    .filter((name) => name.endsWith(".seg"))
    .sort()
    .map((name) => `${directory}/${name}`);
}

async function findNewestSegment(files: MemoryFiles): Promise<string> {
  return (await listSegments(files)).at(-1) ?? "";
}
