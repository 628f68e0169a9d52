import type { Instant } from "../../base/clock.ts";
import type { Change } from "../../model/cluster/view.ts";
import { type Volume, volumeId } from "../../model/cluster/volume.ts";
import type { Node } from "../../model/node/node.ts";
import { listActiveSpecs } from "../../model/release/hold.ts";
import type { Service } from "../../model/service/service.ts";
import { listReleasedServices } from "../../model/service/slot-lock.ts";
import { isSame } from "../../model/service/spec-equality.ts";
import { asId, type NodeId } from "../../model/shared/id.ts";
import { isAssigned, isLive, mayBeRunning, type Task } from "../../model/task/task.ts";
import {
  attractsTasks,
  getOldCopy,
  getReservation,
  isChosenCopy,
  isDeletedCopy,
  mayBeMounted,
  mayHoldLocalData,
} from "../../model/volume/copy-state.ts";
import { hasDataMounts, listSpecMounts } from "../../model/volume/data-mount.ts";
import { hasExpectedIds } from "../../model/volume/volume-ids.ts";
import type { Draft } from "../store/draft.ts";
import {
  createUserLookup,
  findMountingTasks,
  followsVolumes,
  getTemplateNode,
  getVolumeNames,
  getVolumeStoreBinding,
  inferCopies,
  isDataNeeded,
  isDetached,
  mayBeUnreported,
} from "../volume/copies.ts";
import { findMoveSource } from "../volume/move-checks.ts";
import { applyCopyEvent } from "../volume/transitions.ts";
import type { PlanErrors } from "./fault/plan-errors.ts";
import { forgetReleasedVolume, recordReplica, releaseReplicas } from "./track-replicas.ts";

/**
 * Updates the stored volumes to reflect this cycle's changes to tasks, services and nodes. Runs before any service is
 * reconciled.
 */
export function trackVolumes(draft: Draft, now: Instant, errors: PlanErrors): void {
  for (const change of draft.changes()) {
    try {
      updateCopiesForChange(draft, change, now);
    } catch (error) {
      if (change.table === "task") errors.add("service", change.row?.serviceId ?? "", error);
      else if (change.table === "service") errors.add("service", change.id, error);
      else errors.add("node", change.table === "volume" ? (change.row?.nodeId ?? "") : change.id, error);
    }
  }
}

function updateCopiesForChange(draft: Draft, change: Change, now: Instant): void {
  if (change.table === "volume") recordLostSource(draft, draft.before("volume", change.id), change.row);
  if (change.table === "task" && change.row !== undefined) updateCopiesForTask(draft, change.row, now);
  else if (change.table === "service" && change.row !== undefined) updateCopiesForService(draft, change.row, now);
  else if (change.table === "volume" && change.row !== undefined) trackCopy(draft, change.row, now);
  else if (change.table === "volume") forgetReleasedVolume(draft, change.id.slice(change.id.indexOf("/") + 1));
  else if (change.table === "volumeReport") updateCopiesForReport(draft, asId(change.id), now);
  else if (change.table === "node") updateCopiesForNode(draft, asId(change.id), now);
}

function updateCopiesForService(draft: Draft, service: Service, now: Instant): void {
  // A switch is deleted with its service, possibly before it has released the sidecars. A restore's run outlives both.
  for (const { id, serviceId, source } of service.removedAt === undefined ? [] : draft.switches())
    if (serviceId === service.id && source !== "backup")
      for (const released of listReleasedServices(draft.services(), id)) draft.put("service", released);
  const before = draft.before("service", service.id);
  if (before === undefined || (before.spec === service.spec && before.removedAt === service.removedAt)) return;
  releaseReplicas(draft, service, now);
  const hadVolumes = listActiveSpecs(before).some(({ TaskTemplate }) => listSpecMounts(TaskTemplate).length > 0);
  if (!hadVolumes && service.removedAt === undefined) return;
  // Drop the records that exist only for the sake of a service, so that a new deployment starts fresh.
  for (const copy of draft.find("volume", "absent", "yes")) {
    const isNeeded = isDeletedCopy(copy) ? isDataNeeded(draft, copy) : service.removedAt === undefined;
    if (!isNeeded && (isDeletedCopy(copy) || createUserLookup(draft)(copy).length === 0))
      applyCopyEvent(draft, copy, { kind: "drop" });
  }
}

/**
 * Whether the task's container has run. A container can exit before it is reported as running. The engine sets the exit
 * codes 126 to 128 if it cannot start a container.
 */
