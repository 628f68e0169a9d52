import type { Instant } from "../../base/clock.ts";
import type { Volume } from "../cluster/volume.ts";
import type { NodeId, ServiceId } from "../shared/id.ts";
import type { Standby } from "./standby.ts";

/**
 * The stored state of a volume copy. It is independent of the copy's availability, which depends on its node (see
 * `getAvailability`). See docs/internals/volumes.md for the transitions.
 */
export type CopyState = ExistingState | { readonly kind: "deleted"; readonly previous: ExistingState };

export type ExistingState =
  | { readonly kind: "current" | "chosen" | "unconfirmed" }
  | { readonly kind: "abandoned"; readonly replacedBy?: string }
  | ({ readonly kind: "outdated" } & Replacement)
  | OldCopy
  | Reservation;

export interface Replacement {
  readonly since: Instant;
  /** The hostname of the node whose copy took the place of this copy. */
  readonly replacedBy?: string;
  /**
   * Set if the files have gone back in time. `dataAt` is the last refresh or decision of which the copy has a record, or
   * 0. `writtenAt` is set if the files were modified after the standby copy was captured.
   */
  readonly behind?: { readonly dataAt: Instant; readonly writtenAt?: Instant };
}

export interface OldCopy extends Replacement {
  readonly kind: "old";
  readonly why: "moved" | "failed-start" | "failed-move" | "replaced" | "leftover";
  /** Set by a move. The copy is deleted only if its files still have this fingerprint, and never after a failed start. */
  readonly expiry?: { readonly at: Instant; readonly fingerprint: string };
  /** After a failed start, the service whose task did not start. That task may have damaged the new copy. */
  readonly keptFor?: ServiceId;
  /** After a failed move, the time up to which the copy has all writes. */
  readonly completeAt?: Instant;
}

/** A reservation exists even before the volume does, and can outlive the service's record of the move. */
interface Reservation {
  readonly kind: "reserved";
  /** The ID of the move, or of the standby that a failover installs. */
  readonly by: string;
  /** The source of the move. */
  readonly from?: NodeId;
  /** The hostname of that source, if its data was deleted or abandoned during the reservation. */
  readonly lostHost?: string;
  /** The files that were on the node before. Without an earlier old copy, this is a `leftover`. */
  readonly previous: OldCopy;
}

/** An old copy's reason follows from what is known about the copy. */
export function createOldCopy(facts: Omit<OldCopy, "kind" | "why">): OldCopy {
  return { ...facts, kind: "old", why: getOldCopyReason(facts) };
}

function getOldCopyReason({ completeAt, keptFor, expiry, replacedBy }: Omit<OldCopy, "kind" | "why">): OldCopy["why"] {
  if (completeAt !== undefined) return "failed-move";
  if (keptFor !== undefined) return "failed-start";
  if (expiry !== undefined) return "moved";
  return replacedBy === undefined ? "leftover" : "replaced";
}

/** A deleted copy keeps the effects of its previous state. */
export function getExistingState({ state }: Volume): ExistingState {
  return state.kind === "deleted" ? state.previous : state;
}

/** Defined if no task may mount the copy. */
function getReplacement(copy: Volume): Replacement | undefined {
  const state = getExistingState(copy);
  return state.kind === "outdated" ? state : getOldCopy(copy);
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
  return copy?.state.kind === "deleted";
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
  return copy !== undefined && isOutdatedCopy(copy) && getRestoredTime(copy) !== undefined;
}

/** Returns the time to which an outdated or old copy has gone back. It is 0 if the copy has no record of any time. */
export function getRestoredTime(copy: Volume): Instant | undefined {
  return getReplacement(copy)?.behind?.dataAt;
}

/** Returns the last write to these restored copies, if a task has used them since, so that no other copy has it. */
export function getDivergenceTime(copies: readonly Volume[]): Instant | undefined {
  const times = copies.flatMap((copy) => getReplacement(copy)?.behind?.writtenAt ?? []);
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
  if (copy === undefined) return undefined;
  const state = getExistingState(copy);
  return (state.kind === "abandoned" ? state : getReplacement(copy))?.replacedBy;
}

/** Returns the time up to which a retired copy received its service's writes, at the latest. */
export function getRetirementTime(copy: Volume): Instant | undefined {
  if (servesTasks(copy)) return undefined;
  const restoredTime = getRestoredTime(copy);
  const retiredAt =
    restoredTime === undefined ? (getReplacement(copy)?.since ?? copy.decidedAt) : restoredTime || copy.meta.createdAt;
  return getOldCopy(copy)?.completeAt ?? retiredAt;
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
