import type { BackupCommand } from "../../../../model/backup/command.ts";
import { requireBackupPolicy } from "../../../../model/backup/coverage.ts";
import { dumpsPrimary, primaryDumpSlot } from "../../../../model/backup/primary-dump.ts";
import { type BackupRun, cancelledError, getRunSubject, isUnfinished } from "../../../../model/backup/run.ts";
import type { CommandResult } from "../../../../model/cluster/command.ts";
import { admit, describeConflict, describeProgress, type Request } from "../../../../model/operation/overlap.ts";
import { getServingService } from "../../../../model/release/hold.ts";
import type { Service } from "../../../../model/service/service.ts";
import { precondition, SkeinError } from "../../../../model/shared/error.ts";
import { findPreview } from "../../../../model/stack/preview.ts";
import { done, requireRow } from "../../../control/check.ts";
import type { Context } from "../../../control/context.ts";
import { isNodeLost } from "../../../operations/replica.ts";
import { selectRestoreSlot, selectSlots } from "../../../operations/slots.ts";
import type { Draft } from "../../../store/draft.ts";
import { formatSlotFlag } from "../../../volume/hints.ts";
import { findRunNode, planBackupJob } from "../backup-job.ts";
import { rejectLostImage } from "../lost-image.ts";
import { planLoadJob, rejectMemberRecovery, selectBackupSlots } from "../primary.ts";
import { checkDestination, planRestoreJob } from "../restore-plan.ts";
import { backUpBeforeRestore } from "./backup-first.ts";
import { findDuplicateRun, finishRun, listUnfinishedRuns, type NewRun, queueRun } from "./runs.ts";
import { requireTarget } from "./targets.ts";

/*
 * The commands that start and cancel backup runs. The `id` of a command's result is a comma-separated list of the new
 * runs' IDs.
 */

export function backUpCluster(draft: Draft, target: string, context: Context): CommandResult {
  requireTarget(draft, target);
  return queueRuns(draft, [{ ...getRunSubject(target, undefined), kind: "backup", slot: 0 }], context);
}

export function backUpService(
  draft: Draft,
  command: BackupCommand & { kind: "backUpService" },
  context: Context,
): CommandResult {
  const service = getServingService(requireRow(draft, "service", command.id));
  if (findPreview(draft, service.spec.Labels) !== undefined)
    throw precondition(`service ${service.spec.Name} belongs to a preview, and previews have no backups`);
  const policy = requireBackupPolicy(draft, service.spec);
  requireTarget(draft, policy.target);
  const runs = selectBackupSlots(draft, service, command.slot).map((slot): NewRun => {
    requireAdmission(draft, service, { kind: "backup", slot });
    const node = findRunNode(draft, { service, slot }, "backup");
    const input = { service, slot, policy, runId: "", now: context.now };
    const job = typeof node === "string" ? planBackupJob(draft, { ...input, nodeId: node }) : node;
    // Fail immediately unless the obstacle is temporary. Otherwise the user would have to wait until the queued run
    // times out.
    if ("obstacle" in job && job.isBrief !== true)
      throw precondition(`cannot back up ${service.spec.Name}.${slot}: ${job.obstacle}`);
    return { ...getRunSubject(policy.target, service), kind: "backup", slot };
  });
  return queueRuns(draft, runs, context);
}

export function verifyBackups(
  draft: Draft,
  { id, target, backups, repository }: BackupCommand & { kind: "verifyBackup" },
  context: Context,
): CommandResult {
  const service = getServingService(requireRow(draft, "service", id));
  requireBackupPolicy(draft, service.spec);
  requireTarget(draft, target);
  const runs = backups.map((backup): NewRun => {
    if (!dumpsPrimary(service.spec)) selectSlots(draft, service, backup.slot);
    const node = findRunNode(draft, { service, slot: backup.slot }, "verify");
    if (typeof node !== "string" && node.isBrief !== true)
      throw precondition(
        `cannot verify ${service.spec.Name}.${backup.slot}, because a verification runs on the node that has the replica's data: ${node.obstacle}`,
      );
    return { ...getRunSubject(target, service, repository), kind: "verify", slot: backup.slot, backup };
  });
  return queueRuns(draft, runs, context);
}

