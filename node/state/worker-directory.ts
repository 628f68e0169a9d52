import { chown, copyFile, lstat, mkdir, readdir, rename, rm, symlink } from "node:fs/promises";
import { join } from "node:path";
import { getErrorMessage } from "../../base/error.ts";
import { isInMemory } from "../../base/io/is-in-memory.ts";
import { ignoreMissingFile } from "../../base/io/missing-file.ts";
import type { Logger } from "../log.ts";
import { getStatePaths } from "./identity.ts";
import { getMemoryDirectory } from "./memory-directory.ts";

export type WorkerStorage = "disk" | "memory";

/**
 * Moves the worker's state directory to disk or to memory. Managers with autolock keep the directory in memory, because
 * it holds unencrypted task specs and configs. The path does not change, because containers mount files from the
 * directory. A reboot empties the in-memory directory. This is harmless, because a reboot also stops all tasks.
 *
 * The worker must be stopped during the move. A failure is only logged, so that containers and DNS keep running. The
 * next start retries the move.
 */
export async function moveWorkerDirectory(stateDir: string, storage: WorkerStorage, log: Logger): Promise<void> {
  try {
    await move(stateDir, storage);
    if (storage === "disk" || isInMemory(getMemoryDirectory(stateDir, "worker"))) return;
    log.warn(
      "/run is not a tmpfs: task specs and configs stay unencrypted on this manager's disk, although autolock is enabled",
    );
  } catch (error) {
    const text = `failed to move the worker state to ${storage}: free up space there, then restart skeind`;
    log.error(text, { error: getErrorMessage(error) });
  }
}

/** Moves the directory. It is safe to call this again after an interrupted move. */
async function move(stateDir: string, storage: WorkerStorage): Promise<void> {
  const { worker, formerWorker: previous } = getStatePaths(stateDir);
  const memory = getMemoryDirectory(stateDir, "worker");
  const next = `${previous}.next`;
  // The previous move was interrupted before the new directory was in place.
  if ((await detectStorage(worker)) === undefined && (await detectStorage(previous)) !== undefined)
    await rename(previous, worker);
  const current = await detectStorage(worker);
  for (const path of [previous, next]) await rm(path, { recursive: true, force: true });
  if (current === storage || (current === undefined && storage === "disk")) {
    // Recreate the in-memory directory, which no longer exists after a reboot.
    if (storage === "memory") await mkdir(memory, { recursive: true, mode: 0o700 });
    return;
  }
  if (storage === "memory") {
    await rm(memory, { recursive: true, force: true });
    await copy(worker, memory);
    await symlink(memory, next);
  } else {
    await copy(memory, next);
  }
  if (current !== undefined) await rename(worker, previous);
  await rename(next, worker);
  await rm(previous, { recursive: true, force: true });
  if (storage === "disk") await rm(memory, { recursive: true, force: true });
}

async function detectStorage(path: string): Promise<WorkerStorage | undefined> {
  const found = await ignoreMissingFile(lstat(path));
  return found && (found.isSymbolicLink() ? "memory" : "disk");
}

/**
 * Copies a directory. File owners and modes are preserved, because containers rely on them. If the source does not
 * exist, creates an empty directory.
 */
async function copy(from: string, to: string): Promise<void> {
  // With an ID of -1, chown keeps the current owner.
  const { mode = 0o700, uid = -1, gid = -1 } = (await ignoreMissingFile(lstat(from))) ?? {};
  await mkdir(to, { recursive: true, mode });
  await chown(to, uid, gid);
  for (const entry of (await ignoreMissingFile(readdir(from, { withFileTypes: true }))) ?? []) {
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
