import { omit } from "../../../../base/collections.ts";
import { findBackupTarget } from "../../../../model/backup/coverage.ts";
import { type BackupRun, isRestoreOrRecovery } from "../../../../model/backup/run.ts";
import { formatTags } from "../../../../model/backup/stored-backup.ts";
import type { View } from "../../../../model/cluster/view.ts";
import { getBackupPolicy } from "../../../../model/labels/features/backups.ts";
import { getNodeName } from "../../../../model/node/description.ts";
import { getRequestedService, getServingService } from "../../../../model/release/hold.ts";
import { precondition } from "../../../../model/shared/error.ts";
import type { NodeId } from "../../../../model/shared/id.ts";
import { isRunning } from "../../../../model/task/task.ts";
import { listTasks, type Replica } from "../../../operations/replica.ts";
import { listSlots } from "../../../operations/slots.ts";
import type { Draft } from "../../../store/draft.ts";
import { type BackupObstacle, findDataNode, findRunNode, planBackupJob, planInspection } from "../backup-job.ts";
import { findLastBackup, getRepositoryExpectation } from "../known-repositories.ts";
import { listBackupSlots, planLoadJob } from "../primary.ts";
import { planRestoreJob } from "../restore-plan.ts";
import { findBackupCopy } from "../standby-source.ts";
import { listEarlierVersions } from "../task-version.ts";
import { assignJob, type RunContext } from "./runs.ts";
import { findOperationObstacle } from "./slot-lock.ts";

export interface AdvanceContext extends RunContext {
  readonly leaderId: NodeId;
}

export type StartedRun = BackupRun & { readonly nodeId: NodeId };

/**
 * Returns the replica that a run applies to. Returns undefined if the service was removed, or if the run is a backup of
 * the cluster state.
 */
export function findReplica(view: View, { service: subject, slot, precedes }: BackupRun): Replica | undefined {
  const row = subject && view.service(subject.id);
  if (row === undefined || row.removedAt !== undefined) return undefined;
  // The update may also change the volumes and the dump command.
  const service =
    precedes?.kind === "update"
      ? listEarlierVersions(getRequestedService(row)).findLast(
          ({ specVersion }) => specVersion === precedes.specVersion,
        )
      : getServingService(row);
  return service && { service, slot };
}

/** Whether the run is obsolete because the service no longer has that replica or that backup target. */
export function isObsolete(view: View, run: BackupRun): boolean {
  if (run.service === undefined || isRestoreOrRecovery(run)) return false;
  const service = findReplica(view, run)?.service;
  const policy = service && getBackupPolicy(service.spec);
  if (service === undefined || policy === undefined) return true;
  const slots = [...listBackupSlots(view, service), ...(run.kind === "verify" ? listSlots(view, service) : [])];
  if (run.kind !== "prune" && !slots.includes(run.slot)) return true;
  return run.kind !== "verify" && findBackupTarget(view, service.spec) !== run.target;
}

/** Returns the oldest run that must end before this run can start. */
export function findBlockingRun(draft: Draft, run: BackupRun): BackupRun | undefined {
  const blockingRuns = draft.find("backupRun", "state", "unfinished").filter((other) => {
    if (other.id === run.id || other.previousBackupId === run.id) return false;
    if (other.id === run.previousBackupId) return true;
    return (other.state === "running" || getPriority(other) > getPriority(run)) && areConflicting(run, other);
  });
  return blockingRuns.sort((left, right) => left.number - right.number)[0];
}

/** A service is unavailable while a backup keeps it stopped, and usually also until its restore ends. */
function getPriority(run: BackupRun): number {
  return run.heldAt !== undefined ? 2 : isRestoreOrRecovery(run) ? 1 : 0;
}

function areConflicting(run: BackupRun, other: BackupRun): boolean {
  const kinds = [run.kind, other.kind];
  const isSameRepository = run.target === other.target && run.repository === other.repository;
  // Two backups cannot write to one repository concurrently, because each needs restic's exclusive lock to commit.
  // Pruning conflicts with every other run on the same repository: it needs the same lock, and it rewrites files that a
  // restore would read.
  if (isSameRepository && (kinds.includes("prune") || kinds.every((kind) => kind === "backup"))) return true;
  if (other.isLocked === true && other.heldAt === undefined) return false;
  // Only one run at a time can stop a service.
  const isSameService = run.service !== undefined && run.service.id === other.service?.id;
  return isSameService && !kinds.includes("verify") && !kinds.includes("prune");
}

