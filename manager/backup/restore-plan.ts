import { SkeinError } from "../../base/error.ts";
import type { NodeId } from "../../base/id.ts";
import type { RestoreJob } from "../../model/backup/job.ts";
import { backupLabel, getBackupPolicy } from "../../model/backup/policy.ts";
import { type BackupPart, type StoredBackup, toTagValue } from "../../model/backup/stored-backup.ts";
import type { View } from "../../model/cluster/view.ts";
import { mayHoldLocalData, type Volume, volumeId } from "../../model/cluster/volume.ts";
import type { Node } from "../../model/node/node.ts";
import { isLive } from "../../model/task/task.ts";
import { isMoveActive } from "../../model/volume/move.ts";
import { getConstraints, satisfiesConstraints } from "../../scheduler/constraint.ts";
import { getAvailability } from "../volume/copies.ts";
import {
  findLastNode,
  findTasksUsingVolumes,
  getNodeName,
  isNodeLost,
  listVolumes,
  locateReplica,
  type Replica,
  type ReplicaVolume,
} from "./replica.ts";

/*
 * Decides on which node and into which volumes a backup is restored. On failure, these functions throw PRECONDITION
 * with a message that explains the fix.
 */

export interface RestoreInput extends Replica {
  readonly kind: "restore" | "recover" | "verify";
  readonly backup: StoredBackup;
  readonly nodeId: NodeId;
}

/** Returns the job that loads the backup into staging volumes, and warnings about volumes that do not match. */
export function planRestoreJob(
  view: View,
  input: RestoreInput,
  runId: string,
): { readonly job: RestoreJob; readonly warnings: readonly string[] } {
  const { kind, service, backup, nodeId } = input;
  const policy = getBackupPolicy(service.spec);
  const mountedVolumes = listVolumes(view, input, nodeId);
  const dump = backup.parts.find(({ volume }) => volume === undefined)?.snapshot;
  const command = policy?.restoreCommand;
  if (dump !== undefined && command === undefined && (kind !== "verify" || policy?.verifyCommand !== undefined))
    throw createRestoreError(
      `backup ${backup.id} is a dump: set the label ${backupLabel.restoreCommand} to a command that loads it`,
    );
  const parts = matchParts(mountedVolumes, backup);
  if (dump === undefined && parts.size === 0) {
    const names = backup.parts.map(({ volume }) => volume).join(", ");
    throw createRestoreError(
      `service ${service.spec.Name} mounts none of the volumes in backup ${backup.id} (${names})`,
    );
  }
  const isRestored = (volume: ReplicaVolume): boolean =>
    dump === undefined ? parts.has(volume) : policy?.sources.includes(volume.source) === true;
  // An in-place restore changes only the volumes that are in the backup. A recovery on another node and a verification
  // in a scratch container both start with no volumes, so they must create every mounted volume.
  const volumes = (kind === "restore" ? mountedVolumes.filter(isRestored) : mountedVolumes).map((volume) => {
    const snapshot = parts.get(volume)?.snapshot;
    return { name: volume.name, stagingName: `${volume.name}.restore-${runId}`, ...(snapshot && { snapshot }) };
  });
  const checkCommand = kind === "verify" ? policy?.verifyCommand : undefined;
  const effect = kind === "restore" ? "keeps its current data" : "starts empty";
  const unusedParts = backup.parts.filter((part) => part.volume !== undefined && ![...parts.values()].includes(part));
  return {
    job: {
      kind: "restore",
      volumes,
      ...(dump && { dump: { snapshot: dump, ...(command !== undefined && { command }) } }),
      ...(checkCommand !== undefined && { checkCommand }),
    },
    warnings: [
      ...mountedVolumes
        .filter((volume) => !isRestored(volume))
        .map(({ name }) => `volume ${name} is not in the backup and ${effect}`),
      ...unusedParts.map(({ volume }) => `volume ${volume} is not restored, because the service no longer mounts it`),
    ],
  };
}

/**
 * Matches the mounted volumes to the parts of the backup by volume name. Falls back to the mount path, because a
 * templated name can differ between nodes.
 */
function matchParts(mountedVolumes: readonly ReplicaVolume[], { parts }: StoredBackup): Map<ReplicaVolume, BackupPart> {
  const names = mountedVolumes.map(({ name }) => toTagValue(name));
  const renamedParts = parts.filter(({ volume }) => volume !== undefined && !names.includes(volume));
  return new Map(
    mountedVolumes.flatMap((volume) => {
      const part =
        parts.find((candidate) => candidate.volume === toTagValue(volume.name)) ??
        renamedParts.find(({ path }) => path === toTagValue(volume.path));
      return part === undefined ? [] : [[volume, part] as const];
    }),
  );
}

/** Returns the node that has the replica's data, or undefined if the replica has no data yet. */
export function findRestoreNode(view: View, replica: Replica): NodeId | undefined {
  const location = locateReplica(view, replica);
  const { Name } = replica.service.spec;
  if (location.kind === "anywhere") return findLiveNode(view, replica);
  if (location.kind === "wait" && location.isBrief === true)
    throw createRestoreError(`${location.reason}: retry in a moment`);
  if (location.kind === "node" && !isNodeLost(view, location.nodeId)) return location.nodeId;
  const cause = location.kind === "node" ? `node ${getNodeName(view, location.nodeId)} is down` : location.reason;
  const fix = `to start it on another node, run "skein service recover ${Name} --from-backup"`;
  throw createRestoreError(`the data of service ${Name} is unavailable (${cause}): ${fix}`);
}

