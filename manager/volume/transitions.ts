import { assert } from "../../base/assert.ts";
import type { Instant } from "../../base/clock.ts";
import { omit } from "../../base/collections.ts";
import type { NodeId, ServiceId } from "../../base/id.ts";
import type { View } from "../../model/cluster/view.ts";
import type { ReportedVolume, Volume } from "../../model/cluster/volume.ts";
import { isSame } from "../../model/service/spec-equality.ts";
import {
  attractsTasks,
  type CopyState,
  getCopyState,
  isDeletedCopy,
  isPermanentOldCopy,
  mayHoldLocalData,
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

export type CopyEvent = NodeEvent | DecisionEvent | MoveEvent;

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
      readonly behind: NonNullable<Volume["behind"]>;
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
  | { readonly kind: "replace"; readonly decidedAt: Instant; readonly successor: string; readonly now: Instant };

type MoveEvent =
  | { readonly kind: "reserve"; readonly by: string; readonly from: NodeId | undefined; readonly now: Instant }
  | { readonly kind: "set-expiry"; readonly at: Instant; readonly fingerprint: string }
  | { readonly kind: "fail-start"; readonly serviceId: ServiceId }
  | { readonly kind: "lose-source"; readonly hostname: string }
  /** The reservation has ended without touching the volume. */
  | { readonly kind: "release" }
  /** The node has not deleted the copy, because its files have changed, or because the data on `lostHost` is lost. */
  | { readonly kind: "keep"; readonly lostHost: string | undefined; readonly stoppedAt: Instant | undefined }
  /** The node has undone a failed switch in place, which may have created the volume again. */
  | { readonly kind: "revert"; readonly decidedAt: Instant }
  /** The node could not undo a switch in place, so the replica's data is still in another volume. */
  | { readonly kind: "fail-revert" }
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
  const [state, legal] = [getCopyState(copy), legalStates[event.kind]];
  const { kind } = state.kind === "deleted" ? state.previous : state;
  assert(
    legal === "any" || legal.includes(kind),
    `the event ${event.kind} does not occur in the state ${kind} of ${copy.id}`,
  );
  const next = getNextRow(store, copy, event);
  if (next === undefined) store.drop("volume", copy.id);
  // A repeated report must not cause a Raft entry.
  else if (event.kind !== "report" || !isSame(next, store.volume(copy.id))) store.put("volume", next);
}

const reservationFields = ["reservedBy", "movedFrom", "lostSource"] as const;
const expiryFields = ["expiresAt", "fingerprint"] as const;
const retirementFields = [
  "isStale",
  "supersededAt",
  ...expiryFields,
  "keptFor",
  "copiedAt",
  "replacedBy",
  "behind",
] as const;

function getNextRow(view: View, copy: Volume, event: CopyEvent): Volume | undefined {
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
      const settled = wasReported && event.isBeingReplaced !== true ? omit(copy, ["isChosen"]) : copy;
      return { ...omit(reinstate(settled), ["mark", "isUnmounted"]), isDeleted: true };
    }
    case "blank-disk":
      return { ...omit(copy, ["isUnmounted"]), isDeleted: true };
    case "mark":
      return withMark(copy, event.mark);
    case "fall-behind": {
      const { behind, decidedAt, now } = event;
      return { ...omit(copy, ["isChosen"]), supersededAt: now, decidedAt, behind };
    }
    case "expire-mark":
      return copy.mark ? { ...copy, mark: { ...omit(copy.mark, ["isProvisional"]), isUnverified: true } } : copy;
    case "mount":
      return { ...copy, content: "mounted" };
    case "run": {
      const decision = !attractsTasks(copy) && { decidedAt: getDecisionTime([copy], event.now), replaces: [] };
      return { ...omit(copy, ["isChosen", "isStale", "isDeleted", "isUnconfirmed", "replacedBy"]), ...decision };
    }
    case "rejoin":
      return mergeRecords(copy, event.previous);
    case "choose":
      return { ...select(view, copy, event), ...(!event.isRunning && { isChosen: true }) };
    case "abandon":
      return retire(copy, event);
    case "install": {
      const installed = {
        ...omit(copy, ["isDeleted", "isUnmounted", "directoryId", "randomId"]),
        ...event.fresh,
        meta: copy.meta,
      };
      // `isChosen` keeps the slot on this copy until a task has used it. The node may still report the volume as empty.
      return { ...select(view, installed, event), content: "data", isChosen: true };
    }
    case "replace":
      return isDeletedCopy(copy) ? undefined : { ...retire(copy, event), supersededAt: copy.supersededAt ?? event.now };
    default:
      return withMoveEvent(copy, event);
  }
}

