import type { Instant } from "../../../base/clock.ts";
import type { RunKind } from "../../../model/backup/api.ts";
import { formatDataSince } from "../../../model/backup/earlier-data.ts";
import type { DumpJob, MountInspection, VolumesJob } from "../../../model/backup/job.ts";
import { dumpsPrimary } from "../../../model/backup/primary-dump.ts";
import type { BackupRun } from "../../../model/backup/run.ts";
import { type BackupDescription, formatTags } from "../../../model/backup/stored-backup.ts";
import type { View } from "../../../model/cluster/view.ts";
import { volumeId } from "../../../model/cluster/volume.ts";
import { stackLabel } from "../../../model/labels/affinity.ts";
import { withReplicas } from "../../../model/labels/features/autoscaling.ts";
import {
  type BackupPolicy,
  backupLabel,
  defaultScheduledPauseMs,
  findUnmatchedSource,
  getDumpCommand,
  selectBackupVolumes,
} from "../../../model/labels/features/backups.ts";
import { minAvailableLabel } from "../../../model/labels/min-available.ts";
import { getServiceSettings } from "../../../model/labels/settings.ts";
import { isStopped } from "../../../model/labels/stopped.ts";
import { getNodeName } from "../../../model/node/description.ts";
import { getServingService, isReplica } from "../../../model/release/hold.ts";
import type { ConfiguredService } from "../../../model/service/service.ts";
import type { NodeId } from "../../../model/shared/id.ts";
import { isCommand } from "../../../model/task/role.ts";
import { compareStates, isLive, isRunning, type Task } from "../../../model/task/task.ts";
import {
  findTasksUsingVolumes,
  hasReplicaStopped,
  listTasks,
  listVolumes,
  type Replica,
} from "../../operations/replica.ts";
import { listSlots } from "../../operations/slots.ts";
import { isOutdated } from "../../plan/reconcile/outdated.ts";
import { getTemplateNode, getVolumeNames } from "../../volume/copies.ts";
import { keepsMinAvailable } from "../../volume/move-checks.ts";
import { isReader } from "../../volume/sidecars.ts";
import { locateReplica } from "../../volume/slot-data.ts";
import { findDumpStart, findVolumeStart } from "./earlier-data.ts";
import { isAheadOfSchedule } from "./first-backup.ts";
import { findPrimaryTask } from "./primary.ts";
import { findTaskVersion } from "./task-version.ts";

/** The reason why a backup or restore cannot start now. */
export interface BackupObstacle {
  readonly obstacle: string;
  /** True if the obstacle is temporary and will go away without user action. */
  readonly isBrief?: boolean;
}

/** Returns the node that has the replica's data, if that node is ready. */
export function findDataNode(view: View, replica: Replica): NodeId | BackupObstacle {
  const location = locateReplica(view, replica);
  if (location.kind === "wait") return { obstacle: location.reason, isBrief: location.isBrief === true };
  if (location.kind === "anywhere") return { obstacle: "the replica has no volume data yet" };
  const { nodeId } = location;
  const state = view.node(nodeId)?.status.state;
  if (state === "ready") return nodeId;
  return {
    obstacle: `node ${getNodeName(view, nodeId)} is ${state === "down" ? "down" : "not ready"}`,
    isBrief: state === "unknown",
  };
}

/** Returns the node on which a run reads or writes the replica's data. */
export function findRunNode(view: View, replica: Replica, kind: RunKind): NodeId | BackupObstacle {
  const { service } = replica;
  if (!dumpsPrimary(service.spec)) return findDataNode(view, replica);
  const primary = findPrimaryTask(view, service);
  if (!("obstacle" in primary)) return primary.nodeId;
  if (kind !== "verify") return primary;
  // A verification has its own container, and matters most while the service is broken.
  const nodes = listSlots(view, service).map((slot) => findDataNode(view, { service, slot }));
  return nodes.find((node) => typeof node === "string") ?? primary;
}

interface BackupInput extends Replica {
  readonly policy: BackupPolicy;
  readonly nodeId: NodeId;
  readonly runId: string;
  readonly now: Instant;
  readonly isScheduled?: boolean;
  readonly precedes?: BackupRun["precedes"];
}

/**
 * Returns the job that backs up the replica's data. In `stop` mode, this is the first pass, which copies the data while
 * the task is still running.
 */
