import { type Instant, never } from "../../../../base/clock.ts";
import { omit } from "../../../../base/collections.ts";
import { formatWaitTime } from "../../../../base/duration.ts";
import { type BackupRun, cancelledError, isRestoreOrRecovery } from "../../../../model/backup/run.ts";
import {
  backupLabel,
  defaultMaxDowntimeMs,
  defaultRunTimeoutMs,
  getBackupPolicy,
} from "../../../../model/labels/features/backups.ts";
import { getNodeName } from "../../../../model/node/description.ts";
import { isSame } from "../../../../model/service/spec-equality.ts";
import { hasReplicaStopped, isNodeLost } from "../../../operations/replica.ts";
import type { Draft } from "../../../store/draft.ts";
import { findLastNode } from "../../../volume/slot-data.ts";
import { findBackupFirstError } from "./backup-first.ts";
import { findBusyUntil } from "./node-slots.ts";
import { finishRun, listUnfinishedRuns, recordDelay } from "./runs.ts";
import { advanceSchedules } from "./schedules.ts";
import { getDowntimeError, getDowntimeLimit, isStoppedByRun } from "./slot-lock.ts";
import {
  type AdvanceContext,
  findBlockingRun,
  findReplica,
  isObsolete,
  type StartedRun,
  selectNode,
  startRun,
} from "./start-run.ts";
import { applyOrFailRun, continueAfterStop } from "./steps.ts";

/**
 * How long a queued backup run waits for its node or task to become available, for example during a deploy or a reboot.
 */
export const maxBlockedMs = 10 * 60_000;
/** How long a run can wait for other runs or for its node before an alert fires. */
const maxDelayMs = 60 * 60_000;

/**
 * Advances backup schedules and runs as far as possible without input from the nodes. Returns the time at which this
 * function must be called again.
 */
export function advanceBackups(draft: Draft, context: AdvanceContext): Instant {
  const wakeTimes = [advanceSchedules(draft, context)];
  // Process the active runs before the queued runs, because a run that ends may unblock a queued run.
  for (const run of listUnfinishedRuns(draft)) {
    const { state, nodeId } = run;
    if (state !== "running" || nodeId === undefined) continue;
    applyOrFailRun(draft, run, context, (nested) => wakeTimes.push(superviseRun(nested, { ...run, nodeId }, context)));
  }
  for (const run of listUnfinishedRuns(draft)) {
    if (run.state === "queued")
      applyOrFailRun(draft, run, context, (nested) => wakeTimes.push(tryStartRun(nested, run, context)));
  }
  for (const { precedes } of listUnfinishedRuns(draft))
    if (precedes?.kind === "update") wakeTimes.push(precedes.until ?? never);
  return wakeTimes.reduce((earliest, time) => Math.min(earliest, time));
}

function tryStartRun(draft: Draft, run: BackupRun, context: AdvanceContext): Instant {
  const { now, leaderId } = context;
  const error = findFatalError(draft, run, now);
  if (error !== undefined) return end(draft, run, now, error);
  const blockingRun = findBlockingRun(draft, run);
  if (blockingRun !== undefined)
    return markRunWaiting(draft, run, `${blockingRun.kind} ${blockingRun.id} must finish first`, now);
  const node = selectNode(draft, run, leaderId);
  const busyUntil = typeof node === "string" ? findBusyUntil(draft, run, node, now) : undefined;
  if (busyUntil !== undefined)
    return Math.min(busyUntil, markRunWaiting(draft, run, "the node is busy with other backups", now));
  const startObstacle = typeof node === "string" ? startRun(draft, run, node, context) : node;
  if (startObstacle === undefined) {
    recordDelay(draft, run, undefined);
    return never;
  }
  const blockedSince = Math.min(run.blockedSince ?? now, now);
  if (now >= blockedSince + maxBlockedMs) return end(draft, run, now, startObstacle.obstacle);
  saveRunIfChanged(draft, { ...run, waitingFor: startObstacle.obstacle, blockedSince });
  return blockedSince + maxBlockedMs;
}

