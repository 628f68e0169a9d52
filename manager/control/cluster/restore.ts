import type { SuspendedWork } from "../../../model/cluster/backup.ts";
import type { Command, CommandResult, JoinCommand } from "../../../model/cluster/command.ts";
import type { View } from "../../../model/cluster/view.ts";
import { getHostname } from "../../../model/node/description.ts";
import type { Node } from "../../../model/node/node.ts";
import { isOrWillBeManager } from "../../../model/node/node.ts";
import type { Service } from "../../../model/service/service.ts";
import { isLive } from "../../../model/task/task.ts";
import type { Draft } from "../../store/draft.ts";
import { getVolumeStoreBinding } from "../../volume/copies.ts";
import { done, getCluster } from "../check.ts";
import type { Context } from "../context.ts";
import { failUnfinishedReleases } from "../service/held-update.ts";
import { joinNode, takeOver } from "./node.ts";

/**
 * Makes a new node the only manager of a cluster that was restored from a backup. The node never reuses the ID of a
 * previous manager, because tasks and volumes with that ID refer to data that is not on this host.
 */
export function adoptBackup(
  draft: Draft,
  { node, manager }: { readonly node: JoinCommand; readonly manager: NonNullable<Node["manager"]> },
  context: Context,
): CommandResult {
  const backupNodes = [...draft.nodes()];
  // Copy the labels of this host's previous node, so that placement constraints still match a rebuilt server.
  const labels = findPredecessor(node, backupNodes)?.spec.Labels ?? {};
  joinNode(draft, { ...node, labels }, context);
  const lost = backupNodes.filter(isOrWillBeManager).map(({ id }) => id);
  resumeFromOlderState(draft, { kind: "takeOver", nodeId: node.nodeId, manager, lost }, context);
  if (listScheduledJobs(draft).length > 0 || listWorkToSuspend(draft, context.features).length > 0)
    draft.put("cluster", { ...getCluster(draft), schedulesSuspendedAt: context.now });
  return { ...done, id: node.nodeId };
}

/**
 * Makes one manager continue alone from a state that may be outdated: a backup, or its own log after
 * `--force-new-cluster`. The operations that are unfinished in this state may have ended since, and must not run again.
 */
export function resumeFromOlderState(
  draft: Draft,
  command: Command & { kind: "takeOver" },
  context: Context,
): CommandResult {
  takeOver(draft, command);
  for (const { onClusterRestore } of context.features) onClusterRestore?.(draft, context.now);
  failUnfinishedReleases(draft);
  // Volumes may have been moved, recovered or deleted since this state, so placement waits for new reports.
  for (const report of [...draft.nodes()].flatMap(({ id }) => draft.volumeReport(id) ?? []))
    draft.put("volumeReport", { ...report, isFromBackup: true });
  // A node recreates the container of a task that it has removed since this state. If that task was the first in its
  // slot, it would accept a volume that has been deleted since then.
  for (const task of [...draft.tasks()]) {
    if (task.nodeId === undefined || task.volumeStoreId === undefined || !isLive(task)) continue;
    const { expectedVolumes } = getVolumeStoreBinding(draft, task, task.nodeId);
    if (expectedVolumes !== undefined) draft.put("task", { ...task, expectedVolumes });
  }
  return done;
}

/** Returns the scheduled work of features that a restore of this cluster state suspends. */
export function listWorkToSuspend(view: View, features: Context["features"]): readonly SuspendedWork[] {
  return features.flatMap(({ findWorkToSuspend }) => findWorkToSuspend?.(view) ?? []);
}

export function resumeSchedules(draft: Draft): CommandResult {
  const { schedulesSuspendedAt, ...cluster } = getCluster(draft);
  if (schedulesSuspendedAt === undefined) return { warnings: ["scheduled jobs are not suspended"] };
  draft.put("cluster", cluster);
  return done;
}

export function listScheduledJobs(view: View): readonly Service[] {
  return [...view.services()].filter(({ runs, removedAt }) => runs !== undefined && removedAt === undefined);
}

/**
 * Finds this host's previous node in the backup, by hostname. Hostnames are not always unique. Returns undefined if the
 * match is ambiguous.
 */
export function findPredecessor(
  { description, dataPathAddress }: JoinCommand,
  nodes: readonly Node[],
): Node | undefined {
  const named = nodes.filter((node) => getHostname(node) === description?.hostname);
  const matches = named.length > 1 ? named.filter((node) => node.dataPathAddress === dataPathAddress) : named;
  return matches.length === 1 ? matches[0] : undefined;
}
