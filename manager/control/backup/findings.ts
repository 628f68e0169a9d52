import { SkeinError } from "../../../base/error.ts";
import type { JobReport } from "../../../model/backup/job.ts";
import { describeMissingData, isCertain, omitIgnoredData } from "../../../model/service/outside-data.ts";
import type { Draft } from "../../store/draft.ts";
import { findReplica, type StartedRun } from "./start-run.ts";

/**
 * Returns the run with the warnings that follow from a completed job's report. Throws PRECONDITION if the backup lacks
 * data that the user has not agreed to leave out. Such a backup is never committed, so it cannot make the retention
 * policy remove a complete backup.
 */
export function applyFindings(draft: Draft, run: StartedRun, report: JobReport): StartedRun {
  const { outsideData = [], repositoryWarning, isUncached } = report;
  const spec = findReplica(draft, run)?.service.spec ?? { Labels: {} };
  const missingData = omitIgnoredData(outsideData, spec);
  const dataWarning = missingData.length > 0 && describeMissingData(missingData, spec);
  // A dump contains the database wherever its files are stored, so it is always worth keeping.
  const isRequired = run.job?.spec.kind === "volumes" && draft.backupSchedule(run.service?.id ?? "")?.requiresAllData;
  if (dataWarning !== false && isRequired === true && missingData.some(isCertain))
    throw new SkeinError("PRECONDITION", { reason: dataWarning });
  const warnings = [
    dataWarning,
    repositoryWarning ?? false,
    run.kind === "verify" &&
      isUncached !== true &&
      `node ${run.hostname} may have read its cache instead of the target: upgrade Skein on that node, and verify again`,
  ].filter((warning) => typeof warning === "string");
  return {
    ...run,
    ...(outsideData.length > 0 && { outsideData }),
    ...(repositoryWarning !== undefined && { repositoryWarning }),
    ...(warnings.length > 0 && { warnings: [...new Set([...(run.warnings ?? []), ...warnings])] }),
  };
}
