import type { Instant } from "../../base/clock.ts";
import type { NodeId, ServiceId } from "../../base/id.ts";
import type { Volume } from "../cluster/volume.ts";
import type { Standby } from "./standby.ts";

/*
 * Derives the state of a volume copy from its stored fields. Only this module and manager/volume/transitions.ts use
 * those fields. See docs/internals/volumes.md for the states.
 */

export type CopyState = ExistingState | { readonly kind: "deleted"; readonly previous: ExistingState };

type ExistingState =
  | { readonly kind: "current" | "chosen" | "unconfirmed" }
  | { readonly kind: "abandoned"; readonly since: Instant | undefined; readonly replacedBy: string | undefined }
  | ({ readonly kind: "outdated" } & Replacement)
  | OldCopy
  | Reservation;

interface Replacement {
  readonly since: Instant;
  /** The hostname of the node whose copy took the place of this copy. */
  readonly replacedBy: string | undefined;
}

export interface OldCopy extends Replacement {
  readonly kind: "old";
  readonly why: "moved" | "failed-start" | "failed-move" | "replaced" | "leftover";
  /** Set by a move. The copy is deleted only if its files still have this fingerprint, and never after a failed start. */
  readonly expiry: { readonly at: Instant; readonly fingerprint: string } | undefined;
  /** After a failed start, the service whose task did not start. */
  readonly keptFor: ServiceId | undefined;
  /** After a failed move, the time up to which the copy has all writes. */
  readonly completeAt: Instant | undefined;
}

interface Reservation {
  readonly kind: "reserved";
  /** The ID of the move, or of the standby that a failover installs. */
  readonly by: string;
  /** The source of the move. Version 0.1 did not store it. */
  readonly from: NodeId | undefined;
  /** The hostname of that source, if its data was deleted or abandoned during the reservation. */
  readonly lostHost: string | undefined;
  /** The files that were on the node before. Without an earlier old copy, this is a `leftover`. */
  readonly previous: OldCopy;
}

const plainStates = {
  current: { kind: "current" },
  chosen: { kind: "chosen" },
  unconfirmed: { kind: "unconfirmed" },
} as const;

/** The state is independent of the copy's availability, which depends on its node (see `getAvailability`). */
export function getCopyState(copy: Volume): CopyState {
  const state = getExistingState(copy);
  return copy.isDeleted === true ? { kind: "deleted", previous: state } : state;
}

function getExistingState(copy: Volume): ExistingState {
  const { supersededAt: since, replacedBy, reservedBy, expiresAt, fingerprint = "", keptFor } = copy;
  if (since === undefined) {
    if (copy.isStale === true) return { kind: "abandoned", since: copy.decidedAt, replacedBy };
    if (copy.isUnconfirmed === true) return plainStates.unconfirmed;
    return copy.isChosen === true ? plainStates.chosen : plainStates.current;
  }
  if (copy.isStale !== true) return { kind: "outdated", since, replacedBy };
  const expiry = expiresAt === undefined ? undefined : { at: expiresAt, fingerprint };
  const why = getOldCopyReason(copy);
  const old: OldCopy = { kind: "old", why, since, replacedBy, expiry, keptFor, completeAt: copy.copiedAt };
  if (reservedBy === undefined) return old;
  return { kind: "reserved", by: reservedBy, from: copy.movedFrom, lostHost: copy.lostSource, previous: old };
}

function getOldCopyReason({ copiedAt, keptFor, expiresAt, replacedBy }: Volume): OldCopy["why"] {
  if (copiedAt !== undefined) return "failed-move";
  if (keptFor !== undefined) return "failed-start";
  if (expiresAt !== undefined) return "moved";
  return replacedBy === undefined ? "leftover" : "replaced";
}

/** The state of a standby copy. Like `CopyState`, it is independent of the availability of the copy's node. */
export type StandbyState = "incomplete" | "standby" | "retired" | "installing" | "missing" | "discarded";

export function getStandbyState({ to, capturedAt, retiredAt, isMissing, isInstalling }: Standby): StandbyState {
  if (isInstalling === true) return "installing";
  if (to === undefined || capturedAt === undefined) return retiredAt === undefined ? "incomplete" : "discarded";
  if (isMissing === true) return "missing";
  return retiredAt === undefined ? "standby" : "retired";
}

