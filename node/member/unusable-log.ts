import { copyFile, rename, rm, stat } from "node:fs/promises";
import { basename, join } from "node:path";
import type { Instant } from "../../base/clock.ts";
import { syncDirectory } from "../../base/io/durable-directory.ts";
import { ignoreMissingFile } from "../../base/io/missing-file.ts";
import type { DamagedError } from "../../raft/io/errors.ts";
import { getStatePaths } from "../state/identity.ts";

/*
 * A manager whose Raft log is outdated or corrupt has lost votes and acknowledgements, so it must not use its Raft ID
 * again. It stops, and rejoins like a newly promoted node. A promotion starts with a certificate that the leader must
 * commit, so the log stays in place until the other managers have proved that they have a quorum.
 */

/** Returns undefined if the error has another cause. */
export function describeUnusableLog(error: unknown): string | undefined {
  // Compare the stable codes instead of the classes, because a worker must not load raft-ts.
  const { code, file, offset } = (error ?? {}) as Partial<DamagedError>;
  if (code === "LOG_OUTDATED")
    return "its Raft log is older than what it has acknowledged, probably because its disk was restored from a snapshot";
  return code === "DAMAGED" ? `its Raft log is corrupt (${file}, byte ${offset})` : undefined;
}

export function formatRejoinMessage(cause: string): string {
  return (
    `This manager has stopped, because ${cause}. It rejoins automatically when the other managers have a quorum. ` +
    'If they cannot form one, run "skein swarm init --force-new-cluster" on one of them, or "skein swarm failover" on a ' +
    'manager without a vote. If there is no other manager, run "skein swarm leave --force" and restore a backup.'
  );
}

/** Moves the log aside, where it replaces any log from an earlier rejoin. Returns the new path. */
export async function setRaftLogAside(stateDir: string): Promise<string> {
  const { raft, oldRaft } = getStatePaths(stateDir);
  await rm(oldRaft, { recursive: true, force: true });
  await rename(raft, oldRaft);
  await syncDirectory(stateDir);
  return oldRaft;
}

/** A mistaken recovery is noticed within days, and a worker must not keep the cluster's secrets and keys forever. */
const workerLogRetentionMs = 7 * 24 * 3_600_000;

/** Returns true if it has deleted the log that was set aside. */
export async function removeExpiredLog(stateDir: string, now: Instant): Promise<boolean> {
  const { oldRaft } = getStatePaths(stateDir);
  const stats = await ignoreMissingFile(stat(oldRaft));
  if (stats === undefined || now - stats.ctimeMs < workerLogRetentionMs) return false;
  await rm(oldRaft, { recursive: true, force: true });
  return true;
}

/** The log is unreadable without the keys in the identity file, and a role change discards those keys. */
export async function storeIdentityWithLog(stateDir: string): Promise<void> {
  const { identity, raft } = getStatePaths(stateDir);
  await copyFile(identity, join(raft, basename(identity)));
}
