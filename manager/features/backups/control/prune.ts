import type { Instant } from "../../../../base/clock.ts";
import type { BackupCommand } from "../../../../model/backup/command.ts";
import { findBackupTarget, requireBackupPolicy } from "../../../../model/backup/coverage.ts";
import { isOutOfSpace, type Snapshot } from "../../../../model/backup/job.ts";
import { keepAll, parseRetention, type Retention } from "../../../../model/backup/retention.ts";
import { type BackupRun, getRunSubject, getScheduleId, type RunSubject } from "../../../../model/backup/run.ts";
import { selectExpiredSnapshots } from "../../../../model/backup/stored-backup.ts";
import { getConfirmedTime, getTimeIfClockWasBehind } from "../../../../model/cluster/clock-jump.ts";
import type { CommandResult } from "../../../../model/cluster/command.ts";
import type { View } from "../../../../model/cluster/view.ts";
import { backupLabel, getBackupPolicy } from "../../../../model/labels/features/backups.ts";
import { getServingService } from "../../../../model/release/hold.ts";
import { precondition, SkeinError } from "../../../../model/shared/error.ts";
import { asId } from "../../../../model/shared/id.ts";
import { requireRow } from "../../../control/check.ts";
import type { Draft } from "../../../store/draft.ts";
import { getStorageByNode, listDirectoryNodes } from "../known-repositories.ts";
import {
  assignJob,
  finishRun,
  isSameWork,
  listUnfinishedRuns,
  type NewRun,
  queueRun,
  type RunContext,
} from "./runs.ts";
import type { StartedRun } from "./start-run.ts";
import { requireTarget } from "./targets.ts";

/* The runs that apply the retention policy. */

/**
 * Queues a run that prunes old backups. A cluster that was restored from a backup must not prune while the original
 * cluster may still be running.
 */
export function queuePruning(
  draft: Draft,
  { target, repository, service, nodeId }: RunSubject & Pick<BackupRun, "nodeId">,
  context: RunContext,
): void {
  if (draft.cluster()?.schedulesSuspendedAt !== undefined) return;
  const nodes = getStorageByNode(draft, target);
  const getDirectory = (run: NewRun): string | undefined => nodes[run.nodeId ?? ""]?.directory.id;
  const subject = { target, repository, ...(service && { service }), ...(nodeId && { nodeId }) };
  for (const run of planPruneRuns(draft, { ...subject, kind: "prune", slot: 0, isScheduled: true })) {
    // A prune that is already removing snapshots may have selected them with the previous retention policy.
    const isPending = listUnfinishedRuns(draft).some(
      (other) => other.step !== "forget" && isSameWork(other, run) && getDirectory(other) === getDirectory(run),
    );
    if (!isPending) queueRun(draft, run, context);
  }
}

/** Without a node, the prune must cover each of the separate directories that the nodes may have. */
function planPruneRuns(draft: Draft, run: NewRun): readonly NewRun[] {
  const nodeIds = run.nodeId === undefined && run.service !== undefined ? listDirectoryNodes(draft, run) : [];
  return nodeIds.length > 1 ? nodeIds.map((nodeId) => ({ ...run, nodeId })) : [run];
}

/**
 * Prunes every repository of a full target. The space may be used by another service, whose
 * next successful backup would normally remove it.
 */
export function pruneFullTarget(draft: Draft, failed: BackupRun, context: RunContext): void {
  const { target } = failed;
  queuePruning(draft, failed, context);
  for (const { id, target: other, slots } of [...draft.all("backupSchedule")]) {
    const hasBackups = Object.values(slots).some(({ lastGoodAt }) => lastGoodAt !== undefined);
    if (other !== target || !hasBackups || id === getScheduleId(failed.service?.id, target)) continue;
    const service = draft.service(asId(id));
    queuePruning(draft, getRunSubject(target, service && getServingService(service)), context);
  }
}

export function requestPruning(
  draft: Draft,
  command: BackupCommand & { kind: "pruneBackups" | "pruneClusterBackups" },
  context: RunContext,
): CommandResult {
  const service =
    command.kind === "pruneBackups" ? getServingService(requireRow(draft, "service", command.id)) : undefined;
  const { id: target } = requireTarget(draft, service ? requireBackupPolicy(draft, service.spec).target : command.id);
  const subject = getRunSubject(target, service);
  rejectSuspendedPruning(draft);
  const run: NewRun = { ...subject, kind: "prune", slot: 0, ...(command.includesRecent && { includesRecent: true }) };
  // An automatic prune is no conflict, because it follows every backup that fails for lack of space.
  const duplicate = listUnfinishedRuns(draft).find((other) => other.isScheduled !== true && isSameWork(other, run));
  if (duplicate !== undefined)
    throw new SkeinError("CONFLICT", { reason: `prune ${duplicate.id} is in progress: wait for it, or cancel it` });
  const ids = planPruneRuns(draft, run).map((each) => queueRun(draft, each, context).id);
  return { id: ids.join(","), warnings: [] };
}

