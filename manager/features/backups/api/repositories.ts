import { getErrorMessage } from "../../../../base/error.ts";
import { withTimeout } from "../../../../base/io/with-timeout.ts";
import { findBackupTarget, requireBackupPolicy } from "../../../../model/backup/coverage.ts";
import type { Snapshot } from "../../../../model/backup/job.ts";
import type { BackupTarget } from "../../../../model/backup/target.ts";
import type { Command, CommandResult } from "../../../../model/cluster/command.ts";
import type { View } from "../../../../model/cluster/view.ts";
import { requireSafeStackName } from "../../../../model/labels/features/backups.ts";
import { getNodeName } from "../../../../model/node/description.ts";
import { backupListQuery } from "../../../../model/parse/node-queries.ts";
import { getServingService } from "../../../../model/release/hold.ts";
import type { Service } from "../../../../model/service/service.ts";
import { SkeinError } from "../../../../model/shared/error.ts";
import type { NodeId } from "../../../../model/shared/id.ts";
import { times } from "../../../../model/shared/limit.ts";
import type { ManagerBackend } from "../../../api/backend.ts";
import { createSnapshotLister, type SnapshotRequest } from "../io/repository.ts";

/* Helpers that let API routes list the backups in a backup target's repositories. */

/** The parts of the leader that a listing uses. */
export type ListingBackend = Pick<ManagerBackend, "view" | "queryClientOf" | "managerStates" | "getComponent">;

export function findTarget(view: View, name: string): BackupTarget {
  const target = view.backupTarget(name);
  if (target === undefined) throw new SkeinError("NOT_FOUND", { kind: "backup target", name });
  return target;
}

/** Returns the requested backup target. The default is the service's target. */
export function selectTarget(view: View, service: Service, requested: string | undefined): BackupTarget {
  const { spec } = getServingService(service);
  requireSafeStackName(spec, `service ${spec.Name} cannot have backups`);
  return findTarget(view, requested ?? findBackupTarget(view, spec) ?? requireBackupPolicy(view, spec).target);
}

export function supportsBackups(manager: ListingBackend, nodeId: NodeId): boolean {
  return backupListQuery.isSupportedBy(manager.queryClientOf(nodeId));
}

/**
 * Returns a connected manager, preferably the leader. A manager is used because it already has all backup credentials.
 */
export function findManagerNode(manager: ListingBackend): NodeId {
  const states = [...manager.managerStates()].sort(([, left], [, right]) => Number(right.leader) - Number(left.leader));
  const nodeId = states.map(([id]) => id).find((id) => supportsBackups(manager, id));
  if (nodeId !== undefined) return nodeId;
  throw new SkeinError("UNAVAILABLE", { reason: "no manager is ready to run restic: retry in a moment" });
}

/** Lists the snapshots in a repository by running restic on a node. */
export async function readRepository(
  manager: ListingBackend,
  request: SnapshotRequest & { readonly target: string },
  signal: AbortSignal,
): Promise<readonly Snapshot[]> {
  try {
    return await manager.getComponent(createSnapshotLister).list(request, signal);
  } catch (error) {
    if (signal.aborted) throw error;
    const subject = `backup target ${request.target} on node ${getNodeName(manager.view(), request.nodeId)}`;
    // Avoid status 503, which would make clients retry as if the cluster had no leader.
    throw new SkeinError("UNKNOWN", { reason: `failed to read ${subject}: ${getErrorMessage(error)}` });
  }
}

/** Submits a command with the usual request timeout. For use in streaming routes, which have no overall timeout. */
export function submitWithTimeout(
  manager: ManagerBackend,
  command: Command,
  signal: AbortSignal,
): Promise<CommandResult> {
  return withTimeout(times.requestMs, signal, (within) => manager.submit(command, within));
}
