import type { Instant } from "../../../base/clock.ts";
import { getErrorMessage } from "../../../base/error.ts";
import type { Problem } from "../../../model/api/live.ts";
import { type BackupSchedule, getScheduleId, type SlotStatus } from "../../../model/backup/run.ts";
import { isInFuture } from "../../../model/backup/stored-backup.ts";
import type { BackupTarget } from "../../../model/backup/target.ts";
import type { Labels } from "../../../model/cluster/meta.ts";
import type { View } from "../../../model/cluster/view.ts";
import {
  type BackupPolicy,
  getBackupOverdueTime,
  getBackupPolicy,
  hasBackupSettings,
  parseBackupPolicy,
} from "../../../model/labels/features/backups.ts";
import { getServingService } from "../../../model/release/hold.ts";
import { describeMissingData, isCertain, omitIgnoredData } from "../../../model/service/outside-data.ts";
import type { Service } from "../../../model/service/service.ts";
import { findLastNode, getSlotVolumes } from "../../volume/slot-data.ts";
import { findScheduledTarget } from "./covered-services.ts";
import { getScheduleRepository } from "./known-repositories.ts";
import { describeAmbiguousDump, isDumpAmbiguous } from "./restore-plan.ts";
import { formatDamageFix } from "./verification.ts";

interface ProblemSubject {
  readonly about: Problem["about"];
  /** The name of the service or cluster state backup, as shown in problem titles. */
  readonly name: string;
  readonly policy: Pick<BackupPolicy, "schedule" | "maxAgeMs">;
  /** The arguments to pass to `skein backup run` in order to run this backup. */
  readonly selector: string;
  readonly labels: Labels;
  /** Returns the volumes in the backups of one slot, or of all slots. */
  readonly listVolumes?: (slot?: number) => readonly string[];
}

/** Reports a problem if a backup run has failed, or if the last successful backup is too old. */
export function findServiceBackupProblems(view: View, service: Service, now: Instant): readonly Problem[] {
  const { id, spec, meta } = getServingService(service);
  const target = findScheduledTarget(view, service);
  if (target === undefined) return [];
  const { Name: name } = spec;
  const about = { kind: "service", id, name } as const;
  const policy = getBackupPolicy(spec);
  if (policy === undefined || view.backupTarget(target) === undefined) {
    const [title, cause] = [`Service ${name} is not backed up`, describeInvalidPolicy(service)];
    const command = `skein service inspect ${name}`;
    return [{ id: `backup-policy/${id}`, level: "error", about, title, cause, since: meta.updatedAt, command }];
  }
  const listVolumes = (slot?: number): readonly string[] => listBackedUpVolumes(view, service, policy.sources, slot);
  const subject = { about, name, policy, selector: name, labels: spec.Labels, listVolumes };
  const problems = checkSchedule(view, view.backupSchedule(id), subject, now);
  if (policy.command === undefined || !isDumpAmbiguous(spec)) return problems;
  const title = `The backups of ${name} contain only a dump, and none of the files in its volumes`;
  const [cause, command] = [describeAmbiguousDump(spec), `skein service inspect ${name}`];
  const since = meta.createdAt;
  return [...problems, { id: `backup-incomplete/${id}`, level: "warning", about, title, cause, since, command }];
}

export function findClusterBackupProblems(view: View, target: BackupTarget, now: Instant): readonly Problem[] {
  const { id, clusterState } = target;
  const subject: ProblemSubject = {
    about: { kind: "swarm", id: "", name: "backups" },
    name: `the cluster state to ${id}`,
    policy: clusterState === undefined ? {} : { schedule: { expression: clusterState.schedule, timezone: "UTC" } },
    selector: `--cluster --target ${id}`,
    labels: {},
  };
  return checkSchedule(view, view.backupSchedule(getScheduleId(undefined, id)), subject, now);
}

/** A mount source with a template stands for the volumes of all slots. */
function listBackedUpVolumes(
  view: View,
  service: Service,
  sources: readonly string[],
  slot?: number,
): readonly string[] {
  const nodeId = slot === undefined ? undefined : findLastNode(view, { service, slot });
  if (slot === undefined || nodeId === undefined) return sources;
  return getSlotVolumes(view, service, slot, nodeId).filter((name) =>
    sources.some((source) => source === name || source.includes("{{")),
  );
}

function describeInvalidPolicy(service: Service): string {
  const { spec } = getServingService(service);
  try {
    return `backup target ${parseBackupPolicy(spec)?.target} does not exist`;
  } catch (error) {
    return getErrorMessage(error);
  }
}

function checkSchedule(view: View, row: BackupSchedule | undefined, subject: ProblemSubject, now: Instant) {
  const slots = Object.entries(row?.slots ?? {});
  // Suspended schedules are reported as a separate problem.
  const isSuspended = view.cluster()?.schedulesSuspendedAt !== undefined;
  const allowsLocal = view.backupTarget(row?.target ?? "")?.allowsLocal === true;
  const slotProblems = slots.flatMap(([slot, status]) => {
    const slotSubject = { ...subject, name: slots.length > 1 ? `${subject.name}.${slot}` : subject.name };
    const id = `${row?.id}/${slot}`;
    return [
      ...checkFailures(id, status, slotSubject),
      ...checkFindings(id, status, slotSubject),
      ...(allowsLocal ? [] : checkLocation(id, status, slotSubject)),
      ...(isSuspended ? [] : checkAge(id, status, slotSubject, now)),
    ].map((problem) => ({ ...problem, volumes: subject.listVolumes?.(Number(slot)) }));
  });
  return [
    ...slotProblems,
    ...(row === undefined ? [] : [...checkDamage(view, row, subject), ...checkMissing(row, subject)]),
  ];
}

