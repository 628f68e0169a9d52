import { assertPresent } from "../../../base/assert.ts";
import { uniqueBy } from "../../../base/collections.ts";
import type { RestoreJob } from "../../../model/backup/job.ts";
import { type BackupPart, type StoredBackup, toTagValue } from "../../../model/backup/stored-backup.ts";
import type { View } from "../../../model/cluster/view.ts";
import { type Volume, volumeId } from "../../../model/cluster/volume.ts";
import { stackLabel } from "../../../model/labels/affinity.ts";
import { backupLabel, getBackupPolicy, selectBackupVolumes } from "../../../model/labels/features/backups.ts";
import { getNodeVolumeSources } from "../../../model/labels/volume-affinity.ts";
import { getNodeName } from "../../../model/node/description.ts";
import type { Node } from "../../../model/node/node.ts";
import { describeOutsideData, isCertain, omitIgnoredData } from "../../../model/service/outside-data.ts";
import type { ServiceSpec } from "../../../model/service/spec.ts";
import { precondition, SkeinError } from "../../../model/shared/error.ts";
import type { NodeId } from "../../../model/shared/id.ts";
import { isLive } from "../../../model/task/task.ts";
import { getOldCopy, getReservation, isOutdatedCopy, mayHoldLocalData } from "../../../model/volume/copy-state.ts";
import { listSpecMounts } from "../../../model/volume/data-mount.ts";
import { isDatabaseDirectory } from "../../../model/volume/database.ts";
import { toVolumeName } from "../../../model/volume/path-name.ts";
import { listCompleteStandbys } from "../../../model/volume/standby.ts";
import { isRuntimeDirectory } from "../../../model/volume/transient-path.ts";
import { getConstraints, satisfiesConstraints } from "../../../scheduler/constraint.ts";
import {
  findTasksUsingVolumes,
  isNodeLost,
  listVolumes,
  type Replica,
  type ReplicaVolume,
} from "../../operations/replica.ts";
import { listReplicasOnCopy } from "../../operations/shared-copies.ts";
import { isAwaitingFirstReplicas } from "../../operations/slots.ts";
import { getAvailability } from "../../volume/copies.ts";
import { describeMovedCopy, explainOutdatedCopies, formatSlotFlag, formatUseSpareCopy } from "../../volume/hints.ts";
import { findReplacements, findReplicaCopies } from "../../volume/replica-copies.ts";
import { listDataMounts, locksReplica } from "../../volume/replicas.ts";
import { isSidecar, listWritableSources } from "../../volume/sidecars.ts";
import { findLastNode, listSlots, locateReplica } from "../../volume/slot-data.ts";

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
    throw precondition(
      `backup ${backup.id} is a dump: set the label ${backupLabel.restoreCommand} to a command that loads it`,
    );
  const parts = matchParts(mountedVolumes, backup);
  if (dump === undefined && parts.size === 0) {
    const names = backup.parts.map(({ volume }) => volume).join(", ");
    throw precondition(`service ${service.spec.Name} mounts none of the volumes in backup ${backup.id} (${names})`);
  }
  const dumpSources = dump === undefined ? [] : findDumpSources(service.spec, mountedVolumes);
  if (dumpSources === undefined && kind === "restore")
    throw precondition(describeAmbiguousDump(service.spec, mountedVolumes));
  const isRestored = (volume: ReplicaVolume): boolean =>
    parts.has(volume) || (dumpSources?.includes(volume.source) ?? true);
  const dumpVolumes = mountedVolumes.filter(({ source }) => dumpSources?.includes(source));
  const destinations = {
    volumes: dumpVolumes.map(({ name }) => name),
    ...(kind !== "recover" && { paths: dumpVolumes.map(({ path }) => path) }),
  };
  const recoveredCopies = kind === "recover" ? listRecoveredCopies(view, input) : [];
  const keptVolumes = mountedVolumes.filter(
    (volume) => !dumpVolumes.includes(volume) && recoveredCopies.some(({ id }) => id === volumeId(nodeId, volume.name)),
  );
  const newVolumes = mountedVolumes.filter((volume) => !keptVolumes.includes(volume));
  if (kind === "recover")
    for (const volume of newVolumes) if (!isRestored(volume)) rejectEmptySharedVolume(view, input, volume);
  // An in-place restore changes only the volumes that are in the backup. A recovery on another node and a verification
  // in a scratch container must create every mounted volume that is missing there.
  const volumes = (kind === "restore" ? mountedVolumes.filter(isRestored) : newVolumes).map((volume) => {
    const snapshot = parts.get(volume)?.snapshot;
    const { name, path } = volume;
    return { name, path, stagingName: `${toVolumeName(name)}.restore-${runId}`, ...(snapshot && { snapshot }) };
  });
  // Only the user's check can show that the application has accepted a dump.
  const checkCommand = kind === "verify" ? policy?.verifyCommand : dump && policy?.trialCommand;
  const point = backup.restorePoint;
  const effect = kind === "restore" ? "keeps its current data" : "starts empty";
  const unusedParts = backup.parts.filter((part) => part.volume !== undefined && ![...parts.values()].includes(part));
  const lastFindings = view.backupSchedule(service.id)?.slots[input.slot]?.outsideData ?? [];
  const outsideData = omitIgnoredData(lastFindings, service.spec).filter(isCertain);
  return {
    job: {
      kind: "restore",
      volumes,
      ...(point && {
        history: { nodeId: point.nodeId, volume: point.volume, ...(point.nodeId === nodeId && { isLocal: true }) },
      }),
      ...(dump && { dump: { snapshot: dump, ...(command !== undefined && { command, ...destinations }) } }),
      ...(kind !== "verify" && { precedesInstall: true }),
      ...(checkCommand !== undefined && (kind === "verify" ? { checkCommand } : { trialCommand: checkCommand })),
    },
    warnings: [
      ...(outsideData.length > 0
        ? [
            `the last backup found data in ${describeOutsideData(outsideData)}, which is not restored${dump ? ", even if the dump contains it: mount a named volume there first" : ""}`,
          ]
        : []),
      ...(dumpSources === undefined
        ? [
            `the backup contains only a dump, so each of the volumes ${volumes.map(({ name }) => name).join(", ")} starts empty unless the restore command fills it`,
          ]
        : []),
      ...keptVolumes.map(
        ({ name }) =>
          `volume ${name} is shared and was already recovered on this node, so it keeps its current data: to replace that data, run "skein backup restore" afterwards`,
      ),
      ...newVolumes
        .filter((volume) => !isRestored(volume) && !isRuntimeDirectory(volume.path) && !isUnused(view, input, volume))
        .map(({ name }) => `volume ${name} is not in the backup and ${effect}`),
      ...unusedParts.map(({ volume }) => `volume ${volume} is not restored, because the service no longer mounts it`),
    ],
  };
}

