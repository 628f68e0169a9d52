import type { Instant } from "../../../base/clock.ts";
import { omit } from "../../../base/collections.ts";
import type { NodeId } from "../../../base/id.ts";
import { newMeta } from "../../../model/cluster/meta.ts";
import type { View } from "../../../model/cluster/view.ts";
import { type Standby, unknownOrigin } from "../../../model/volume/standby.ts";
import type { StoredCopy } from "../../../model/volume/standby-protocol.ts";
import { isNodeLost } from "../../operations/replica.ts";
import { findRunningFailover } from "./failover.ts";
import { hasSameVolumes } from "./replica.ts";

/* Reconciles the stored standbys with the files that nodes report. */

export interface CopyReport {
  readonly standbyId: string;
  readonly nodeId: NodeId;
  readonly copy: StoredCopy;
}

/** Returns the standby as it is after the report, or undefined if the report changes nothing. */
export function applyCopyReport(view: View, report: CopyReport, now: Instant): Standby | undefined {
  const { standbyId: id, nodeId: to, copy } = report;
  const standby = view.standby(id);
  const volumes = copy.volumes.map(({ name }) => name).sort();
  if (standby === undefined) {
    // The leader drops a row after the node has deleted the files, so this may be a reply from before the deletion.
    if (view.volumeReport(to)?.standbyIds?.includes(id) !== true) return undefined;
    const times = { capturedAt: Math.min(copy.capturedAt, now), wantedSince: now, retiredAt: now };
    return {
      id,
      meta: newMeta(now),
      ...unknownOrigin,
      to,
      volumes,
      ...times,
      ...(copy.stack && { stack: copy.stack }),
    };
  }
  if (!hasSameVolumes(standby, { volumes }) || findRunningFailover(view, standby) !== undefined) return undefined;
  // A restored state has an older time than the node. A time in the future means that the clock was set back.
  const capturedAt = Math.max(standby.capturedAt ?? 0, copy.capturedAt > now ? 0 : copy.capturedAt) || now;
  if (standby.to !== to) {
    // This also revives a discarded copy, because the other copies may have been lost while the host was absent.
    const rejoined = { ...omit(standby, ["isMissing", "error", "targetFailures"]), to, capturedAt };
    if (!hasTargetRejoinedAs(view, standby, to)) return undefined;
    // The reservations of an interrupted failover are void for the new ID, so only a switch in place can be undone.
    return standby.isInPlace === true ? rejoined : omit(rejoined, ["isInstalling"]);
  }
  if (isDiscarded(standby) || standby.isInstalling === true) return undefined;
  const isUnchanged = capturedAt === standby.capturedAt && standby.isMissing !== true;
  return isUnchanged ? undefined : { ...omit(standby, ["isMissing"]), capturedAt };
}

/** Whether the copy is waiting to be deleted. */
export function isDiscarded({ retiredAt, capturedAt }: Standby): boolean {
  return retiredAt !== undefined && capturedAt === undefined;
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
