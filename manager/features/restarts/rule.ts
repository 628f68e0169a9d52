import { getMaximum } from "../../../base/collections.ts";
import { hasGoodBackup } from "../../../model/backup/run.ts";
import type { Volume } from "../../../model/cluster/volume.ts";
import { getServiceSettings } from "../../../model/labels/settings.ts";
import { volumeAffinityLabel } from "../../../model/labels/volume-affinity.ts";
import { isReplica } from "../../../model/release/hold.ts";
import { isDataMount } from "../../../model/service/mount-kind.ts";
import type { Service } from "../../../model/service/service.ts";
import type { Mount } from "../../../model/service/spec.ts";
import type { NodeId } from "../../../model/shared/id.ts";
import type { LocalRestart, RestartBlocker } from "../../../model/task/local-restart.ts";
import {
  compareByAge,
  isAttempt,
  isLive,
  isTerminal,
  isUnplacedReplacement,
  mayBeRunning,
  type Task,
} from "../../../model/task/task.ts";
import { isDeletedCopy, servesTasks } from "../../../model/volume/copy-state.ts";
import { isHostPath, listTaskSources, normalizePath } from "../../../model/volume/data-mount.ts";
import { findMove } from "../../../model/volume/switch.ts";
import { getConstraints } from "../../../scheduler/constraint.ts";
import { getFeatureTraits } from "../../store/feature-tables.ts";
import { slotKey } from "../../store/index.ts";
import type { IndexedView } from "../../store/reads.ts";
import { expandVolumeName, getTemplateNode } from "../../volume/copies.ts";

/*
 * A node cannot distinguish failed managers from managers that continue without it. The rule therefore assumes the worse
 * case: the task has been replaced, and an operator has switched to any other copy of its data. A new copy can be made
 * only from this node, so the node receives the blocker before that copy exists.
 */

/** Shared by most tasks, so that their assignments can be compared by reference. */
const unrestricted: LocalRestart = { isReplaced: false };

/**
 * Returns undefined for a task that must never start twice, such as a job or a release command. A canary is excluded
 * too, because a restart would hide the failure that the canary is meant to reveal.
 */
export function getLocalRestart(view: IndexedView, service: Service, task: Task): LocalRestart | undefined {
  if (task.desiredState !== "running" || isTerminal(task) || !isReplica(task)) return undefined;
  if (task.nodeId === undefined || task.spec.Runtime === "attachment") return undefined;
  const blockedBy = findBlocker(view, service, task, task.nodeId);
  const isReplaced = checkReplaced(view, task);
  if (blockedBy !== undefined) return { blockedBy, isReplaced };
  if (countsAttempts(task)) return { attempts: listAttempts(view, task), isReplaced };
  return isReplaced === false ? unrestricted : { isReplaced };
}

/** Most tasks of a node that returns have kept running, so their slots are not searched. */
function checkReplaced(view: IndexedView, task: Task): boolean | "unchecked" {
  if (task.away === undefined || task.slot === 0) return false;
  if (task.status.isInterrupted !== true) return "unchecked";
  return view.find("task", "slot", slotKey(task)).some((other) => takesOver(other, task));
}

/** Whether the other task may run, or can start, without waiting for the task. */
function takesOver(other: Task, task: Task): boolean {
  if (other.id === task.id || !isReplica(other)) return false;
  // If both nodes were down, the newer task resumes.
  if (other.away !== undefined && compareByAge(other, task) < 0) return false;
  return mayBeRunning(other) || (isLive(other) && other.startAfterTask !== task.id && !isUnplacedReplacement(other));
}

