// Compatibility: live nodes up to 0.3, which may have been upgraded directly from build 6b3cf54 or older.

import type { Machine } from "../facts.ts";

/** Returns the problem if a rollback would install a build that cannot read the manager's Raft snapshot. */
export function checkSnapshotIsReadable(facts: Machine["facts"]): string | false {
  return (
    facts.isPreviousLegacy &&
    facts.hasLargeSnapshot &&
    facts.previousBuild !== facts.build &&
    "the previous build cannot read this manager's Raft snapshot, which is larger than 256 KiB. Keep the installed build"
  );
}
