import type { Instant } from "../../../../base/clock.ts";
import type { BackupRun } from "../../../../model/backup/run.ts";
import type { NodeId } from "../../../../model/shared/id.ts";
import type { Draft } from "../../../store/draft.ts";

/**
 * The number of runs at which scheduled runs on a node start to wait. This limits the disk load when many schedules are
 * due at once, such as at midnight. A high disk load slows down backups, and a slow backup keeps its containers paused
 * for longer.
 */
const slotsPerNode = 2;
/** After this time, a run no longer makes other runs wait for a slot, because its command may hang. */
const maxSlotTimeMs = 15 * 60_000;

/**
 * If a scheduled run must wait for a free slot on the node, returns the time at which the next slot expires. All runs of
 * another stack occupy a single slot, so one stack cannot use up the slots. Backups of the cluster state need no slot.
 */
export function findBusyUntil(draft: Draft, run: BackupRun, nodeId: NodeId, now: Instant): Instant | undefined {
  if (run.isScheduled !== true || run.service === undefined) return undefined;
  const holders = draft.find("backupRun", "node", nodeId).flatMap((other) => {
    const { id, state, service, startedAt = now } = other;
    const expiresAt = startedAt + maxSlotTimeMs;
    if (state !== "running" || service === undefined || now >= expiresAt) return [];
    return [{ slot: getOwner(other) === getOwner(run) ? id : getOwner(other), expiresAt }];
  });
  if (new Set(holders.map(({ slot }) => slot)).size < slotsPerNode) return undefined;
  return Math.min(...holders.map(({ expiresAt }) => expiresAt));
}

function getOwner({ service }: BackupRun): string {
  return service?.stack === undefined ? `service ${service?.id}` : `stack ${service.stack}`;
}
