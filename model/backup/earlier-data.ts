import type { Instant } from "../../base/clock.ts";
import type { BackupPart, StoredBackup } from "./stored-backup.ts";

/*
 * A service can start again on empty volumes, for example in a rebuilt cluster whose data is not restored yet. Its
 * automatic backups are then the newest, although they lack the data that the user probably wants back.
 */

/** Followed by the time at which the volume's data began, unless a restore or a move has filled the volume. */
const dataSincePrefix = "data-since=";
/** Data that has been in use for this long is what the user wants to keep. */
const doubtMs = 14 * 86_400_000;

export function formatDataSince(time: Instant | undefined): readonly string[] {
  return time === undefined ? [] : [`${dataSincePrefix}${new Date(time).toISOString()}`];
}

function readDataSince({ snapshot }: BackupPart): Instant | undefined {
  const tag = snapshot.tags.find((each) => each.startsWith(dataSincePrefix));
  return tag === undefined ? undefined : Date.parse(tag.slice(dataSincePrefix.length));
}

/**
 * Returns the last backup from before the data in `newest` began, unless time or a manual backup has confirmed that
 * data. `backups` are sorted newest first.
 */
export function findBackupOfEarlierData(
  backups: readonly StoredBackup[],
  newest: StoredBackup,
  now: Instant,
): StoredBackup | undefined {
  const older = backups.filter(({ slot, time, isSuspect }) => slot === newest.slot && time < newest.time && !isSuspect);
  for (const part of newest.parts) {
    const since = readDataSince(part);
    if (since === undefined || now - since > doubtMs) continue;
    // A dump has no path, and may contain any volume's data.
    const findPart = ({ parts }: StoredBackup): BackupPart | undefined =>
      parts.find(({ path }) => path === undefined || part.path === undefined || path === part.path);
    const earlier = older.find((backup) => {
      const other = findPart(backup);
      return other !== undefined && (backup.time < since || readDataSince(other) === undefined);
    });
    if (earlier !== undefined && earlier.time < since) return earlier;
  }
  return undefined;
}