export function rejectSuspendedPruning(view: View): void {
  if (view.cluster()?.schedulesSuspendedAt !== undefined)
    throw precondition(
      'a restored cluster removes no backups, because the original cluster may need them: if that cluster is lost, run "skein swarm resume"',
    );
}

export function formatFullTargetFix(subject: RunSubject): string {
  const selector = subject.service?.name ?? `--cluster --target ${subject.target}`;
  return `if the target is full, add space or lower ${getKeepSetting(subject)}; to apply that policy to recent and manual backups too, an admin can then run "skein backup prune --include-recent ${selector}"`;
}

/**
 * The maximum number of snapshots that one prune removes. This limit keeps the stored run small. Another prune removes
 * the remaining snapshots.
 */
const maxSnapshotsToForget = 500;

export function forgetExpiredSnapshots(
  draft: Draft,
  run: StartedRun,
  snapshots: readonly Snapshot[],
  now: Instant,
): void {
  const expiredIds = listExpiredSnapshots(draft, run, snapshots, now);
  const snapshotIds = expiredIds.slice(0, maxSnapshotsToForget);
  const isManual = run.isScheduled !== true;
  if (snapshotIds.length > 0 || (isManual && snapshots.length > 0) || mayHaveUnusedData(draft, run)) {
    const remaining = expiredIds.length - snapshotIds.length;
    const warning = remaining > 0 && { warnings: [`${remaining} expired snapshots remain for the next prune`] };
    const keptAll = isManual &&
      snapshotIds.length === 0 && {
        warnings: [
          `no backup has expired, because all are kept by ${getKeepSetting(run)} or the rules for recent, manual and verified backups`,
        ],
      };
    assignJob(draft, { ...run, ...warning, ...keptAll }, "forget", { kind: "forget", snapshotIds });
  } else if (isManual) {
    finishRun(draft, { ...run, warnings: [`no backups were found in target ${run.target}`] }, { now });
  } else {
    // There is nothing to prune, so do not keep the run in the history.
    finishRun(draft, run, { now });
    draft.drop("backupRun", run.id);
  }
}

type PruneRequest = RunSubject & Pick<BackupRun, "includesRecent">;

/** Returns the IDs of the snapshots that a prune removes from one repository. */
export function listExpiredSnapshots(
  view: View,
  run: PruneRequest,
  snapshots: readonly Snapshot[],
  now: Instant,
): readonly string[] {
  return selectExpiredSnapshots(snapshots, {
    clusterId: view.cluster()?.id ?? "",
    generation: view.cluster()?.generation?.number,
    service: run.service?.name,
    keep: getRetention(view, run),
    inUse: new Set([
      ...[...view.unfinishedBackupRuns()].map(({ id, backupId }) => backupId ?? id),
      ...listVerifiedBackupsToKeep(view, run),
    ]),
    includesRecent: run.includesRecent === true,
    ...(run.includesRecent !== true && { getAlternativeTime: (time) => getTimeIfClockWasBehind(view.cluster(), time) }),
    // Backups from after an unconfirmed clock jump then lie in the future, so they displace no other backup.
    now: run.includesRecent === true ? now : getConfirmedTime(view.cluster(), now),
  });
}

/** The last verified backup may be the only usable backup, until a newer backup passes a verification too. */
function listVerifiedBackupsToKeep(view: View, { service, target, includesRecent }: PruneRequest): readonly string[] {
  const schedule = view.backupSchedule(getScheduleId(service?.id, target));
  const awaitsVerification = schedule?.due.verify !== undefined && includesRecent !== true;
  return Object.values(schedule?.slots ?? {})
    .filter(({ failures }) => awaitsVerification || failures?.verify !== undefined)
    .flatMap(({ verifiedBackup }) => verifiedBackup?.id ?? []);
}

/** Whether a failed run may have left data in the repository that belongs to no snapshot. */
function mayHaveUnusedData(draft: Draft, { service, target }: RunSubject): boolean {
  return Object.values(draft.backupSchedule(getScheduleId(service?.id, target))?.slots ?? {}).some(
    ({ failures }) => failures?.prune !== undefined || isOutOfSpace(failures?.backup?.error ?? ""),
  );
}

/** Returns undefined for the default retention. Keeps all backups in a target that the service no longer uses. */
function getRetention(view: View, { service: subject, target }: RunSubject): Retention | undefined {
  if (subject === undefined) {
    const keep = view.backupTarget(target)?.clusterState?.keep;
    return keep === undefined ? undefined : parseRetention(keep, "ClusterKeep");
  }
  const service = view.service(subject.id);
  const spec = service && getServingService(service).spec;
  const policy = spec && findBackupTarget(view, spec) === target ? getBackupPolicy(spec) : undefined;
  return policy === undefined ? keepAll : policy.keep;
}

function getKeepSetting({ service }: RunSubject): string {
  return service === undefined ? "the target's --cluster-keep" : `the label ${backupLabel.keep}`;
}
