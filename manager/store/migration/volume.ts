import type { Instant } from "../../../base/clock.ts";
import type { Volume } from "../../../model/cluster/volume.ts";
import type { NodeId, ServiceId } from "../../../model/shared/id.ts";
import { createOldCopy, type ExistingState, type Replacement } from "../../../model/volume/copy-state.ts";
import type { RowMigration } from "./migration.ts";

/** Format 1 encoded the state of a volume copy in these fields. */
interface CopyFlags extends Omit<Replacement, "since"> {
  readonly isStale?: boolean;
  readonly isChosen?: boolean;
  readonly isDeleted?: boolean;
  readonly isUnconfirmed?: boolean;
  readonly supersededAt?: Instant;
  readonly expiresAt?: Instant;
  readonly fingerprint?: string;
  readonly keptFor?: ServiceId;
  readonly copiedAt?: Instant;
  readonly reservedBy?: string;
  readonly movedFrom?: NodeId;
  readonly lostSource?: string;
}

export const volumeMigration: RowMigration = {
  volume(row: Volume & CopyFlags): Volume {
    if (Object.hasOwn(row, "state")) return row;
    const { isStale, isChosen, isDeleted, isUnconfirmed, supersededAt: since, replacedBy, behind, ...others } = row;
    const { expiresAt, fingerprint = "", keptFor, copiedAt, reservedBy, movedFrom, lostSource, ...copy } = others;
    const getState = (): ExistingState => {
      const successor = replacedBy !== undefined && { replacedBy };
      if (since === undefined && isStale === true) return { kind: "abandoned", ...successor };
      if (since === undefined) return { kind: isUnconfirmed ? "unconfirmed" : isChosen ? "chosen" : "current" };
      const replacement = { since, ...successor, ...(behind && { behind }) };
      if (isStale !== true) return { kind: "outdated", ...replacement };
      const previous = createOldCopy({
        ...replacement,
        ...(expiresAt !== undefined && { expiry: { at: expiresAt, fingerprint } }),
        ...(keptFor !== undefined && { keptFor }),
        ...(copiedAt !== undefined && { completeAt: copiedAt }),
      });
      if (reservedBy === undefined) return previous;
      const source = {
        ...(movedFrom && { from: movedFrom }),
        ...(lostSource !== undefined && { lostHost: lostSource }),
      };
      return { kind: "reserved", by: reservedBy, ...source, previous };
    };
    return { ...copy, state: isDeleted === true ? { kind: "deleted", previous: getState() } : getState() };
  },
};
