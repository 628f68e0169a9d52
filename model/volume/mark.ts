import type { Instant } from "../../base/clock.ts";
import { omit } from "../../base/collections.ts";
import type { View } from "../cluster/view.ts";
import { mayHoldLocalData, type Volume } from "../cluster/volume.ts";
import { isSame } from "../service/spec-equality.ts";

/**
 * The latest decision about a copy of a volume, as stored on the copy's node. The cluster state has the same
 * information, but loses it when it is restored from an older backup.
 */
export interface VolumeMark {
  /** See `Volume.decidedAt`. */
  readonly at: Instant;
  readonly isSuperseded?: boolean;
  readonly replacedBy?: string;
  readonly replaces?: readonly string[];
  /** Proves that a manager made this decision. The leader checks and removes it when it receives a report. */
  readonly signature?: string;
  /** Set by the leader if the signature is not valid. Such a mark never affects another node's copy. */
  readonly isUnverified?: boolean;
}

export interface MarkRequest {
  readonly name: string;
  readonly mark: VolumeMark;
}

export const maxReplacedStores = 8;

/** Checks the content of a mark file. One invalid mark would make the leader reject the node's whole report. */
export function isVolumeMark(value: unknown): value is VolumeMark {
  const fields = (value ?? {}) as Record<string, unknown>;
  const { at, isSuperseded = false, replacedBy = "", replaces = [], signature = "" } = fields;
  const isList = Array.isArray(replaces) && replaces.length <= maxReplacedStores;
  const hasNames = isList && [replacedBy, signature, ...replaces].every((name) => typeof name === "string");
  return typeof at === "number" && Number.isSafeInteger(at) && at > 0 && typeof isSuperseded === "boolean" && hasNames;
}

/** Returns the mark that the copy's node should store but has not reported yet. */
export function getMissingMark(copy: Volume): VolumeMark | undefined {
  const { decidedAt = copy.supersededAt, isStale, supersededAt, replacedBy, replaces, content } = copy;
  if (decidedAt === undefined || copy.reservedBy !== undefined || copy.isDeleted === true) return undefined;
  const isSuperseded = isStale === true || supersededAt !== undefined;
  if (content !== "data" && (content !== "mounted" || isSuperseded)) return undefined;
  const mark: VolumeMark = isSuperseded
    ? { at: decidedAt, isSuperseded, ...(replacedBy && { replacedBy }) }
    : { at: decidedAt, ...(replaces !== undefined && replaces.length > 0 && { replaces }) };
  return isSame(mark, copy.mark) ? undefined : mark;
}

/** Returns the time of the last decision about the copy. A decision from before the copy existed does not apply to it. */
export function getLastDecisionTime({ decidedAt, meta }: Volume): Instant {
  return decidedAt ?? meta.createdAt;
}

/** Returns the time for a decision about these copies. It is later than earlier decisions, even after a clock jump. */
export function getDecisionTime(copies: readonly Volume[], now: Instant): Instant {
  return copies.reduce((time, copy) => Math.max(time, getLastDecisionTime(copy) + 1), now);
}

/**
 * Records that the copy takes the place of the `replaced` copies, and of the copies that those copies had replaced.
 * A store that has a current copy again, such as another replica's copy, is left out.
 */
export function recordReplacement(view: View, copy: Volume, replaced: readonly Volume[], decidedAt: Instant): Volume {
  const isCurrent = (other: Volume): boolean => mayHoldLocalData(other) && !replaced.some(({ id }) => id === other.id);
  const keptIds = [copy, ...[...view.volumesNamed(copy.name)].filter(isCurrent)].map(({ storeId }) => storeId);
  const storeIds = [
    ...replaced.map(({ storeId }) => storeId),
    ...[copy, ...replaced].flatMap(({ replaces }) => replaces),
  ];
  const replaces = [...new Set(storeIds)].flatMap((id) => (id === undefined || keptIds.includes(id) ? [] : [id]));
  return {
    ...omit(copy, ["replaces"]),
    decidedAt,
    ...(replaces.length > 0 && { replaces: replaces.slice(0, maxReplacedStores) }),
  };
}

/** Returns the current copies that took this copy's place, even if the data has moved again since then. */
export function listReplacements(view: View, { id, name, storeId, replacedBy }: Volume): readonly Volume[] {
  if (replacedBy === undefined) return [];
  const current = [...view.volumesNamed(name)].filter((copy) => copy.id !== id && mayHoldLocalData(copy));
  const recorded = current.filter(({ replaces }) => storeId !== undefined && replaces?.includes(storeId));
  return recorded.length > 0 ? recorded : current.filter(({ hostname }) => hostname === replacedBy);
}

/**
 * Whether only a node's mark says that the copy was replaced, as happens after the cluster state is restored. Tasks
 * wait for such a copy until a user selects a copy, because the replacement may be lost or unknown to the cluster.
 */
export function isOutdatedCopy({ supersededAt, isStale }: Volume): boolean {
  return supersededAt !== undefined && isStale !== true;
}

export interface ReplacementChain {
  /** The copy itself and the later copies that were replaced in turn, oldest first. */
  readonly replaced: readonly Volume[];
  /** Absent if the node with the next copy has not reported that copy since the cluster state was restored. */
  readonly current?: Volume;
}

/** Follows an outdated copy to the current copy. The data may have moved several times since the state was backed up. */
export function traceReplacements(view: View, copy: Volume): ReplacementChain {
  // A record from the backup does not show whether the copy has been replaced since then.
  const isReported = ({ nodeId, isDeleted }: Volume): boolean => {
    const { isFromBackup, isOverdue } = view.volumeReport(nodeId) ?? {};
    return view.node(nodeId) !== undefined && isDeleted !== true && isFromBackup !== true && isOverdue !== true;
  };
  const candidates = [...view.volumesNamed(copy.name)].filter(
    (other) => other.hostname === copy.replacedBy && isReported(other),
  );
  // An old copy from the backup still has `isStale`, so only the time shows that it was used and replaced again.
  const isReplacedLater = ({ supersededAt, isStale, decidedAt = 0 }: Volume): boolean =>
    (supersededAt !== undefined || isStale === true) && decidedAt > (copy.decidedAt ?? 0);
  const next = candidates.find(isReplacedLater);
  if (next !== undefined) {
    const rest = traceReplacements(view, next);
    return { ...rest, replaced: [copy, ...rest.replaced] };
  }
  const current = candidates.find((other) => !isOutdatedCopy(other));
  return { replaced: [copy], ...(current && { current }) };
}