/** The effect of each state on placement. A deleted copy keeps the effect of its previous state, so its tasks wait. */
const placementRules: Readonly<Record<ExistingState["kind"], { attractsTasks: boolean; mayBeMounted: boolean }>> = {
  current: { attractsTasks: true, mayBeMounted: true },
  chosen: { attractsTasks: true, mayBeMounted: true },
  unconfirmed: { attractsTasks: true, mayBeMounted: true },
  outdated: { attractsTasks: true, mayBeMounted: false },
  abandoned: { attractsTasks: false, mayBeMounted: true },
  old: { attractsTasks: false, mayBeMounted: false },
  reserved: { attractsTasks: false, mayBeMounted: false },
};

/** Whether tasks follow this copy or wait for it. Nothing speaks against a copy without a record. */
export function attractsTasks(copy: Volume | undefined): boolean {
  return copy === undefined || placementRules[getExistingState(copy).kind].attractsTasks;
}

/** If false, the copy's node is excluded for every task that mounts a volume of this name. */
export function mayBeMounted(copy: Volume | undefined): boolean {
  return copy === undefined || placementRules[getExistingState(copy).kind].mayBeMounted;
}

/** Whether tasks follow this copy and may mount it. False once a user or an operation has decided against the copy. */
export function servesTasks(copy: Volume): boolean {
  return attractsTasks(copy) && mayBeMounted(copy);
}

export function isChosenCopy(copy: Volume): boolean {
  return getExistingState(copy).kind === "chosen";
}

/** Whether the copy was chosen with --empty. Such a volume may not exist until a task creates it. */
export function isChosenEmpty(copy: Volume): boolean {
  return copy.content === "empty" && isChosenCopy(copy);
}

export function isDeletedCopy(copy: Volume | undefined): boolean {
  return copy?.isDeleted === true;
}

/**
 * Whether the copy has gone back in time, or only a node's mark says that it was replaced, as happens after the cluster
 * state is restored. Tasks wait until a user selects a copy, because the newer copy may be lost or unwanted.
 */
export function isOutdatedCopy(copy: Volume): boolean {
  return getExistingState(copy).kind === "outdated";
}

/** Whether the copy is outdated because it has gone back in time, for example with a snapshot of its node. */
export function isBehindCopy(copy: Volume | undefined): boolean {
  return copy?.behind !== undefined && isOutdatedCopy(copy);
}

/** Returns the time to which an outdated or old copy has gone back. It is 0 if the copy has no record of any time. */
export function getRestoredTime(copy: Volume): Instant | undefined {
  return mayBeMounted(copy) ? undefined : copy.behind?.dataAt;
}

/** Returns the last write to these restored copies, if a task has used them since, so that no other copy has it. */
export function getDivergenceTime(copies: readonly Volume[]): Instant | undefined {
  const times = copies.flatMap((copy) => (mayBeMounted(copy) ? [] : (copy.behind?.writtenAt ?? [])));
  return times.length === 0 ? undefined : Math.max(...times);
}

export function getReservation(copy: Volume | undefined): Reservation | undefined {
  const state = copy && getExistingState(copy);
  return state?.kind === "reserved" ? state : undefined;
}

/** Also returns the old copy that a reservation is about to replace. */
export function getOldCopy(copy: Volume | undefined): OldCopy | undefined {
  const state = copy && getExistingState(copy);
  return state?.kind === "reserved" ? state.previous : state?.kind === "old" ? state : undefined;
}

/** Returns the hostname of the node whose copy took the place of this copy. */
export function getSuccessorHost(copy: Volume | undefined): string | undefined {
  return copy?.replacedBy;
}

/** Returns the time up to which a retired copy received its service's writes, at the latest. */
export function getRetirementTime(copy: Volume): Instant | undefined {
  if (servesTasks(copy)) return undefined;
  const restoredTime = getRestoredTime(copy);
  if (restoredTime !== undefined) return copy.copiedAt ?? (restoredTime || copy.meta.createdAt);
  return copy.copiedAt ?? copy.supersededAt ?? copy.decidedAt;
}

/** Returns whether this copy of the volume may contain node-local data, and tasks follow it. */
export function mayHoldLocalData(copy: Volume): boolean {
  return attractsTasks(copy) && (copy.content === "data" || copy.content === "mounted" || isChosenCopy(copy));
}

/** Whether a failover or a restore has replaced this copy. It may have writes that no other copy has. */
export function isPermanentOldCopy(copy: Volume): boolean {
  const old = getOldCopy(copy);
  const hasFiles = (copy.content === "data" || copy.content === "mounted") && !isDeletedCopy(copy);
  return old?.replacedBy !== undefined && old.expiry === undefined && hasFiles;
}
