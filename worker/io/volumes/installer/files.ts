import { execFile } from "node:child_process";
import { lstat, mkdir, opendir, rename } from "node:fs/promises";
import { dirname } from "node:path";
import { promisify } from "node:util";
import { syncDirectory } from "../../../../base/io/durable-directory.ts";
import { ignoreMissingFile } from "../../../../base/io/missing-file.ts";

/* The installer's operations on directories that no running container mounts. */

/** Never overwrites files, because the kernel rejects the rename unless `to` is missing or empty. */
export async function renameDurably(from: string, to: string): Promise<void> {
  await rename(from, to);
  for (const path of [dirname(to), dirname(dirname(to)), dirname(from)]) await syncDirectory(path);
}

/** Leaves an empty directory at `from`. Does not move an empty directory, so it can be repeated. */
export async function moveFiles(from: string, to: string): Promise<void> {
  if (await hasFiles(from)) await renameDurably(from, to);
  await mkdir(from, { recursive: true });
}

/** Deletes the files in `directory`, and then copies those of `source` into it. */
export async function replaceFiles(directory: string, source: string | undefined, signal: AbortSignal): Promise<void> {
  // The commands must not outlive skeind, because skeind repeats them after a restart.
  const run = async (...command: readonly string[]): Promise<void> => {
    const child = promisify(execFile)("setpriv", ["--pdeathsig", "KILL", ...command], { signal });
    const closed = new Promise((resolve) => child.child.once("close", resolve));
    await child.finally(() => closed);
  };
  await mkdir(directory, { recursive: true });
  await run("find", directory, "-xdev", "-mindepth", "1", "-delete");
  if (source !== undefined) await run("cp", "--archive", "--no-target-directory", source, directory);
  await run("sync", "-f", directory);
}

export async function hasFiles(directory: string): Promise<boolean> {
  for await (const _ of (await ignoreMissingFile(opendir(directory))) ?? []) return true;
  return false;
}

export async function readInode(path: string): Promise<string | undefined> {
  return (await ignoreMissingFile(lstat(path, { bigint: true })))?.ino.toString();
}
