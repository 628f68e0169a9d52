import type { Instant } from "../../base/clock.ts";
import type { View } from "../../model/cluster/view.ts";
import { type ReportedVolume, type Volume, volumeId } from "../../model/cluster/volume.ts";
import type { NodeId } from "../../model/shared/id.ts";
import { isLive } from "../../model/task/task.ts";
import { getRetirementTime, isOutdatedCopy } from "../../model/volume/copy-state.ts";
import { getDecisionTime, getLastDecisionTime } from "../../model/volume/mark.ts";
import type { RefreshCount } from "../../model/volume/refresh-count.ts";
import { findService, isKeptForUser, listStandbyCopies, type Standby } from "../../model/volume/standby.ts";
import { isOtherVolume } from "../../model/volume/volume-ids.ts";
import type { Draft } from "../store/draft.ts";
import { findMountingTasks, isUsedByService } from "../volume/copies.ts";
import { isBeingReplaced } from "../volume/recovery.ts";
import { listPredecessors } from "../volume/replica-copies.ts";
import { applyStandbyEvent } from "../volume/standby-transitions.ts";
import { applyCopyEvent } from "../volume/transitions.ts";

/*
 * Recognizes a current copy that has gone back in time, for example with a snapshot of its node. Such a copy becomes
 * outdated only if a newer copy exists, because a user has nothing to choose from otherwise.
 */

/** Whether tasks use the copy's files as they are, so that its counters can only grow. */
export function canFallBehind(view: View, copy: Volume): boolean {
  const { kind } = copy.state;
  return (kind === "current" || kind === "chosen") && !isBeingReplaced(view, copy);
}

function isSourceOf({ nodeId, formerNodeIds = [], name }: Volume, { from, volumes }: Standby): boolean {
  return (from === nodeId || formerNodeIds.includes(from)) && volumes.includes(name);
}

/** Returns the standby copies that a refresh would overwrite or replace. */
function listReplaceableStandbys(view: View): readonly Standby[] {
  return listStandbyCopies(view).filter(
    (standby) => !isKeptForUser(standby) && findService(view, standby) !== undefined,
  );
}

/** Returns the counts that these volumes on the node must have reached, because standby copies have reached them. */
export function listRequiredCounts(view: View, nodeId: NodeId, names: readonly string[]): readonly RefreshCount[] {
  const copies = names.flatMap((name) => view.volume(volumeId(nodeId, name)) ?? []);
  const standbys = copies.length === 0 ? [] : listReplaceableStandbys(view);
  return copies.flatMap((copy) =>
    standbys
      .filter((standby) => isSourceOf(copy, standby))
      .flatMap(({ refreshCounts = [] }) => refreshCounts)
      .filter(({ name, decidedAt }) => name === copy.name && decidedAt >= getLastDecisionTime(copy)),
  );
}

/** Whether the node reports an earlier mark than before, and another copy has been written since that mark. */
export function hasEarlierMark(view: View, before: Volume, volume: ReportedVolume): boolean {
  const { mark, content } = volume;
  // Until the node has reported the last decision, its reports may describe the volume that the decision has replaced.
  if (before.mark === undefined || before.mark.at !== before.decidedAt || content !== "data") return false;
  // The leader writes a damaged mark again.
  if (mark === undefined ? !isOtherVolume(before, volume) : mark.at >= before.mark.at) return false;
  if (!canFallBehind(view, before) || !isUsedByService(view, before)) return false;
  const since = mark?.at ?? 0;
  return (
    listPredecessors(view, before.name, before.hostname).some((old) => (getRetirementTime(old) ?? 0) > since) ||
    listStandbysOf(view, before).some(({ capturedAt = 0 }) => capturedAt > since)
  );
}

/** Includes the standby copies from before the data was moved to this copy's node. */
function listStandbysOf(view: View, copy: Volume): readonly Standby[] {
  const sources = [copy, ...listPredecessors(view, copy.name, copy.hostname)];
  return listReplaceableStandbys(view).filter((standby) => sources.some((source) => isSourceOf(source, standby)));
}

/**
 * Stops the copy's tasks, and keeps its standby copies. `dataAt` is the last time of which the copy has a record, or 0.
 * `writtenAt` is the latest modification time of its files, or 0.
 */
export function markAsBehind(draft: Draft, copy: Volume, dataAt: Instant, now: Instant, writtenAt: Instant = 0): void {
  const standbys = listStandbysOf(draft, copy);
  const hasDiverged = standbys.length > 0 && standbys.every(({ capturedAt = 0 }) => capturedAt < writtenAt);
  for (const standby of standbys) applyStandbyEvent(draft, standby, { kind: "keep-newer" }, now);
  const behind = { dataAt, ...(hasDiverged && { writtenAt: Math.min(writtenAt, now) }) };
  applyCopyEvent(draft, copy, { kind: "fall-behind", behind, decidedAt: getDecisionTime([copy], now), now });
  stopTasksIfOutdated(draft, copy.id, now);
}

export function stopTasksIfOutdated(draft: Draft, id: string, now: Instant): void {
  const copy = draft.volume(id);
  if (copy === undefined || !isOutdatedCopy(copy)) return;
  for (const task of findMountingTasks(draft, copy).filter(isLive)) {
    const neverStarted = task.desiredState === "ready" && { neverStarted: true };
    draft.put("task", { ...task, ...neverStarted, desiredState: "shutdown", stoppingSince: now });
  }
}
