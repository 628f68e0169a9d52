import { chown, copyFile, lstat, mkdir, readdir, rename, rm, symlink } from "node:fs/promises";
import { join } from "node:path";
import { getErrorMessage } from "../base/error.ts";
import { isInMemory } from "../base/io/is-in-memory.ts";
import { statePaths } from "./identity.ts";
import type { Logger } from "./log.ts";
import { memoryFolder } from "./memory-folder.ts";

export type WorkerPlace = "disk" | "memory";

/**
 * Moves the worker's directory to disk or to memory. Managers with autolock keep it in memory, because it holds task
 * specs and configs unencrypted. The path does not change, because containers mount files from it. After a reboot the
 * in-memory directory is empty, but no tasks are running then either. The worker must be stopped during the move.
 * Failures are only logged, because keeping containers and DNS running matters more, and the next start retries.
 */
export async function placeWorkerFolder(stateDir: string, wanted: WorkerPlace, log: Logger): Promise<void> {
  try {
    await move(stateDir, wanted);
    if (wanted === "disk" || isInMemory(memoryFolder(stateDir, "worker"))) return;
    log.warn(
      "/run is not a tmpfs: task specs and configs stay unencrypted on this manager's disk, although autolock is enabled",
    );
  } catch (error) {
    const text = `failed to move the worker state to ${wanted}: free up space there, then restart skeind`;
    log.error(text, { error: getErrorMessage(error) });
  }
}

/** An interrupted move can be repeated. */
async function move(stateDir: string, wanted: WorkerPlace): Promise<void> {
  const { worker, formerWorker: former } = statePaths(stateDir);
  const memory = memoryFolder(stateDir, "worker");
  const next = `${former}.next`;
  // The previous move was interrupted before the new directory was in place.
  if ((await placeOf(worker)) === undefined && (await placeOf(former)) !== undefined) await rename(former, worker);
  const place = await placeOf(worker);
  for (const path of [former, next]) await rm(path, { recursive: true, force: true });
  if (place === wanted || (place === undefined && wanted === "disk")) {
    if (wanted === "memory") await mkdir(memory, { recursive: true, mode: 0o700 }); // The directory no longer exists after a reboot.
    return;
  }
  if (wanted === "memory") {
    await rm(memory, { recursive: true, force: true });
    await copy(worker, memory);
    await symlink(memory, next);
  } else {
    await copy(memory, next);
  }
  if (place !== undefined) await rename(worker, former);
  await rename(next, worker);
  await rm(former, { recursive: true, force: true });
  if (wanted === "disk") await rm(memory, { recursive: true, force: true });
}

async function placeOf(path: string): Promise<WorkerPlace | undefined> {
  const found = await unlessMissing(lstat(path));
  return found && (found.isSymbolicLink() ? "memory" : "disk");
}

/**
 * Copies a directory, preserving the file owners and modes that containers rely on. A missing source yields an empty
 * directory.
 */
async function copy(from: string, to: string): Promise<void> {
  const { mode = 0o700, uid = 0, gid = 0 } = (await unlessMissing(lstat(from))) ?? {};
  await mkdir(to, { recursive: true, mode });
  await chown(to, uid, gid);
  for (const entry of (await unlessMissing(readdir(from, { withFileTypes: true }))) ?? []) {
    const [source, target] = [join(from, entry.name), join(to, entry.name)];
    if (entry.isDirectory()) {
      await copy(source, target);
      continue;
    }
    await copyFile(source, target);
    const owner = await lstat(source);
    await chown(target, owner.uid, owner.gid);
  }
}

async function unlessMissing<Result>(work: Promise<Result>): Promise<Result | undefined> {
  try {
    return await work;
  } catch (error) {
    if (error instanceof Error && "code" in error && error.code === "ENOENT") return undefined;
    throw error;
  }
}
