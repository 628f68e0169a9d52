import { assert } from "../../base/assert.ts";
import type { Instant } from "../../base/clock.ts";
import { omit } from "../../base/collections.ts";
import type { View } from "../../model/cluster/view.ts";
import type { FormerMount, ReportedVolume, Volume } from "../../model/cluster/volume.ts";
import { isSame } from "../../model/service/spec-equality.ts";
import type { NodeId, ServiceId } from "../../model/shared/id.ts";
import {
  attractsTasks,
  type CopyState,
  createOldCopy,
  type ExistingState,
  getExistingState,
  isDeletedCopy,
  isPermanentOldCopy,
  mayHoldLocalData,
  type OldCopy,
  type Replacement,
  servesTasks,
} from "../../model/volume/copy-state.ts";
import { getDecisionTime, maxReplacedStores, type VolumeMark } from "../../model/volume/mark.ts";

/* The only module that writes volume rows. See docs/internals/volumes.md for the transitions. */

/** The part of a draft that a transition needs. */
interface CopyStore extends View {
  put(table: "volume", row: Volume): void;
  drop(table: "volume", id: string): void;
}

/** Makes a copy current in place of the `replaced` copies. */
interface Selection {
  readonly replaced: readonly Volume[];
  readonly decidedAt: Instant;
}

export type CopyEvent = NodeEvent | DecisionEvent | MoveEvent | ServiceEvent;

type ServiceEvent =
  /** A user has removed the service that mounted the copy. */
  | { readonly kind: "unmount"; readonly former: FormerMount }
  /** A new service has taken the place of that service. */
  | { readonly kind: "settle" };

type NodeEvent =
  /** Stores a new record, or deletes a record. */
  | { readonly kind: "record" | "drop" }
  /** `isRefilled` is true if a user has put files into a deleted volume. */
  | { readonly kind: "report"; readonly volume: ReportedVolume; readonly isRefilled?: boolean }
  /** The volume is gone while a service needs the data. `isBeingReplaced` is true if a failover may have removed it. */
  | { readonly kind: "delete"; readonly isBeingReplaced?: boolean }
  /** An empty disk has taken the place of the volume's disk. */
  | { readonly kind: "blank-disk" }
  | { readonly kind: "mark"; readonly mark: VolumeMark }
  /** `swarm resume` has ended the validity of the mark's signature. */
  | { readonly kind: "expire-mark" }
  /** The files have gone back to `dataAt`, and a newer copy exists. */
  | {
      readonly kind: "fall-behind";
      readonly behind: NonNullable<Replacement["behind"]>;
      readonly decidedAt: Instant;
      readonly now: Instant;
    }
  /** A task may have written to the empty volume. */
  | { readonly kind: "mount" }
  | { readonly kind: "run"; readonly now: Instant }
  /** `previous` is the copy's record under the host's previous node ID. */
  | { readonly kind: "rejoin"; readonly previous: Volume };

type DecisionEvent =
  | ({ readonly kind: "choose"; readonly isRunning: boolean } & Selection)
  | { readonly kind: "abandon"; readonly decidedAt: Instant; readonly successor?: string }
  /** A move, a restore or a failover has written the data. `fresh` is a new record for the same volume. */
  | ({ readonly kind: "install"; readonly fresh: Volume } & Selection)
  | { readonly kind: "replace"; readonly decidedAt: Instant; readonly successor: string; readonly now: Instant }
  /** The node has undone a failed switch in place, which may have created the volume again. */
  | { readonly kind: "revert"; readonly decidedAt: Instant }
  /** The node could not undo a switch in place, so the replica's data is still in another volume. */
  | { readonly kind: "fail-revert" };

type MoveEvent =
  | { readonly kind: "reserve"; readonly by: string; readonly from: NodeId | undefined; readonly now: Instant }
  | { readonly kind: "set-expiry"; readonly at: Instant; readonly fingerprint: string }
  | { readonly kind: "fail-start"; readonly serviceId: ServiceId }
  | { readonly kind: "lose-source"; readonly hostname: string }
  /** The reservation has ended without touching the volume. */
  | { readonly kind: "release" }
  /** The node has not deleted the copy, because its files have changed, or because the data on `lostHost` is lost. */
  | { readonly kind: "keep"; readonly lostHost: string | undefined; readonly stoppedAt: Instant | undefined }
  /** A failed failover could not take its files back. */
  | { readonly kind: "keep-installed" };

const followed = ["current", "chosen", "unconfirmed", "outdated"] as const;
const excluded = ["outdated", "old", "reserved"] as const;

/**
 * The states in which each event may occur. A deleted copy counts as its previous state. Reports and the decisions of
 * users can meet any state.
 */