export function restoreService(
  draft: Draft,
  command: BackupCommand & { kind: "restoreService" | "recoverService" },
  context: Context,
): CommandResult {
  const { Name, Labels } = requireRow(draft, "service", command.id).spec;
  const preview = findPreview(draft, Labels);
  if (preview !== undefined && preview.parentData === undefined)
    throw precondition(
      `service ${Name} belongs to a preview that is not protected for production's data: deploy a new preview with --from-backup`,
    );
  if (command.isDryRun === true) return done;
  const { id, target, backup, repository, slot, nodeId } = command;
  const service = getServingService(requireRow(draft, "service", id));
  const kind = command.kind === "restoreService" ? "restore" : "recover";
  if (backup.restorePoint === undefined) requireTarget(draft, target);
  if (kind === "recover") rejectMemberRecovery(service);
  if (dumpsPrimary(service.spec)) {
    requireAdmission(draft, service, { kind, slot: primaryDumpSlot });
    planLoadJob(draft, service, backup);
    const previousBackupId = command.skipsBackup === true ? undefined : backUpBeforeRestore(draft, service, context);
    const run = {
      kind,
      slot: primaryDumpSlot,
      backup,
      volumes: [],
      loadsIntoPrimary: true,
      ...(previousBackupId !== undefined && { previousBackupId }),
    } as const;
    return queueRuns(draft, [{ ...getRunSubject(target, service, repository), ...run }], context);
  }
  selectRestoreSlot(draft, service, slot);
  for (const other of listUnfinishedRuns(draft)) {
    // Cancel the runs on a lost node, including a run that is replacing the data there. Nothing else ends that run.
    const isLost =
      other.service?.id === id && other.slot === slot && other.nodeId !== undefined && isNodeLost(draft, other.nodeId);
    if (kind === "recover" && isLost)
      finishRun(draft, other, { ...context, error: `node ${other.hostname} went down` });
  }
  const current = getServingService(requireRow(draft, "service", id));
  requireAdmission(draft, current, { kind, slot });
  const input = { kind, service: current, slot, backup, nodeId } as const;
  const { job, warnings } = planRestoreJob(draft, input, "");
  checkDestination(draft, input, job);
  rejectLostImage(draft, current, job);
  const volumes = job.volumes.map(({ name }) => name);
  const run = { ...getRunSubject(target, service, repository), kind, slot, backup, nodeId, volumes } as const;
  return { ...queueRuns(draft, [run], context), warnings };
}

export function cancelRun(draft: Draft, id: string, { now }: Context): CommandResult {
  const run = draft.get("backupRun", id);
  if (run === undefined) throw new SkeinError("NOT_FOUND", { kind: "backup run", name: id });
  if (!isUnfinished(run)) throw precondition(`${run.kind} ${id} has already ended`);
  if (run.step === "install") {
    const slotFlag = formatSlotFlag(run.service && draft.service(run.service.id), run.slot);
    const fix = `if that node has failed permanently, run "skein service recover ${run.service?.name} --from-backup${slotFlag}"`;
    throw precondition(
      `${run.kind} ${id} cannot be cancelled while ${run.hostname} is replacing the volume data; ${fix}`,
    );
  }
  finishRun(draft, run, { now, error: cancelledError });
  return done;
}

function requireAdmission(draft: Draft, service: Service, request: Request): void {
  const conflict = admit(draft, service, request);
  if (conflict?.decision !== "reject") return;
  const verb = request.kind === "backup" ? "back up" : request.kind;
  throw new SkeinError("CONFLICT", {
    reason: `cannot ${verb} service ${service.spec.Name}: ${describeConflict(conflict.operation)}`,
  });
}

function queueRuns(draft: Draft, runs: readonly NewRun[], context: Context): CommandResult {
  const ids = runs.map((run) => {
    const duplicate = findDuplicateRun(draft, run);
    if (duplicate !== undefined) throw conflictError(duplicate);
    return queueRun(draft, run, context).id;
  });
  return { id: ids.join(","), warnings: [] };
}

function conflictError({ kind, id, service, state, waitingFor }: BackupRun): SkeinError {
  const subject = service === undefined ? "the cluster state" : `service ${service.name}`;
  return new SkeinError("CONFLICT", {
    reason: `${kind} ${id} of ${subject} ${describeProgress(state === "queued", waitingFor)}: wait for it, or cancel it`,
  });
}