function hasRun({ status: { runningAt, exitCode } }: Task): boolean {
  return runningAt !== undefined || (exitCode !== undefined && (exitCode < 126 || exitCode > 128));
}

/**
 * Records that the task may have written to its volumes, until the node's next report shows what they contain. Returns
 * false if the task's volumes do not affect placement.
 */
function recordPossibleWrites(draft: Draft, task: Task, node: Node, now: Instant): boolean {
  const service = hasDataMounts(task) ? draft.service(task.serviceId) : undefined;
  if (service === undefined || !followsVolumes(service)) return false;
  for (const copy of inferCopies(draft, task, { node, now })) applyCopyEvent(draft, copy, { kind: "record" });
  for (const name of getVolumeNames(task, getTemplateNode(node.id, node))) {
    const copy = draft.volume(volumeId(node.id, name));
    // The node may have reported the volume as empty while it prepared the task.
    if (copy?.content === "empty" && mayBeMounted(copy)) applyCopyEvent(draft, copy, { kind: "mount" });
  }
  return true;
}

/** A database can take minutes to become healthy, and an update must find its anonymous volumes by then. */
function usesData(task: Task): boolean {
  return hasRun(task) || (task.anonymousVolumes !== undefined && task.status.pid !== undefined);
}

/** Records the volumes of a task that has run, because its node might fail before it reports them. */
function updateCopiesForTask(draft: Draft, task: Task, now: Instant): void {
  if (!hasDataMounts(task)) return;
  const before = draft.before("task", task.id);
  if (before !== undefined && usesData(before) && isSame(before.anonymousVolumes, task.anonymousVolumes)) return;
  if (!usesData(task)) return;
  recordReplica(draft, task, now);
  const node = task.nodeId === undefined ? undefined : draft.node(task.nodeId);
  if (node === undefined || !recordPossibleWrites(draft, task, node, now)) return;
  if (task.desiredState === "shutdown" || task.desiredState === "remove") return;
  for (const name of getVolumeNames(task, getTemplateNode(node.id, node))) {
    const copy = draft.volume(volumeId(node.id, name));
    if (copy === undefined || !mayBeMounted(copy)) continue;
    if (isChosenCopy(copy) || !attractsTasks(copy) || isDeletedCopy(copy))
      applyCopyEvent(draft, copy, { kind: "run", now });
  }
}

function updateCopiesForNode(draft: Draft, id: NodeId, now: Instant): void {
  const [before, node] = [draft.before("node", id), draft.node(id)];
  if (before === undefined) return;
  const hasLeft = node === undefined || (node.status.state === "down" && before.status.state !== "down");
  // A task may have started and written data without any report reaching the leader.
  if (hasLeft && before.status.state !== "down")
    for (const task of draft.base.find("task", "withMounts", id))
      if (mayBeRunning(task) && !hasRun(task)) recordPossibleWrites(draft, task, before, now);
  if (hasLeft) for (const copy of draft.find("volume", "node", id)) mergeRejoinedCopies(draft, copy, now);
  if (node === undefined) dropUnneededCopies(draft, id);
}

function updateCopiesForReport(draft: Draft, id: NodeId, now: Instant): void {
  const node = draft.node(id);
  if (node === undefined) return;
  bindTasksToVolumeStore(draft, id);
  for (const copy of draft.find("volume", "node", id)) mergeRejoinedCopies(draft, copy, now);
  dropNeverCreatedCopies(draft, id);
}

/**
 * Drops the records of volumes that a task might have created just before its host left, if the host has rejoined with
 * a new node ID and does not have them.
 */
function dropNeverCreatedCopies(draft: Draft, id: NodeId): void {
  const report = draft.volumeReport(id);
  if (report === undefined || report.isPartial === true || report.isFromBackup === true) return;
  for (const copy of [...draft.volumes()]) {
    const isOnHost = copy.storeId === report.storeId && copy.hostname === report.firstHostname;
    const hasLeft = copy.nodeId !== id && (draft.node(copy.nodeId)?.status.state ?? "down") === "down";
    if (isOnHost && hasLeft && copy.content === "mounted" && !mayBeUnreported(copy))
      applyCopyEvent(draft, copy, { kind: "drop" });
  }
}

/**
 * Records the loss of a volume's data on the copies that moves have reserved. By the time that their nodes clean up, a
 * new volume with the same name may look like the intact source.
 */