export function planBackupJob(view: View, request: BackupInput): VolumesJob | DumpJob | BackupObstacle {
  const { service, slot, policy, nodeId, runId, now, precedes } = request;
  const primary = dumpsPrimary(service.spec) ? findPrimaryTask(view, service) : undefined;
  if (primary !== undefined && "obstacle" in primary) return primary;
  const input = { ...request, slot: primary?.slot ?? slot };
  const replicaState = precedes?.kind === "update" ? precedes.replicaState : "running";
  // A dump needs a running server. The files of a stopped server are consistent, and its previous image can read them.
  const { mode, command } = replicaState === "running" ? policy : ({ mode: "pause", command: undefined } as const);
  const tasks = listTasks(view, input).filter(isLive);
  const running = primary ?? tasks.find((task) => isRunning(task) && task.nodeId === nodeId);
  const description: BackupDescription = {
    id: runId,
    clusterId: view.cluster()?.id ?? "",
    generation: view.cluster()?.generation?.number,
    service: service.spec.Name,
    slot,
    time: now,
    mode,
    image: (running?.spec ?? service.spec.TaskTemplate).ContainerSpec.Image,
    ...(input.isScheduled === true && { isScheduled: true }),
    ...(policy.keep === undefined && { hasDefaultKeep: true }),
    ...((precedes?.kind === "restore" || replicaState === "crashed") && { isSuspect: true }),
  };
  const isAutomatic = input.isScheduled === true || precedes !== undefined;
  // A user who asks for a backup has confirmed that this is the right data.
  const tagStart = (start: Instant | undefined): readonly string[] => formatDataSince(isAutomatic ? start : undefined);
  const selectedVolumes = selectBackupVolumes(service.spec, listVolumes(view, input, nodeId));
  const inspects = planInspection(view, input, nodeId, selectedVolumes);
  if (command !== undefined) {
    if (running === undefined)
      return {
        obstacle: `no task is running, so the dump command cannot run: ${explainMissingTask(view, input, tasks)}`,
      };
    const taskCommand = isOutdated(running, service, view) ? findOlderDumpCommand(view, service, running) : command;
    if (taskCommand === undefined)
      return {
        obstacle: "the running task is from a version without a dump command: finish the update",
        isBrief: true,
      };
    const readVolumes = getVolumeNames(running, getTemplateNode(nodeId, view.node(nodeId)));
    const tags = [
      ...formatTags({ ...description, readVolumes }, { partCount: 1 }),
      ...tagStart(findDumpStart(view, input)),
    ];
    return { kind: "dump", taskId: running.id, command: taskCommand, tags, inspects };
  }
  const missingVolume = selectedVolumes.find(({ name }) => view.volume(volumeId(nodeId, name)) === undefined);
  if (missingVolume !== undefined) return { obstacle: `volume ${missingVolume.name} does not exist yet` };
  const unmatched = findUnmatchedSource(service.spec, selectedVolumes);
  if (unmatched !== undefined) return { obstacle: `${unmatched} is not a directory with data of the replica` };
  if (selectedVolumes.length === 0) return { obstacle: "the replica has no volume or host directory to back up" };
  const volumes = selectedVolumes.map(({ name, path }) => {
    const tags = formatTags(description, { partCount: selectedVolumes.length, volume: name, path });
    return { name, tags: [...tags, ...tagStart(findVolumeStart(view, nodeId, name))] };
  });
  if (mode === "live") return { kind: "volumes", volumes, inspects };
  if (mode === "stop" && !mayStopForBackup(view, input)) return { obstacle: tooFewTasksError, isBrief: true };
  const otherWriter = mode === "stop" ? describeOtherWriter(view, input, { nodeId, volumes }) : undefined;
  if (otherWriter !== undefined) return otherWriter;
  if (mode === "stop") return { kind: "volumes", volumes, inspects, isWarmUp: true };
  if (replicaState !== "running" && !hasReplicaStopped(view, input, nodeId))
    return { obstacle: "the task is still stopping", isBrief: true };
  // Wait for tasks that are still starting, because a container that starts during the backup would not be paused.
  if (tasks.some((task) => task.nodeId === nodeId && isAboutToRun(task)))
    return { obstacle: "the task is still starting", isBrief: true };
  // A backup must never pause the tasks of other stacks.
  const taskIds = findWriters(view, { nodeId, volumes })
    .filter((task) => isInStack(task, service))
    .map(({ id }) => id);
  const maxMs = isAutomatic ? getAutomaticPauseLimit(view, request) : policy.maxDowntimeMs;
  const pause = taskIds.length > 0 && { pause: { taskIds, maxMs } };
  return { kind: "volumes", volumes, inspects, isExclusive: true, ...pause };
}

/** A user who has chosen the time of the backups has not accepted a long pause at another time. */
function getAutomaticPauseLimit(view: View, { service, slot, policy, isScheduled, now }: BackupInput): number {
  const status = view.backupSchedule(service.id)?.slots[slot];
  const isEarly =
    isScheduled === true &&
    backupLabel.schedule in service.spec.Labels &&
    isAheadOfSchedule(status, policy.schedule, now);
  return isEarly ? Math.min(policy.maxScheduledPauseMs, defaultScheduledPauseMs) : policy.maxScheduledPauseMs;
}

