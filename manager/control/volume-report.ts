import type { Instant } from "../../base/clock.ts";
import { newMeta } from "../../model/cluster/meta.ts";
import {
  getVolumeStoreId,
  maxVolumesPerNode,
  type ReportedVolume,
  type Volume,
  type VolumeInventory,
  volumeId,
} from "../../model/cluster/volume.ts";
import { getHostname } from "../../model/node/description.ts";
import type { Node } from "../../model/node/node.ts";
import { isLeftover } from "../../model/operation/staging.ts";
import { isSame } from "../../model/service/spec-equality.ts";
import {
  getReservation,
  isChosenCopy,
  isChosenEmpty,
  isDeletedCopy,
  isOutdatedCopy,
  mayBeMounted,
  mayHoldLocalData,
  servesTasks,
} from "../../model/volume/copy-state.ts";
import { getLastDecisionTime, type VolumeMark } from "../../model/volume/mark.ts";
import { parseHistoryVolume } from "../../model/volume/restore-point.ts";
import { isOtherVolume } from "../../model/volume/volume-ids.ts";
import { hasEarlierMark, markAsBehind, stopTasksIfOutdated } from "../operations/restored-copies.ts";
import type { Draft } from "../store/draft.ts";
import {
  createUserLookup,
  findMountingTasks,
  isDataNeeded,
  isReportAwaited,
  isUsedByService,
  mayBeUnreported,
} from "../volume/copies.ts";
import { isBeingReplaced } from "../volume/recovery.ts";
import { applyCopyEvent, type CopyEvent } from "../volume/transitions.ts";

/**
 * Stores the list of volumes that a node reported. Writes only the volumes that have changed, so that a repeated report
 * causes no Raft entry.
 */
export function storeInventory(draft: Draft, node: Node, inventory: VolumeInventory, now: Instant): void {
  const { volumes: named, staging = [], ...summary } = inventory;
  const leftovers = staging.filter(({ name }) => isLeftover(draft, { name, nodeId: node.id }));
  const volumes = [...named, ...leftovers];
  const previous = draft.volumeReport(node.id);
  const firstHostname = previous?.firstHostname ?? getHostname(node);
  const historyVolumes = staging.map(({ name }) => name).filter((name) => parseHistoryVolume(name) !== undefined);
  const histories = historyVolumes.length > 0 && { historyVolumes };
  const report = { id: node.id, meta: previous?.meta ?? newMeta(now), firstHostname, ...summary, ...histories };
  if (inventory.isOverdue === true) {
    // The known copies stay as they are. A report is partial if the node may have more volumes than it lists.
    const storeId = getVolumeStoreId(node) ?? inventory.storeId;
    if (isReportAwaited(draft, node)) draft.put("volumeReport", { ...report, storeId, isPartial: true });
    return;
  }
  if (!isSame(report, previous)) draft.put("volumeReport", report);
  const reportedNames = new Set(volumes.map(({ name }) => name));
  for (const copy of draft.find("volume", "node", node.id))
    if (!reportedNames.has(copy.name)) handleUnreportedCopy(draft, copy, inventory);
  let capacity = 2 * maxVolumesPerNode - draft.find("volume", "node", node.id).length;
  for (const volume of volumes) {
    const before = draft.volume(volumeId(node.id, volume.name));
    if (before === undefined && --capacity < 0) continue;
    const id = volumeId(node.id, volume.name);
    const reported = { ...volume, id, nodeId: node.id, hostname: getHostname(node), storeId: inventory.storeId };
    const event = before === undefined ? ({ kind: "record" } as const) : classifyReport(draft, before, reported);
    const isRestored = before !== undefined && hasEarlierMark(draft, before, volume);
    if (event !== undefined)
      applyCopyEvent(draft, before ?? { ...reported, meta: newMeta(now), state: { kind: "current" } }, event);
    const after = draft.volume(id);
    if (after !== undefined && isRestored) markAsBehind(draft, after, after.mark?.at ?? 0, now);
    else if (after?.mark !== undefined) applyMark(draft, after, after.mark, now);
    // A volume that a user creates has no mark, so a new volume with a mark has returned with a restored disk.
    const hasReturned = previous === undefined || previous.isOverdue === true || volume.mark !== undefined;
    if (before === undefined && hasReturned) retireIfReplaced(draft, id, now);
    stopTasksIfOutdated(draft, id, now);
  }
}

/**
 * Recognizes an old copy on a host that has rejoined or was restored after the copy's record was dropped. The copy
 * would otherwise be current or outdated, and would block its service or a failover.
 */
function retireIfReplaced(draft: Draft, id: string, now: Instant): void {
  const copy = draft.volume(id);
  if (copy?.storeId === undefined || copy.content !== "data") return;
  const { name, storeId, decidedAt = 0 } = copy;
  const others = [...draft.volumesNamed(name)].filter((other) => other.id !== id);
  if (others.some((other) => other.storeId === storeId)) return;
  const successor = others.find((other) => other.replaces?.includes(storeId) && servesTasks(other));
  if (successor?.decidedAt === undefined || successor.decidedAt < decidedAt || !isUsedByService(draft, successor))
    return;
  const retiredAt = isOutdatedCopy(copy) ? decidedAt : successor.decidedAt;
  applyCopyEvent(draft, copy, {
    kind: "replace",
    decidedAt: retiredAt,
    successor: successor.hostname,
    now: Math.min(retiredAt, now),
  });
}

