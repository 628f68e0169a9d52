import { type Instant, never } from "../../../../base/clock.ts";
import { findDefaultTarget } from "../../../../model/backup/coverage.ts";
import { formatRetention } from "../../../../model/backup/retention.ts";
import { type BackupSchedule, getRunSubject, getScheduleId, type SlotStatus } from "../../../../model/backup/run.ts";
import { newMeta } from "../../../../model/cluster/meta.ts";
import { getBackupPolicy } from "../../../../model/labels/features/backups.ts";
import { type Cron, getNextRun } from "../../../../model/labels/schedule.ts";
import { isStopped } from "../../../../model/labels/stopped.ts";
import { getServingService } from "../../../../model/release/hold.ts";
import type { Service } from "../../../../model/service/service.ts";
import { isSame } from "../../../../model/service/spec-equality.ts";
import { findPreview } from "../../../../model/stack/preview.ts";
import type { Draft } from "../../../store/draft.ts";
import { findScheduledTarget } from "../covered-services.ts";
import { getFirstBackupTime } from "../first-backup.ts";
import { listBackupSlots } from "../primary.ts";
import { queuePruning } from "./prune.ts";
import { findDuplicateRun, findLastVerification, listUnfinishedRuns, queueRun, type RunContext } from "./runs.ts";

/**
 * The subject of a backup schedule. This is either a service with backups, or the cluster state on one backup
 * target.
 */
interface ScheduleSubject {
  readonly target: string;
  readonly service?: Service;
  readonly slots: readonly number[];
  readonly backup: Cron | undefined;
  readonly verify?: Cron | undefined;
  readonly keep: string | undefined;
}

interface ScheduleContext extends RunContext {
  /** The next due time of each cron schedule. Computing it is slow, and most services share the default schedules. */
  readonly nextRuns: Map<string, Instant | undefined>;
}

/**
 * Keeps one stored schedule for each service that has backups, and one for each backup target that receives backups of
 * the cluster state. Queues the runs that are due, and returns the next due time.
 */
export function advanceSchedules(draft: Draft, context: RunContext): Instant {
  const subjects = new Map(
    listScheduleSubjects(draft).map((each) => [getScheduleId(each.service?.id, each.target), each]),
  );
  for (const { id } of [...draft.all("backupSchedule")]) if (!subjects.has(id)) draft.drop("backupSchedule", id);
  const scheduleContext: ScheduleContext = { ...context, nextRuns: new Map() };
  let wakeAt = never;
  for (const [id, subject] of subjects) {
    const schedule = advanceSchedule(draft, id, subject, scheduleContext);
    if (!isSame(schedule, draft.backupSchedule(id))) draft.put("backupSchedule", schedule);
    // Ignore due times in the past, which occur only in suspended schedules. No timer is needed for them, because
    // resuming the schedules wakes the backup controller.
    for (const { at } of Object.values(schedule.due)) if (at > context.now) wakeAt = Math.min(wakeAt, at);
    wakeAt = Math.min(wakeAt, queueFirstBackups(draft, subject, schedule, context));
  }
  return wakeAt;
}

/** Returns the time at which the next first backup is due. */
function queueFirstBackups(
  draft: Draft,
  subject: ScheduleSubject,
  { slots }: BackupSchedule,
  context: RunContext,
): Instant {
  if (subject.backup === undefined || isSuspended(draft, subject)) return never;
  let wakeAt = never;
  for (const slot of subject.slots) {
    const at = slots[slot] === undefined ? never : getFirstBackupTime(draft, { ...subject, slot }, slots[slot]);
    if (at > context.now) wakeAt = Math.min(wakeAt, at);
    else queueScheduledRuns(draft, { ...subject, slots: [slot], kind: "backup", known: slots }, context);
  }
  return wakeAt;
}

function isSuspended(draft: Draft, { service }: ScheduleSubject): boolean {
  return draft.cluster()?.schedulesSuspendedAt !== undefined || (service !== undefined && isStopped(service.spec));
}

