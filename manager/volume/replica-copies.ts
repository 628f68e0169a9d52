import type { Instant } from "../../base/clock.ts";
import type { View } from "../../model/cluster/view.ts";
import { type Volume, volumeId } from "../../model/cluster/volume.ts";
import {
  getOldCopy,
  getReservation,
  getRetirementTime,
  getSuccessorHost,
  isDeletedCopy,
  isOutdatedCopy,
  mayHoldLocalData,
  servesTasks,
} from "../../model/volume/copy-state.ts";
import { getAvailability } from "./copies.ts";

/* Finds the copies that are versions of the same data. Replicas can keep unrelated copies under one volume name. */

/** Some volumes of one replica, and the node that has or had their current data. */
export interface ReplicaData {
  readonly names: readonly string[];
  readonly hostname: string;
}

/** An earlier version of a replica's volumes on one node. */
export interface SpareCopy {
  readonly copies: readonly [Volume, ...Volume[]];
  /** The copy has no writes from after this time. */
  readonly dataAt: Instant;
}

/** Returns the replica's earlier copies that a user could select now, newest first. */
export function findReplicaCopies(view: View, { names, hostname }: ReplicaData): readonly SpareCopy[] {
  const usable = names
    .flatMap((name) => listPredecessors(view, name, hostname))
    .filter((copy) => copy.content === "data" && getReservation(copy) === undefined)
    .filter((copy) => getAvailability(view, copy) === "available" && !isPartlyMoved(view, copy, names));
  return [...Map.groupBy(usable, ({ nodeId }) => nodeId).values()]
    .flatMap(([first, ...more]): SpareCopy[] =>
      first === undefined ? [] : [{ copies: [first, ...more], dataAt: getRetirementTime(first) ?? 0 }],
    )
    .sort((left, right) => right.dataAt - left.dataAt);
}

/** Returns the copies that the copy on `hostname` has replaced, directly or over several moves. */
export function listPredecessors(view: View, name: string, hostname: string): readonly Volume[] {
  return [...view.volumesNamed(name)]
    .filter((each) => !servesTasks(each))
    .filter((copy) => {
      const { successors, current } = findReplacements(view, copy);
      const inUse = current.filter((other) => servesTasks(other));
      if (inUse.length > 0) return inUse.every((other) => other.hostname === hostname);
      return [copy, ...successors].some((each) => getSuccessorHost(each) === hostname);
    });
}

/** Whether a failed move has left only some of these volumes on the copy's node. The volumes then do not match. */
function isPartlyMoved(view: View, copy: Volume, names: readonly string[]): boolean {
  return names.some(
    (name) => getOldCopy(view.volume(volumeId(copy.nodeId, name)))?.completeAt !== getOldCopy(copy)?.completeAt,
  );
}

interface Replacements {
  /** The copy that replaced the old copy, the copy that replaced that copy, and so on. All belong to one replica. */
  readonly successors: readonly Volume[];
  /** The copies that tasks follow in place of the old copy, even if the data has moved again since then. */
  readonly current: readonly Volume[];
  /** The old copy, and the successors that are known to have been replaced after it, oldest first. */
  readonly replaced: readonly Volume[];
  /** Whether the successor of the last replaced copy has been reported since the cluster state was restored. */
  readonly isConfirmed: boolean;
}

/** Follows a retired copy to the copies that took its place. */
export function findReplacements(
  view: View,
  old: Volume,
  copies: Iterable<Volume> = view.volumesNamed(old.name),
): Replacements {
  const others = [...copies].filter(({ id }) => id !== old.id);
  const listNext = (copy: Volume): readonly Volume[] =>
    others.filter(({ hostname }) => hostname === getSuccessorHost(copy));
  const successors = new Set(listNext(old));
  const replaced = [old];
  for (const copy of successors) {
    const lastReplaced = replaced.at(-1) ?? old;
    for (const next of listNext(copy)) successors.add(next);
    // An old copy from a state backup is still out of use, so only the time shows that it was used and replaced again.
    const isReplacedLater = !servesTasks(copy) && (copy.decidedAt ?? 0) > (lastReplaced.decidedAt ?? 0);
    if (isReplacedLater && isReported(view, copy) && listNext(lastReplaced).includes(copy)) replaced.push(copy);
  }
  // A copy in the chain may have been overwritten or removed, so a current copy also records the stores that it replaces.
  const storeId = getSuccessorHost(old) === undefined ? undefined : old.storeId;
  const recorded = others.filter(
    (copy) => mayHoldLocalData(copy) && storeId !== undefined && copy.replaces?.includes(storeId),
  );
  return {
    successors: [...successors],
    current: recorded.length > 0 ? recorded : listNext(old).filter(mayHoldLocalData),
    replaced,
    isConfirmed: listNext(replaced.at(-1) ?? old).some((copy) => isReported(view, copy) && !isOutdatedCopy(copy)),
  };
}

/** A record from a state backup does not show whether the copy has been replaced since then. */
function isReported(view: View, copy: Volume): boolean {
  const { isFromBackup, isOverdue } = view.volumeReport(copy.nodeId) ?? {};
  return view.node(copy.nodeId) !== undefined && !isDeletedCopy(copy) && isFromBackup !== true && isOverdue !== true;
}