function handleUnreportedCopy(draft: Draft, copy: Volume, { storeId, isPartial = false }: VolumeInventory): void {
  if (getReservation(copy) !== undefined) return;
  if (isChosenEmpty(copy)) {
    if (createUserLookup(draft)(copy).length === 0) applyCopyEvent(draft, copy, { kind: "drop" });
    return;
  }
  // A volume that is missing from the report may still have its data. That is possible if the node now uses a
  // different volume store, or if the report is incomplete.
  if (belongsToOtherStore(copy, storeId) || isPartial || mayBeUnreported(copy)) {
    if (!mayHoldLocalData(copy) && mayBeMounted(copy)) applyCopyEvent(draft, copy, { kind: "drop" });
    return;
  }
  // Keep the record of lost data, because the service would otherwise start with an empty volume.
  const isNeeded = copy.content === "data" && mayHoldLocalData(copy) && isDataNeeded(draft, copy);
  if (!isNeeded) applyCopyEvent(draft, copy, { kind: "drop" });
  else if (!isDeletedCopy(copy))
    applyCopyEvent(draft, copy, { kind: "delete", isBeingReplaced: isBeingReplaced(draft, copy) });
}

function belongsToOtherStore(copy: Volume, storeId: string): boolean {
  return copy.storeId !== undefined && copy.storeId !== storeId;
}

/** Returns undefined if the record must stay as it is. */
function classifyReport(
  draft: Draft,
  before: Volume,
  volume: ReportedVolume & { readonly storeId: string },
): CopyEvent | undefined {
  const report = { kind: "report", volume } as const;
  if (volume.isUnmounted === true) return report;
  if (volume.content === "data" && isRefilledByUser(draft, before)) return { ...report, isRefilled: true };
  // An empty volume does not take the place of data that was deleted or is in the node's previous volume store.
  const isEmpty = volume.content === "empty" || volume.content === "mounted";
  if (!isEmpty || !mayHoldLocalData(before)) return report;
  if (belongsToOtherStore(before, volume.storeId)) return undefined;
  if (before.isUnmounted === true && before.content === "data" && isDataNeeded(draft, before))
    return { kind: "blank-disk" };
  // The volume was not lost if a task runs on it. The report that lacked the volume was sent before a move or a restore
  // created the volume, or while the worker recreated the volume with other options.
  const isIdle = findMountingTasks(draft, before).every(({ status }) => status.state !== "running");
  // After a state restore, a task can be recorded as running although the node has no such container.
  if (wasRecreated(draft, before, volume) && (isIdle || volume.content === "empty"))
    return isDeletedCopy(before) ? undefined : { kind: "delete" };
  return isDeletedCopy(before) && isIdle ? undefined : report;
}

/** Whether a volume with needed data was deleted and created again, possibly without any report in between. */
function wasRecreated(draft: Draft, before: Volume, volume: ReportedVolume): boolean {
  if (!isOtherVolume(before, volume) || before.content !== "data") return false;
  return !isBeingReplaced(draft, before) && isDataNeeded(draft, before);
}

/** A copy that a move or a restore has just created can also appear as deleted, but it is then chosen or in use. */
function isRefilledByUser(draft: Draft, copy: Volume): boolean {
  const isIdle = !isChosenCopy(copy) && findMountingTasks(draft, copy).length === 0;
  return isDeletedCopy(copy) && isIdle && mayHoldLocalData(copy) && isDataNeeded(draft, copy);
}

/** Later decisions count up from a mark's time, so a node must not be able to use up the range of safe integers. */
const maxUnverifiedLeadMs = 365 * 24 * 3_600_000;

/** Applies the decision that a node has stored for its copy. An unverified mark can only take that copy out of use. */
function applyMark(draft: Draft, copy: Volume, mark: VolumeMark, now: Instant): void {
  const { at, isUnverified, replaces = [] } = mark;
  if (isUnverified === true && (mark.isSuperseded !== true || at > now + maxUnverifiedLeadMs)) return;
  if (at > (copy.decidedAt ?? 0)) applyCopyEvent(draft, copy, { kind: "mark", mark });
  if (isUnverified === true || replaces.length === 0) return;
  // The nodes of the replaced copies may have been down at the time of the decision, so they may have no mark.
  for (const other of [...draft.volumesNamed(copy.name)]) {
    const isReplaced = other.storeId !== undefined && replaces.includes(other.storeId) && mayHoldLocalData(other);
    if (!isReplaced || at <= getLastDecisionTime(other)) continue;
    applyCopyEvent(draft, other, { kind: "mark", mark: { at, isSuperseded: true, replacedBy: copy.hostname } });
    // After a state restore, the other node's report may still show that the data has moved back since then.
    if (draft.volumeReport(other.nodeId)?.isFromBackup !== true) stopTasksIfOutdated(draft, other.id, now);
  }
}
