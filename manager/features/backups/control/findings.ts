import { describeUnreadDump, type JobReport } from "../../../../model/backup/job.ts";
import { dumpsPrimary } from "../../../../model/backup/primary-dump.ts";
import { hasBackupSettings } from "../../../../model/labels/features/backups.ts";
import {
  describeMissingData,
  describeOutsideData,
  formatVolumeIgnoreLabel,
  isCertain,
  type OutsideData,
  omitIgnoredData,
} from "../../../../model/service/outside-data.ts";
import type { ServiceSpec } from "../../../../model/service/spec.ts";
import { precondition, SkeinError } from "../../../../model/shared/error.ts";
import { listVolumes, type Replica } from "../../../operations/replica.ts";
import type { Draft } from "../../../store/draft.ts";
import { listCopiedMounts, omitCopiedData } from "../../../volume/copied-mounts.ts";
import { getStorageByNode, isLocalDirectory } from "../known-repositories.ts";
import { findDumpSources } from "../restore-plan.ts";
import { describeUnverifiedBackup } from "../verification.ts";
import { findReplica, type StartedRun } from "./start-run.ts";

/**
 * Returns the run with the warnings that follow from a completed job's report. Throws PRECONDITION if the backup lacks
 * data that the user has not agreed to leave out. Such a backup is never committed, so it cannot make the retention
 * policy remove a complete backup.
 */
export function applyFindings(draft: Draft, run: StartedRun, report: JobReport): StartedRun {
  const { repositoryWarning, directory, commandError } = report;
  if (run.kind === "backup" && commandError !== undefined)
    throw precondition(
      `the dump command printed an error: ${commandError}; if that is harmless, redirect it with 2>/dev/null`,
    );
  if (report.unreadBytes !== undefined) throw precondition(describeUnreadDump(report.unreadBytes));
  const replica = findReplica(draft, run);
  const service = replica?.service;
  const mounts = replica === undefined ? [] : listCopiedMounts(draft, replica.service, replica.slot, run.nodeId);
  const outsideData = omitCopiedData(report.outsideData ?? [], mounts);
  const spec = service?.spec ?? { Labels: {} };
  // A dump that is loaded into a running primary replaces no files, and each member has other files of its own.
  const otherFiles = service !== undefined && dumpsPrimary(service.spec) ? [] : (report.otherFiles ?? []);
  const missingData = omitIgnoredData(outsideData, spec);
  const dataWarning = missingData.length > 0 && describeMissingData(missingData, spec);
  // A dump contains the database wherever its files are stored, so it is always worth keeping.
  // So is a default backup, whose alert then names the missing data.
  const isRequired =
    run.job?.spec.kind === "volumes" &&
    hasBackupSettings(spec.Labels) &&
    draft.backupSchedule(run.service?.id ?? "")?.requiresAllData;
  if (dataWarning !== false && isRequired === true && missingData.some(isCertain))
    throw new SkeinError("PRECONDITION", { reason: dataWarning });
  if (run.job?.spec.kind === "restore") requireRestorableData(run, missingData, spec);
  const target = draft.backupTarget(run.target);
  const isLocal =
    directory !== undefined && isLocalDirectory(getStorageByNode(draft, run.target), run.nodeId, directory);
  const disk = directory?.mountPoint === undefined ? "the system or data disk" : "a local disk";
  const localWarning = `${target?.url} is on ${disk} of node ${run.hostname}, so the backups are lost if that node fails: mount shared storage there, or use another target; an admin can accept the risk with "skein backup target update --allow-local ${run.target}"`;
  const warnings = [
    isLocal && target?.allowsLocal !== true && localWarning,
    dataWarning,
    describeUnverifiedBackup(draft, run),
    checkOtherFiles(run, otherFiles, spec),
    commandError !== undefined &&
      `the restore command exited with code 0, but the data may be incomplete, because the command printed: ${commandError}`,
    repositoryWarning ?? false,
  ].filter((warning) => typeof warning === "string");
  return {
    ...run,
    ...(outsideData.length > 0 && { outsideData }),
    ...(repositoryWarning !== undefined && { repositoryWarning }),
    ...(directory !== undefined && { directory }),
    ...(isLocal && { localWarning }),
    ...(run.step === "store" && replica !== undefined && { volumes: listStoredVolumes(draft, run, replica) }),
    ...(warnings.length > 0 && { warnings: [...new Set([...(run.warnings ?? []), ...warnings])] }),
  };
}

/** Returns the volumes whose data the backup contains. A dump covers only the volumes that its restore replaces. */
function listStoredVolumes(draft: Draft, { job, nodeId }: StartedRun, replica: Replica): readonly string[] {
  if (job?.spec.kind === "volumes") return job.spec.volumes.map(({ name }) => name);
  const slot = job?.spec.kind === "dump" ? draft.task(job.spec.taskId)?.slot : undefined;
  const volumes = listVolumes(draft, { ...replica, slot: slot ?? replica.slot }, nodeId);
  const sources = findDumpSources(replica.service.spec, volumes) ?? [];
  return volumes.filter(({ source }) => sources.includes(source)).map(({ name }) => name);
}

/**
 * Throws if a restore would take files away from the service that are not in its dump, unless the user has accepted
 * that. Otherwise returns a warning about such files. The restore cannot keep them in place, because a database's
 * leftover files could corrupt or override the restored data.
 */
function checkOtherFiles(run: StartedRun, paths: readonly string[], spec: Pick<ServiceSpec, "Labels">): string | false {
  const files = omitIgnoredData(
    paths.map((path) => ({ path })),
    spec,
  );
  if (files.length === 0)
    return (
      run.kind === "restore" &&
      paths.length > 0 &&
      `some files in ${paths.join(", ")} are not in the dump, and are now only in the previous volume: copy them back before you remove that volume`
    );
  const finding = `the dump does not contain the files in ${files.map(({ path }) => path).join(", ")}`;
  const label = `set the label ${formatVolumeIgnoreLabel(files, spec)}`;
  if (run.kind !== "restore") return `${finding}: move them to a volume of their own, or ${label} to leave them out`;
  throw new SkeinError("PRECONDITION", {
    reason: `nothing was changed, because ${finding}: ${label} and restore again, and then copy the files that you need back from the previous volume`,
  });
}

/** Throws if a restore would delete data outside the volumes, or if a dump's database may be stored there. */
function requireRestorableData(run: StartedRun, data: readonly OutsideData[], spec: Pick<ServiceSpec, "Labels">): void {
  const isDump = run.job?.spec.kind === "restore" && run.job.spec.dump?.command !== undefined;
  const endangered = data.filter(({ kind }) => isDump || (run.kind === "restore" && kind === "anonymous-volume"));
  if (endangered.length === 0) return;
  const risk = isDump ? "a dump cannot be restored into" : "the restore would delete";
  const fix = `copy any data out of the container, and then mount a named volume there; if you do not need that data, set the label ${formatVolumeIgnoreLabel(endangered, spec)}`;
  throw new SkeinError("PRECONDITION", {
    reason: `nothing was changed, because ${risk} ${describeOutsideData(endangered)}: ${fix}`,
  });
}