function listScheduleSubjects(draft: Draft): readonly ScheduleSubject[] {
  const services =
    findDefaultTarget(draft) === undefined ? draft.find("service", "trait", "backedUp") : [...draft.services()];
  const serviceSubjects = services.flatMap((service): readonly ScheduleSubject[] => {
    const { spec } = getServingService(service);
    const [target, policy] = [findScheduledTarget(draft, service), getBackupPolicy(spec)];
    if (target === undefined || policy === undefined) return [];
    // A preview names a target only to restore from it.
    const { schedule: backup, verify } = findPreview(draft, spec.Labels) === undefined ? policy : {};
    return [
      {
        target,
        service,
        slots: listBackupSlots(draft, getServingService(service)),
        backup,
        verify,
        keep: policy.keep && formatRetention(policy.keep),
      },
    ];
  });
  const clusterStateSubjects = [...draft.backupTargets()].flatMap(
    ({ id, clusterState }): readonly ScheduleSubject[] => {
      if (clusterState === undefined)
        return hasManualClusterBackups(draft, id)
          ? [{ target: id, slots: [0], backup: undefined, keep: undefined }]
          : [];
      return [
        {
          target: id,
          slots: [0],
          backup: { expression: clusterState.schedule, timezone: "UTC" },
          keep: clusterState.keep,
        },
      ];
    },
  );
  return [...serviceSubjects, ...clusterStateSubjects];
}

/**
 * Manual backups need a stored schedule too, because it holds their result for the alerts. A schedule that an admin has
 * just turned off still has a due time, and is dropped together with its alerts.
 */
function hasManualClusterBackups(draft: Draft, target: string): boolean {
  const stored = draft.backupSchedule(getScheduleId(undefined, target));
  if (stored !== undefined && stored.due.backup === undefined) return true;
  return listUnfinishedRuns(draft).some((run) => run.target === target && run.service === undefined);
}

function advanceSchedule(draft: Draft, id: string, subject: ScheduleSubject, context: ScheduleContext): BackupSchedule {
  const { target, service, keep } = subject;
  const { now, nextRuns } = context;
  const stored = draft.backupSchedule(id);
  const stack = getRunSubject(target, service).service?.stack;
  // Discard the recorded results if the target or the stack has changed, because they describe another repository.
  const { slots: known = {}, missing } = stored?.target === target && stored.stack === stack ? stored : {};
  // A new retention policy normally applies after the next backup. If the target is full, that backup never succeeds.
  if (stored !== undefined && keep !== undefined && keep !== stored.keep && hasFailingBackups(draft, target))
    queuePruning(draft, getRunSubject(target, service), context);
  const createStatus = (slot: number): SlotStatus => ({
    since: now,
    ...findLastVerification(draft, getRunSubject(target, service), slot),
  });
  const slots = Object.fromEntries(subject.slots.map((slot) => [slot, known[slot] ?? createStatus(slot)]));
  const due = (["backup", "verify"] as const).flatMap((kind) => {
    const schedule = subject[kind];
    if (schedule === undefined) return [];
    const cron = `${schedule.expression} ${schedule.timezone}`;
    const before = stored?.due[kind]?.cron === cron ? stored.due[kind].at : never;
    if (before <= now && isSuspended(draft, subject)) return [[kind, { cron, at: before }] as const];
    // Queue a single catch-up run, regardless of how many runs were missed.
    if (before <= now) queueScheduledRuns(draft, { ...subject, kind, known }, context);
    // Always recompute the due time. If the clock was set back, a stored due time would delay the backups.
    const at = nextRuns.get(cron) ?? getNextRun(schedule, now);
    nextRuns.set(cron, at);
    return at === undefined ? [] : [[kind, { cron, at }] as const];
  });
  return {
    id,
    meta: stored?.meta ?? newMeta(now),
    target,
    ...(stack !== undefined && { stack }),
    due: Object.fromEntries(due),
    slots,
    ...(missing && { missing }),
    ...(keep !== undefined && { keep }),
    requiresAllData: stored?.requiresAllData ?? true,
  };
}

function hasFailingBackups(draft: Draft, target: string): boolean {
  return [...draft.all("backupSchedule")].some(
    (schedule) => schedule.target === target && Object.values(schedule.slots).some(({ failures }) => failures?.backup),
  );
}

function queueScheduledRuns(
  draft: Draft,
  {
    target,
    service,
    slots,
    kind,
    known,
  }: ScheduleSubject & { kind: "backup" | "verify"; known: BackupSchedule["slots"] },
  context: RunContext,
): void {
  for (const slot of slots) {
    // A prune normally follows each good backup. Backups that keep failing would fill the target with partial data.
    if (kind === "verify" && known[slot]?.failures?.backup !== undefined)
      queuePruning(draft, getRunSubject(target, service), context);
    // Skip verification if the replica has no backup yet. The backup age alert already reports that case.
    if (kind === "verify" && known[slot]?.lastGoodAt === undefined) continue;
    const run = { ...getRunSubject(target, service), kind, slot, isScheduled: true } as const;
    if (findDuplicateRun(draft, run) === undefined) queueRun(draft, run, context);
  }
}
