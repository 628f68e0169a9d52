import type { Instant } from "../../../../base/clock.ts";
import { omit } from "../../../../base/collections.ts";
import { isRepositoryDamaged, type JobReport } from "../../../../model/backup/job.ts";
import type { Draft } from "../../../store/draft.ts";
import { getStorageByNode } from "../known-repositories.ts";
import type { StartedRun } from "./start-run.ts";

/**
 * Marks the run's repository as damaged, or removes that mark. Only a check of the whole repository removes it, because
 * a later backup can reuse damaged data that the current backups do not contain.
 */
export function recordDamage(draft: Draft, run: StartedRun, { error = "", isIntact }: JobReport, now: Instant): void {
  const target = draft.backupTarget(run.target);
  if (target === undefined || (error === "" && isIntact !== true)) return;
  const { damagedRepositories: before = {} } = target;
  const damage = before[run.repository];
  const directoryId = (run.directory ?? getStorageByNode(draft, run.target)[run.nodeId]?.directory)?.id;
  if (damage === undefined && isRepositoryDamaged(error)) {
    const mark = { at: now, ...(directoryId !== undefined && { directoryId }) };
    draft.put("backupTarget", { ...target, damagedRepositories: { ...before, [run.repository]: mark } });
  } else if (damage !== undefined && isIntact === true && (damage.directoryId ?? directoryId) === directoryId) {
    draft.put("backupTarget", { ...target, damagedRepositories: omit(before, [run.repository]) });
  }
}

/** A restored cluster state has no record of the damage that was found after its backup. */
export function requestReadBacks(draft: Draft): void {
  for (const schedule of [...draft.all("backupSchedule")]) {
    const slots = Object.entries(schedule.slots).map(([slot, status]) => [slot, { ...status, needsReadBack: true }]);
    draft.put("backupSchedule", { ...schedule, slots: Object.fromEntries(slots) });
  }
}
