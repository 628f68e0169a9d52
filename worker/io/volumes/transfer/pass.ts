import { type Duplex, Readable } from "node:stream";
import { finished, pipeline } from "node:stream/promises";
import type { Instant } from "../../../../base/clock.ts";
import { isInMemory } from "../../../../base/io/is-in-memory.ts";
import { realClock } from "../../../../base/io/real.ts";
import { wait } from "../../../../base/io/wait.ts";
import type { TransferRequest } from "../../../../model/volume/move-protocol.ts";
import type { Engine } from "../../../engine/engine.ts";
import { DiskBudget } from "../disk-budget.ts";
import { type ListedEntry, listVolumeFiles, splitRecords, type VolumeListing } from "../file-list.ts";
import type { VolumeDirectory } from "../local-directory.ts";
import { PathList } from "../path-list.ts";
import { flushVolume } from "../process.ts";
import { hashVersion, VersionSet } from "../version-set.ts";
import { invalidateFiles } from "./invalidate.ts";
import { receiveVolume, type SendOptions, sendVolume } from "./rsync.ts";

/* One pass that copies a directory to another node. Moves and standby copies use it. */

/** The result of comparing a directory with the file versions that a copy has. */
interface Comparison {
  readonly listing: VolumeListing;
  /** The versions that the copy will have once the changes have been copied. */
  readonly versions: VersionSet;
  /** The versions that are still the same as in `copiedVersions`. */
  readonly unchangedVersions: VersionSet;
  /** Whether any entry has several hard links, even an unchanged entry. */
  readonly hasHardLinks: boolean;
  /** The size of the changed files. */
  readonly bytes: number;
  /** See `minHoles`. */
  readonly hasHoles: boolean;
  readonly hasHugeFile: boolean;
}

interface ChangedFiles extends Pick<Comparison, "versions" | "bytes" | "hasHoles" | "hasHugeFile"> {
  /** The files that an rsync pass must send even if their size and modification time are unchanged. */
  readonly paths: PathList;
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
const maxTrackedFiles = 1_500_000;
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

export interface ChangeOptions {
  readonly isLive: boolean;
  /** Only files that changed before this time are included in `versions`. See `settleVolume`. */
  readonly settledBefore: Instant;
  readonly signal: AbortSignal;
}

/** Lists the directory, and calls `onChange` for each entry whose version is not in `copiedVersions`. */
export async function compareVersions(
  directory: VolumeDirectory,
  copiedVersions: VersionSet | undefined,
  { isLive, settledBefore, signal }: ChangeOptions,
  onChange: (entry: ListedEntry, isSettled: boolean) => void,
): Promise<Comparison> {
  const [versions, unchangedVersions] = [new VersionSet(), new VersionSet()];
  let [bytes, holeBytes, hasHardLinks, hasHugeFile] = [0, 0, false, false];
  const onEntry = (entry: ListedEntry): void => {
    hasHardLinks ||= entry.hasHardLinks;
    const version = hashVersion(entry.version);
    const isSettled = entry.changedAtMs < settledBefore && versions.size < maxTrackedFiles;
    if (isSettled) versions.add(version);
    if (copiedVersions?.has(version) === true) {
      unchangedVersions.add(version);
      return;
    }
    onChange(entry, isSettled);
    if (entry.type !== "f") return;
    bytes += entry.bytes;
    holeBytes += Math.max(0, entry.bytes - entry.diskBytes);
    hasHugeFile ||= entry.bytes > hugeFileBytes;
  };
  const listing = await listVolumeFiles(directory, { isLive, signal, onEntry });
  const hasHoles = holeBytes > Math.max(minHoles.bytes, bytes * minHoles.fraction);
  return { listing, versions, unchangedVersions, hasHardLinks, bytes, hasHoles, hasHugeFile };
}

/** Lists the directory, and returns the files whose versions are not in `copiedVersions`. */
export async function findChanges(
  directory: VolumeDirectory,
  copiedVersions: VersionSet | undefined,
  options: ChangeOptions,
): Promise<{ readonly changes: ChangedFiles; readonly listing: VolumeListing }> {
  const paths = new PathList();
  const { listing, versions, bytes, hasHoles, hasHugeFile } = await compareVersions(
    directory,
    copiedVersions,
    options,
    ({ type, path }) => {
      if (type === "f") paths.add(path);
    },
  );
  return { changes: { paths, versions, bytes, hasHoles, hasHugeFile }, listing };
}

/** Sends the directory. The target compares `changedPaths` by content. See `sendVolume` for the result. */
export async function sendChanges(
  directory: VolumeDirectory,
  changedPaths: PathList,
  open: (step: TransferRequest["step"]) => Promise<Duplex>,
  options: SendOptions,
): Promise<boolean> {
  const paths = await open("invalidate");
  await Promise.all([pipeline(Readable.from(changedPaths.encode()), paths), finished(paths.resume())]);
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
