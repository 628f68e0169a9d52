import type { Instant } from "../../../base/clock.ts";
import { newMeta } from "../../../model/cluster/meta.ts";
import type { View } from "../../../model/cluster/view.ts";
import { isSame } from "../../../model/service/spec-equality.ts";
import type { NodeId } from "../../../model/shared/id.ts";
import { getStandbyState } from "../../../model/volume/copy-state.ts";
import { listCountsBehind } from "../../../model/volume/refresh-count.ts";
import { type Standby, unknownOrigin } from "../../../model/volume/standby.ts";
import type { StoredCopy } from "../../../model/volume/standby-protocol.ts";
import { isNodeLost } from "../../operations/replica.ts";
import type { StandbyEvent } from "../../volume/standby-transitions.ts";
import { findRunningFailover } from "./failover.ts";
import { hasSameVolumes } from "./replica.ts";

/* Reconciles the stored standbys with the files that nodes report. */

export interface CopyReport {
  readonly standbyId: string;
  readonly nodeId: NodeId;
  readonly copy: StoredCopy;
}

/** Returns undefined if the report changes nothing. */
export function classifyCopyReport(
  view: View,
  report: CopyReport,
  now: Instant,
): { readonly standby: Standby; readonly event: StandbyEvent } | undefined {
  const { standbyId: id, nodeId: to, copy } = report;
  const standby = view.standby(id);
  const volumes = copy.volumes.map(({ name }) => name).sort();
  if (standby === undefined) {
    // The leader drops a row after the node has deleted the files, so this may be a reply from before the deletion.
    if (view.volumeReport(to)?.standbyIds?.includes(id) !== true) return undefined;
    const times = { capturedAt: Math.min(copy.capturedAt, now), wantedSince: now };
    const found = { id, meta: newMeta(now), ...unknownOrigin, to, volumes, ...times };
    return { standby: { ...found, ...(copy.stack && { stack: copy.stack }) }, event: { kind: "retire" } };
  }
  if (!hasSameVolumes(standby, { volumes }) || findRunningFailover(view, standby) !== undefined) return undefined;
  // A restored state has an older time than the node. A time in the future means that the clock was set back.
  const [reportedAt, { refreshCounts }] = [copy.capturedAt > now ? 0 : copy.capturedAt, copy];
  // The standby's own node may have been restored from a snapshot.
  const isRestored = listCountsBehind(refreshCounts ?? [], standby.refreshCounts ?? []).length > 0;
  const capturedAt = Math.max(isRestored ? 0 : (standby.capturedAt ?? 0), reportedAt) || now;
  const change = {
    standby,
    event: { kind: "report", to, capturedAt, ...(refreshCounts && { refreshCounts }) },
  } as const;
  if (standby.to !== to) return hasTargetRejoinedAs(view, standby, to) ? change : undefined;
  const state = getStandbyState(standby);
  if (state === "discarded" || state === "installing") return undefined;
  const hasSameCounts = refreshCounts === undefined || isSame(refreshCounts, standby.refreshCounts);
  return capturedAt === standby.capturedAt && hasSameCounts && state !== "missing" ? undefined : change;
}

/**
 * As for volumes, the host must have the same volume store and hostname. Nothing is stored about a removed node, so the
 * standby's random ID is then the only evidence. The leader has sent that ID only to the source and the target.
 */
function hasTargetRejoinedAs(view: View, { from, to }: Standby, nodeId: NodeId): boolean {
  if (to === undefined || nodeId === from || !isNodeLost(view, to)) return false;
  const [before, after] = [view.volumeReport(to), view.volumeReport(nodeId)];
  if (after === undefined) return false;
  return before === undefined || (before.storeId === after.storeId && before.firstHostname === after.firstHostname);
}

/** Returns the new node ID of a source whose volumes have followed their host. */
export function findRejoinedSource(view: View, { from, volumes }: Standby): NodeId | undefined {
  if (!isNodeLost(view, from)) return undefined;
  const copies = volumes.flatMap((name) => [...view.volumesNamed(name)]);
  if (copies.some(({ nodeId }) => nodeId === from)) return undefined;
  return copies.find(({ formerNodeIds }) => formerNodeIds?.includes(from))?.nodeId;
}
