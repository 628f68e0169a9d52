import { type Instant, never } from "../../../../base/clock.ts";
import { getMinimum } from "../../../../base/collections.ts";
import { getErrorMessage } from "../../../../base/error.ts";
import type { View } from "../../../../model/cluster/view.ts";
import { volumeId } from "../../../../model/cluster/volume.ts";
import { getStandbyPolicy } from "../../../../model/labels/features/standby.ts";
import { sanitizeText } from "../../../../model/parse/node-message.ts";
import { parseInstallReport } from "../../../../model/parse/standby-message.ts";
import type { NodeId } from "../../../../model/shared/id.ts";
import { getOldCopy, getReservation, getStandbyState } from "../../../../model/volume/copy-state.ts";
import { findService, isComplete, isKeptForUser, type Standby } from "../../../../model/volume/standby.ts";
import { type FailoverSwitch, findSwitch, isFailoverInPlace } from "../../../../model/volume/switch.ts";
import type { Job, LeaderPort, Plan, PlanContext } from "../../../io/controller/controller.ts";
import { isInterruption } from "../../../io/controller/node-operations.ts";
import { listOldCopiesToKeep } from "../../../volume/move-checks.ts";
import { type EndFailover, findFailoverProblem, findRunningFailover, isStopping } from "../failover.ts";
import { planHistory } from "../history.ts";
import { listStandbyChanges } from "../placement.ts";
import { getRefreshDelayMs, hasFailedToCopy, maxRetryMs } from "../schedule.ts";
import { getQuietUntil } from "../status.ts";
import { listCopyChecks, listSourceChecks } from "./copy-checks.ts";
import { listExpiryJobs } from "./history-expiry.ts";
import { isConnected, runStep, whileAllowed } from "./port.ts";
import { findRefreshObstacle, type PlacedStandby, Refresh } from "./refresh.ts";

/** Free capacity, the end of another operation and the passage of time cause no watched change. */
const recheckMs = 5_000;
/** The end of a task is not a watched change either. */
const stopPollMs = 250;

/** Lists the jobs for all standbys. A standby has one job at a time, except that a failover does not wait for it. */
export function planStandbyJobs(port: LeaderPort, context: PlanContext): Plan {
  const { view, now } = context;
  const jobs = [...listCopyChecks(port, view), ...listSourceChecks(port, view), ...listExpiryJobs(port, view)];
  const wakeTimes: Instant[] = [];
  for (const row of view.standbys()) {
    if (row.to === undefined) continue;
    jobs.push(...planTaskCheck(port, { ...row, to: row.to }, context));
    const next = planStandby(port, { ...row, to: row.to }, context);
    if (typeof next === "number") wakeTimes.push(next);
    else jobs.push({ failure: "a step of a standby failed and will be retried", logFields: { id: row.id }, ...next });
  }
  if (listStandbyChanges(view, now).length > 0) {
    const run = (signal: AbortSignal) => port.submit({ kind: "planStandbys" }, signal);
    jobs.push({ key: "placement", failure: "failed to place standby copies", run });
  }
  const isInUse = jobs.length > 0 || view.has("service", "trait", "standby") || [...view.standbys()].length > 0;
  return { jobs, wakeAt: getMinimum([...wakeTimes, isInUse ? now + recheckMs : never]) };
}

/** Repeats a failed check of the task between two refreshes. Another capture would pause the task for nothing. */
function planTaskCheck(port: LeaderPort, standby: PlacedStandby, { view, running }: PlanContext): readonly Job[] {
  const { id, error } = standby;
  if (error === undefined || hasFailedToCopy(standby) || running.has(id)) return [];
  const service = findService(view, standby);
  const policy = service && getStandbyPolicy(service.spec);
  if (policy === undefined || findRefreshObstacle(view, standby) !== undefined) return [];
  const run = async (signal: AbortSignal): Promise<void> => {
    await port.clock.sleep(maxRetryMs, signal);
    const current = port.view().standby(id);
    if (current !== undefined && isComplete(current)) await new Refresh(port, current, policy).recheckTask(signal);
  };
  return [{ key: `task/${id}`, repeatMs: 0, failure: "failed to check a standby's task", logFields: { id }, run }];
}

