import { existsSync } from "node:fs";
import { link, mkdir, readdir, readFile, rename, rm, stat } from "node:fs/promises";
import { join } from "node:path";
import type { Instant } from "../../base/clock.ts";
import { getErrorMessage } from "../../base/error.ts";
import { createDurableDirectory, syncDirectory } from "../../base/io/durable-directory.ts";
import { ignoreMissingFile } from "../../base/io/missing-file.ts";
import { replaceFile } from "../../base/io/replace-file.ts";
import type { KeptState } from "../../manager/api/backend.ts";
import { getStatePaths, hasRaftLog, type RaftIdentity } from "./identity.ts";

/*
 * A manager keeps the Raft files that it had before its first start with this version, for `machine upgrade --rollback`.
 * They stay encrypted, and are inside the Raft directory, so they go when the manager is demoted or leaves.
 *
 * The file `format` shows that this version has opened the directory. It contains 1 until a leader has migrated the
 * cluster. cli/machine/scripts.ts uses these names, and records its next step in the file `rollback`, which a start
 * makes outdated.
 */

const retentionMs = 14 * 24 * 3_600_000;

function getPaths(stateDir: string): { readonly raft: string; readonly kept: string; readonly format: string } {
  const { raft } = getStatePaths(stateDir);
  return { raft, kept: join(raft, "before-upgrade"), format: join(raft, "format") };
}

/** Call before Raft opens the directory. Raft never appends to the files of an earlier run, so links are enough. */
export async function keepStateOfPreviousVersion(stateDir: string): Promise<void> {
  const { raft, kept, format } = getPaths(stateDir);
  await rm(join(raft, "rollback"), { force: true });
  if (existsSync(format) || !(await hasRaftLog(stateDir))) return;
  const part = `${kept}.part`;
  try {
    for (const path of [kept, part]) await rm(path, { recursive: true, force: true });
    for (const directory of [".", "snapshots"]) {
      await mkdir(join(part, directory), { mode: 0o700, recursive: true });
      for (const name of (await ignoreMissingFile(readdir(join(raft, directory)))) ?? [])
        if (/\.(seg|snap)$/.test(name)) await link(join(raft, directory, name), join(part, directory, name));
      await syncDirectory(join(part, directory));
    }
    await rename(part, kept);
    await syncDirectory(raft);
    await replaceFile(format, "1\n");
  } catch (error) {
    throw new Error(`failed to keep the cluster state for a rollback in ${kept}: ${getErrorMessage(error)}`, {
      cause: error,
    });
  }
}

export async function recordStateFormat(stateDir: string, value: number): Promise<void> {
  const { raft, format } = getPaths(stateDir);
  if (Number((await ignoreMissingFile(readFile(format, "utf8"))) ?? 0) >= value) return;
  await createDurableDirectory(raft);
  await replaceFile(format, `${value}\n`);
}

/** Returns undefined if the manager has no kept state. */
export async function readKeptState(
  stateDir: string,
  { key, olderKeys = [] }: RaftIdentity,
): Promise<KeptState | undefined> {
  const { kept } = getPaths(stateDir);
  const stats = await ignoreMissingFile(stat(kept));
  if (stats === undefined) return undefined;
  // Imported lazily, so that workers do not load Raft and the store.
  const { loadKeptState } = await import("../../manager/io/read-kept-state.ts");
  const files = {
    directory: kept,
    encryptionKey: Buffer.from(key, "base64"),
    olderKeys: olderKeys.map((older) => Buffer.from(older, "base64")),
  };
  return await loadKeptState(files, stats.mtimeMs);
}

/** The kept state contains secrets that users may have removed since. Returns true if it has been deleted. */
export async function removeExpiredKeptState(stateDir: string, now: Instant): Promise<boolean> {
  const stats = await ignoreMissingFile(stat(getPaths(stateDir).kept));
  if (stats === undefined || now - stats.mtimeMs < retentionMs) return false;
  await removeKeptState(stateDir);
  return true;
}

export async function removeKeptState(stateDir: string): Promise<void> {
  const { kept } = getPaths(stateDir);
  // A rollback must not find a part of the files.
  await ignoreMissingFile(rename(kept, `${kept}.part`));
  await rm(`${kept}.part`, { recursive: true, force: true });
}