/** Whether this is a volume that the image declares and never writes to, such as MongoDB's /data/configdb. */
function isUnused(view: View, { service, slot, nodeId }: RestoreInput, { name }: ReplicaVolume): boolean {
  const lastNodeId = findLastNode(view, { service, slot }) ?? nodeId;
  return listDataMounts(view, service, slot, lastNodeId).some(
    (mount) => mount.name === name && !locksReplica(view, service, mount, lastNodeId),
  );
}

/**
 * Returns the copies that have replaced some of the replica's lost volumes. Such a copy exists after the recovery of
 * another replica or service that shared these volumes.
 */
function listRecoveredCopies(view: View, replica: Replica): readonly Volume[] {
  const lastNodeId = findLastNode(view, replica);
  if (lastNodeId === undefined) return [];
  const volumes = listVolumes(view, replica, lastNodeId);
  const copies = volumes
    .flatMap(({ name }) => view.volume(volumeId(lastNodeId, name)) ?? [])
    .flatMap((lost) => findReplacements(view, lost).current)
    .filter((copy) => isReachable(view, copy));
  return copies.length < volumes.length ? copies : [];
}

/** Throws if the recovery would give another service an empty volume, although that service backs the volume up. */
function rejectEmptySharedVolume(view: View, replica: Replica, { name }: ReplicaVolume): void {
  const lastNodeId = findLastNode(view, replica);
  const copy = lastNodeId && view.volume(volumeId(lastNodeId, name));
  if (copy === undefined || !mayHoldLocalData(copy)) return;
  const ownNames = listVolumes(view, replica, copy.nodeId).map((volume) => volume.name);
  // The other service must back up all shared volumes. Otherwise, each recovery could refer to the other recovery.
  const owner = listReplicasOnCopy(view, copy).find((other) => {
    const { id, spec } = other.service;
    if (id === replica.service.id || spec.Labels[stackLabel] !== replica.service.spec.Labels[stackLabel]) return false;
    const policy = getBackupPolicy(spec);
    const volumes = listVolumes(view, other, copy.nodeId);
    const sources = policy?.mode === "command" ? findDumpSources(spec, volumes) : policy?.sources;
    const shared = volumes.filter((volume) => ownNames.includes(volume.name));
    return shared.every(({ source }) => sources?.includes(source) === true);
  });
  if (owner === undefined) return;
  const { Name } = owner.service.spec;
  const command = `skein service recover ${Name} --from-backup${formatSlotFlag(owner.service, owner.slot)}`;
  throw precondition(
    `volume ${name} is not in the backup, and service ${Name} would lose it too: run "${command}" first, or, if that service has no backup, run "skein volume forget ${name} --node ${copy.hostname}"`,
  );
}