const legalStates: Readonly<Record<CopyEvent["kind"], readonly CopyState["kind"][] | "any">> = {
  record: "any",
  drop: "any",
  report: "any",
  "expire-mark": "any",
  mark: "any",
  rejoin: "any",
  abandon: "any",
  install: "any",
  replace: "any",
  unmount: "any",
  settle: "any",
  delete: followed,
  "blank-disk": followed,
  "fall-behind": ["current", "chosen"],
  mount: ["current", "chosen", "unconfirmed", "abandoned"],
  run: ["current", "chosen", "unconfirmed", "abandoned"],
  choose: [...followed, "abandoned", "old"],
  reserve: [...followed, "abandoned", "old"],
  "set-expiry": ["old", "reserved"],
  "fail-start": excluded,
  "lose-source": ["reserved"],
  release: excluded,
  keep: excluded,
  revert: ["chosen"],
  "fail-revert": ["chosen"],
  "keep-installed": ["reserved"],
};

/** Applies an event to a copy, which need not be stored yet. */
export function applyCopyEvent(store: CopyStore, copy: Volume, event: CopyEvent): void {
  const [{ kind }, legal] = [getExistingState(copy), legalStates[event.kind]];
  assert(
    legal === "any" || legal.includes(kind),
    `the event ${event.kind} does not occur in the state ${kind} of ${copy.id}`,
  );
  const next = getNextRow(store, copy, event);
  if (next === undefined) store.drop("volume", copy.id);
  // A repeated report must not cause a Raft entry.
  else if (event.kind !== "report" || !isSame(next, store.volume(copy.id))) store.put("volume", next);
}

const current = { kind: "current" } as const;
const chosen = { kind: "chosen" } as const;
const unconfirmed = { kind: "unconfirmed" } as const;

function getNextRow(view: View, copy: Volume, event: CopyEvent): Volume | undefined {
  const state = getExistingState(copy);
  switch (event.kind) {
    case "record":
      return copy;
    case "drop":
      return undefined;
    case "report":
      return withReport(copy, event);
    case "delete": {
      // Until the node has reported an installed volume, a report without the volume may be from before the installation.
      const wasReported = copy.directoryId !== undefined || copy.mark?.at === copy.decidedAt;
      const previous = wasReported && event.isBeingReplaced !== true ? current : reinstate(state);
      return { ...omit(copy, ["mark", "isUnmounted"]), state: { kind: "deleted", previous } };
    }
    case "blank-disk":
      return { ...omit(copy, ["isUnmounted"]), state: { kind: "deleted", previous: state } };
    case "mark":
      return withMark(copy, event.mark);
    case "fall-behind":
      return {
        ...enter(copy, { kind: "outdated", since: event.now, behind: event.behind }),
        decidedAt: event.decidedAt,
      };
    case "expire-mark":
      return copy.mark ? { ...copy, mark: { ...omit(copy.mark, ["isProvisional"]), isUnverified: true } } : copy;
    case "mount":
      return { ...copy, content: "mounted" };
    case "run": {
      const decision = !attractsTasks(copy) && { decidedAt: getDecisionTime([copy], event.now), replaces: [] };
      return { ...copy, state: current, ...decision };
    }
    case "unmount":
      return { ...copy, formerMount: event.former };
    case "settle":
      return omit(copy, ["formerMount"]);
    case "rejoin":
      return mergeRecords(copy, event.previous);
    case "choose":
      return enter(select(view, omit(copy, ["isInstalled"]), event), event.isRunning ? reinstate(state) : chosen);
    case "abandon":
      return { ...enter(omit(copy, ["isInstalled"]), abandon(state, event.successor)), decidedAt: event.decidedAt };
    case "install": {
      const installed = { ...omit(copy, ["isUnmounted", "directoryId", "randomId"]), ...event.fresh, meta: copy.meta };
      // A chosen copy keeps the slot until a task has used it. The node may still report the volume as empty.
      return { ...select(view, installed, event), content: "data", state: chosen, isInstalled: true };
    }
    case "replace": {
      const next = editOldCopy(state, event.now, (old) => ({ ...old, replacedBy: event.successor }));
      return isDeletedCopy(copy) ? undefined : { ...copy, state: next, decidedAt: event.decidedAt };
    }
    case "revert":
      // As after an installation, a report from before this entry may still arrive. The new mark causes a current report.
      return { ...omit(copy, ["directoryId", "randomId"]), decidedAt: event.decidedAt };
    case "fail-revert":
      return copy.content === "data" && !isDeletedCopy(copy)
        ? { ...copy, state: unconfirmed }
        : { ...omit(copy, ["mark"]), content: "data", state: { kind: "deleted", previous: current } };
    default:
      return enter(copy, getStateAfterMoveEvent(copy, event));
  }
}

