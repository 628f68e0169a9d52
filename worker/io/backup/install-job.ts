import { lstat, mkdir, opendir, rename } from "node:fs/promises";
import { dirname } from "node:path";
import { getErrorMessage } from "../../../base/error.ts";
import { syncDirectory } from "../../../base/io/durable-directory.ts";
import { wait } from "../../../base/io/wait.ts";
import type { InstallJob } from "../../../model/backup/job.ts";
import { stackLabel } from "../../../model/labels/affinity.ts";
import type { Engine } from "../../engine/engine.ts";
import { ignoreMissingFile } from "../state/journal.ts";
import type { JobContext, JobResult } from "./context.ts";
import type { DirectorySwap, InstallRecord } from "./store.ts";
import { getMountPoint } from "./volume.ts";

const retryMs = 5_000;

/**
 * Moves restored data into the service's volumes by renaming directories. The planned renames are saved to disk first,
 * so that skeind can finish them after a restart. The operation is all-or-nothing: the job ends only when all volumes
 * have the new data, or all volumes have their old data again.
 */
export async function installVolumes(
  id: string,
  job: InstallJob,
  context: JobContext,
  onWait: (reason: string) => void,
): Promise<JobResult> {
  const { engine, store, signal } = context;
  const record = store.installs.get(id) ?? (await planInstall(job, engine));
  for (;;) {
    let failure: unknown;
    try {
      store.installs.set(id, record);
      await store.save();
      await applySwaps(record);
      return { previousVolumes: record.previousVolumes };
    } catch (error) {
      failure = error;
    }
    try {
      for (const swap of record.swaps) await undoSwap(swap);
      // Delete the saved plan before reporting the failure. Otherwise skeind could still apply the plan after a
      // restart.
      store.installs.delete(id);
      await store.save();
    } catch (error) {
      store.installs.set(id, record);
      onWait(`failed to switch the volumes to the restored data: ${getErrorMessage(error)}`);
      await wait(retryMs, signal);
      continue;
    }
    await removeCreatedVolumes(engine, record.createdVolumes);
    throw new Error(`failed to switch to the restored data; the volumes are unchanged: ${getErrorMessage(failure)}`);
  }
}

/** Finishes the renames of an interrupted job. */
export async function resumeRenames(record: InstallRecord): Promise<void> {
  await applySwaps(record);
}

/** Performs the planned directory renames, skipping any that have already been done. */
export async function applySwaps({ swaps }: InstallRecord, signal?: AbortSignal): Promise<void> {
  signal?.throwIfAborted();
  for (const { current, currentInode, staged, stagedInode, previous } of swaps) {
    if ((await readInode(current)) !== stagedInode) {
      if ((await readInode(staged)) !== stagedInode) throw new Error(`${staged} no longer contains the restored data`);
      if (previous !== undefined && (await readInode(current)) === currentInode) await renameDurably(current, previous);
      await renameDurably(staged, current);
    }
  }
}

async function undoSwap({ current, currentInode, staged, stagedInode, previous }: DirectorySwap): Promise<void> {
  if ((await readInode(current)) === stagedInode) await renameDurably(current, staged);
  if (previous === undefined) await mkdir(current, { recursive: true });
  else if ((await readInode(previous)) === currentInode) await renameDurably(previous, current);
}

async function planInstall({ volumes, stack }: InstallJob, engine: Engine): Promise<InstallRecord> {
  const swaps: DirectorySwap[] = [];
  const previousVolumes: string[] = [];
  const createdVolumes: string[] = [];
  const ensureUnused = async (name: string, mayCreate: boolean): Promise<string> => {
    const volume = await engine.volume(name);
    const user = volume?.users.find(({ state }) => state === "running");
    if (user !== undefined) throw new Error(`volume ${name} is in use by container ${user.name}: stop that container`);
    if (volume === undefined && mayCreate) {
      await engine.createVolume(name, stack === undefined ? {} : { [stackLabel]: stack });
      createdVolumes.push(name);
    }
    return await getMountPoint(engine, name);
  };
  try {
    for (const { name, stagingName, previousName } of volumes) {
      const staged = await ensureUnused(stagingName, false);
      const current = await ensureUnused(name, true);
      const previous = (await isEmpty(current)) ? undefined : await ensureUnused(previousName, true);
      if (previous !== undefined) previousVolumes.push(previousName);
      const [stagedInode = "", currentInode = ""] = await Promise.all([staged, current].map(readInode));
      swaps.push({ current, currentInode, staged, stagedInode, ...(previous !== undefined && { previous }) });
    }
  } catch (error) {
    await removeCreatedVolumes(engine, createdVolumes);
    throw error;
  }
  return { swaps, previousVolumes, createdVolumes };
}

/**
 * Removes the volumes that a failed job created. Errors are ignored, because these volumes are empty and the job's
 * original error is more important.
 */
async function removeCreatedVolumes(engine: Engine, names: readonly string[]): Promise<void> {
  for (const name of names) await engine.removeVolume(name).catch(() => undefined);
}

/**
 * Renames a directory durably. This never overwrites data, because the kernel rejects the rename unless the destination
 * is missing or empty.
 */
async function renameDurably(from: string, to: string): Promise<void> {
  await rename(from, to);
  await syncDirectory(dirname(to));
  await syncDirectory(dirname(from));
}

async function readInode(path: string): Promise<string | undefined> {
  return (await ignoreMissingFile(lstat(path, { bigint: true })))?.ino.toString();
}

async function isEmpty(directory: string): Promise<boolean> {
  for await (const _ of await opendir(directory)) return false;
  return true;
}
