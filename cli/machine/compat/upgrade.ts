import { formatTimestamp } from "../backup.ts";
import type { Machine } from "../facts.ts";
import { runJob } from "../install.ts";
import type { Member } from "../members.ts";
import { scripts } from "../scripts.ts";
import type { Session } from "../session.ts";

/* Upgrades from build 6b3cf54 or older, and rollbacks to such a build. */

/** The backup API is usable only if every manager has it, because the leader creates backups, and the leader can change. */
export function findManagerWithoutBackupApi(managers: readonly Member[]): Member | undefined {
  return managers.find(({ facts }) => facts.isLegacy);
}

/** Archives the state directory of a manager whose version has no backup API. skeind is suspended during the copy. */
export async function copyStateDirectory(session: Session, { host, name }: Member): Promise<void> {
  const file = `state-${formatTimestamp(session)}.tar.gz`;
  session.log(
    `${name}: suspending skeind briefly to copy its state directory, because this version of skeind has no backup command`,
  );
  await runJob(host, scripts.copyState, [file]);
  session.log(`Saved the cluster state to /var/backups/skein/${file} on ${name}`);
}

/** Returns the problem if a rollback would install a build that cannot read the manager's Raft snapshot. */
export function checkSnapshotIsReadable(facts: Machine["facts"]): string | false {
  return (
    facts.isPreviousLegacy &&
    facts.hasLargeSnapshot &&
    facts.previousBuild !== facts.build &&
    "the previous build cannot read this manager's Raft snapshot, which is larger than 256 KiB. Keep the installed build"
  );
}
