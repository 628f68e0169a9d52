import type { Instant } from "../../../../base/clock.ts";
import { omit } from "../../../../base/collections.ts";
import type { BackupCommand } from "../../../../model/backup/command.ts";
import { type BackupRun, hasGoodBackup, type SlotStatus } from "../../../../model/backup/run.ts";
import { type BackupTarget, getTargetKind } from "../../../../model/backup/target.ts";
import type { Command, CommandResult } from "../../../../model/cluster/command.ts";
import { newMeta } from "../../../../model/cluster/meta.ts";
import { backupLabel, isBackupOff } from "../../../../model/labels/features/backups.ts";
import { listActiveSpecs } from "../../../../model/release/hold.ts";
import type { Service } from "../../../../model/service/service.ts";
import type { ServiceSpec } from "../../../../model/service/spec.ts";
import { isSame } from "../../../../model/service/spec-equality.ts";
import { invalid, precondition, SkeinError } from "../../../../model/shared/error.ts";
import { done } from "../../../control/check.ts";
import type { Context } from "../../../control/context.ts";
import { passGate } from "../../../control/gate/gate.ts";
import type { Draft } from "../../../store/draft.ts";
import { findScheduledTarget } from "../covered-services.ts";
import {
  allRepositories,
  getScheduleRepository,
  getStorageByNode,
  listKnownRepositories,
  listUsedRepositories,
  maxRecordedNodes,
} from "../known-repositories.ts";
import { dependsOnPreviousTarget } from "../previous-targets.ts";
import { listUnfinishedRuns } from "./runs.ts";
import { listTargetLosses } from "./target-losses.ts";

const maxBackupTargets = 20;

export function addTarget(
  draft: Draft,
  { id, target, nodes = {} }: BackupCommand & { kind: "addBackupTarget" },
  { now }: Context,
): CommandResult {
  if (draft.backupTarget(id) !== undefined) throw new SkeinError("EXISTS", { kind: "backup target", name: id });
  if ([...draft.backupTargets()].length >= maxBackupTargets)
    throw invalid(`the limit of ${maxBackupTargets} backup targets has been reached: remove a target first`);
  rejectSharedUrl(draft, id, target.url);
  if (target.isDefault) clearDefault(draft);
  draft.put("backupTarget", { ...target, id, meta: newMeta(now), repositories: [], nodes });
  return { id, warnings: [] };
}

export function updateTarget(
  draft: Draft,
  command: Command & { kind: "updateBackupTarget" },
  { now }: Context,
): CommandResult {
  const { id, version, target, createRepository, nodes = {} } = command;
  const before = requireTarget(draft, id);
  const { meta, url } = before;
  if (meta.version !== version || draft.touched("backupTarget", id)) throw new SkeinError("OUT_OF_SEQUENCE", {});
  if (url !== target.url) {
    rejectSharedUrl(draft, id, target.url);
    rejectUnfinishedRuns(draft, id);
  }
  if (target.isDefault) clearDefault(draft);
  draft.put("backupTarget", {
    ...omit(before, ["clusterState", "allowsLocal", "isDefault"]),
    ...target,
    ...(url !== target.url && { nodes }),
  });
  passGate(listTargetLosses(draft, id), { command, holder: "none" });
  const forgottenPath = url === target.url ? createRepository : allRepositories;
  if (forgottenPath !== undefined) forgetRepository(draft, id, forgottenPath, now);
  return url === target.url ? done : { warnings: ["existing backups are not copied to the new URL"] };
}

function clearDefault(draft: Draft): void {
  for (const target of [...draft.backupTargets()])
    if (target.isDefault) draft.put("backupTarget", omit(target, ["isDefault"]));
}

/** Allows the next backup to create the repository, and discards the times of the backups that it contained. */
function forgetRepository(draft: Draft, id: string, path: string, now: Instant): void {
  const target = requireTarget(draft, id);
  const known = listKnownRepositories(draft, id);
  const paths = [...new Set([...known, ...listUsedRepositories(draft, id)])];
  if (path !== allRepositories && !paths.includes(path))
    throw invalid(
      `CreateRepository: target ${id} has no repository ${path}: use one of ${[...paths, allRepositories].join(", ")}`,
    );
  const isForgotten = (other: string | undefined): boolean => path === allRepositories || other === path;
  const nodes = Object.entries(getStorageByNode(draft, id)).map(([nodeId, storage]) => [
    nodeId,
    { ...storage, repositories: storage.repositories.filter((other) => !isForgotten(other)) },
  ]);
  // A damaged repository may still be in place, so it keeps its mark until a check passes, in whichever directory.
  const damaged = Object.entries(target.damagedRepositories ?? {}).map(([other, damage]) => [
    other,
    isForgotten(other) ? { at: damage.at } : damage,
  ]);
  draft.put("backupTarget", {
    ...target,
    ...(damaged.length > 0 && { damagedRepositories: Object.fromEntries(damaged) }),
    nodes: Object.fromEntries(nodes),
    repositories: known.filter((other) => !isForgotten(other)),
    creatableRepositories:
      path === allRepositories ? [] : [...new Set([...(target.creatableRepositories ?? []), path])],
  });
  for (const schedule of [...draft.all("backupSchedule")]) {
    if (schedule.target !== id || !isForgotten(getScheduleRepository(draft, schedule))) continue;
    const slots = Object.entries(schedule.slots).map(([slot, status]): readonly [string, SlotStatus] => [
      slot,
      {
        ...omit(status, ["lastGoodAt", "volumes", "lastVerifiedAt", "verifiedBackup"]),
        since: now,
        ...(status.failures?.backup && { mayCreateRepository: true }),
      },
    ]);
    draft.put("backupSchedule", { ...schedule, slots: Object.fromEntries(slots) });
  }
}