function getStateAfterMoveEvent(copy: Volume, event: MoveEvent): ExistingState {
  const state = getExistingState(copy);
  if (event.kind === "reserve")
    return {
      kind: "reserved",
      by: event.by,
      ...(event.from && { from: event.from }),
      previous: toOldCopy(state, event.now),
    };
  if (state.kind !== "old" && state.kind !== "reserved") {
    if (event.kind === "release") return current;
    const lostHost = event.kind === "keep" ? event.lostHost : undefined;
    return state.kind === "outdated" && lostHost !== undefined ? { replacedBy: lostHost, ...state } : state;
  }
  const old = state.kind === "old" ? state : state.previous;
  switch (event.kind) {
    case "set-expiry":
      return editOldCopy(state, old.since, () => ({
        ...old,
        expiry: { at: event.at, fingerprint: event.fingerprint },
      }));
    case "fail-start":
      return editOldCopy(state, old.since, () => ({ ...old, keptFor: event.serviceId }));
    case "lose-source":
      return state.kind === "reserved" ? { ...state, lostHost: event.hostname } : state;
    case "release":
      return old.expiry !== undefined || isPermanentOldCopy(copy) ? old : current;
    case "keep": {
      const [kept, { lostHost: replacedBy, stoppedAt = old.since }] = [omit(old, ["expiry"]), event];
      if (replacedBy === undefined) return createOldCopy(kept);
      // With `replacedBy`, the error of the waiting task offers the copy, and a later switch keeps it under another name.
      return createOldCopy(
        state.kind === "old" ? { replacedBy, ...kept } : { ...kept, replacedBy, completeAt: stoppedAt },
      );
    }
    case "keep-installed":
      return createOldCopy(omit(old, ["expiry"]));
  }
}

/** A deleted copy stays deleted. */
function enter(copy: Volume, state: ExistingState): Volume {
  return { ...copy, state: isDeletedCopy(copy) ? { kind: "deleted", previous: state } : state };
}

/** Lets tasks mount the copy again, and cancels its deletion. */
function reinstate(state: ExistingState): ExistingState {
  return state.kind === "chosen" ? chosen : current;
}

function abandon(state: ExistingState, successor: string | undefined): ExistingState {
  const replacement = successor !== undefined && { replacedBy: successor };
  if (state.kind === "outdated" || state.kind === "old" || state.kind === "reserved")
    return editOldCopy(state, 0, (old) => ({ ...old, ...replacement }));
  return { ...state, kind: "abandoned", ...replacement };
}

/** `now` applies only to a copy that tasks could mount until now. */
function toOldCopy(state: ExistingState, now: Instant): OldCopy {
  return state.kind === "reserved" ? state.previous : createOldCopy({ since: now, ...state });
}

/** A reserved copy stays reserved. Any other copy becomes an old copy. */
function editOldCopy(state: ExistingState, now: Instant, edit: (old: OldCopy) => OldCopy): ExistingState {
  const old = createOldCopy(edit(toOldCopy(state, now)));
  return state.kind === "reserved" ? { ...state, previous: old } : old;
}

/**
 * Records that the copy takes the place of the `replaced` copies, and of the copies that those copies had replaced.
 * A store that has a current copy again, such as another replica's copy, is left out.
 */
function select(view: View, copy: Volume, { replaced, decidedAt }: Selection): Volume {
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

function withReport(copy: Volume, { volume, isRefilled }: CopyEvent & { kind: "report" }): Volume {
  const reported = {
    ...omit(copy, ["stack", "mark", "isUnmounted", "randomId"]),
    ...volume,
    state: getExistingState(copy),
  };
  if (volume.isUnmounted === true) return { ...reported, content: copy.content };
  return isRefilled === true && servesTasks(copy) ? { ...reported, state: unconfirmed } : reported;
}

function withMark(copy: Volume, { at, isSuperseded, replacedBy, replaces }: VolumeMark): Volume {
  const state = getExistingState(copy);
  if (isSuperseded !== true)
    return { ...omit(enter(copy, reinstate(state)), ["replaces"]), decidedAt: at, ...(replaces && { replaces }) };
  const replacement = replacedBy !== undefined && replacedBy !== "" && { replacedBy };
  const next: ExistingState = attractsTasks(copy)
    ? { since: at, ...state, kind: "outdated", ...replacement }
    : editOldCopy(state, at, (old) => ({ ...old, ...replacement }));
  return { ...enter(copy, next), decidedAt: at };
}

const maxPreviousNodeIds = 8;

function mergeRecords(latest: Volume, previous: Volume): Volume {
  const formerNodeIds = [previous.nodeId, ...(latest.formerNodeIds ?? []), ...(previous.formerNodeIds ?? [])];
  return {
    ...withLatestDecision(latest, previous),
    meta: { ...latest.meta, createdAt: previous.meta.createdAt },
    ...(previous.isInstalled && { isInstalled: true }),
    formerNodeIds: [...new Set(formerNodeIds)].slice(0, maxPreviousNodeIds),
  };
}

/**
 * The new record has only the decision that the host had stored, which may be older or newer than the cluster's. A
 * reservation is not carried over, because it is valid only for the node ID that it was made for.
 */
function withLatestDecision(latest: Volume, previous: Volume): Volume {
  const { decidedAt, replaces } = previous;
  if ((latest.decidedAt ?? 0) > (decidedAt ?? 0)) return latest;
  const [own, earlier] = [getExistingState(latest), getExistingState(previous)];
  const serving = decidedAt === undefined ? own : reinstate(own);
  const state = servesTasks(previous) ? serving : earlier.kind === "reserved" ? earlier.previous : earlier;
  return { ...enter(latest, state), ...(decidedAt !== undefined && { decidedAt }), ...(replaces && { replaces }) };
}
