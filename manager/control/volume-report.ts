import type { Instant } from "../../base/clock.ts";
import { omit } from "../../base/collections.ts";
import { newMeta } from "../../model/cluster/meta.ts";
import {
  clearAbandonmentFields,
  getVolumeStoreId,
  isAnonymousVolumeName,
  maxVolumesPerNode,
  mayHoldLocalData,
  type ReportedVolume,
  type Volume,
  type VolumeInventory,
  volumeId,
} from "../../model/cluster/volume.ts";
import { getHostname } from "../../model/node/description.ts";
import type { Node } from "../../model/node/node.ts";
import { isSame } from "../../model/service/spec-equality.ts";
import { isLive } from "../../model/task/task.ts";
import { isOutdatedCopy, type VolumeMark } from "../../model/volume/mark.ts";
import type { Draft } from "../store/draft.ts";
import { createUserLookup, findMountingTasks, isReportAwaited, isUsedByService } from "../volume/copies.ts";

/**
 * Stores the list of volumes that a node reported. Writes only the volumes that have changed, so that a repeated report
 * causes no Raft entry.
 */
export function storeInventory(draft: Draft, node: Node, inventory: VolumeInventory, now: Instant): void {
  const { volumes, ...summary } = inventory;
  const previous = draft.volumeReport(node.id);
  const report = { id: node.id, meta: previous?.meta ?? newMeta(now), ...summary };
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
  // Accept claims about the copies on other nodes only when the cluster state can lack a decision. Otherwise a node
  // could stop any service with volumes at any time.
  const acceptsClaims = previous === undefined || previous.isFromBackup === true || previous.isOverdue === true;
  let capacity = 2 * maxVolumesPerNode - draft.find("volume", "node", node.id).length;
  for (const volume of volumes) {
    const before = draft.volume(volumeId(node.id, volume.name));
    if (before === undefined && --capacity < 0) continue;
    const after = mergeReportedVolume(draft, before, volume, { node, storeId: inventory.storeId, now });
    if (!isSame(after, before)) draft.put("volume", after);
    if (after.mark === undefined) continue;
    adoptMark(draft, after, after.mark, now);
    if (acceptsClaims) markReplacedCopies(draft, after, after.mark, now);
  }
}

function handleUnreportedCopy(draft: Draft, copy: Volume, { storeId, isPartial = false }: VolumeInventory): void {
  if (copy.reservedBy !== undefined) return;
  // A copy that was chosen with --empty does not exist until a task creates it.
  if (copy.isChosen === true && copy.content === "empty") {
    if (createUserLookup(draft)(copy).length === 0) draft.drop("volume", copy.id);
    return;
  }
  // A volume that is missing from the report may still have its data. That is possible if the node now uses a
  // different volume store, or if the report is incomplete.
  if (belongsToOtherStore(copy, storeId) || isPartial || isAnonymousVolumeName(copy.name)) {
    if (!mayHoldLocalData(copy) && copy.supersededAt === undefined) draft.drop("volume", copy.id);
    return;
  }
  // Keep the record of lost data, because the service would otherwise start with an empty volume.
  const isNeeded = copy.content === "data" && mayHoldLocalData(copy) && isUsedByService(draft, copy);
  if (!isNeeded) draft.drop("volume", copy.id);
  else if (copy.isDeleted !== true)
    draft.put("volume", { ...omit(clearAbandonmentFields(copy), ["mark"]), isDeleted: true });
}

function belongsToOtherStore(copy: Volume, storeId: string): boolean {
  return copy.storeId !== undefined && copy.storeId !== storeId;
}

function mergeReportedVolume(
  draft: Draft,
  before: Volume | undefined,
  volume: ReportedVolume,
  { node, storeId, now }: { readonly node: Node; readonly storeId: string; readonly now: Instant },
): Volume {
  const locationFields = { id: volumeId(node.id, volume.name), nodeId: node.id, hostname: getHostname(node), storeId };
  if (before === undefined) return { ...volume, ...locationFields, meta: newMeta(now) };
  const after = { ...omit(before, ["stack", "mark", "isDeleted"]), ...volume, ...locationFields };
  // An empty volume does not take the place of data that was deleted or is in the node's previous volume store.
  const isEmpty = volume.content === "empty" || volume.content === "mounted";
  if (!isEmpty || !mayHoldLocalData(before)) return after;
  if (belongsToOtherStore(before, storeId)) return before;
  // The volume was not lost if a task runs on it. The report that lacked the volume was sent before a move or a restore
  // created the volume, or while the worker recreated the volume with other options.
  const isLost =
    before.isDeleted === true && findMountingTasks(draft, before).every(({ status }) => status.state !== "running");
  return isLost ? before : after;
}

/** Applies a decision that a node has stored, unless the cluster state has the same or a later decision. */
function adoptMark(draft: Draft, copy: Volume, mark: VolumeMark, now: Instant): void {
  const { at, isSuperseded, replacedBy, replaces } = mark;
  if (at <= (copy.decidedAt ?? 0)) return;
  if (isSuperseded !== true) {
    draft.put("volume", { ...clearAbandonmentFields(copy), decidedAt: at, ...(replaces && { replaces }) });
    return;
  }
  const supersededAt = copy.supersededAt ?? at;
  const superseded = { ...omit(copy, ["isChosen"]), supersededAt, decidedAt: at, ...(replacedBy && { replacedBy }) };
  draft.put("volume", superseded);
  if (!isOutdatedCopy(superseded)) return;
  for (const task of findMountingTasks(draft, copy).filter(isLive)) {
    const neverStarted = task.desiredState === "ready" && { neverStarted: true };
    draft.put("task", { ...task, ...neverStarted, desiredState: "shutdown", stoppingSince: now });
  }
}

/** Marks the copies that the reported copy has replaced. Their nodes may have been down when that happened. */
function markReplacedCopies(draft: Draft, current: Volume, { at, replaces = [] }: VolumeMark, now: Instant): void {
  for (const copy of replaces.length === 0 ? [] : [...draft.volumesNamed(current.name)]) {
    if (copy.storeId !== undefined && replaces.includes(copy.storeId) && copy.content === "data")
      adoptMark(draft, copy, { at, isSuperseded: true, replacedBy: current.hostname }, now);
  }
}
