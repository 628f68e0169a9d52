import { randomBytes } from "node:crypto";
import { cp, mkdtemp, readdir, readFile, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import { bytes, eventually, type Overrides, TestCluster, type TestMember, until } from "../test/cluster.ts";
import { faultyFiles, systemError } from "../test/faulty-files.ts";
import { DiskError, KeyMissingError } from "./errors.ts";
import type { FileLayer } from "./files.ts";
import { nameOfKey, plain } from "./keys.ts";

const first = randomBytes(32);
const second = randomBytes(32);
const small = { segmentBytes: 4 * 1024, snapshotEntries: 1_000_000 } as const;

let cluster: TestCluster;
let member: TestMember;
let root: string;

beforeEach(async () => {
  root = await mkdtemp(join(tmpdir(), "raft-rotation-"));
  cluster = await TestCluster.create();
});

afterEach(async () => {
  await cluster.close();
  await rm(root, { recursive: true, force: true });
});

async function bootstrapMember(overrides: Overrides): Promise<void> {
  member = await cluster.bootstrap({ ...small, ...overrides });
  for (let at = 0; at < 40; at += 1) await member.running.propose(bytes(`value ${at} ${"x".repeat(200)}`));
}

async function restartMember(overrides: Overrides): Promise<void> {
  await member.stop();
  await member.start({ ...small, ...overrides });
  await until(member.running, (status) => status.role === "leader");
}

/** Returns the key IDs in the headers of the member's files. */
async function keyNamesOnDisk(): Promise<readonly string[]> {
  const names = await readdir(member.directory, { recursive: true });
  const files = names.filter((name) => name.endsWith(".seg") || name.endsWith(".snap"));
  const ids = await Promise.all(
    files.map(async (name) => (await readFile(join(member.directory, name))).toString("hex", 32, 40)),
  );
  return [...new Set(ids)];
}

test("re-encrypts all files with the new key while the member keeps running", async () => {
  await bootstrapMember({ encryptionKey: first });
  const before = member.recorder.values;
  await member.running.rotateKey(second);
  expect(member.running.keysInUse()[0]).toBe(nameOfKey(second));
  await member.running.propose(bytes("after"));
  await eventually(() => member.running.keysInUse().length === 1, "the old key to be unused");
  expect(await keyNamesOnDisk()).toEqual([nameOfKey(second)]);
  await restartMember({ encryptionKey: second });
  await eventually(() => member.recorder.values.at(-1) === "after", "everything to be applied");
  expect(member.recorder.values).toEqual([...before]);
});

test("completes a key rotation that a restart interrupted", async () => {
  await bootstrapMember({ encryptionKey: first });
  const values = [...member.recorder.values];
  await member.stop();
  const rejection = await member.start({ ...small, encryptionKey: second }).then(
    () => undefined,
    (error: unknown) => error,
  );
  expect(rejection).toBeInstanceOf(KeyMissingError);
  expect(rejection).toMatchObject({ code: "KEY_MISSING", keyName: nameOfKey(first) });
  expect(String(rejection)).toContain("may be intact");
  expect(String(rejection)).toContain(join(member.directory, "log-0000000001.seg"));
  await member.start({ ...small, encryptionKey: second, olderKeys: [first] });
  await eventually(() => member.running.keysInUse().length === 1, "the old key to be unused");
  await restartMember({ encryptionKey: second });
  expect(member.recorder.values).toEqual(values);
});

test("encrypts existing unencrypted files only if `olderKeys` allows reading them", async () => {
  await bootstrapMember({});
  expect(member.running.keysInUse()).toEqual([plain]);
  const values = [...member.recorder.values];
  await member.stop();
  await expect(member.start({ ...small, encryptionKey: first })).rejects.toMatchObject({ keyName: plain });
  await member.start({ ...small, encryptionKey: first, olderKeys: [plain] });
  await eventually(() => member.running.keysInUse().length === 1, "all files to be encrypted");
  await restartMember({ encryptionKey: first });
  expect(member.recorder.values).toEqual(values);
});

test("keeps an old log segment and its key while the segment has uncommitted entries", async () => {
  let syncs = 0;
  const files = faultyFiles(({ name }) => {
    syncs += name === "fdatasync" ? 1 : 0;
    return undefined;
  });
  await bootstrapMember({ encryptionKey: first, files });
  const other = await cluster.join();
  await other.stop();
  const before = syncs;
  const waiting = member.running.propose(bytes("waits")).catch((error: unknown) => error);
  await eventually(() => syncs > before, "the proposal to be on disk");
  await member.running.rotateKey(second);
  await until(member.running, (status) => status.role !== "leader");
  expect(member.running.keysInUse()).toEqual([nameOfKey(second), nameOfKey(first)]);
  expect(await waiting).toMatchObject({ code: "OUTCOME_UNKNOWN" });
  await other.start();
  await eventually(() => member.running.keysInUse().length === 1, "the old key to be unused");
});

test("rejects a key that is not 32 bytes long, and honors the abort signal", async () => {
  await bootstrapMember({ encryptionKey: first });
  await expect(member.running.rotateKey(new Uint8Array(16))).rejects.toThrow("32 bytes");
  const signal = AbortSignal.abort(new Error("cancelled by the caller"));
  await expect(member.running.rotateKey(second, { signal })).rejects.toThrow("cancelled by the caller");
  expect(member.running.keysInUse()).toEqual([nameOfKey(first)]);
});

test("stops the member if the directory cannot be read while a snapshot is published", async () => {
  let isBroken = false;
  const files = faultyFiles(({ name }) => {
    if (isBroken && name === "list") throw systemError("EIO");
    return undefined;
  });
  const errors: string[] = [];
  const log = (level, message) => level === "error" && errors.push(message);
  await bootstrapMember({ encryptionKey: first, files, log });
  isBroken = true;
  await member.running.rotateKey(second).catch(() => undefined);
  await eventually(() => errors.length > 0, "an error");
  expect(member.fatal).toEqual([expect.any(DiskError)]);
});

/**
 * Simulates a killed process. Once enabled, the injector lets `limit` file system modifications succeed, and blocks all
 * later calls.
 */
class CrashInjector {
  armed = false;
  calls = 0;
  readonly files: FileLayer;

  constructor(limit: number) {
    this.files = faultyFiles(({ name }) => {
      if (this.armed && name !== "close" && name !== "read" && name !== "size") {
        this.calls += 1;
        if (this.calls > limit) throw new Error("the process is dead");
      }
      return undefined;
    });
  }
}

test("loses no data after a crash at any step of a key rotation", async () => {
  await bootstrapMember({ encryptionKey: first });
  const values = [...member.recorder.values];
  await member.stop();
  const origin = join(root, "origin");
  await cp(member.directory, origin, { recursive: true });
  let completed = false;
  let steps = 0;
  for (; !completed; steps += 1) {
    await rm(member.directory, { recursive: true });
    await cp(origin, member.directory, { recursive: true });
    const crashInjector = new CrashInjector(steps);
    member.fatal.length = 0;
    await member.start({ ...small, encryptionKey: first, files: crashInjector.files });
    await until(member.running, (status) => status.role === "leader");
    crashInjector.armed = true;
    member.running.rotateKey(second).catch(() => undefined);
    await eventually(
      () => member.fatal.length > 0 || member.running.keysInUse().length === 1,
      "the rotation to finish or crash",
    );
    completed = member.fatal.length === 0;
    crashInjector.armed = !completed;
    const rings: readonly Overrides[] = [
      { encryptionKey: second, olderKeys: [first] },
      { encryptionKey: first, olderKeys: [second] },
    ];
    await restartMember(rings[steps % 2] ?? {});
    await eventually(() => member.running.keysInUse().length === 1, "one key to remain");
    expect(member.recorder.values, `crash after ${steps} steps`).toEqual(values);
    await restartMember({ encryptionKey: [second, first][steps % 2] ?? first });
    expect(member.recorder.values, `crash after ${steps} steps, one key`).toEqual(values);
    await member.stop();
  }
  expect(steps).toBeGreaterThan(15);
});