/** Selects the node on which a queued run will execute. */
export function selectNode(view: View, run: BackupRun, leaderId: NodeId): NodeId | BackupObstacle {
  // Cluster state backups run on the leader, because only managers may receive that repository's password.
  if (run.service === undefined) return leaderId;
  const replica = findReplica(view, run);
  if (run.nodeId === undefined && replica !== undefined) {
    if (run.kind !== "prune") return findRunNode(view, replica, run.kind);
    // A prune needs no volume, but a directory target may be mounted only on the nodes that make the backups.
    const dataNodes = listSlots(view, replica.service).map((slot) => findDataNode(view, { ...replica, slot }));
    return dataNodes.find((node) => typeof node === "string") ?? leaderId;
  }
  const nodeId = run.nodeId ?? leaderId;
  return view.node(nodeId)?.status.state === "ready"
    ? nodeId
    : { obstacle: `node ${getNodeName(view, nodeId)} is not ready` };
}

/**
 * Starts a run on the node. If the run cannot start yet, returns the reason. Throws PRECONDITION if the run can never
 * start.
 */
export function startRun(
  draft: Draft,
  queued: BackupRun,
  nodeId: NodeId,
  { now }: RunContext,
): BackupObstacle | undefined {
  const run: StartedRun = {
    ...omit(queued, ["waitingFor", "blockedSince", "job"]),
    state: "running",
    nodeId,
    hostname: getNodeName(draft, nodeId),
    startedAt: now,
  };
  const replica = findReplica(draft, run);
  const policy = replica && getBackupPolicy(replica.service.spec);
  const obstacle = replica && findOperationObstacle(draft, replica, run);
  if (obstacle !== undefined) return obstacle;
  if (run.kind === "prune" || (run.kind === "verify" && run.backup === undefined)) {
    draft.put("backupRun", { ...run, step: "list" });
  } else if (replica === undefined) {
    const { id: clusterId = "", generation } = draft.cluster() ?? {};
    const description = { id: run.id, clusterId, generation: generation?.number, slot: 0, time: now };
    const hasDefaultKeep = draft.backupTarget(run.target)?.clusterState?.keep === undefined;
    const tags = formatTags(
      { ...description, ...(run.isScheduled && { isScheduled: true }), ...(hasDefaultKeep && { hasDefaultKeep }) },
      { partCount: 1 },
    );
    assignJob(draft, run, "store", { kind: "state", tags, expects: getRepositoryExpectation(draft, run) });
  } else if (run.kind !== "backup") {
    startRestoreJob(draft, run, replica);
  } else if (policy !== undefined) {
    const job = planBackupJob(draft, {
      ...replica,
      policy,
      nodeId,
      runId: run.id,
      now,
      isScheduled: run.isScheduled === true,
      precedes: run.precedes,
    });
    if ("obstacle" in job) return job;
    const task = job.kind === "dump" ? draft.task(job.taskId) : listTasks(draft, replica).find(isRunning);
    const source = task?.spec ?? (run.precedes && replica.service.spec.TaskTemplate);
    const image = source && { image: source.ContainerSpec.Image };
    const copy = findBackupCopy(draft, queued, { replica, from: nodeId, now });
    if (copy !== undefined && "obstacle" in copy) return copy;
    if (copy !== undefined && job.kind === "volumes") {
      const onStandby = { ...run, ...image, nodeId: copy.to, hostname: getNodeName(draft, copy.to) };
      const expects = getRepositoryExpectation(draft, onStandby);
      assignJob(draft, onStandby, "store", { kind: "volumes", volumes: job.volumes, standbyId: copy.id, expects });
      return undefined;
    }
    assignJob(draft, { ...run, ...image }, job.kind === "volumes" && job.isWarmUp === true ? "warmUp" : "store", {
      ...job,
      expects: getRepositoryExpectation(draft, run),
    });
  }
  return undefined;
}

/** Starts the job that restores the backup. Throws PRECONDITION if the backup does not match the service. */
export function startRestoreJob(draft: Draft, run: StartedRun, replica: Replica): void {
  const { kind, backup, nodeId } = run;
  if (backup === undefined || kind === "backup" || kind === "prune") return;
  if (run.loadsIntoPrimary === true) {
    const { job, task } = planLoadJob(draft, replica.service, backup);
    assignJob(draft, { ...run, nodeId: task.nodeId, hostname: getNodeName(draft, task.nodeId) }, "restore", job);
    return;
  }
  const { job } = planRestoreJob(draft, { ...replica, kind, backup, nodeId }, run.id);
  const added = job.volumes.find(({ name }) => !run.volumes.includes(name));
  if (added !== undefined && kind !== "verify")
    throw precondition(
      `the service has mounted volume ${added.name} since the ${kind} was requested: request it again`,
    );
  // restic omits a damaged snapshot from its list, so the verification may have selected an older backup.
  const lastBackup = findLastBackup(draft, run);
  const verifies = lastBackup !== undefined && backup.time < lastBackup.time ? { lastBackup } : {};
  const inspection = kind !== "recover" && { inspects: planInspection(draft, replica, nodeId, []) };
  assignJob(draft, run, "restore", { ...job, ...inspection, ...(kind === "verify" && { verifies }) });
}
