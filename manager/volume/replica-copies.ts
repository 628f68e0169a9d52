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
  isRetiredCopy,
  mayHoldLocalData,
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
function listPredecessors(view: View, name: string, hostname: string): readonly Volume[] {
  const copies = [...view.volumesNamed(name)];
  // The chain ends at any other copy that is in use, because that copy belongs to another replica.
  const chain = copies.filter(isRetiredCopy);
  return chain.filter((copy) => {
    // A move may have overwritten a copy in the chain, or that copy may have expired.
    const recorded = listReplacements(view, copy).filter((other) => !isRetiredCopy(other));
    if (recorded.length > 0) return recorded.every((other) => other.hostname === hostname);
    return [copy, ...listSuccessors(chain, copy)].some((each) => getSuccessorHost(each) === hostname);
  });
}

/** Whether a failed move has left only some of these volumes on the copy's node. The volumes then do not match. */
function isPartlyMoved(view: View, copy: Volume, names: readonly string[]): boolean {
  return names.some(
    (name) => getOldCopy(view.volume(volumeId(copy.nodeId, name)))?.completeAt !== getOldCopy(copy)?.completeAt,
  );
}

/** Returns the current copies that took this copy's place, even if the data has moved again since then. */
export function listReplacements(view: View, old: Volume): readonly Volume[] {
  const { id, name, storeId } = old;
  const successor = getSuccessorHost(old);
  if (successor === undefined) return [];
  const current = [...view.volumesNamed(name)].filter((copy) => copy.id !== id && mayHoldLocalData(copy));
  const recorded = current.filter(({ replaces }) => storeId !== undefined && replaces?.includes(storeId));
  return recorded.length > 0 ? recorded : current.filter(({ hostname }) => hostname === successor);
}

/** Returns the copy that replaced `old`, the copy that replaced that copy, and so on. All belong to the same replica. */
export function listSuccessors(copies: readonly Volume[], old: Volume): readonly Volume[] {
  const others = copies.filter((copy) => copy !== old);
  const [next, rest] = [
    others.filter(({ hostname }) => hostname === getSuccessorHost(old)),
    others.filter(({ hostname }) => hostname !== getSuccessorHost(old)),
  ];
  return [...new Set(next.flatMap((copy) => [copy, ...listSuccessors(rest, copy)]))];
}

interface ReplacementChain {
  /** The copy itself and the later copies that were replaced in turn, oldest first. */
  readonly replaced: readonly Volume[];
  /** Absent if the node with the next copy has not reported that copy since the cluster state was restored. */
  readonly current?: Volume;
}

/** Follows an outdated copy to the current copy. The data may have moved several times since the state was backed up. */
export function traceReplacements(view: View, copy: Volume): ReplacementChain {
  // A record from the backup does not show whether the copy has been replaced since then.
  const isReported = (other: Volume): boolean => {
    const { isFromBackup, isOverdue } = view.volumeReport(other.nodeId) ?? {};
    return (
      view.node(other.nodeId) !== undefined && !isDeletedCopy(other) && isFromBackup !== true && isOverdue !== true
    );
  };
  const candidates = [...view.volumesNamed(copy.name)].filter(
    (other) => other.hostname === getSuccessorHost(copy) && isReported(other),
  );
  // An old copy from the backup is still out of use, so only the time shows that it was used and replaced again.
  const isReplacedLater = (other: Volume): boolean =>
    isRetiredCopy(other) && (other.decidedAt ?? 0) > (copy.decidedAt ?? 0);
  const next = candidates.find(isReplacedLater);
  if (next !== undefined) {
    const rest = traceReplacements(view, next);
    return { ...rest, replaced: [copy, ...rest.replaced] };
  }
  const current = candidates.find((other) => !isOutdatedCopy(other));
  return { replaced: [copy], ...(current && { current }) };
}