export function isDump({ parts }: StoredBackup): boolean {
  return parts.some(({ volume }) => volume === undefined);
}

/**
 * Returns the mount sources of the volumes that a dump replaces, or undefined if the user has to name them. A dump does
 * not record which volumes it came from, and a wrong guess would empty a volume whose files are in no backup.
 */
export function findDumpSources(spec: ServiceSpec, volumes: readonly Mounted[]): readonly string[] | undefined {
  if (backupLabel.volumes in spec.Labels) return selectBackupVolumes(spec, volumes).map(({ source }) => source);
  const writable = listWritable(spec, volumes);
  const isNamed = ({ source }: Mounted): boolean => getNodeVolumeSources(spec.TaskTemplate).includes(source);
  const databases = writable.filter(({ path }) => isDatabaseDirectory(spec, { Target: path }));
  // An image's unused volumes and a directory of settings must not make a dump ambiguous.
  const candidates =
    databases.length > 0 && !databases.some(isNamed)
      ? databases
      : writable.some(isNamed)
        ? writable.filter(isNamed)
        : writable;
  const durable = candidates.filter(({ path }) => !isRuntimeDirectory(path));
  return [candidates, durable].find(({ length }) => length === 1)?.map(({ source }) => source);
}

type Mounted = Pick<ReplicaVolume, "source" | "path">;

function listWritable({ TaskTemplate }: ServiceSpec, volumes: readonly Mounted[]): readonly Mounted[] {
  const [named, writable] = [getNodeVolumeSources(TaskTemplate), listWritableSources(TaskTemplate)];
  return volumes.filter(({ source }) => writable.includes(source) || !named.includes(source));
}

export function listSpecVolumes({ TaskTemplate, Labels }: ServiceSpec): readonly Mounted[] {
  const mounts = listSpecMounts(TaskTemplate, Labels).map(({ name, target }) => ({ source: name, path: target }));
  return uniqueBy(mounts, ({ source }) => source);
}

/** Judges by the spec alone, which does not show the volumes of the image. */
export function isDumpAmbiguous(spec: ServiceSpec): boolean {
  const volumes = listSpecVolumes(spec);
  return volumes.length > 0 && findDumpSources(spec, volumes) === undefined;
}

export function listDumpChoices(spec: ServiceSpec, volumes = listSpecVolumes(spec)): readonly string[] {
  const named = getNodeVolumeSources(spec.TaskTemplate);
  return listWritable(spec, volumes).map(({ source, path }) => (named.includes(source) ? source : path));
}

