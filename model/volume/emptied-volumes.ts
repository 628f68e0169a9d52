import type { Instant } from "../../base/clock.ts";
import { lastCopyRetentionMs, type Standby } from "./standby.ts";

/*
 * A wiped data volume looks the same as a spool whose last job is done. Refreshes and moves therefore continue when one
 * of several volumes becomes empty, but the standby copy that has the volume's files is kept.
 */

/** Whether the files at this container path, such as sockets, last only as long as a process. */
export function isRuntimeDirectory(path: string): boolean {
  return /^(\/var)?\/run(\/|$)|^\/tmp\/?$/.test(path);
}

/** Returns the volumes whose files in the standby copy must be kept if the source's volume becomes empty. */
export function listProtectedVolumes(
  { filledVolumes = [], emptyAt = {}, restoredAt }: Standby,
  mounts: readonly { readonly name: string; readonly path: string }[],
  now: Instant,
): readonly string[] {
  // A restore keeps the data that it replaces.
  if (restoredAt !== undefined) return [];
  const isSpool = (name: string): boolean =>
    Object.hasOwn(emptyAt, name) && now - (emptyAt[name] ?? 0) < lastCopyRetentionMs;
  return mounts
    .filter(({ name, path }) => filledVolumes.includes(name) && !isRuntimeDirectory(path) && !isSpool(name))
    .map(({ name }) => name);
}