function checkMissing(
  { id, missing }: BackupSchedule,
  { about, name, selector, listVolumes }: ProblemSubject,
): Problem[] {
  if (missing === undefined) return [];
  const [title, command] = [`The backups of ${name} are missing`, `skein backup ls ${selector}`];
  const { at: since, error: cause } = missing;
  return [
    {
      id: `backup-failed/missing/${id}`,
      level: "error",
      about,
      volumes: listVolumes?.(),
      title,
      cause,
      since,
      command,
    },
  ];
}

function checkDamage(view: View, row: BackupSchedule, subject: ProblemSubject): Problem[] {
  const { about, name, selector, listVolumes } = subject;
  const [target, repository] = [row.target, getScheduleRepository(view, row) ?? ""];
  const since = view.backupTarget(target)?.damagedRepositories?.[repository]?.at;
  if (since === undefined) return [];
  const title = `The backup repository of ${name} is damaged`;
  const [cause, command] = [formatDamageFix({ target, repository }), `skein backup run ${selector}`];
  return [
    {
      id: `verify-failed/repository/${row.id}`,
      level: "error",
      about,
      volumes: listVolumes?.(),
      title,
      cause,
      since,
      command,
    },
  ];
}

function checkFailures(
  id: string,
  { failures = {} }: SlotStatus,
  { about, name, selector }: ProblemSubject,
): Problem[] {
  const kinds = [
    ["backup", "error", `The last backup of ${name} failed`, "run"],
    ["verify", "error", `The backup of ${name} failed verification`, "verify"],
    ["prune", "warning", `Old backups of ${name} could not be removed`, "prune"],
  ] as const;
  return kinds.flatMap(([kind, level, title, verb]) => {
    const failure = failures[kind];
    if (failure === undefined) return [];
    const command = `skein backup ${verb} ${selector}`;
    const cause = omitCommandOutput(failure.error);
    return [{ id: `${kind}-failed/${id}`, level, about, title, cause, since: failure.at, command }];
  });
}

/** Problems are sent to webhooks, and the output of a user's command or container can contain secrets. */
function omitCommandOutput(error: string): string {
  const pattern =
    /^(the (?:\w+ command|scratch container) (?:exited with code \S+|is unhealthy|printed an error)): .*/s;
  return error.replace(pattern, '$1: "skein backup runs" shows the output');
}

/** Reports the problems that did not make a run fail. */
function checkFindings(id: string, status: SlotStatus, { about, name, selector, labels }: ProblemSubject): Problem[] {
  const { outsideData = [], repositoryWarning, delay, lastGoodAt: since = status.since } = status;
  const spec = { Labels: labels };
  const missingData = omitIgnoredData(outsideData, spec).filter((data) => isCertain(data) || hasBackupSettings(labels));
  const common = { level: "error", about, since, command: `skein backup run ${selector}` } as const;
  const problems: readonly (Problem | false)[] = [
    missingData.length > 0 && {
      ...common,
      id: `backup-incomplete/${id}`,
      level: missingData.some(isCertain) ? "error" : "warning",
      title: `The backups of ${name} are ${missingData.some(isCertain) ? "incomplete" : "empty"}`,
      cause: describeMissingData(missingData, spec),
    },
    repositoryWarning !== undefined && {
      ...common,
      id: `backup-repository/${id}`,
      title: `The last backup of ${name} may be in the wrong place`,
      cause: repositoryWarning,
    },
    delay !== undefined && {
      ...common,
      id: `backup-delayed/${id}`,
      title: `A backup run of ${name} has been waiting for too long`,
      cause: delay.reason,
      since: delay.at,
      command: "skein backup runs",
    },
  ];
  return problems.filter((problem) => problem !== false);
}

function checkLocation(id: string, status: SlotStatus, { about, name }: ProblemSubject): Problem[] {
  const { localWarning: cause, since } = status;
  if (cause === undefined) return [];
  const [title, command] = [`The backups of ${name} are on the node's own disk`, "skein backup target ls"];
  return [{ id: `backup-local/${id}`, level: "warning", about, title, cause, since, command }];
}

function checkAge(id: string, status: SlotStatus, subject: ProblemSubject, now: Instant): Problem[] {
  const { about, name, policy, selector } = subject;
  const { since, lastGoodAt } = status;
  // If the last backup has a timestamp in the future, its age is unknown. Trusting that timestamp would suppress the
  // alert about an outdated backup.
  const hasFutureTimestamp = lastGoodAt !== undefined && isInFuture(lastGoodAt, now);
  const staleAt = getBackupOverdueTime(policy, lastGoodAt ?? since);
  if (staleAt === undefined || (now < staleAt && !hasFutureTimestamp)) return [];
  const time = new Date(lastGoodAt ?? since).toISOString().replace(/\.\d+/, "");
  const cause =
    lastGoodAt === undefined
      ? `no backup has succeeded since ${time}`
      : `the last good backup is from ${time}${hasFutureTimestamp ? ", which is in the future: check the clock" : ""}`;
  const [title, command] = [`There is no recent backup of ${name}`, `skein backup run ${selector}`];
  return [{ id: `backup-age/${id}`, level: "error", about, title, cause, since: Math.min(staleAt, now), command }];
}
