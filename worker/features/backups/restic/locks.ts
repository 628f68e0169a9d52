import { readFile } from "node:fs/promises";
import { hostname } from "node:os";
import type { Instant } from "../../../../base/clock.ts";
import { type JobPoll, staleLockAgeMs } from "../../../../model/backup/job.ts";
import { ResticError } from "./output.ts";
import type { Restic } from "./restic.ts";

interface Lock {
  readonly time: string;
  readonly hostname: string;
  readonly pid: number;
}

/** A node can be removed while it is only disconnected, so its lock must also have missed two refreshes. */
const removedHostLockAgeMs = 10 * 60_000;

/** The leader's evidence that the owner of a lock has failed. */
export type FailedHosts = Pick<JobPoll, "removedHosts" | "expiredLeases">;

export interface LockContext extends FailedHosts {
  readonly now: Instant;
  readonly signal: AbortSignal;
}

/**
 * Removes the repository's locks if all of them are stale. Otherwise, removes only the locks of this host's ended
 * processes, and describes the valid lock that expires last. A recent lock from another host is treated as valid. That
 * host may still be running, even if it is unreachable from the cluster, and a prune would then delete data that its
 * backup refers to.
 */
export async function removeStaleLocks(
  restic: Restic,
  { now, removedHosts = [], expiredLeases = [], signal }: LockContext,
): Promise<string | undefined> {
  const getExpiry = (lock: Lock): Instant =>
    Date.parse(lock.time) + (removedHosts.includes(lock.hostname) ? removedHostLockAgeMs : staleLockAgeMs);
  const ids = (await restic.run({ args: ["list", "locks", "--no-lock"], signal })).match(/^[0-9a-f]{64}$/gm) ?? [];
  let needsForce = false;
  const ownLocks = { hasEnded: false, hasReusedPid: false };
  const validLocks: Lock[] = [];
  for (const id of ids) {
    const lock = await readLock(restic, id, signal);
    if (lock === undefined || now - Date.parse(lock.time) > staleLockAgeMs) continue;
    const isLocal = lock.hostname === hostname();
    const commandLine = isLocal
      ? await readFile(`/proc/${lock.pid}/cmdline`, "utf8").catch(() => undefined)
      : undefined;
    const hasEnded = expiredLeases.some(
      (lease) => lease.hostname === lock.hostname && Date.parse(lock.time) <= lease.endedAt,
    );
    const isValid = isLocal ? /^[^\0]*restic[^\0/]*\0/.test(commandLine ?? "") : !hasEnded && now <= getExpiry(lock);
    if (isValid) validLocks.push(lock);
    else if (isLocal) ownLocks[commandLine === undefined ? "hasEnded" : "hasReusedPid"] = true;
    needsForce ||= !isLocal || commandLine !== undefined;
  }
  const [newest] = validLocks.sort((left, right) => getExpiry(right) - getExpiry(left));
  if (newest !== undefined) {
    // Two hosts would otherwise each keep their own stale lock because of the other's.
    if (ownLocks.hasEnded && !ownLocks.hasReusedPid) await restic.run({ args: ["unlock"], signal });
    return describeLock(newest, getExpiry(newest));
  }
  // Plain `restic unlock` keeps a recent lock of another host. It also keeps a lock whose PID now belongs to an unrelated
  // process, which can happen after a reboot, and sends SIGHUP to that process.
  if (ids.length > 0) await restic.run({ args: ["unlock", ...(needsForce ? ["--remove-all"] : [])], signal });
  return undefined;
}

function describeLock({ pid, hostname: host, time }: Lock, expiresAt: Instant): string {
  const format = (at: Instant): string => new Date(at).toISOString().replace(/\.\d+/, "");
  const lockedAt = Date.parse(time);
  return (
    `process ${pid} on ${host} has held the repository lock since ${format(lockedAt)}; if that process or host has failed, ` +
    `Skein removes the lock automatically by ${format(expiresAt)}; to continue sooner, make sure that ` +
    `the process has ended or ${host} is powered off, and run "restic unlock --remove-all" (see "skein backup password --help")`
  );
}

async function readLock(restic: Restic, id: string, signal: AbortSignal): Promise<Lock | undefined> {
  try {
    const mayBeDeleted = (file: string): boolean => file.startsWith("lock/");
    const text = await restic.run({ args: ["cat", "lock", id, "--no-lock"], mayBeDeleted, signal });
    return JSON.parse(text.slice(text.indexOf("{"))) as Lock;
  } catch (error) {
    if (error instanceof ResticError) return undefined; // The lock was released in the meantime.
    throw error;
  }
}