function superviseRun(draft: Draft, run: StartedRun, context: AdvanceContext): Instant {
  const { now, leaderId } = context;
  const { nodeId, step, startedAt = now } = run;
  if (step === "install") return superviseInstall(draft, run, now);
  const error = findFatalError(draft, run, now);
  if (error !== undefined) return end(draft, run, now, error);
  if (run.service === undefined && nodeId !== leaderId && (step === "store" || isNodeLost(draft, nodeId))) {
    startRun(draft, run, leaderId, context);
    return never;
  }
  if (isNodeLost(draft, nodeId)) return end(draft, run, now, `node ${run.hostname} went down`);
  const replica = findReplica(draft, run);
  // A backup of the standby copy runs on another node, and a failover must not wait for it.
  const dataNodeId = run.kind === "backup" && replica !== undefined ? findLastNode(draft, replica) : undefined;
  if (dataNodeId !== undefined && isNodeLost(draft, dataNodeId))
    return end(draft, run, now, `node ${getNodeName(draft, dataNodeId)} went down`);
  const timeoutMs = getTimeoutMs(draft, run);
  // Fail the run if the clock was set back, because the run's deadlines would now be too far in the future.
  if (now < (run.heldAt ?? startedAt)) return end(draft, run, now, "the leader's clock was set back during the run");
  if (now >= startedAt + timeoutMs) {
    const cause = run.waitingFor === undefined ? "" : `; it was ${run.waitingFor}`;
    const limit = `${formatWaitTime(timeoutMs)} (${backupLabel.timeout})`;
    return end(draft, run, now, `the run did not finish within ${limit}${cause}`);
  }
  if (run.heldAt === undefined || replica === undefined) return startedAt + timeoutMs;
  const resumeAt = run.heldAt + getDowntimeLimit(replica, run);
  if (now >= resumeAt || !isStoppedByRun(replica, run)) return end(draft, run, now, getDowntimeError(replica, run));
  if (step === "stopping" && hasReplicaStopped(draft, replica, nodeId)) continueAfterStop(draft, run, replica);
  return Math.min(resumeAt, startedAt + timeoutMs);
}

/**
 * Supervises the step in which the node swaps the restored data into the volumes. Only the node can confirm that the
 * volumes are complete. The run can still end at its deadline, because the node itself lets no task, backup or move use
 * a volume in the middle of a swap.
 */
function superviseInstall(draft: Draft, run: StartedRun, now: Instant): Instant {
  if (draft.node(run.nodeId) === undefined) return end(draft, run, now, `node ${run.hostname} was removed`);
  if (run.kind === "recover" && isNodeLost(draft, run.nodeId))
    return end(draft, run, now, `node ${run.hostname} went down`);
  // If the clock was set back, the wait starts again, so that the deadline is not too far in the future.
  const since = Math.min(run.heldAt ?? now, now);
  saveRunIfChanged(draft, { ...run, heldAt: since });
  const timeoutMs = Math.max(getTimeoutMs(draft, run), defaultMaxDowntimeMs);
  const reason = `node ${run.hostname} has not finished replacing the volume data`;
  if (now < since + timeoutMs) return Math.min(since + timeoutMs, reportDelay(draft, run, { since, reason }, now));
  const outcome = `the task starts only when its volumes contain all of the old data or all of the restored data, so check the data then; replaced data is kept in VOLUME.before-${run.id}`;
  return end(draft, run, now, `${reason} within ${formatWaitTime(timeoutMs)} (${backupLabel.timeout}): ${outcome}`);
}

function findFatalError(draft: Draft, run: BackupRun, now: Instant): string | undefined {
  if (isObsolete(draft, run)) return cancelledError;
  if (isRestoreOrRecovery(run) && findReplica(draft, run) === undefined) return "the service was removed";
  const { nodeId } = run.backup?.restorePoint ?? {};
  if (nodeId !== undefined) {
    const isNeeded = run.step !== "stopping" && isNodeLost(draft, nodeId);
    return isNeeded ? `node ${getNodeName(draft, nodeId)}, which has the restore point, is down` : undefined;
  }
  if (draft.backupTarget(run.target) === undefined) return `backup target ${run.target} does not exist`;
  return findBackupFirstError(draft, run, findReplica(draft, run), now);
}

function end(draft: Draft, run: BackupRun, now: Instant, error: string): Instant {
  finishRun(draft, run, { now, error });
  return never;
}

/** Records why a queued run waits for other runs, or fails the run at its deadline. Returns the next deadline. */
function markRunWaiting(draft: Draft, run: BackupRun, waitingFor: string, now: Instant): Instant {
  const since = run.meta.createdAt;
  // A short timeout does not apply to this wait, because the run ahead may be a long backup of another service.
  const maxWaitMs = Math.max(getTimeoutMs(draft, run), defaultRunTimeoutMs);
  if (now >= since + maxWaitMs)
    return end(draft, run, now, `the run did not start within ${formatWaitTime(maxWaitMs)}: ${waitingFor}`);
  saveRunIfChanged(draft, { ...omit(run, ["blockedSince"]), waitingFor });
  return Math.min(since + maxWaitMs, reportDelay(draft, run, { since, reason: waitingFor }, now));
}

/** Raises an alert if the run has waited for too long. Otherwise, returns the time at which that alert is due. */
function reportDelay(draft: Draft, run: BackupRun, wait: { since: Instant; reason: string }, now: Instant): Instant {
  const at = wait.since + maxDelayMs;
  if (now < at) return at;
  recordDelay(draft, run, { at, reason: `${run.kind} ${run.id} is waiting: ${wait.reason}` });
  return never;
}

function getTimeoutMs(draft: Draft, run: BackupRun): number {
  const replica = findReplica(draft, run);
  return (replica && getBackupPolicy(replica.service.spec))?.timeoutMs ?? defaultRunTimeoutMs;
}

function saveRunIfChanged(draft: Draft, run: BackupRun): void {
  if (!isSame(run, draft.get("backupRun", run.id))) draft.put("backupRun", run);
}
