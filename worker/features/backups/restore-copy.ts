import { execFile } from "node:child_process";
import { lstat, mkdir, readFile, rename, rm } from "node:fs/promises";
import { dirname } from "node:path";
import { promisify } from "node:util";
import { syncDirectory } from "../../../base/io/durable-directory.ts";
import { ignoreMissingFile } from "../../../base/io/missing-file.ts";
import { replaceFile } from "../../../base/io/replace-file.ts";
import { DiskBudget, formatMiB, readFreeSpace } from "../../io/volumes/disk-budget.ts";
import { listVolumeFiles } from "../../io/volumes/file-list.ts";
import type { VolumeDirectory } from "../../io/volumes/local-directory.ts";
import type { DirectorySwap } from "./store.ts";

/*
 * Installs restored data in a volume that has its own disk. A rename cannot cross or replace a mount point, so the data
 * is copied. The volume is not changed until its old data is complete in the previous volume, and neither that data nor
 * the restored data is changed afterwards. After a crash, the copy can therefore be repeated in either direction.
 */

export async function hasOwnDisk(directory: string): Promise<boolean> {
  return (await listMountPoints()).some((path) => path === directory || path === dirname(directory));
}

/** Throws if a file system is mounted below the directory. Replacing the directory would detach that data. */
export async function requireNoNestedMounts(name: string, directory: string): Promise<void> {
  const path = (await listMountPoints()).find((candidate) => candidate.startsWith(`${directory}/`));
  if (path === undefined) return;
  throw new Error(
    `a file system is mounted inside volume ${name}, at ${path}: stop the service, unmount that file system, restore the backup, mount the file system again, and start the service`,
  );
}

/** Throws unless each volume's disk can hold the restored data, and Docker's disk can hold the old data of all. */
export async function requireSpaceForCopies(
  volumes: readonly { readonly name: string; readonly current: VolumeDirectory; readonly staged: VolumeDirectory }[],
  signal: AbortSignal,
): Promise<void> {
  const measure = async (directory: VolumeDirectory): Promise<number> =>
    (await listVolumeFiles(directory, { isLive: true, signal })).diskBytes;
  let oldBytes = 0;
  for (const { name, current, staged } of volumes) {
    if (!(await hasOwnDisk(current))) continue;
    const [currentBytes, stagedBytes] = [await measure(current), await measure(staged)];
    const capacity = currentBytes + (await readFreeSpace(current)).bytes;
    if (stagedBytes > capacity)
      throw new Error(
        `not enough space on the disk of volume ${name}: ${formatMiB(stagedBytes)} are needed, and it can hold ${formatMiB(capacity)}; enlarge that disk, and retry`,
      );
    oldBytes += currentBytes;
    const shortage = (await DiskBudget.open(dirname(dirname(staged)))).findShortage({ bytes: oldBytes, files: 0 });
    if (shortage !== undefined) throw new Error(`failed to keep the previous data of ${name}: ${shortage.message}`);
  }
}

export async function applyCopy(swap: DirectorySwap, signal: AbortSignal): Promise<void> {
  const { current, staged, stagedInode, previous } = swap;
  await requireOwnDisk(current);
  if ((await ignoreMissingFile(readFile(getMarkerPath(current), "utf8"))) === staged) return;
  if ((await readInode(staged)) !== stagedInode) throw new Error(`${staged} no longer contains the restored data`);
  if (previous !== undefined && !(await isOldDataSaved(swap))) {
    const partial = getPartialPath(previous);
    await mkdir(partial, { recursive: true });
    const budget = await DiskBudget.open(dirname(dirname(previous)));
    await budget.enforce(signal, (within) => replaceContents(partial, current, within));
    // This rename records that the copy is complete.
    await rename(partial, previous);
    await syncDirectory(dirname(previous));
  }
  await replaceContents(current, staged, signal);
  await replaceFile(getMarkerPath(current), staged);
}

export async function undoCopy(swap: DirectorySwap, signal: AbortSignal): Promise<void> {
  const { current, previous } = swap;
  if (previous !== undefined && !(await isOldDataSaved(swap))) return;
  await requireOwnDisk(current);
  await rm(getMarkerPath(current), { force: true });
  await syncDirectory(dirname(current));
  await replaceContents(current, previous, signal);
}

/** Guards against a reboot after which the disk was not mounted again. */
async function requireOwnDisk(directory: string): Promise<void> {
  if (!(await hasOwnDisk(directory))) throw new Error(`the disk of ${directory} is no longer mounted: mount it`);
}

async function isOldDataSaved({ previous, copy }: DirectorySwap): Promise<boolean> {
  return previous !== undefined && (await readInode(previous)) !== copy?.emptyPreviousInode;
}

/**
 * The marker is outside the volume's data, and names the last staging directory that was copied completely. A finished
 * copy must never be repeated, because the task may have written to the volume since.
 */
function getMarkerPath(current: string): string {
  return `${current}.restored-from`;
}

/** The path is in the previous volume's directory, so Docker removes a partial copy together with that volume. */
function getPartialPath(previous: string): string {
  return `${previous}.partial`;
}

async function replaceContents(directory: string, source: string | undefined, signal: AbortSignal): Promise<void> {
  // The commands must not outlive skeind, because skeind repeats them after a restart.
  const run = async (...command: readonly string[]): Promise<void> => {
    const child = promisify(execFile)("setpriv", ["--pdeathsig", "KILL", ...command], { signal });
    const closed = new Promise((resolve) => child.child.once("close", resolve));
    await child.finally(() => closed);
  };
  await run("find", directory, "-xdev", "-mindepth", "1", "-delete");
  if (source !== undefined) await run("cp", "--archive", "--no-target-directory", source, directory);
  await run("sync", "-f", directory);
}

async function readInode(path: string): Promise<string> {
  return (await lstat(path, { bigint: true })).ino.toString();
}

async function listMountPoints(): Promise<readonly string[]> {
  // The fifth field is the mount point, with special characters escaped in octal; see proc(5).
  return (await readFile("/proc/self/mountinfo", "utf8"))
    .split("\n")
    .map((line) => line.split(" ")[4] ?? "")
    .map((path) => path.replace(/\\([0-7]{3})/g, (_, digits) => String.fromCharCode(Number.parseInt(digits, 8))));
}
