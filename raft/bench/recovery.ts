import { spawnSync } from "node:child_process";
import { randomBytes } from "node:crypto";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import * as grpc from "@grpc/grpc-js";
import type { Entry } from "../core/types.ts";
import { realFiles } from "../io/files.ts";
import { type Key, KeyRing } from "../io/keys.ts";
import { DiskLog, type DiskLogOptions } from "../io/log/disk-log.ts";
import { recoverLog } from "../io/log/recover.ts";
import { startRaft } from "../io/raft-node.ts";

/*
 * Measures log replay time. Usage: node raft/bench/recovery.ts [ENTRIES] [BYTES]. The log is written by the production
 * code. Each replay runs in a separate process, so that its memory usage can be measured.
 */

const entryCount = Number(process.argv[2] ?? 1_000_000);
const entryBytes = Number(process.argv[3] ?? 256);
const batchEntries = 512;
const mebibyte = 1024 * 1024;
const key = new Uint8Array(32).fill(3);

interface ReplayResult {
  readonly entries: number;
  readonly seconds: number;
  /**
   * The CPU time in seconds. For the rest of the elapsed time, the process was waiting for I/O or for the scheduler.
   */
  readonly busySeconds: number;
  readonly peakBytes: number;
  readonly keptBytes: number;
}

function createOptions(directory: string, current: Key, keepFrom: number): DiskLogOptions {
  return {
    directory,
    files: realFiles,
    keys: new KeyRing(current),
    keepFrom,
    segmentBytes: 8 * mebibyte,
    log: () => undefined,
    onError: (error) => {
      throw error;
    },
    onFull: () => console.error("disk is full"),
    onSpace: () => undefined,
  };
}

async function write(directory: string, current: Key): Promise<number> {
  const { log } = await DiskLog.open(createOptions(directory, current, 0));
  const data = randomBytes(entryBytes);
  const start = performance.now();
  for (let first = 1; first <= entryCount; first += batchEntries) {
    const length = Math.min(batchEntries, entryCount - first + 1);
    const entries = Array.from({ length }, (_, at) => createEntry(first + at, data));
    // Mark the first entry as committed, like a real bootstrap. This entry adds the first member.
    const hard = first === 1 ? { term: 1, vote: 0, commit: 1 } : undefined;
    await new Promise<void>((done) => log.append({ hard, mark: undefined, entries, mustSync: true, done }));
  }
  const seconds = (performance.now() - start) / 1_000;
  await log.close();
  return seconds;
}

/** The first entry bootstraps a single-member cluster. All other entries carry data. */
function createEntry(index: number, data: Uint8Array): Entry {
  if (index > 1) return { kind: "normal", index, term: 1, data };
  const changes = [{ kind: "add-voter", id: 1, address: "127.0.0.1:1" }] as const;
  return { kind: "change", index, term: 1, change: { transition: "auto", changes } };
}

/** Starts a single-member cluster. Returns the seconds until the member is the leader and has applied the whole log. */
async function start(directory: string, current: Key): Promise<number> {
  let applied = 0;
  const begin = performance.now();
  const node = await startRaft({
    id: 1,
    address: "127.0.0.1:1",
    directory,
    ...(current === undefined ? {} : { encryptionKey: current }),
    stateMachine: {
      apply: (entries) => {
        applied += entries.length;
      },
      async *snapshot() {
        yield new Uint8Array(0);
      },
      restore: () => Promise.resolve(),
    },
    snapshotEntries: 2 * entryCount,
    channelCredentials: () => grpc.credentials.createInsecure(),
    onFatal: (error) => {
      throw error;
    },
  });
  await node.readIndex().catch(() => undefined);
  while (applied < entryCount - 1) await new Promise((resolve) => setImmediate(resolve));
  const seconds = (performance.now() - begin) / 1_000;
  await node.stop();
  return seconds;
}

/** Replays the log and measures it. Runs in the child process that `readInChildProcess` starts. */
async function read(directory: string, current: Key, keepFrom: number): Promise<ReplayResult> {
  const start = performance.now();
  const busy = process.cpuUsage();
  const recovered = await recoverLog(createOptions(directory, current, keepFrom));
  const seconds = (performance.now() - start) / 1_000;
  const { user, system } = process.cpuUsage(busy);
  const busySeconds = (user + system) / 1_000_000;
  const peakBytes = process.resourceUsage().maxRSS * 1024;
  globalThis.gc?.();
  const { heapUsed, arrayBuffers } = process.memoryUsage();
  return { entries: recovered.entries.length, seconds, busySeconds, peakBytes, keptBytes: heapUsed + arrayBuffers };
}

function readInChildProcess(directory: string, current: Key, keepFrom: number): ReplayResult {
  const script = fileURLToPath(import.meta.url);
  const environment = {
    ...process.env,
    READ: directory,
    ENCRYPTED: current === undefined ? "" : "yes",
    KEEP: String(keepFrom),
  };
  const { stdout, stderr } = spawnSync(process.execPath, ["--expose-gc", script], { env: environment });
  if (stdout.length === 0) throw new Error(stderr.toString());
  // The cast is safe because the child process runs this same script, which prints a ReplayResult (see the end of the
  // file).
  return JSON.parse(stdout.toString()) as ReplayResult;
}

async function measure(current: Key): Promise<void> {
  const directory = mkdtempSync(join(tmpdir(), "raft-recovery-"));
  const name = current === undefined ? "unencrypted" : "encrypted";
  try {
    const seconds = await write(directory, current);
    console.log(`${name}: written in ${seconds.toFixed(2)} s, ${Math.round(entryCount / seconds)} entries per second`);
    for (const keepFrom of [0, Math.max(1, entryCount - 500)]) {
      const result = readInChildProcess(directory, current, keepFrom);
      console.log(
        `${name}: read in ${result.seconds.toFixed(2)} s (${result.busySeconds.toFixed(2)} s of CPU time), ${Math.round(entryCount / result.seconds)} entries per ` +
          `second; kept ${result.entries} entries in ${Math.round(result.keptBytes / mebibyte)} MiB, ` +
          `peak ${Math.round(result.peakBytes / mebibyte)} MiB`,
      );
    }
    const started = await start(directory, current);
    console.log(`${name}: member elected and log applied after ${started.toFixed(2)} s`);
  } finally {
    rmSync(directory, { recursive: true });
  }
}

const { READ: toRead, ENCRYPTED: encrypted, KEEP: keep } = process.env;
if (toRead === undefined) {
  console.log(`${entryCount} entries of ${entryBytes} bytes`);
  await measure(undefined);
  await measure(key);
} else {
  console.log(JSON.stringify(await read(toRead, encrypted === "yes" ? key : undefined, Number(keep))));
}