function findLiveNode(view: View, replica: Replica): NodeId | undefined {
  const nodeId = findLastNode(view, replica);
  return nodeId === undefined || isNodeLost(view, nodeId) ? undefined : nodeId;
}

/**
 * Returns the volume copies that will be abandoned when the replica is recovered on another node. Throws if the
 * replica's data is still available, or might be.
 */
export function findLostCopies(view: View, replica: Replica): readonly Volume[] {
  const { Name } = replica.service.spec;
  const location = locateReplica(view, replica);
  if (location.kind === "wait" && location.isBrief === true)
    throw createRestoreError(`${location.reason}: retry in a moment`);
  const lastNodeId = location.kind === "node" ? location.nodeId : findLastNode(view, replica);
  const copies = listOwnCopies(view, replica, lastNodeId).filter(mayHoldLocalData);
  const isReachable = (copy: Volume): boolean =>
    !isNodeLost(view, copy.nodeId) && getAvailability(view, copy) !== "missing";
  const nodeId = copies.find(isReachable)?.nodeId ?? (location.kind === "node" ? location.nodeId : undefined);
  if (nodeId === undefined || isNodeLost(view, nodeId)) return copies;
  const subject = `the data of service ${Name} is on node ${getNodeName(view, nodeId)}`;
  if (view.node(nodeId)?.status.state !== "ready")
    throw createRestoreError(`${subject}, which is not marked as down yet: retry later`);
  throw createRestoreError(`${subject}, which is available: to replace the data, run "skein backup restore ${Name}"`);
}

/**
 * Returns the volume copies that belong to this replica. Several replicas may mount the same volume name. Each replica
 * then has its own copy, on the node where that replica last ran.
 */
function listOwnCopies(view: View, replica: Replica, lastNodeId: NodeId | undefined): readonly Volume[] {
  const nodeId = lastNodeId ?? ("node" as NodeId); // If the node is unknown, use a placeholder ID. Volume names that are templated with the node ID then match no copy.
  const isSingleReplica = (replica.service.spec.Mode.Replicated?.Replicas ?? 1) <= 1;
  const nextSlotVolumeNames = listVolumes(view, { ...replica, slot: replica.slot + 1 }, nodeId).map(({ name }) => name);
  return listVolumes(view, replica, nodeId).flatMap(({ name }) =>
    [...view.volumesNamed(name)].filter(
      (copy) =>
        isSingleReplica ||
        !nextSlotVolumeNames.includes(name) ||
        copy.nodeId === nodeId ||
        copy.formerNodeIds?.includes(nodeId) === true,
    ),
  );
}

/**
 * Checks whether this node can receive the restored data of a replica whose own data is unavailable. Returns the reason
 * if the node cannot.
 */
export function findNodeObstacle(view: View, replica: Replica, node: Node): string | undefined {
  // Do not require the state "ready". Right after a leader change, every node's state is "unknown", and that must not
  // fail the restore.
  if (node.status.state === "down") return "it is down";
  if (node.spec.Availability !== "active") return `its availability is ${node.spec.Availability}`;
  if (!satisfiesConstraints(getConstraints(replica.service.spec.TaskTemplate), node))
    return "the service's constraints exclude it";
  const conflictingVolume = listVolumes(view, replica, node.id).find(({ name }) => {
    const copy = view.volume(volumeId(node.id, name));
    if (copy?.reservedBy !== undefined) return true;
    return copy?.content === "data" && mayHoldLocalData(copy) && getAvailability(view, copy) === "available";
  });
  return conflictingVolume && `it already has different data in volume ${conflictingVolume.name}`;
}

/**
 * Throws if a task of another replica or service uses the volumes. Volumes cannot be replaced while they are in use.
 */
function requireExclusiveVolumes(view: View, replica: Replica, nodeId: NodeId, job: RestoreJob): void {
  for (const { name } of job.volumes) {
    const other = findTasksUsingVolumes(view, nodeId, [name]).find(
      (task) => isLive(task) && (task.serviceId !== replica.service.id || task.slot !== replica.slot),
    );
    if (other === undefined) continue;
    const fix = `stop that service first with "skein service stop ${other.serviceName}"`;
    throw createRestoreError(`volume ${name} is also used by task ${other.serviceName}.${other.slot}: ${fix}`);
  }
}

/**
 * Checks that the backup can be restored to the node now. Returns the volume copies that the restore will make
 * obsolete.
 */
export function checkDestination(view: View, input: Omit<RestoreInput, "backup">, job: RestoreJob): readonly Volume[] {
  const { kind, nodeId } = input;
  if (isMoveActive(input.service.move))
    throw createRestoreError(
      `service ${input.service.spec.Name} is being moved: wait for the move to finish, or cancel it`,
    );
  const lostCopies = kind === "recover" ? findLostCopies(view, input) : [];
  const dataNodeId = kind === "recover" ? undefined : findRestoreNode(view, input);
  if (dataNodeId !== undefined && dataNodeId !== nodeId)
    throw createRestoreError(
      `the data of service ${input.service.spec.Name} has moved to ${getNodeName(view, dataNodeId)}: try again`,
    );
  const node = view.node(nodeId);
  const obstacle = node === undefined ? "it was removed" : dataNodeId ? undefined : findNodeObstacle(view, input, node);
  if (obstacle !== undefined)
    throw createRestoreError(`node ${getNodeName(view, nodeId)} cannot receive the data: ${obstacle}`);
  requireExclusiveVolumes(view, input, nodeId, job);
  return lostCopies;
}

function createRestoreError(reason: string): SkeinError {
  return new SkeinError("PRECONDITION", { reason });
}