/** Returns the standby's next job, or the time at which it may have one. */
function planStandby(
  port: LeaderPort,
  standby: PlacedStandby,
  { view, now, running }: PlanContext,
): Pick<Job, "key" | "run" | "getRetryMs"> | Instant {
  const { id: key, from, to, attemptedAt, capturedAt, cleanedNodes = [] } = standby;
  const failover = findRunningFailover(view, standby);
  const failoverKey = `failover/${key}`;
  if (failover !== undefined && isStopping(view, standby, failover))
    if (findFailoverProblem(view, standby, failover, now) === undefined) return now + stopPollMs;
  if (failover !== undefined)
    return { key: failoverKey, getRetryMs: () => 500, run: () => runFailover(port, standby, failover) };
  if (getStandbyState(standby) === "installing") {
    const canRevert = !running.has(failoverKey) && (isConnected(port, to) || view.node(to) === undefined);
    return canRevert ? { key, run: () => revert(port, standby) } : never;
  }
  const quietUntil = getQuietUntil(view, standby, now);
  if (quietUntil > now) return quietUntil;
  if (standby.retiredAt !== undefined) {
    const nodeIds = capturedAt === undefined ? [from, to] : [from];
    const nodeId = nodeIds.find((id) => !cleanedNodes.includes(id) && isConnected(port, id));
    return nodeId === undefined ? never : { key, run: () => remove(port, standby, nodeId) };
  }
  const service = findService(view, standby);
  const policy = service && getStandbyPolicy(service.spec);
  if (policy === undefined || !isConnected(port, from) || !isConnected(port, to)) return never;
  // A last attempt in the future means that the clock was set back.
  const dueAt = attemptedAt === undefined || attemptedAt > now ? now : attemptedAt + getRefreshDelayMs(policy, standby);
  if (dueAt > now && !isAwaitedByBackup(view, standby, now)) return dueAt;
  if (findRefreshObstacle(view, standby) !== undefined) return never;
  return { key, run: () => new Refresh(port, standby, policy).run() };
}

/** A backup of the copy needs a refresh that has started since the backup began to wait. */
function isAwaitedByBackup(view: View, { serviceId, slot, attemptedAt = 0, error }: Standby, now: Instant): boolean {
  if (error !== undefined) return false;
  return [...view.unfinishedBackupRuns()].some((run) => {
    const { kind, state, service, blockedSince = 0 } = run;
    const isQueued = kind === "backup" && state === "queued" && service?.id === serviceId && run.slot === slot;
    return isQueued && attemptedAt < blockedSince && blockedSince <= now;
  });
}

/** Rejects if the connection to the node is interrupted. The runtime then runs the job again. */
async function runFailover(port: LeaderPort, standby: PlacedStandby, failover: FailoverSwitch): Promise<void> {
  const { id: standbyId, to, volumes } = standby;
  const replaceable = volumes.flatMap(
    (name) => getOldCopy(port.view().volume(volumeId(to, name)))?.expiry?.fingerprint ?? [],
  );
  const isInPlace = failover.from === failover.to;
  const namesToKeep = isInPlace ? volumes : listOldCopiesToKeep(port.view(), standby);
  const request = { nodeId: to, step: { kind: "install", replaceable, namesToKeep, isInPlace } } as const;
  let outcome: EndFailover["outcome"];
  try {
    const findProblem = () => findFailoverProblem(port.view(), standby, failover, port.clock.now());
    const reply = await whileAllowed(port, findProblem, (signal) => runStep(port, standby, request, signal));
    const report = parseInstallReport(reply);
    const keptVolumes = report.keptVolumes.slice(0, volumes.length).map((name) => sanitizeText(name));
    const capturedAt = Math.min(report.capturedAt, port.clock.now());
    outcome = { capturedAt, ...(keptVolumes.length > 0 && { keptVolumes }) };
  } catch (error) {
    if (port.signal.aborted || isInterruption(error)) throw error;
    outcome = { error: sanitizeText(getErrorMessage(error)) };
  }
  await port.submit({ kind: "endFailover", standbyId, outcome }, port.signal);
}

async function revert(port: LeaderPort, standby: PlacedStandby): Promise<void> {
  const { id: standbyId, to } = standby;
  const isInPlace = isFailoverInPlace(findSwitch(port.view(), standbyId));
  // A volume that has lost its reservation may be in use, for example after a state restore. The volumes must then stay.
  const isReserved = standby.volumes.every(
    (name) => getReservation(port.view().volume(volumeId(to, name)))?.by === standbyId,
  );
  const hasCopy =
    (isReserved || isInPlace) &&
    port.view().node(to) !== undefined &&
    (await runStep(port, standby, { nodeId: to, step: { kind: "revert", isInPlace } }, port.signal)) === true;
  await port.submit({ kind: "noteStandby", standbyId, event: { kind: "reverted", hasCopy } }, port.signal);
}

async function remove(port: LeaderPort, standby: PlacedStandby, nodeId: NodeId): Promise<void> {
  // A kept copy is removed only because it has expired, or because a user has given it up.
  const isReplaced = nodeId === standby.to && !isKeptForUser(standby);
  const history = isReplaced ? planHistory(port.view(), standby, port.clock.now()) : undefined;
  await runStep(port, standby, { nodeId, step: { kind: "remove", ...(history && { history }) } }, port.signal);
  await port.submit({ kind: "noteStandby", standbyId: standby.id, event: { kind: "removed", nodeId } }, port.signal);
}