function findBlocker(view: IndexedView, service: Service, task: Task, nodeId: NodeId): RestartBlocker | undefined {
  if (getServiceSettings(service.spec).onLost.kind === "fence") return "fenced";
  const { Mounts = [] } = task.spec.ContainerSpec;
  if (Mounts.length === 0 && task.anonymousVolumes === undefined) return undefined;
  const node = getTemplateNode(nodeId, view.node(nodeId));
  const localSources = new Set<string>();
  for (const source of listTaskSources(task)) {
    const name = expandVolumeName(source, task, node) ?? source;
    const copies = [...view.volumesNamed(name)];
    const content = copies.find((copy) => copy.nodeId === nodeId)?.content;
    // Until its node has reported files, a host path may be on a network file system.
    if (content === "remote" || (isHostPath(name) && content !== "data")) continue;
    localSources.add(source);
    // Services that share a volume follow it when one of them is moved or recovered.
    const sharers = source.includes(".Service.") ? [] : view.find("service", "volume", source);
    const [blocker] = [service, ...sharers]
      .flatMap((user) => {
        if (findMove(view, user.id) !== undefined) return "operation";
        return findCopyBlocker(user) ?? (hasGoodBackup(view.backupSchedule(user.id)) ? "backup" : []);
      })
      .sort();
    if (blocker !== undefined) return blocker;
    if ([...view.standbys()].some(({ from, volumes }) => from === nodeId && volumes.includes(name))) return "standby";
    const hasOldCopy = copies.some((copy) => mayReturnToUse(copy) && view.node(copy.nodeId) !== undefined);
    if (hasOldCopy && !hasDisposableData(service)) return "oldCopy";
  }
  const isLocal = ({ Source = "" }: Mount): boolean =>
    localSources.has(isHostPath(Source) ? normalizePath(Source) : Source);
  const writesElsewhere = Mounts.some((mount) => isDataMount(mount) && !isLocal(mount));
  return writesElsewhere && !hasDisposableData(service) && canBeReplaced(service, task) ? "externalData" : undefined;
}

/** Returns the reason, other than a move, why the service's volumes can have a copy outside their node. */
export function findCopyBlocker(service: Service): RestartBlocker | undefined {
  if (service.holds !== undefined) return "operation";
  const traits = getFeatureTraits(service);
  if (traits.includes("standby")) return "standby";
  return traits.includes("backedUp") ? "backup" : undefined;
}

/** Whether `skein volume use` could bring this copy back into use. */
export function mayReturnToUse(copy: Volume): boolean {
  return !servesTasks(copy) && !isDeletedCopy(copy);
}

export function hasDisposableData({ spec }: Service): boolean {
  return spec.Labels[volumeAffinityLabel] === "off";
}

/** Whether the leader starts the replica on another node when the task's node is down. */
function canBeReplaced({ spec }: Service, task: Task): boolean {
  const isPinned = getConstraints(task.spec).some(({ key, equal }) => equal && /^node\.(id|hostname)$/i.test(key));
  return spec.Mode.Global === undefined && getServiceSettings(spec).onLost.kind === "replace" && !isPinned;
}

/** Whether the task's slot may have used some of its limited attempts. */
export function countsAttempts({ spec, startAfter }: Task): boolean {
  return startAfter !== undefined && (spec.RestartPolicy?.MaxAttempts ?? 0) > 0;
}

/** Returns the times of the restarts in the task's slot since its spec last changed. */
function listAttempts(view: IndexedView, task: Task): readonly number[] {
  const history = view
    .tasksOfService(task.serviceId)
    .filter(({ slot, nodeId }) => slot === task.slot && (slot > 0 || nodeId === task.nodeId))
    .filter(({ meta }) => meta.createdAt <= task.meta.createdAt);
  const getTimes = (matches: (other: Task) => boolean): number[] =>
    history.filter(matches).map(({ meta }) => meta.createdAt);
  const since = getMaximum([0, ...getTimes(({ specVersion }) => specVersion !== task.specVersion)]);
  return getTimes((other) => isAttempt(other) && other.specVersion === task.specVersion)
    .filter((at) => at >= since)
    .sort((left, right) => left - right);
}
