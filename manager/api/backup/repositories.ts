import { getErrorMessage, SkeinError } from "../../../base/error.ts";
import type { NodeId } from "../../../base/id.ts";
import { withTimeout } from "../../../base/io/with-timeout.ts";
import { times } from "../../../base/limit.ts";
import type { BackupSummary } from "../../../model/backup/api.ts";
import { backupListTopic } from "../../../model/backup/job.ts";
import { backupLabel, requireSafeStackName } from "../../../model/backup/policy.ts";
import { getRunSubject } from "../../../model/backup/run.ts";
import { findBackups, getFilterTags, type StoredBackup } from "../../../model/backup/stored-backup.ts";
import type { BackupTarget } from "../../../model/backup/target.ts";
import type { Command, CommandResult } from "../../../model/cluster/command.ts";
import type { View } from "../../../model/cluster/view.ts";
import { getServingService } from "../../../model/release/hold.ts";
import type { Service } from "../../../model/service/service.ts";
import { findLastNode, getNodeName } from "../../backup/replica.ts";
import { listSlots } from "../../backup/slots.ts";
import type { ManagerBackend } from "../backend.ts";

/* Helpers that let API routes list the backups in a backup target's repositories. */

export function findTarget(view: View, name: string): BackupTarget {
  const target = view.backupTarget(name);
  if (target === undefined) throw new SkeinError("NOT_FOUND", { kind: "backup target", name });
  return target;
}

/** Returns the requested backup target. The default is the target named in the service's labels. */
export function selectTarget(view: View, { spec }: Service, requested: string | undefined): BackupTarget {
  requireSafeStackName(spec, `service ${spec.Name} cannot have backups`);
  const name = requested ?? spec.Labels[backupLabel.to];
  if (name !== undefined) return findTarget(view, name);
  const reason = `service ${spec.Name} has no label ${backupLabel.to}: set the label, or specify a target`;
  throw new SkeinError("PRECONDITION", { reason });
}

export function supportsBackups(manager: ManagerBackend, nodeId: NodeId): boolean {
  return manager.queryClientOf(nodeId)?.supports(backupListTopic) === true;
}

/**
 * Returns a connected manager, preferably the leader. A manager is used because it already has all backup credentials.
 */
export function findManagerNode(manager: ManagerBackend): NodeId {
  const states = [...manager.managerStates()].sort(([, left], [, right]) => Number(right.leader) - Number(left.leader));
  const nodeId = states.map(([id]) => id).find((id) => supportsBackups(manager, id));
  if (nodeId !== undefined) return nodeId;
  throw new SkeinError("UNAVAILABLE", { reason: "no manager is ready to run restic: retry in a moment" });
}

interface BackupSource {
  readonly target: BackupTarget;
  /** Undefined for backups of the cluster state, which belong to no service. */
  readonly service?: Service;
  /**
   * The node that reads the repository. The default is the node that has the service's data. If there is no such node,
   * a manager is used.
   */
  readonly nodeId?: NodeId;
  readonly slot?: number;
}

/** Returns the complete backups, newest first. */
export async function listBackups(
  manager: ManagerBackend,
  { target, service, nodeId: requested, slot }: BackupSource,
  signal: AbortSignal,
): Promise<readonly StoredBackup[]> {
  const view = manager.view();
  const replica = service && { service: getServingService(service), slot: slot ?? listSlots(view, service)[0] ?? 1 };
  const preferredNodeId = requested ?? (replica && findLastNode(view, replica));
  const nodeId =
    preferredNodeId !== undefined && supportsBackups(manager, preferredNodeId)
      ? preferredNodeId
      : findManagerNode(manager);
  const name = service?.spec.Name;
  const query = {
    target: target.id,
    path: getRunSubject(target.id, service).repository,
    tags: getFilterTags(name),
    nodeId,
  };
  try {
    return findBackups(await manager.listSnapshots(query, signal), name);
  } catch (error) {
    if (signal.aborted) throw error;
    const subject = `backup target ${target.id} on node ${getNodeName(manager.view(), nodeId)}`;
    // Avoid status 503, which would make clients retry as if the cluster had no leader.
    throw new SkeinError("UNKNOWN", { reason: `failed to read ${subject}: ${getErrorMessage(error)}` });
  }
}

export function toBackupSummary(backup: StoredBackup, { target, service }: BackupSource): BackupSummary {
  const { id, slot, time, mode, image, parts } = backup;
  return {
    ID: id,
    ...(service && { Service: service.spec.Name }),
    Slot: slot,
    Target: target.id,
    Repository: `${target.url}/${getRunSubject(target.id, service).repository}`,
    CreatedAt: new Date(time).toISOString(),
    ...(mode && { Mode: mode }),
    ...(image !== undefined && { Image: image }),
    Snapshots: parts.map(({ snapshot, volume }) => ({
      ID: snapshot.id,
      ...(volume !== undefined && { Volume: volume }),
    })),
  };
}

/** Submits a command with the usual request timeout. For use in streaming routes, which have no overall timeout. */
export function submitWithTimeout(
  manager: ManagerBackend,
  command: Command,
  signal: AbortSignal,
): Promise<CommandResult> {
  return withTimeout(times.requestMs, signal, (within) => manager.submit(command, within));
}