function recordLostSource(draft: Draft, before: Volume | undefined, after: Volume | undefined): void {
  const hasCurrentData = (copy: Volume | undefined): boolean =>
    copy?.content === "data" && mayHoldLocalData(copy) && !isDeletedCopy(copy);
  const wasMoved = getOldCopy(after)?.expiry !== undefined;
  if (before === undefined || !hasCurrentData(before) || wasMoved) return;
  if (hasCurrentData(after) && hasExpectedIds(before, after)) return;
  for (const copy of [...draft.volumesNamed(before.name)]) {
    const from = findMoveSource(draft, copy);
    if (from === undefined || getReservation(copy)?.lostHost !== undefined) continue;
    const { hostname } = draft.volume(volumeId(from, copy.name)) ?? before;
    applyCopyEvent(draft, copy, { kind: "lose-source", hostname });
  }
}

function trackCopy(draft: Draft, copy: Volume, now: Instant): void {
  // If the node's volume report was also stored in this cycle, `updateCopiesForReport` handles all of its volumes
  // together.
  if (draft.before("volume", copy.id) === undefined && !draft.touched("volumeReport", copy.nodeId)) {
    mergeRejoinedCopies(draft, copy, now);
  }
}

/**
 * Merges the two records of one volume after its host has rejoined with a new node ID. One record has the old node ID,
 * and the other has the new ID.
 */
function mergeRejoinedCopies(draft: Draft, { id, name, hostname }: Volume, now: Instant): void {
  if (draft.volume(id) === undefined) return;
  const copiesOnHost = draft.find("volume", "host", `${hostname}/${name}`);
  const hasLeft = (copy: Volume): boolean =>
    isDetached(draft, copy) || draft.node(copy.nodeId)?.status.state === "down";
  // Otherwise any node could take over the tasks of a down node by reporting that node's hostname and store ID.
  const hasJoinedAs = ({ nodeId }: Volume): boolean => draft.volumeReport(nodeId)?.firstHostname === hostname;
  for (const previous of copiesOnHost.length < 2 ? [] : copiesOnHost.filter(hasLeft)) {
    const current = draft
      .find("volume", "host", `${hostname}/${name}`)
      .find((copy) => !hasLeft(copy) && hasJoinedAs(copy) && copy.storeId !== undefined && isSameCopy(previous, copy));
    if (current === undefined) continue;
    for (const task of findMountingTasks(draft, previous)) {
      const message = "the node rejoined the swarm with a new ID";
      draft.put("task", { ...task, status: { ...task.status, state: "orphaned", timestamp: now, message } });
    }
    applyCopyEvent(draft, previous, { kind: "drop" });
    applyCopyEvent(draft, current, { kind: "rejoin", previous });
  }
}

/**
 * Whether two records with the same volume name and hostname describe the same copy. If the volume store IDs cannot be
 * compared, the records match only if the volume has data.
 */
function isSameCopy(previous: Volume, current: Volume): boolean {
  if (isDeletedCopy(previous) && current.content !== "data") return false;
  return previous.storeId === undefined ? current.content === "data" : previous.storeId === current.storeId;
}

/** Deletes the volume records of a removed node, except for copies that a task might have to wait for. */
function dropUnneededCopies(draft: Draft, nodeId: NodeId): void {
  if (draft.volumeReport(nodeId) !== undefined) draft.drop("volumeReport", nodeId);
  const copies = draft.find("volume", "node", nodeId);
  if (copies.length === 0) return;
  const findUsers = createUserLookup(draft);
  for (const copy of copies) {
    // Keep the record of an outdated copy, so that the copy is still recognized as outdated if the host rejoins.
    if (!mayBeMounted(copy) && copy.content !== "empty") continue;
    const users = findUsers(copy);
    const isIrrelevantToPlacement = users.length > 0 && !users.some(followsVolumes);
    if (!mayHoldLocalData(copy) || isIrrelevantToPlacement) applyCopyEvent(draft, copy, { kind: "drop" });
  }
}

/**
 * Records the node's volume store ID in the tasks that lack it. These tasks were placed on the node before the node
 * first reported the ID.
 */
function bindTasksToVolumeStore(draft: Draft, nodeId: NodeId): void {
  for (const task of draft.tasksOfNode(nodeId)) {
    if (!isAssigned(task) || !isLive(task) || task.volumeStoreId !== undefined) continue;
    const { volumeStoreId } = getVolumeStoreBinding(draft, task, nodeId);
    if (volumeStoreId !== undefined) draft.put("task", { ...task, volumeStoreId });
  }
}
