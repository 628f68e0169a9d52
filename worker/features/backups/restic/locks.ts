import { readFile } from "node:fs/promises";
import { hostname } from "node:os";
import type { Instant } from "../../../../base/clock.ts";
import { ResticError } from "./output.ts";
import type { Restic } from "./restic.ts";

interface Lock {
  readonly time: string;
  readonly hostname: string;
  readonly pid: number;
}

/** The age at which restic considers a lock stale. A running restic process refreshes its lock every five minutes. */
const staleLockAgeMs = 30 * 60_000;

/**
 * Removes the repository's locks if all of them are stale. Otherwise, describes the valid lock that expires last. A
 * recent lock from another host is always treated as valid. That host may still be running, even if it is unreachable
 * from the cluster, and a prune would then delete data that its backup refers to.
 */
export async function removeStaleLocks(restic: Restic, now: Instant, signal: AbortSignal): Promise<string | undefined> {
  const ids = (await restic.run({ args: ["list", "locks", "--no-lock"], signal })).match(/^[0-9a-f]{64}$/gm) ?? [];
  let isPidReused = false;
  const validLocks: Lock[] = [];
  for (const id of ids) {
    const lock = await readLock(restic, id, signal);
    if (lock === undefined || now - Date.parse(lock.time) > staleLockAgeMs) continue;
    const isLocal = lock.hostname === hostname();
    const commandLine = isLocal
      ? await readFile(`/proc/${lock.pid}/cmdline`, "utf8").catch(() => undefined)
      : undefined;
    if (!isLocal || /^[^\0]*restic[^\0/]*\0/.test(commandLine ?? "")) validLocks.push(lock);
    isPidReused ||= commandLine !== undefined;
  }
  const [newest] = validLocks.sort((left, right) => Date.parse(right.time) - Date.parse(left.time));
  if (newest !== undefined) return describeLock(newest);
  // Use --remove-all if a lock's PID now belongs to an unrelated process, which can happen after a reboot. Plain
  // `restic unlock` would send SIGHUP to that process and keep the lock.
  if (ids.length > 0) await restic.run({ args: ["unlock", ...(isPidReused ? ["--remove-all"] : [])], signal });
  return undefined;
}

function describeLock({ pid, hostname: host, time }: Lock): string {
  const format = (at: Instant): string => new Date(at).toISOString().replace(/\.\d+/, "");
  const lockedAt = Date.parse(time);
  return (
    `process ${pid} on ${host} has held the repository lock since ${format(lockedAt)}; if that process or host has failed, ` +
    `Skein removes the lock automatically at ${format(lockedAt + staleLockAgeMs)}; to continue sooner, make sure that ` +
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