/** Limits the size of a target's row in a cluster that keeps creating stacks. */
const maxKnownRepositories = 1_000;

/** Records that the repository has received a backup, so that no later backup creates it again. */
export function rememberRepository(draft: Draft, run: BackupRun): void {
  const { target: id, repository, nodeId = "", directory } = run;
  const target = requireTarget(draft, id);
  const add = (paths: readonly string[] = []): readonly string[] =>
    [...new Set([...paths, repository])].slice(-maxKnownRepositories);
  const nodes = getStorageByNode(draft, id);
  const storage = {
    directory: directory ?? nodes[nodeId]?.directory ?? {},
    repositories: add(nodes[nodeId]?.repositories),
  };
  const entries = Object.entries({ ...nodes, [nodeId]: storage }).slice(-maxRecordedNodes);
  const updated: BackupTarget = {
    ...target,
    repositories: add(listKnownRepositories(draft, id)),
    creatableRepositories: (target.creatableRepositories ?? []).filter((path) => path !== repository),
    ...(getTargetKind(target.url) === "directory" && { nodes: Object.fromEntries(entries) }),
  };
  if (!isSame(updated, target)) draft.put("backupTarget", updated);
}

/** Removes a backup target from the cluster state. The backups stored on the target are not deleted. */
export function removeTarget(draft: Draft, id: string): CommandResult {
  requireTarget(draft, id);
  const dependentService = draft
    .find("service", "trait", "backedUp")
    .find((service) => listActiveSpecs(service).some(({ Labels }) => Labels[backupLabel.to] === id));
  if (dependentService !== undefined)
    throw precondition(
      `backup target ${id} is in use by service ${dependentService.spec.Name}: change its ${backupLabel.to} label`,
    );
  const covered = [...draft.services()].find(
    (service) => hasGoodBackup(draft.backupSchedule(service.id)) && findScheduledTarget(draft, service) === id,
  );
  if (covered !== undefined)
    throw precondition(
      `backup target ${id} is the default target, and has the backups of service ${covered.spec.Name}: make another target the default, or end these backups with "skein backup target update --default=false --yes ${id}"`,
    );
  // The removal deletes the encryption key, which the user may not have stored.
  const names = [...draft.services()].flatMap((each) =>
    dependsOnPreviousTarget(draft, each, id) ? each.spec.Name : [],
  );
  if (names.length > 0)
    throw precondition(
      `backup target ${id} has the only backups of ${names.sort().slice(0, 10).join(", ")}${names.length > 10 ? ", …" : ""}: first run "skein backup run SERVICE" for each service, or set the label ${backupLabel.off}=off`,
    );
  rejectUnfinishedRuns(draft, id);
  draft.drop("backupTarget", id);
  return done;
}

export function requireTarget(draft: Draft, name: string): BackupTarget {
  const target = draft.backupTarget(name);
  if (target === undefined) throw new SkeinError("NOT_FOUND", { kind: "backup target", name });
  return target;
}

/**
 * Throws if the service names an unknown backup target. Otherwise a typo would leave the service running without
 * backups.
 */
export function rejectUnknownTarget(draft: Draft, { Labels }: ServiceSpec, service: Service | undefined): void {
  const name = isBackupOff(Labels) ? undefined : Labels[backupLabel.to];
  if (name === undefined || name === service?.spec.Labels[backupLabel.to] || draft.backupTarget(name)) return;
  const fix = `an admin can create it with "skein backup target add ${name} URL"`;
  throw invalid(`label ${backupLabel.to}: backup target ${name} does not exist; ${fix}`);
}

/**
 * Throws if another target has the same URL. Runs are serialized per target, so two targets must not share
 * repositories.
 */
function rejectSharedUrl(draft: Draft, id: string, url: string): void {
  const other = [...draft.backupTargets()].find((target) => target.id !== id && target.url === url);
  if (other !== undefined)
    throw new SkeinError("CONFLICT", { reason: `backup target ${other.id} already has this URL` });
}

function rejectUnfinishedRuns(draft: Draft, id: string): void {
  const run = listUnfinishedRuns(draft).find(({ target }) => target === id);
  if (run !== undefined)
    throw precondition(`backup target ${id} is in use by ${run.kind} ${run.id}: wait for it to finish, or cancel it`);
}
