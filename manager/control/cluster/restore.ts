import { assertPresent } from "../../../base/assert.ts";
import type { Instant } from "../../../base/clock.ts";
import { omit } from "../../../base/collections.ts";
import type { SuspendedWork } from "../../../model/cluster/backup.ts";
import type { Command, CommandResult, JoinCommand } from "../../../model/cluster/command.ts";
import { getNextGeneration, listReplacedManagers, mayBeDrill } from "../../../model/cluster/generation.ts";
import type { View } from "../../../model/cluster/view.ts";
import { getHostname } from "../../../model/node/description.ts";
import type { Node } from "../../../model/node/node.ts";
import { isOrWillBeManager } from "../../../model/node/node.ts";
import type { Service } from "../../../model/service/service.ts";
import type { NodeId } from "../../../model/shared/id.ts";
import { declinesVote, voterLabel } from "../../../model/shared/voter-label.ts";
import { isLive } from "../../../model/task/task.ts";
import type { Draft } from "../../store/draft.ts";
import { getVolumeStoreBinding } from "../../volume/copies.ts";
import { applyCopyEvent } from "../../volume/transitions.ts";
import { done, getCluster, requireRow } from "../check.ts";
import type { Context } from "../context.ts";
import { observe } from "../observe.ts";
import { failUnfinishedReleases } from "../service/held-update.ts";
import { joinNode, takeOver } from "./node.ts";
import { beginRebuild, startRebuiltServices } from "./rebuild.ts";

/**
 * Makes a new node the only manager of a cluster that was restored from a backup. The node never reuses the ID of a
 * previous manager, because tasks and volumes with that ID refer to data that is not on this host.
 */
export function adoptBackup(
  draft: Draft,
  { node, manager, isRebuild }: Omit<Command & { kind: "restoreBackup" }, "kind" | "backupCreatedAt">,
  context: Context,
): CommandResult {
  const backupNodes = [...draft.nodes()];
  // Copy the labels of this host's previous node, so that placement constraints still match a rebuilt server.
  // A rebuild copies the labels of all nodes later.
  const labels = (isRebuild === true ? undefined : findPredecessor(node, backupNodes))?.spec.Labels ?? {};
  joinNode(draft, { ...node, labels }, context);
  const lost = backupNodes.filter(isOrWillBeManager).map(({ id }) => id);
  draft.put("cluster", { ...omit(getCluster(draft), ["rebuild"]), restoredAt: context.now });
  resumeFromOlderState(draft, { kind: "takeOver", nodeId: node.nodeId, manager, lost }, context);
  if (listScheduledJobs(draft).length > 0 || listWorkToSuspend(draft, context.features).length > 0)
    draft.put("cluster", { ...getCluster(draft), schedulesSuspendedAt: context.now });
  if (isRebuild === true)
    beginRebuild(
      draft,
      backupNodes.map(({ id }) => id),
      context,
    );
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
  recordRecovery(draft, command, context.now);
  const hadNoVote = draft.node(command.nodeId)?.manager?.isNonVoter === true;
  const partner = command.lost.length === 1 ? command.lost.map((id) => draft.node(id))[0] : undefined;
  takeOver(draft, command);
  if (partner !== undefined && hadNoVote) swapPair(draft, command.nodeId, partner.id, context);
  // A manager without a vote cannot cost the quorum, so the pair continues.
  else if (partner?.manager?.isNonVoter === true && declinesVote(partner.spec))
    draft.put("node", { ...requireRow(draft, "node", partner.id), spec: partner.spec });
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

/** Lets the failed voter of two managers return as the manager without a vote. */
function swapPair(draft: Draft, survivorId: NodeId, voterId: NodeId, context: Context): void {
  const [survivor, voter] = [requireRow(draft, "node", survivorId), requireRow(draft, "node", voterId)];
  draft.put("node", { ...survivor, spec: { ...survivor.spec, Labels: omit(survivor.spec.Labels, [voterLabel]) } });
  const Labels = { ...voter.spec.Labels, [voterLabel]: "false" };
  draft.put("node", { ...voter, spec: { ...voter.spec, Role: "manager", Labels } });
  // The user has declared this server lost, so its tasks need not wait for the grace period after an election.
  observe(draft, { kind: "nodeStatus", nodeId: voterId, state: "down", message: "replaced by a failover" }, context);
}

/** Starts a new generation, unless this may be a drill, and stores the addresses that must be notified of it. */
function recordRecovery(draft: Draft, { nodeId, lost }: Command & { kind: "takeOver" }, now: Instant): void {
  const cluster = getCluster(draft);
  const replacedManagers = [
    ...listReplacedManagers(draft, now).filter((earlier) => !lost.includes(earlier.nodeId)),
    ...lost.flatMap((id) => {
      const address = draft.node(id)?.manager?.address;
      return address === undefined ? [] : [{ nodeId: id, address, at: now }];
    }),
  ].filter((manager) => manager.nodeId !== nodeId);
  const generation = mayBeDrill(cluster) ? {} : { generation: getNextGeneration(cluster, nodeId, now) };
  draft.put("cluster", { ...cluster, ...generation, replacedManagers });
}

/** Returns the scheduled work of features that a restore of this cluster state suspends. */
export function listWorkToSuspend(view: View, features: Context["features"]): readonly SuspendedWork[] {
  return features.flatMap(({ findWorkToSuspend }) => findWorkToSuspend?.(view) ?? []);
}

/** Confirms that a restore is no drill. The cluster then replaces the cluster that the backup was made of. */
export function resumeSchedules(draft: Draft, _command: unknown, context: Context): CommandResult {
  const cluster = getCluster(draft);
  if (!mayBeDrill(cluster)) return { warnings: ["scheduled jobs are not suspended"] };
  const manager = assertPresent([...draft.nodes()].find(isOrWillBeManager), "a manager");
  const generation = getNextGeneration(cluster, manager.id, context.now);
  startRebuiltServices(draft, context);
  draft.put("cluster", { ...omit(cluster, ["schedulesSuspendedAt", "restoredAt", "rebuild"]), generation });
  // The leader then stores these marks again, with the cluster's permanent key.
  for (const copy of [...draft.volumes()])
    if (copy.mark?.isProvisional === true) applyCopyEvent(draft, copy, { kind: "expire-mark" });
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
