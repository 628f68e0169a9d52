import { cp, mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import type { Entry } from "../../core/types.ts";
import { bytes, eventually, TestCluster } from "../../test/cluster.ts";
import { type FileCall, faultyFiles, systemError } from "../../test/faulty-files.ts";
import { DiskError } from "../errors.ts";
import { type FileLayer, realFiles } from "../files.ts";
import { KeyRing } from "../keys.ts";
import { DiskLog } from "./disk-log.ts";
import type { ReplayedLog } from "./replay.ts";

let root: string;
let directory: string;

beforeEach(async () => {
  root = await mkdtemp(join(tmpdir(), "raft-errors-"));
  directory = join(root, "log");
});

afterEach(async () => {
  await rm(root, { recursive: true, force: true });
});

interface OpenedLog {
  readonly log: DiskLog;
  readonly recovered: ReplayedLog;
  readonly errors: Error[];
  /** Records "full" for each call to `onFull`, and "space" for each call to `onSpace`. */
  readonly events: string[];
}

async function open(files: FileLayer = realFiles, at = directory): Promise<OpenedLog> {
  const errors: Error[] = [];
  const events: string[] = [];
  const opened = await DiskLog.open({
    directory: at,
    files,
    keys: new KeyRing(new Uint8Array(32).fill(5)),
    keepFrom: 0,
    segmentBytes: 4 * 1024,
    log: () => undefined,
    onError: (error) => errors.push(error),
    onFull: () => events.push("full"),
    onSpace: () => events.push("space"),
  });
  return { ...opened, errors, events };
}

function entry(index: number): Entry {
  return { kind: "normal", index, term: 1, data: new Uint8Array(300).fill(index) };
}

/** Returns the entry indexes of a reopened log, and verifies the content of the entries. */
function getIndexes({ recovered }: OpenedLog): readonly number[] {
  for (const item of recovered.entries) expect(item).toEqual({ ...entry(item.index), data: expect.anything() });
  return recovered.entries.map(({ index }) => index);
}

function upTo(last: number): readonly number[] {
  return Array.from({ length: last }, (_, at) => at + 1);
}

/** Appends each entry with a separate `append` call, and records which calls have completed. */
class Appender {
  readonly #log: DiskLog;
  readonly saved: number[] = [];

  constructor(log: DiskLog) {
    this.#log = log;
  }

  append(index: number): void {
    const done = (): void => void this.saved.push(index);
    this.#log.append({ hard: undefined, mark: undefined, entries: [entry(index)], mustSync: true, done });
  }

  async appended(first: number, last: number): Promise<void> {
    for (let index = first; index <= last; index += 1) {
      this.append(index);
      await eventually(() => this.saved.at(-1) === index, `entry ${index} to be saved`);
    }
  }
}

const isLog = ({ path }: FileCall): boolean => path.startsWith(directory) && !path.endsWith("spare.tmp");

test("handles short reads and writes", async () => {
  const files = faultyFiles(({ name }) => (name === "write" ? 7 : 61));
  const { log } = await open(files);
  await new Appender(log).appended(1, 20);
  await log.close();
  const again = await open(files);
  expect(getIndexes(again)).toEqual(upTo(20));
  await again.log.close();
});

test.each([0, 1, 39, 40, 41, 200, 350])(
  "waits for free space when the disk fills up after %i bytes of a write",
  async (part) => {
    let isFailing = false;
    let freeBytes = 0;
    const files = faultyFiles((call) => {
      if (!isFailing || call.name !== "write" || !isLog(call)) return undefined;
      if (freeBytes === 0) throw systemError("ENOSPC");
      const limit = freeBytes;
      freeBytes = 0;
      return limit;
    });
    const { log, errors, events } = await open(files);
    const appender = new Appender(log);
    await appender.appended(1, 3);
    isFailing = true;
    freeBytes = part;
    for (const index of [4, 5, 6]) appender.append(index);
    await eventually(() => log.full, "the log to be full");
    // Simulate a crash at this point, which leaves a partial frame on disk.
    const copy = join(root, "crashed");
    await cp(directory, copy, { recursive: true });
    const crashed = await open(realFiles, copy);
    expect(getIndexes(crashed).slice(0, 3)).toEqual(upTo(3));
    await crashed.log.close();
    expect(appender.saved).toEqual(upTo(3));
    isFailing = false;
    await eventually(() => appender.saved.length === 6, "the pending saves to complete");
    await appender.appended(7, 9);
    expect({ events, errors, full: log.full }).toEqual({ events: ["full", "space"], errors: [], full: false });
    await log.close();
    const again = await open();
    expect(getIndexes(again)).toEqual(upTo(9));
    await again.log.close();
  },
);

test("keeps writing to the current segment when the next segment cannot be preallocated", async () => {
  let isFailing = false;
  let created = 0;
  let refused = 0;
  const files = faultyFiles(({ name, path }) => {
    if (!path.endsWith("spare.tmp")) return undefined;
    created += name === "fsync" ? 1 : 0;
    if (!isFailing || name !== "open") return undefined;
    refused += 1;
    throw systemError("EDQUOT");
  });
  const { log, events } = await open(files);
  const appender = new Appender(log);
  await eventually(() => created === 2, "the second segment to be created");
  isFailing = true;
  // The third segment cannot be created, so these entries are written to the second segment.
  await appender.appended(1, 12);
  await eventually(() => refused > 0, "a failed write");
  await appender.appended(13, 14);
  expect(events).toEqual([]);
  for (let index = 15; index <= 40; index += 1) appender.append(index);
  await eventually(() => events.includes("full"), "the log to be full");
  isFailing = false;
  await eventually(() => appender.saved.length === 40, "everything to be saved");
  expect(events).toEqual(["full", "space"]);
  await log.close();
  const again = await open();
  expect(getIndexes(again)).toEqual(upTo(40));
  await again.log.close();
});

interface Fault {
  readonly label: string;
  readonly code: "EIO" | "ENOSPC";
  readonly hits: (call: FileCall) => boolean;
}

const faults: readonly Fault[] = [
  { label: "a write", code: "EIO", hits: (call) => call.name === "write" && isLog(call) },
  { label: "an fdatasync", code: "EIO", hits: ({ name }) => name === "fdatasync" },
  { label: "an fdatasync", code: "ENOSPC", hits: ({ name }) => name === "fdatasync" },
  { label: "renaming a new segment", code: "EIO", hits: ({ name }) => name === "rename" },
  { label: "the directory", code: "EIO", hits: ({ name }) => name === "syncDirectory" },
  { label: "the directory", code: "ENOSPC", hits: ({ name }) => name === "syncDirectory" },
  { label: "the spare segment", code: "EIO", hits: ({ name, path }) => name === "write" && path.endsWith("spare.tmp") },
  {
    label: "the spare segment's fsync",
    code: "EIO",
    hits: ({ name, path }) => name === "fsync" && path.endsWith(".tmp"),
  },
];

test.each(faults)("confirms no more writes after a disk error ($code from $label)", async (fault) => {
  for (const healthy of [0, 1, 2, 3, 5, 8]) {
    await rm(directory, { recursive: true, force: true });
    let armed = false;
    let left = healthy;
    const files = faultyFiles((call) => {
      if (!armed || !fault.hits(call)) return undefined;
      left -= 1;
      if (left < 0) throw systemError(fault.code);
      return undefined;
    });
    const { log, errors, events } = await open(files);
    const appender = new Appender(log);
    armed = true;
    for (let index = 1; index <= 200 && errors.length === 0; index += 1) {
      appender.append(index);
      await eventually(() => appender.saved.at(-1) === index || errors.length > 0, "an outcome");
    }
    expect(errors, `after ${healthy}`).toHaveLength(1);
    expect(errors[0]).toBeInstanceOf(DiskError);
    expect(errors[0]?.message).toContain(fault.code);
    armed = false;
    const saved = [...appender.saved];
    appender.append(saved.length + 2);
    await log.close();
    expect(appender.saved).toEqual(saved);
    expect(events).toEqual([]);
    const again = await open();
    expect(getIndexes(again).slice(0, saved.length)).toEqual(saved);
    await again.log.close();
  }
});

test("fails to start when reading the log returns EIO", async () => {
  const { log } = await open();
  await new Appender(log).appended(1, 20);
  await log.close();
  const files = faultyFiles(({ name, path }) => {
    if (name === "read" && path.endsWith("2.seg")) throw systemError("EIO");
    return undefined;
  });
  const rejection = await open(files).then(
    () => undefined,
    (error: unknown) => error,
  );
  expect(rejection).toBeInstanceOf(DiskError);
  expect(String(rejection)).toContain(`reading ${join(directory, "log-0000000002.seg")} failed: EIO`);
  const again = await open();
  expect(getIndexes(again)).toEqual(upTo(20));
  await again.log.close();
});

test("stops the leader, but not the other members, when the leader's fdatasync fails", async () => {
  const cluster = await TestCluster.create();
  try {
    let broken = false;
    const files = faultyFiles(({ name }) => {
      if (broken && name === "fdatasync") throw systemError("EIO");
      return undefined;
    });
    const first = await cluster.bootstrap({ files });
    await cluster.join();
    await cluster.join();
    await first.running.propose(bytes("before"));
    broken = true;
    await expect(first.running.propose(bytes("lost"))).rejects.toMatchObject({ code: "OUTCOME_UNKNOWN" });
    await expect(first.running.propose(bytes("refused"))).rejects.toMatchObject({ code: "STOPPED" });
    expect(first.fatal).toHaveLength(1);
    expect(first.fatal[0]).toBeInstanceOf(DiskError);
    await first.stop();
    const next = await cluster.leader();
    await next.running.propose(bytes("after"));
    expect(next.recorder.values.filter((value) => value !== "lost")).toEqual(["before", "after"]);
  } finally {
    await cluster.close();
  }
});
