import { type Duplex, Readable } from "node:stream";
import { finished, pipeline } from "node:stream/promises";
import type { Instant } from "../../../../base/clock.ts";
import { isInMemory } from "../../../../base/io/is-in-memory.ts";
import { realClock } from "../../../../base/io/real.ts";
import { wait } from "../../../../base/io/wait.ts";
import type { TransferRequest } from "../../../../model/volume/move-protocol.ts";
import type { Engine } from "../../../engine/engine.ts";
import { DiskBudget } from "../disk-budget.ts";
import { listVolumeFiles, pathEncoding, splitRecords, type VolumeListing } from "../file-list.ts";
import type { VolumeDirectory } from "../local-directory.ts";
import { flushVolume } from "../process.ts";
import { invalidateFiles } from "./invalidate.ts";
import { receiveVolume, type SendOptions, sendVolume } from "./rsync.ts";

/* One pass that copies a directory to another node. Moves and standby copies use it. */

/** The files of one volume that an rsync pass must send even if their size and modification time are unchanged. */
interface ChangedFiles {
  readonly paths: string[];
  /** The changed files that are also in `versions`. */
  readonly settledPaths: string[];
  /** The versions that are still the same as in `copiedVersions`. */
  readonly unchangedVersions: string[];
  /** The changed directories, symbolic links and special files. */
  readonly others: { readonly path: string; readonly isDirectory: boolean; readonly isSettled: boolean }[];
  /** Whether any entry has several hard links, even an unchanged entry. */
  hasHardLinks: boolean;
  bytes: number;
  /** See `minHoles`. */
  hasHoles: boolean;
  hasHugeFile: boolean;
  /** The file versions that the target node will have once the pass has succeeded. */
  readonly versions: Set<string>;
}

/**
 * A file is not recorded as copied if it changed within this time before an rsync pass. Such a recent file could change
 * again and keep the same change time, for two reasons: file timestamps are coarse, and a write updates the timestamps
 * before it stores the data.
 */
const recentChangeWindowMs = 2_000;
/**
 * The maximum number of file versions that are tracked per volume, which limits memory usage. Any further files are
 * compared by content in every pass.
 */
const maxTrackedFiles = 500_000;
const hugeFileBytes = 8 * 1024 ** 3;
/**
 * To preserve holes, rsync must rewrite every changed file in full. Smaller holes, such as those in PostgreSQL's
 * pg_subtrans, are filled instead. The checks for free space have a margin that covers them.
 */
const minHoles = { bytes: 1024 ** 2, fraction: 0.05 } as const;

const flushIntervalMs = 1_000;

/** A transfer fails when the target's free space falls to this reserve, because running services need the space. */
export const transferReserveBytes = 64 * 1024 ** 2;

/**
 * Flushes a volume that is in use, and returns a time. If a file's change time is earlier than that time, any further
 * write gives the file a new version.
 */
export async function settleVolume(directory: VolumeDirectory, signal: AbortSignal): Promise<Instant> {
  // Flush the volume to make all its pages clean, because a write through a memory mapping updates the file's change
  // time only if the page is clean. Flushing has no effect on tmpfs, so files on tmpfs are always treated as changed.
  const settledBefore = isInMemory(directory) ? 0 : realClock.now() - recentChangeWindowMs;
  await flushVolume(directory, signal);
  return settledBefore;
}

interface ChangeOptions {
  readonly isLive: boolean;
  /** Only files that changed before this time are included in `versions`. See `settleVolume`. */
  readonly settledBefore: Instant;
  readonly signal: AbortSignal;
}

/** Lists the directory, and returns the files whose versions are not in `copiedVersions`. */
export async function findChanges(
  directory: VolumeDirectory,
  copiedVersions: ReadonlySet<string> | undefined,
  { isLive, settledBefore, signal }: ChangeOptions,
): Promise<{ readonly changes: ChangedFiles; readonly listing: VolumeListing }> {
  const changes: ChangedFiles = {
    paths: [],
    settledPaths: [],
    unchangedVersions: [],
    others: [],
    hasHardLinks: false,
    bytes: 0,
    hasHoles: false,
    hasHugeFile: false,
    versions: new Set(),
  };
  let holeBytes = 0;
  const listing = await listVolumeFiles(directory, {
    isLive,
    signal,
    onEntry: ({ type, hasHardLinks, path, version, changedAtMs, bytes, diskBytes }) => {
      changes.hasHardLinks ||= hasHardLinks;
      const isSettled = changedAtMs < settledBefore && changes.versions.size < maxTrackedFiles;
      if (isSettled) changes.versions.add(version);
      if (copiedVersions?.has(version) === true) return void changes.unchangedVersions.push(version);
      if (type !== "f") return void changes.others.push({ path, isDirectory: type === "d", isSettled });
      changes.paths.push(path);
      if (isSettled) changes.settledPaths.push(path);
      changes.bytes += bytes;
      holeBytes += Math.max(0, bytes - diskBytes);
      changes.hasHugeFile ||= bytes > hugeFileBytes;
    },
  });
  changes.hasHoles = holeBytes > Math.max(minHoles.bytes, changes.bytes * minHoles.fraction);
  return { changes, listing };
}

/** Sends the directory. The target compares `changedPaths` by content. See `sendVolume` for the result. */
export async function sendChanges(
  directory: VolumeDirectory,
  changedPaths: readonly string[],
  open: (step: TransferRequest["step"]) => Promise<Duplex>,
  options: SendOptions,
): Promise<boolean> {
  const paths = await open("invalidate");
  await Promise.all([pipeline(Readable.from(encodePaths(changedPaths)), paths), finished(paths.resume())]);
  const stream = await open("rsync");
  return await sendVolume(directory, stream, options).finally(() => stream.destroy());
}

/** Serves one channel that `sendChanges` has opened. Resolves when the received data is on disk. */
export async function receiveChanges(
  directory: VolumeDirectory,
  stream: Duplex,
  request: TransferRequest,
  signal: AbortSignal,
): Promise<void> {
  if (request.step === "invalidate") return await invalidateFiles(directory, splitRecords(stream));
  const budget = await DiskBudget.open(directory, transferReserveBytes);
  const receiveController = new AbortController();
  const results = await Promise.allSettled([
    budget
      .enforce(signal, (within) => receiveVolume(directory, stream, request, within))
      .finally(() => receiveController.abort()),
    flushUntil(receiveController.signal, directory, signal),
  ]);
  for (const result of results) if (result.status === "rejected") throw result.reason;
}

/**
 * Flushes the volume periodically while data arrives, and once more after `done` has aborted. Otherwise the kernel
 * could buffer gigabytes, and the final flush would take a long time.
 */
async function flushUntil(done: AbortSignal, directory: VolumeDirectory, signal: AbortSignal): Promise<void> {
  for (let isLastFlush = false; !isLastFlush; ) {
    await wait(flushIntervalMs, done).catch(() => undefined); // The wait rejects only when the `done` signal aborts, so ignore the error.
    isLastFlush = done.aborted;
    await flushVolume(directory, signal);
  }
}

export async function describeRemappedRoot(engine: Engine): Promise<string> {
  const { remappedRoot } = await engine.info();
  return remappedRoot === undefined ? "" : `${remappedRoot.uid}:${remappedRoot.gid}`;
}

export function* encodePaths(paths: readonly string[]): Generator<Buffer> {
  const batchSize = 1_000;
  for (let start = 0; start < paths.length; start += batchSize)
    yield Buffer.from(`${paths.slice(start, start + batchSize).join("\0")}\0`, pathEncoding);
}
