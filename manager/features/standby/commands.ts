import type { Instant } from "../../../base/clock.ts";
import type { CommandResult } from "../../../model/cluster/command.ts";
import { newMeta } from "../../../model/cluster/meta.ts";
import { volumeId } from "../../../model/cluster/volume.ts";
import type { NodeId } from "../../../model/shared/id.ts";
import { getStorageName } from "../../../model/shared/standby-storage.ts";
import { getLastDecisionTime } from "../../../model/volume/mark.ts";
import type { Standby } from "../../../model/volume/standby.ts";
import { getIdParameter, respondNoContent } from "../../api/command-route.ts";
import { requireService } from "../../authz/rbac/commands.ts";
import { requireMovableVolumes } from "../../authz/rbac/own-data.ts";
import { done } from "../../control/check.ts";
import type { CommandTable } from "../../control/commands/definition.ts";
import type { Context } from "../../control/context.ts";
import { canFallBehind, markAsBehind } from "../../operations/restored-copies.ts";
import type { Draft } from "../../store/draft.ts";
import { applyStandbyEvent, type StandbyResult } from "../../volume/standby-transitions.ts";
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
import { listStandbyChanges } from "./placement.ts";
import { getNodeName } from "./replica.ts";
import { type CopyReport, classifyCopyReport } from "./reports.ts";

/** Records that volumes are behind their standby copies. `decidedAt` is each copy's last decision before the check. */
interface NoteOutdatedSource {
  readonly kind: "noteOutdatedSource";
  readonly nodeId: NodeId;
  readonly volumes: readonly {
    readonly name: string;
    readonly dataAt: Instant;
    readonly decidedAt: Instant;
    readonly writtenAt?: Instant;
  }[];
}

type StandbyCommand =
  | NoteOutdatedSource
  | StartFailover
  | EndFailover
  | ({ readonly kind: "reportStandbyCopy" } & CopyReport)
  | { readonly kind: "removeStandbyCopy"; readonly id: string }
  /** Creates, retires and drops standbys as the cluster state requires. */
  | { readonly kind: "planStandbys" }
  | { readonly kind: "noteStandby"; readonly standbyId: string; readonly event: StandbyResult };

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
  noteOutdatedSource: { access: "admin", audit: "none", apply: noteOutdatedSource },
};

function noteOutdatedSource(draft: Draft, { nodeId, volumes }: NoteOutdatedSource, { now }: Context): CommandResult {
  for (const { name, dataAt, decidedAt, writtenAt } of volumes) {
    const copy = draft.volume(volumeId(nodeId, name));
    if (copy !== undefined && getLastDecisionTime(copy) === decidedAt && canFallBehind(draft, copy))
      markAsBehind(draft, copy, dataAt, now, writtenAt);
  }
  return done;
}

function planStandbys(draft: Draft, _: unknown, context: Context): CommandResult {
  const { now } = context;
  for (const { kind, standby } of listStandbyChanges(draft, now)) {
    if (kind === "create") createStandby(draft, standby, context);
    else applyStandbyEvent(draft, standby, { kind }, now);
  }
  return done;
}

function createStandby(draft: Draft, fields: Omit<Standby, "id" | "meta">, context: Context): void {
  applyStandbyEvent(
    draft,
    { ...fields, id: context.mint(), meta: newMeta(context.now) },
    { kind: "record" },
    context.now,
  );
}

function reportStandbyCopy(draft: Draft, report: CopyReport, { now }: Context): CommandResult {
  const change = classifyCopyReport(draft, report, now);
  if (change !== undefined) applyStandbyEvent(draft, change.standby, change.event, now);
  return done;
}

function noteStandby(
  draft: Draft,
  { standbyId, event }: StandbyCommand & { readonly kind: "noteStandby" },
  context: Context,
): CommandResult {
  const standby = draft.standby(standbyId);
  if (standby === undefined) return done;
  if (event.kind === "reverted") {
    if (findRunningFailover(draft, standby) === undefined) noteRevert(draft, standby, event.hasCopy, context);
    return done;
  }
  applyStandbyEvent(draft, standby, event, context.now);
  if (event.kind === "keep-deleted" && standby.retiredAt === undefined) {
    // The successor stays on the same node, where it can start from the kept copy's spare buffer.
    const { serviceId, stack, slot, volumes, from, to } = standby;
    const replica = { serviceId, ...(stack !== undefined && { stack }), slot, volumes, from, ...(to && { to }) };
    createStandby(draft, { ...replica, wantedSince: context.now }, context);
  }
  return done;
}