export function describeAmbiguousDump(spec: ServiceSpec, volumes = listSpecVolumes(spec)): string {
  const choices = listDumpChoices(spec, volumes);
  const fix = `run "skein service update --label-add ${backupLabel.volumes}=VOLUME ${spec.Name}", and add the setting to the compose file`;
  return `a dump of service ${spec.Name} cannot be restored until you name the volume that the dump replaces (${choices.join(" or ")}): ${fix}`;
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

/**
 * The state of a replica's data. A restore and a recovery both decide by this state, so that each of them refers the
 * user to the other only if the other is possible.
 */
type DataState =
  | { readonly kind: "available"; readonly nodeId: NodeId }
  /** The replica has no data yet. */
  | { readonly kind: "none" }
  | { readonly kind: "lost"; readonly cause: string };

/** Throws if the location of the data is not decided yet. */
function getDataState(view: View, replica: Replica): DataState {
  if (hasOnlyOtherSlotsCopies(view, replica)) return { kind: "none" };
  const location = locateReplica(view, replica);
  if (location.kind === "anywhere") return { kind: "none" };
  if (location.kind === "node") {
    const { nodeId } = location;
    const cause = `node ${getNodeName(view, nodeId)} is down`;
    return isNodeLost(view, nodeId) ? { kind: "lost", cause } : { kind: "available", nodeId };
  }
  if (location.isBrief === true) throw precondition(`${location.reason}: retry in a moment`);
  const lastNodeId = findLastNode(view, replica);
  const reachableCopies = listOwnCopies(view, replica).filter((copy) => isReachable(view, copy));
  // Several nodes may have the data. The reason explains how to select a copy.
  if (lastNodeId === undefined && reachableCopies.length > 0) throw precondition(location.reason);
  const nodeId = reachableCopies.find((copy) => copy.nodeId === lastNodeId)?.nodeId;
  return nodeId === undefined ? { kind: "lost", cause: location.reason } : { kind: "available", nodeId };
}

/** Also true while the location of the data is undecided, because the task cannot start then either. */
export function isDataLost(view: View, replica: Replica): boolean {
  try {
    return getDataState(view, replica).kind === "lost";
  } catch (error) {
    if (error instanceof SkeinError) return true;
    throw error;
  }
}

/** At zero replicas, the locator assigns any copy to any slot. A restore must not replace the copy of another slot. */
function hasOnlyOtherSlotsCopies(view: View, replica: Replica): boolean {
  if (!isAwaitingFirstReplicas(replica.service) || findLastNode(view, replica) !== undefined) return false;
  const copies = listOwnCopies(view, replica);
  const isTaken = (copy: Volume): boolean =>
    listReplicasOnCopy(view, copy).some(({ service }) => service.id === replica.service.id);
  return copies.length > 0 && copies.every((copy) => isReachable(view, copy) && isTaken(copy));
}

function isReachable(view: View, copy: Volume): boolean {
  return !isNodeLost(view, copy.nodeId) && getAvailability(view, copy) !== "missing";
}

/** Returns the node that has the replica's data, or undefined if the replica has no data yet. */
export function findRestoreNode(view: View, replica: Replica): NodeId | undefined {
  const state = getDataState(view, replica);
  if (state.kind === "available") return state.nodeId;
  if (state.kind === "none") return findLiveNode(view, replica);
  const { Name } = replica.service.spec;
  // Of the fixes in the cause, keep only the use of another copy, which may be newer than the backup. The other fixes
  // would suggest abandoning the data before restoring the backup.
  const [cause, ...fixes] = state.cause.split("; ");
  const recovery = `to start it from a backup, run "skein service recover ${Name} --from-backup${formatSlotFlag(replica.service, replica.slot)}"`;
  const kept = fixes.filter((each) => each.includes("skein volume use"));
  const fix = (kept.some((each) => each.includes("--from-backup")) ? kept : [...kept, recovery]).join("; ");
  throw precondition(`the data of service ${Name} is unavailable (${cause}): ${fix}`);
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
  const state = getDataState(view, replica);
  if (state.kind !== "available") return listOwnCopies(view, replica).filter((copy) => !isReachable(view, copy));
  const { Name } = replica.service.spec;
  const subject = `the data of service ${Name} is on node ${getNodeName(view, state.nodeId)}`;
  if (view.node(state.nodeId)?.status.state !== "ready")
    throw precondition(`${subject}, which is not marked as down yet: retry later`);
  const command = `skein backup restore ${Name}${formatSlotFlag(replica.service, replica.slot)}`;
  throw precondition(`${subject}, which is available: to replace the data, run "${command}"`);
}

/** Returns warnings about volumes that have the name of a lost volume, but that the replica did not use last. */
export function describeUnusedCopies(view: View, replica: Replica): readonly string[] {
  return listOwnCopies(view, replica)
    .filter((copy) => isReachable(view, copy) && !listRecoveredCopies(view, replica).some(({ id }) => id === copy.id))
    .map(
      ({ name, hostname }) =>
        `node ${hostname} also has a volume ${name}, which the recovery does not use or change: to compare the copies, run "skein volume inspect ${name}"`,
    );
}

/** Returns warnings about the copies of the replica's volumes that have newer data than the backup. */
export function describeNewerCopies(view: View, replica: Replica, { time }: StoredBackup): readonly string[] {
  return [...describeNewerStandby(view, replica, time), ...describeNewerOldCopies(view, replica, time)];
}

function describeNewerStandby(view: View, { service, slot }: Replica, time: number): readonly string[] {
  const standby = listCompleteStandbys(view, service.id, slot).find(({ to }) => !isNodeLost(view, to));
  if (standby === undefined || standby.capturedAt <= time) return [];
  const command = `skein service failover ${service.spec.Name}${formatSlotFlag(service, slot)}`;
  return [
    `node ${getNodeName(view, standby.to)} has a standby copy from ${new Date(standby.capturedAt).toISOString()}, which is newer than the backup: to use that copy instead, run "${command}"`,
  ];
}

/** Returns a warning if the restore replaces an outdated copy, because the replica's current data may be intact. */
export function describeOutdatedDestination(view: View, replica: Replica, nodeId: NodeId): readonly string[] {
  const [first, ...more] = listOwnCopies(view, replica).filter(
    (copy) => copy.nodeId === nodeId && isOutdatedCopy(copy),
  );
  return first === undefined
    ? []
    : [`the restore may be unnecessary, because ${explainOutdatedCopies(view, [first, ...more])}`];
}

/** A move leaves an old copy behind. */
function describeNewerOldCopies(view: View, replica: Replica, time: number): readonly string[] {
  const lostCopies = listOwnCopies(view, replica).filter((copy) => !isReachable(view, copy));
  return [...Map.groupBy(lostCopies, ({ hostname }) => hostname)].flatMap(([hostname, copies]) => {
    const lost = { hostname, names: copies.map(({ name }) => name) };
    const [spare] = findReplicaCopies(view, lost);
    if (spare === undefined || spare.dataAt <= time) return [];
    const [first] = spare.copies;
    const cause =
      getOldCopy(first)?.why === "failed-move"
        ? `${describeMovedCopy(first)} is newer than the backup`
        : `node ${first.hostname} has an old copy of ${spare.copies.map(({ name }) => name).join(", ")} that was replaced at ${new Date(spare.dataAt).toISOString()}, after the backup was made`;
    return [`${cause}: to use that copy instead, run ${formatUseSpareCopy(view, lost, spare)}`];
  });
}

/**
 * Returns the volume copies that may hold this replica's data. Several replicas may mount the same volume name. Each
 * replica then has its own copy, on the node where that replica last ran.
 */
function listOwnCopies(view: View, replica: Replica): readonly Volume[] {
  const location = locateReplica(view, replica);
  const lastNodeId = location.kind === "node" ? location.nodeId : findLastNode(view, replica);
  const nodeId = lastNodeId ?? ("node" as NodeId); // If the node is unknown, use a placeholder ID. Volume names that are templated with the node ID then match no copy.
  const isSingleReplica = (replica.service.spec.Mode.Replicated?.Replicas ?? 1) <= 1;
  const nextSlotVolumeNames = listVolumes(view, { ...replica, slot: replica.slot + 1 }, nodeId).map(({ name }) => name);
  return listVolumes(view, replica, nodeId).flatMap(({ name }) =>
    [...view.volumesNamed(name)]
      .filter(mayHoldLocalData)
      .filter(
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
  const constraints = getConstraints(replica.service.spec.TaskTemplate);
  if (!satisfiesConstraints(constraints, node)) return "the service's constraints exclude it";
  // A recovery on another node would split a shared volume into two independent copies.
  const recoveredCopies = listRecoveredCopies(view, replica);
  const shared = recoveredCopies.find(({ nodeId }) => {
    const sharedNode = view.node(nodeId);
    return sharedNode !== undefined && satisfiesConstraints(constraints, sharedNode);
  });
  if (shared !== undefined && !recoveredCopies.some(({ nodeId }) => nodeId === node.id))
    return `the shared volume ${shared.name} was already recovered on ${shared.hostname}: use that node`;
  const conflictingVolume = listVolumes(view, replica, node.id).find(({ name }) => {
    const copy = view.volume(volumeId(node.id, name));
    if (getReservation(copy) !== undefined || copy?.isUnmounted === true) return true;
    if (recoveredCopies.some(({ id }) => id === copy?.id)) return false;
    return copy?.content === "data" && mayHoldLocalData(copy) && getAvailability(view, copy) === "available";
  });
  if (conflictingVolume === undefined) return undefined;
  const { name } = conflictingVolume;
  const copy = assertPresent(view.volume(volumeId(node.id, name)), "the conflicting copy");
  if (getReservation(copy) !== undefined) return `volume ${name} is being moved to it`;
  if (copy.isUnmounted === true)
    return `the disk of volume ${name} is not mounted there: mount a new disk, or remove the volume`;
  // Abandoning a copy that is in use would make its replicas run on the restored data instead of their own data.
  const isScaledDown = ({ service, slot }: Replica): boolean =>
    service.spec.Mode.Replicated?.Replicas !== 0 && !listSlots(view, service).includes(slot);
  const other = listReplicasOnCopy(view, copy).find(
    (each) => (each.service.id !== replica.service.id || each.slot !== replica.slot) && !isScaledDown(each),
  );
  if (other !== undefined) {
    const user = other.service.id === replica.service.id ? `replica ${other.slot}` : "another service";
    return `${user} keeps its data in volume ${name} there: choose or add a node without that volume`;
  }
  const fix = `choose another node with --node; or, after "skein volume forget ${name} --node ${getNodeName(view, node.id)}", the restore keeps that data in ${name}.before-RUN`;
  return `it already has different data in volume ${name}: ${fix}`;
}

/**
 * Throws if a task of another replica or service uses the volumes. Volumes cannot be replaced while they are in use.
 */
function requireExclusiveVolumes(view: View, replica: Replica, nodeId: NodeId, job: RestoreJob): void {
  for (const { name } of job.volumes) {
    const users = findTasksUsingVolumes(view, nodeId, [name]).filter(
      (task) => isLive(task) && !isSidecar(view, replica.service, task, name),
    );
    if (users.some(({ serviceId, role }) => serviceId === replica.service.id && role.kind === "canary"))
      throw precondition(`volume ${name} is also used by a canary task: promote the update or roll it back first`);
    const other = users.find((task) => task.serviceId !== replica.service.id || task.slot !== replica.slot);
    if (other === undefined) continue;
    // Do not name a service of another stack, because the caller may not have access to that stack.
    if (other.serviceLabels[stackLabel] !== replica.service.spec.Labels[stackLabel])
      throw precondition(
        `volume ${name} is also used by a service of another stack: find it with "skein volume inspect ${name}", and stop it`,
      );
    const fix = `stop that service first with "skein service stop ${other.serviceName}"`;
    throw precondition(`volume ${name} is also used by task ${other.serviceName}.${other.slot}: ${fix}`);
  }
}

/**
 * Checks that the backup can be restored to the node now. Returns the volume copies that the restore will make
 * obsolete.
 */
export function checkDestination(view: View, input: Omit<RestoreInput, "backup">, job: RestoreJob): readonly Volume[] {
  const { kind, nodeId } = input;
  const lostCopies = kind === "recover" ? findLostCopies(view, input) : [];
  const dataNodeId = kind === "recover" ? undefined : findRestoreNode(view, input);
  if (dataNodeId !== undefined && dataNodeId !== nodeId)
    throw precondition(
      `the data of service ${input.service.spec.Name} has moved to ${getNodeName(view, dataNodeId)}: try again`,
    );
  const node = view.node(nodeId);
  const obstacle = node === undefined ? "it was removed" : dataNodeId ? undefined : findNodeObstacle(view, input, node);
  if (obstacle !== undefined)
    throw precondition(`node ${getNodeName(view, nodeId)} cannot receive the data: ${obstacle}`);
  requireExclusiveVolumes(view, input, nodeId, job);
  return lostCopies;
}
