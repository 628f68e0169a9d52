import type { Instant } from "../../base/clock.ts";
import { omit } from "../../base/collections.ts";
import type { Volume } from "../cluster/volume.ts";
import { isSame } from "../service/spec-equality.ts";
import { getOldCopy, getReservation, getSuccessorHost, isDeletedCopy, servesTasks } from "./copy-state.ts";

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
  /** Set by the leader if the signature is valid only until `swarm resume`. The mark is then signed again. */
  readonly isProvisional?: boolean;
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
  const { decidedAt = getOldCopy(copy)?.since, replaces, content } = copy;
  if (decidedAt === undefined || getReservation(copy) !== undefined || isDeletedCopy(copy)) return undefined;
  const isSuperseded = !servesTasks(copy);
  const replacedBy = getSuccessorHost(copy);
  if (content !== "data" && (content !== "mounted" || isSuperseded)) return undefined;
  const mark: VolumeMark = isSuperseded
    ? { at: decidedAt, isSuperseded, ...(replacedBy && { replacedBy }) }
    : { at: decidedAt, ...(replaces !== undefined && replaces.length > 0 && { replaces }) };
  return isSame(mark, copy.mark && omit(copy.mark, ["isProvisional"])) ? undefined : mark;
}

/** Returns the time of the last decision about the copy. A decision from before the copy existed does not apply to it. */
export function getLastDecisionTime({ decidedAt, meta }: Volume): Instant {
  return decidedAt ?? meta.createdAt;
}

/** Returns the time for a decision about these copies. It is later than earlier decisions, even after a clock jump. */
export function getDecisionTime(copies: readonly Volume[], now: Instant): Instant {
  return copies.reduce((time, copy) => Math.max(time, getLastDecisionTime(copy) + 1), now);
}
