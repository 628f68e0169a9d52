import type { Instant } from "../../../base/clock.ts";
import { omit } from "../../../base/collections.ts";
import type { NodeId } from "../../../base/id.ts";
import { getStorageName } from "../../../base/standby-storage.ts";
import type { CommandResult } from "../../../model/cluster/command.ts";
import { newMeta } from "../../../model/cluster/meta.ts";
import { isSame } from "../../../model/service/spec-equality.ts";
import { getIdParameter, respondNoContent } from "../../api/command-route.ts";
import { requireService } from "../../authz/rbac/commands.ts";
import { requireMovableVolumes } from "../../authz/rbac/own-data.ts";
import { done } from "../../control/check.ts";
import type { CommandTable } from "../../control/commands/definition.ts";
import type { Context } from "../../control/context.ts";
import type { Draft } from "../../store/draft.ts";
import { handleFailover, respondToFailover } from "./api/routes.ts";
import {
  type EndFailover,
  endFailover,
  findRunningFailover,
  noteRevert,
  type StartFailover,
  startFailover,
} from "./failover.ts";
import { removeStandbyCopy } from "./kept-copies.ts";
import { listStandbyChanges, maxTargetFailures } from "./placement.ts";
import { getNodeName } from "./replica.ts";
import { applyCopyReport, type CopyReport } from "./reports.ts";

export interface RefreshResult {
  readonly attemptedAt: Instant;
  readonly pausedMs: number;
  readonly pauseDebtMs?: number;
  /** Set if the target now has a newer copy. An error is still possible, such as a failed image pull. */
  readonly capturedAt?: Instant;
  readonly filledVolumes?: readonly string[];
  readonly error?: string;
  readonly taskError?: string;
}

type StandbyEvent =
  | ({ readonly kind: "refreshed"; readonly targetFailures: number } & RefreshResult)
  | { readonly kind: "taskChecked"; readonly taskError?: string; readonly isTargetFailure: boolean }
  | { readonly kind: "reverted"; readonly hasCopy: boolean }
  /** `capturedAt` is the standby's capture time from before the check. */
  | { readonly kind: "checked"; readonly hasCopy: boolean; readonly capturedAt: Instant }
  | { readonly kind: "removed"; readonly nodeId: NodeId };

type StandbyCommand =
  | StartFailover
  | EndFailover
  | ({ readonly kind: "reportStandbyCopy" } & CopyReport)
  | { readonly kind: "removeStandbyCopy"; readonly id: string }
  /** Creates, retires and drops standbys as the cluster state requires. */
  | { readonly kind: "planStandbys" }
  | { readonly kind: "noteStandby"; readonly standbyId: string; readonly event: StandbyEvent };

declare module "../../../model/cluster/command.ts" {
  interface CommandTypes {
    readonly standby: StandbyCommand;
  }
}

export const commands: CommandTable<StandbyCommand> = {
  startFailover: {
    routes: [
      {
        method: "POST",
        path: "/skein/v1/services/:id/failover",
        role: "deploy",
        handle: handleFailover,
        replay: respondToFailover,
      },
    ],
    access: ({ id }, caller, rows) => requireMovableVolumes(caller, requireService(rows, id), rows),
    audit: {
      table: "service",
      action: "service failover",
      getDetails: ({ standbyId }, _, view) => {
        const { to, capturedAt = 0 } = view.standby(standbyId) ?? {};
        return to === undefined
          ? []
          : [`node ${getNodeName(view, to)}`, `copy from ${new Date(capturedAt).toISOString()}`];
      },
    },
    apply: startFailover,
  },
  removeStandbyCopy: {
    routes: [
      {
        method: "DELETE",
        path: "/skein/v1/standby-copies/:id",
        role: "admin",
        parse: (call) => ({ id: getIdParameter(call) }),
        respond: respondNoContent,
      },
    ],
    access: "admin",
    audit: { table: "standby", action: "volume rm", getSubject: ({ id }) => getStorageName(id) },
    apply: removeStandbyCopy,
  },
  reportStandbyCopy: { access: "admin", audit: "none", apply: reportStandbyCopy },
  endFailover: { access: "admin", audit: "none", apply: endFailover },
  planStandbys: { access: "admin", audit: "none", apply: planStandbys },
  noteStandby: { access: "admin", audit: "none", apply: noteStandby },
};

function planStandbys(draft: Draft, _: unknown, context: Context): CommandResult {
  for (const { kind, standby } of listStandbyChanges(draft, context.now)) {
    if (kind === "create") draft.put("standby", { ...standby, id: context.mint(), meta: newMeta(context.now) });
    else if (kind === "update") draft.put("standby", standby);
    else draft.drop("standby", standby.id);
  }
  return done;
}

function reportStandbyCopy(draft: Draft, report: CopyReport, { now }: Context): CommandResult {
  const standby = applyCopyReport(draft, report, now);
  if (standby !== undefined) draft.put("standby", standby);
  return done;
}

function noteStandby(
  draft: Draft,
  { standbyId, event }: StandbyCommand & { readonly kind: "noteStandby" },
  context: Context,
): CommandResult {
  const standby = draft.standby(standbyId);
  if (standby === undefined) return done;
  if (event.kind === "removed")
    draft.put("standby", { ...standby, cleanedNodes: [...(standby.cleanedNodes ?? []), event.nodeId] });
  else if (event.kind === "reverted") {
    if (findRunningFailover(draft, standby) === undefined) noteRevert(draft, standby, event.hasCopy, context);
  } else if (event.kind === "checked") {
    if (standby.capturedAt === event.capturedAt)
      draft.put("standby", event.hasCopy ? omit(standby, ["isMissing"]) : { ...standby, isMissing: true });
  } else if (event.kind === "taskChecked") {
    const { taskError, isTargetFailure } = event;
    // A count above the limit would only cause a Raft entry for each check.
    const targetFailures = isTargetFailure ? Math.min(maxTargetFailures, (standby.targetFailures ?? 0) + 1) : 0;
    const errors = taskError !== undefined && { error: taskError, taskError };
    const checked = { ...omit(standby, ["error", "taskError"]), ...errors, targetFailures };
    if (!isSame(checked, standby)) draft.put("standby", checked);
  } else if (standby.retiredAt === undefined) {
    const cleared = omit(standby, event.error === undefined ? ["error", "taskError"] : ["error"]);
    const previous = omit(cleared, event.capturedAt === undefined ? [] : ["isMissing"]);
    const { restoredAt = 0 } = standby;
    // A restore in the future means that the clock was set back.
    const hasRestoredData =
      event.capturedAt !== undefined && (event.attemptedAt >= restoredAt || restoredAt > context.now);
    draft.put("standby", { ...omit(previous, hasRestoredData ? ["restoredAt"] : []), ...omit(event, ["kind"]) });
  }
  return done;
}