function explainMissingTask(view: View, { service, nodeId }: BackupInput, liveTasks: readonly Task[]): string {
  const { Name, Mode } = service.spec;
  if (isStopped(service.spec) || Mode.Replicated?.Replicas === 0) return "start the service, or scale it up";
  const availability = view.node(nodeId)?.spec.Availability ?? "active";
  const hostname = getNodeName(view, nodeId);
  if (availability !== "active")
    return `node ${hostname} is ${availability === "drain" ? "drained" : "paused"}; run "skein node update --availability active ${hostname}", or move the data with "skein service move"`;
  const error = liveTasks.find(({ status }) => status.error !== undefined)?.status.error;
  return error ?? `for the cause, run "skein service explain ${Name}"`;
}

/** A task with an error, such as a missing image, may never start, and must not prevent backups. */
function isAboutToRun({ desiredState, status: { state, error } }: Task): boolean {
  if (desiredState !== "running") return false;
  return state === "starting" || (compareStates(state, "starting") < 0 && error === undefined);
}

/** Returns what the node needs in order to find the replica's data outside the volumes. */
export function planInspection(
  view: View,
  replica: Replica,
  nodeId: NodeId,
  volumes: MountInspection["volumes"],
): MountInspection {
  const running = listTasks(view, replica).find((task) => isLive(task) && isRunning(task) && task.nodeId === nodeId);
  return {
    ...(running ? { taskId: running.id } : { serviceId: replica.service.id }),
    volumes: volumes.map(({ name, path }) => ({ name, path })),
    bindMounts: (replica.service.spec.TaskTemplate.ContainerSpec.Mounts ?? [])
      .filter(({ Type, ReadOnly }) => Type === "bind" && ReadOnly !== true)
      .map(({ Source = "", Target = "" }) => ({ source: Source, target: Target })),
  };
}

/**
 * Returns the dump command of the last version that an outdated task matched. The current command was authorized only
 * for the current version. After a rollback, for example, the task may have privileges that the command's author lacks.
 */
function findOlderDumpCommand(view: View, service: ConfiguredService, task: Task): string | undefined {
  return getDumpCommand(findTaskVersion(view, service, task)?.spec.Labels ?? task.serviceLabels);
}

export const tooFewTasksError = `too few other tasks are running to stop this task (${minAvailableLabel})`;

/** A service that requires all of its replicas could never be backed up, so its backup mode takes precedence. */
export function mayStopForBackup(view: View, { service, slot }: Replica): boolean {
  // The backup before an update has the previous version. The update's minimum applies, but its new replicas wait.
  const serving = getServingService(view.service(service.id) ?? service);
  const started = new Set([...view.tasksOfService(service.id)].filter(isReplica).map((task) => task.slot)).size;
  const isGrowing = started < (serving.spec.Mode.Replicated?.Replicas ?? 0);
  const current = isGrowing ? { ...serving, spec: withReplicas(serving.spec, started) } : serving;
  return getServiceSettings(current.spec).requiresAllReplicas || keepsMinAvailable(view, current, slot);
}

interface NodeVolumes {
  readonly nodeId: NodeId;
  readonly volumes: readonly { readonly name: string }[];
}

/** Returns an obstacle if stopping the replica would be in vain, because another task keeps writing to its volumes. */
export function describeOtherWriter(view: View, replica: Replica, volumes: NodeVolumes): BackupObstacle | undefined {
  const { service } = replica;
  const ownTasks = listTasks(view, replica).map(({ id }) => id);
  const writer = findWriters(view, volumes).find(({ id }) => !ownTasks.includes(id));
  if (writer === undefined) return undefined;
  if (writer.serviceId === service.id && writer.role.kind === "canary")
    return { obstacle: "a canary task can also write to the volumes: promote the update or roll it back first" };
  const name = isInStack(writer, service) ? `a task of service ${writer.serviceName}` : "a task of another stack";
  return {
    obstacle: `${name} can also write to the volumes: stop that task, make its mount read-only, or change ${backupLabel.mode}`,
    isBrief: !isLive(writer) || writer.jobIteration !== undefined || isCommand(writer),
  };
}

function isInStack({ serviceLabels }: Task, { spec }: Replica["service"]): boolean {
  return serviceLabels[stackLabel] === spec.Labels[stackLabel];
}

/** Returns the running tasks that can write to the volumes. */
function findWriters(view: View, { nodeId, volumes }: NodeVolumes): readonly Task[] {
  const names = volumes.map(({ name }) => name);
  return findTasksUsingVolumes(view, nodeId, names).filter(
    (task) => task.status.state === "running" && names.some((name) => !isReader(view, task, name)),
  );
}
