import { link, readdir, rename, rm, stat } from "node:fs/promises";
import { basename, join } from "node:path";
import type { Instant } from "../../base/clock.ts";
import { syncDirectory } from "../../base/io/durable-directory.ts";
import { ignoreMissingFile } from "../../base/io/missing-file.ts";
import { getStatePaths } from "./identity.ts";

/* The last manager has the only copy of the cluster's secrets, and Docker's documentation always leaves with --force. */

const prefix = "raft.left-";
const retentionMs = 7 * 24 * 3_600_000;

/** Moves the Raft log aside, under a name that a later leave does not reuse. Returns the new path. */
export async function keepLeftState(stateDir: string, now: Instant): Promise<string> {
  const path = join(stateDir, prefix + new Date(now).toISOString().replaceAll(":", ""));
  const { raft, identity } = getStatePaths(stateDir);
  // The log is unreadable without the keys in the identity file. A link needs no space on a full disk.
  await rm(join(raft, basename(identity)), { force: true });
  await link(identity, join(raft, basename(identity)));
  await syncDirectory(raft);
  await rename(raft, path);
  await syncDirectory(stateDir);
  return path;
}

export async function removeExpiredLeftStates(stateDir: string, now: Instant): Promise<void> {
  for (const name of (await ignoreMissingFile(readdir(stateDir))) ?? []) {
    const path = join(stateDir, name);
    if (name.startsWith(prefix) && now - (await stat(path)).ctimeMs >= retentionMs)
      await rm(path, { recursive: true, force: true });
  }
}