function withMoveEvent(copy: Volume, event: MoveEvent): Volume {
  switch (event.kind) {
    case "reserve": {
      const reservation = { reservedBy: event.by, ...(event.from !== undefined && { movedFrom: event.from }) };
      return { ...copy, isStale: true, supersededAt: copy.supersededAt ?? event.now, ...reservation };
    }
    case "set-expiry":
      return { ...copy, expiresAt: event.at, fingerprint: event.fingerprint };
    case "fail-start":
      return { ...copy, keptFor: event.serviceId };
    case "lose-source":
      return { ...copy, lostSource: event.hostname };
    case "release":
      return copy.expiresAt !== undefined || isPermanentOldCopy(copy) ? omit(copy, reservationFields) : reinstate(copy);
    case "keep":
      return keep(copy, event);
    case "revert":
      // As after an installation, a report from before this entry may still arrive. The new mark causes a current report.
      return { ...omit(copy, ["directoryId", "randomId"]), decidedAt: event.decidedAt };
    case "fail-revert":
      return copy.content === "data" && !isDeletedCopy(copy)
        ? { ...omit(copy, ["isChosen"]), isUnconfirmed: true }
        : { ...omit(copy, ["isChosen", "mark"]), content: "data", isDeleted: true };
    case "keep-installed":
      return omit(copy, ["reservedBy", ...expiryFields]);
  }
}

/** Lets tasks mount the copy again, and cancels its deletion. */
function reinstate(copy: Volume): Volume {
  return omit(copy, [...retirementFields, ...reservationFields, "isUnconfirmed"]);
}

function retire(copy: Volume, { decidedAt, successor }: CopyEvent & { kind: "abandon" | "replace" }): Volume {
  const replacement = successor !== undefined && { replacedBy: successor };
  return { ...omit(copy, ["isChosen"]), isStale: true, decidedAt, ...replacement };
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
    ...omit(reinstate(copy), ["replaces"]),
    decidedAt,
    ...(replaces.length > 0 && { replaces: replaces.slice(0, maxReplacedStores) }),
  };
}

/** With `replacedBy`, the error of the waiting task offers the copy, and a move or failover keeps it under another name. */
function keep(copy: Volume, { lostHost, stoppedAt }: CopyEvent & { kind: "keep" }): Volume {
  const kept = omit(copy, [...reservationFields, ...expiryFields]);
  if (lostHost === undefined) return kept;
  if (copy.reservedBy === undefined) return { replacedBy: lostHost, ...kept };
  return { ...kept, replacedBy: lostHost, copiedAt: stoppedAt ?? copy.supersededAt ?? 0 };
}

function withReport(copy: Volume, { volume, isRefilled }: CopyEvent & { kind: "report" }): Volume {
  const reported = { ...omit(copy, ["stack", "mark", "isDeleted", "isUnmounted", "randomId"]), ...volume };
  if (volume.isUnmounted === true) return { ...reported, content: copy.content };
  return isRefilled === true ? { ...reported, isUnconfirmed: true } : reported;
}

function withMark(copy: Volume, mark: VolumeMark): Volume {
  const { at, replacedBy, replaces } = mark;
  if (mark.isSuperseded !== true)
    return { ...omit(reinstate(copy), ["replaces"]), decidedAt: at, ...(replaces && { replaces }) };
  const supersededAt = copy.supersededAt ?? at;
  return { ...omit(copy, ["isChosen"]), supersededAt, decidedAt: at, ...(replacedBy && { replacedBy }) };
}

const maxPreviousNodeIds = 8;

function mergeRecords(current: Volume, previous: Volume): Volume {
  const formerNodeIds = [previous.nodeId, ...(current.formerNodeIds ?? []), ...(previous.formerNodeIds ?? [])];
  return {
    ...withLatestDecision(current, previous),
    meta: { ...current.meta, createdAt: previous.meta.createdAt },
    formerNodeIds: [...new Set(formerNodeIds)].slice(0, maxPreviousNodeIds),
  };
}

/**
 * The new record has only the decision that the host had stored, which may be older or newer than the cluster's. A
 * reservation is not carried over, because it is valid only for the node ID that it was made for.
 */
function withLatestDecision(current: Volume, previous: Volume): Volume {
  if ((current.decidedAt ?? 0) > (previous.decidedAt ?? 0)) return current;
  const fields: readonly string[] = [...retirementFields, "decidedAt", "replaces"];
  const decision = Object.fromEntries(Object.entries(previous).filter(([field]) => fields.includes(field)));
  return { ...(previous.decidedAt === undefined ? current : reinstate(current)), ...decision };
}
