import { assert } from "../../base/assert.ts";
import type { Instant } from "../../base/clock.ts";
import { omit } from "../../base/collections.ts";
import type { View } from "../../model/cluster/view.ts";
import { isSame } from "../../model/service/spec-equality.ts";
import type { NodeId, ServiceId } from "../../model/shared/id.ts";
import { getStandbyState, type StandbyState } from "../../model/volume/copy-state.ts";
import type { RefreshCount } from "../../model/volume/refresh-count.ts";
import type { PauseOverrun, Standby } from "../../model/volume/standby.ts";
import { findSwitch } from "../../model/volume/switch.ts";

/* The only module that writes standby rows. See docs/internals/volumes.md for the transitions. */

/** The part of a draft that a transition needs. */
interface StandbyStore extends View {
  put(table: "standby", row: Standby): void;
  drop(table: "standby", id: string): void;
}

export const maxTargetFailures = 3;

export interface RefreshResult {
  readonly attemptedAt: Instant;
  readonly pausedMs: number;
  readonly pauseDebtMs?: number;
  readonly durationsMs?: readonly number[];
  readonly missedIntervalMs?: number;
  readonly slowSince?: Instant;
  readonly overrun?: PauseOverrun;
  /** Set if the target now has a newer copy. An error is still possible, such as a failed image pull. */
  readonly capturedAt?: Instant;
  readonly filledVolumes?: readonly string[];
  readonly emptyVolume?: string;
  /** An empty string clears the error. */
  readonly historyError?: string;
  readonly refreshCounts?: readonly RefreshCount[];
  readonly error?: string;
  readonly taskError?: string;
}

/** The result of a step that the leader has run on a node. */
export type StandbyResult =
  | ({ readonly kind: "refreshed"; readonly targetFailures: number } & RefreshResult)
  | { readonly kind: "taskChecked"; readonly taskError?: string; readonly isTargetFailure: boolean }
  /** The next copy lacks data of this copy, and the node has failed to store a restore point. */
  | { readonly kind: "keep-deleted" }
  | { readonly kind: "reverted"; readonly hasCopy: boolean }
  /** `capturedAt` is the standby's capture time from before the check. */
  | { readonly kind: "checked"; readonly hasCopy: boolean; readonly capturedAt: Instant }
  | { readonly kind: "removed"; readonly nodeId: NodeId };

export type StandbyEvent =
  | StandbyResult
  /** `record` stores a new standby, or a change that does not affect the state. */
  | { readonly kind: "record" | "drop" | "retire" | "discard" | "install" | "commit" | "restore" }
  /** The source has gone back in time. */
  | { readonly kind: "keep-newer" }
  | {
      readonly kind: "report";
      readonly to: NodeId;
      readonly capturedAt: Instant;
      readonly refreshCounts?: readonly RefreshCount[];
    };

/** The states in which the leader's decisions may occur. The result of a step on a node can arrive in any state. */
const legalStates: Readonly<Partial<Record<StandbyEvent["kind"], readonly StandbyState[]>>> = {
  install: ["standby", "retired"],
  commit: ["installing"],
  "keep-newer": ["standby", "retired", "installing"],
  discard: ["retired", "missing"],
  drop: ["retired", "missing", "discarded"],
};

/** Applies an event to a standby, which need not be stored yet. */
export function applyStandbyEvent(draft: StandbyStore, standby: Standby, event: StandbyEvent, now: Instant): void {
  const state = getStandbyState(standby);
  assert(
    legalStates[event.kind]?.includes(state) !== false,
    `the event ${event.kind} does not occur in the state ${state} of standby ${standby.id}`,
  );
  const next = getNextRow(draft, standby, event, now);
  if (next === undefined) draft.drop("standby", standby.id);
  // A repeated check must not cause a Raft entry.
  else if (event.kind !== "taskChecked" || !isSame(next, standby)) draft.put("standby", next);
}

/** Records a restore of the replica: its standby copies have the replaced data, and their refresh is due. */
export function outdateStandbys(draft: StandbyStore, serviceId: ServiceId, slot: number, now: Instant): void {
  for (const standby of [...draft.standbys()])
    if (standby.serviceId === serviceId && standby.slot === slot)
      applyStandbyEvent(draft, standby, { kind: "restore" }, now);
}

function getNextRow(view: View, standby: Standby, event: StandbyEvent, now: Instant): Standby | undefined {
  switch (event.kind) {
    case "record":
      return standby;
    case "drop":
      return undefined;
    case "retire":
      return { ...standby, retiredAt: now };
    case "keep-deleted":
      return { ...standby, hasDeletedData: true, retiredAt: now };
    case "keep-newer":
      return { ...standby, isNewerThanSource: true, retiredAt: now };
    case "discard":
      return omit(standby, ["capturedAt"]);
    case "install":
      return { ...standby, isInstalling: true };
    case "commit":
      return { ...omit(standby, ["capturedAt", "isInstalling"]), retiredAt: now };
    case "reverted":
      return event.hasCopy ? omit(standby, ["isInstalling"]) : getNextRow(view, standby, { kind: "commit" }, now);
    case "restore":
      return { ...omit(standby, ["attemptedAt", "pauseDebtMs", "overrun", "emptyVolume"]), restoredAt: now };
    case "report":
      return withReport(view, standby, event);
    case "removed":
      return { ...standby, cleanedNodes: [...(standby.cleanedNodes ?? []), event.nodeId] };
    case "checked":
      if (standby.capturedAt !== event.capturedAt) return standby;
      return event.hasCopy ? omit(standby, ["isMissing"]) : { ...standby, isMissing: true };
    case "taskChecked":
      return withTaskCheck(standby, event);
    case "refreshed":
      return standby.retiredAt === undefined ? withRefresh(standby, event, now) : standby;
  }
}

function withReport(view: View, standby: Standby, event: StandbyEvent & { kind: "report" }): Standby {
  const reported = omit(event, ["kind"]);
  if (event.to === standby.to) return { ...omit(standby, ["isMissing"]), ...reported };
  // This also revives a discarded copy, because the other copies may have been lost while the host was absent.
  const rejoined = { ...omit(standby, ["isMissing", "error", "targetFailures"]), ...reported };
  // The reservations of an interrupted failover are void for the new ID, so only a switch in place can be undone.
  return findSwitch(view, standby.id)?.phase === "undoing" ? rejoined : omit(rejoined, ["isInstalling"]);
}

function withTaskCheck(
  standby: Standby,
  { taskError, isTargetFailure }: StandbyEvent & { kind: "taskChecked" },
): Standby {
  // A count above the limit would only cause a Raft entry for each check.
  const targetFailures = isTargetFailure ? Math.min(maxTargetFailures, (standby.targetFailures ?? 0) + 1) : 0;
  const errors = taskError !== undefined && { error: taskError, taskError };
  return { ...omit(standby, ["error", "taskError"]), ...errors, targetFailures };
}

function withRefresh(standby: Standby, event: StandbyEvent & { kind: "refreshed" }, now: Instant): Standby {
  const cleared = omit(standby, event.error === undefined ? ["error", "taskError"] : ["error"]);
  const previous = omit(cleared, event.capturedAt === undefined ? [] : ["isMissing", "overrun", "emptyVolume"]);
  const { restoredAt = 0 } = standby;
  // A restore in the future means that the clock was set back.
  const hasRestoredData = event.capturedAt !== undefined && (event.attemptedAt >= restoredAt || restoredAt > now);
  const next = { ...omit(previous, hasRestoredData ? ["restoredAt"] : []), ...omit(event, ["kind"]) };
  return event.historyError === "" ? omit(next, ["historyError"]) : next;
}
