import { omit } from "../../../base/collections.ts";
import type { NodeId } from "../../../base/id.ts";
import { getBackupPolicy } from "../../../model/backup/policy.ts";
import { type BackupRun, replacesData } from "../../../model/backup/run.ts";
import { formatTags } from "../../../model/backup/stored-backup.ts";
import type { View } from "../../../model/cluster/view.ts";
import { getServingService } from "../../../model/release/hold.ts";
import { findDataNode, type Obstacle, planBackupJob } from "../../backup/backup-job.ts";
import { getNodeName, type Replica } from "../../backup/replica.ts";
import { planRestoreJob } from "../../backup/restore-plan.ts";
import { listSlots } from "../../backup/slots.ts";
import type { Draft } from "../../store/draft.ts";
import { findOtherHold } from "./hold.ts";
import { assignJob, listUnfinished, type RunContext } from "./runs.ts";

export interface AdvanceContext extends RunContext {
  readonly leaderId: NodeId;
}

export type StartedRun = BackupRun & { readonly nodeId: NodeId };

/** Limits the disk load when all schedules are due at midnight, because a slow backup also means a long pause. */
const scheduledRunsPerNodeMax = 2;

/** Returns the replica of a run, unless its service was removed or the run is for the cluster state. */
export function findReplica(view: View, { service: subject, slot }: BackupRun): Replica | undefined {
  const service = subject && view.service(subject.id);
  return service === undefined || service.removedAt !== undefined
    ? undefined
    : { service: getServingService(service), slot };
}

/** Whether the run has lost its purpose, because the service no longer has that replica or that backup target. */
export function isObsolete(view: View, run: BackupRun): boolean {
  if (run.service === undefined || replacesData(run)) return false;
  const service = findReplica(view, run)?.service;
  const policy = service && getBackupPolicy(service.spec);
  if (service === undefined || policy === undefined) return true;
  if (run.kind !== "prune" && !listSlots(view, service).includes(run.slot)) return true;
  return run.kind !== "verify" && policy.target !== run.target;
}

/** Returns the run that must end before this run can start. */
export function findBlockingRun(draft: Draft, run: BackupRun): BackupRun | undefined {
  return listUnfinished(draft).find((other) => {
    if (other.id === run.id) return false;
    // A waiting restore has priority, because a service is usually unavailable until it ends.
    return (other.state === "running" || (replacesData(other) && !replacesData(run))) && conflicts(run, other);
  });
}

function conflicts(run: BackupRun, other: BackupRun): boolean {
  const kinds = [run.kind, other.kind];
  const isSameRepository = run.target === other.target && run.repository === other.repository;
  // Committing and pruning need restic's exclusive lock, and pruning rewrites the files that a restore reads.
  if (isSameRepository && (kinds.includes("prune") || kinds.every((kind) => kind === "backup"))) return true;
  // Only one run at a time can stop a service.
  const isSameService = run.service !== undefined && run.service.id === other.service?.id;
  return isSameService && !kinds.includes("verify") && !kinds.includes("prune");
}

/** Returns the node for a queued run. */
export function selectNode(view: View, run: BackupRun, leaderId: NodeId): NodeId | Obstacle {
  // Only managers may receive the password of the cluster state's repository.
  if (run.service === undefined) return leaderId;
  const replica = findReplica(view, run);
  if (run.nodeId === undefined && replica !== undefined) return findDataNode(view, replica);
  const nodeId = run.nodeId ?? leaderId;
  return view.node(nodeId)?.status.state === "ready"
    ? nodeId
    : { obstacle: `node ${getNodeName(view, nodeId)} is not ready` };
}

export function isNodeBusy(draft: Draft, run: BackupRun, nodeId: NodeId): boolean {
  const active = draft.find("backupRun", "node", nodeId).filter(({ state }) => state === "running");
  return run.isScheduled === true && active.length >= scheduledRunsPerNodeMax;
}

/** Starts a run on the node, or returns why it cannot start yet. Throws PRECONDITION if it can never start. */
export function startRun(draft: Draft, queued: BackupRun, nodeId: NodeId, { now }: RunContext): Obstacle | undefined {
  const run: StartedRun = {
    ...omit(queued, ["waitingFor", "blockedSince", "job"]),
    state: "running",
    nodeId,
    hostname: getNodeName(draft, nodeId),
    startedAt: now,
  };
  const replica = findReplica(draft, run);
  const policy = replica && getBackupPolicy(replica.service.spec);
  if (run.kind === "prune" || (run.kind === "verify" && run.backup === undefined)) {
    draft.put("backupRun", { ...run, step: "list" });
  } else if (replica === undefined) {
    const description = { id: run.id, clusterId: draft.cluster()?.id ?? "", slot: 0, time: now };
    assignJob(draft, run, "store", { kind: "state", tags: formatTags(description, { partCount: 1 }) });
  } else if (run.kind !== "backup") {
    startRestoreJob(draft, run, replica);
  } else if (policy !== undefined) {
    const job = findOtherHold(replica) ?? planBackupJob(draft, { ...replica, policy, nodeId, runId: run.id, now });
    if ("obstacle" in job) return job;
    assignJob(draft, run, policy.mode === "stop" ? "warmUp" : "store", job);
  }
  return undefined;
}

/** Throws PRECONDITION if the backup does not fit the service. */
export function startRestoreJob(draft: Draft, run: StartedRun, replica: Replica): void {
  const { kind, backup, nodeId } = run;
  if (backup === undefined || kind === "backup" || kind === "prune") return;
  assignJob(draft, run, "restore", planRestoreJob(draft, { ...replica, kind, backup, nodeId }, run.id).job);
}
