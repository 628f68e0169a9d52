import { chown, copyFile, lstat, mkdir, readdir, rename, rm, symlink } from "node:fs/promises";
import { join } from "node:path";
import { getErrorMessage } from "../base/error.ts";
import { isInMemory } from "../base/io/is-in-memory.ts";
import { statePaths } from "./identity.ts";
import type { Logger } from "./log.ts";
import { memoryFolder } from "./memory-folder.ts";

export type WorkerPlace = "disk" | "memory";

/**
 * Brings the worker part's folder to the disk or into memory, where it is on locked managers: it has tasks' settings and configs in clear,
 * because containers use them. Its path stays, because containers have mounts from it. After a reboot the folder in memory is empty, but then
 * no task runs either. The worker part must not run meanwhile. What fails is logged: containers and their names matter more, and the next
 * start tries again.
 */
export async function placeWorkerFolder(stateDir: string, wanted: WorkerPlace, log: Logger): Promise<void> {
  try {
    await move(stateDir, wanted);
    if (wanted === "disk" || isInMemory(memoryFolder(stateDir, "worker"))) return;
    log.warn("/run is no tmpfs: what tasks use stays on this manager's disk in clear, though autolock is on");
  } catch (error) {
    const text = `what tasks use could not be moved to the ${wanted}: make space there, and restart skeind`;
    log.error(text, { error: getErrorMessage(error) });
  }
}

/** An interrupted move can be repeated. */
async function move(stateDir: string, wanted: WorkerPlace): Promise<void> {
  const { worker, formerWorker: former } = statePaths(stateDir);
  const memory = memoryFolder(stateDir, "worker");
  const next = `${former}.next`;
  // The last call was interrupted before the new folder was in its place.
  if ((await placeOf(worker)) === undefined && (await placeOf(former)) !== undefined) await rename(former, worker);
  const place = await placeOf(worker);
  for (const path of [former, next]) await rm(path, { recursive: true, force: true });
  if (place === wanted || (place === undefined && wanted === "disk")) {
    if (wanted === "memory") await mkdir(memory, { recursive: true, mode: 0o700 }); // It is gone after a reboot.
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

/** Copies a folder with the owners and modes of its files, which containers rely on. Without a source the copy is empty. */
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
