import type { Instant } from "../../base/clock.ts";
import { omit } from "../../base/collections.ts";
import { newMeta } from "../../model/cluster/meta.ts";
import { createReplica, replicaId } from "../../model/cluster/replica.ts";
import { type Volume, volumeId } from "../../model/cluster/volume.ts";
import { getHostname, getNodeName } from "../../model/node/description.ts";
import type { Node } from "../../model/node/node.ts";
import { getServingService } from "../../model/release/hold.ts";
import type { SlotLock } from "../../model/service/slot-lock.ts";
import { precondition } from "../../model/shared/error.ts";
import { mayBeMounted } from "../../model/volume/copy-state.ts";
import { getDecisionTime } from "../../model/volume/mark.ts";
import { type DataSwitch, findSwitch, isFailoverInPlace, type MoveSwitch } from "../../model/volume/switch.ts";
import { requireRow } from "../control/check.ts";
import type { Draft } from "../store/draft.ts";
import { listSidecarTasks } from "../volume/sidecars.ts";
import { outdateStandbys } from "../volume/standby-transitions.ts";
import { applyCopyEvent } from "../volume/transitions.ts";
import { abandonTasks } from "./recovery.ts";
import { findTasksUsingVolumes, isNodeLost, listTasks } from "./replica.ts";
import { redirectSharingReplicas, setVolumeNode } from "./shared-copies.ts";
import { lockSlot, releaseSlots } from "./slot-lock.ts";

/* Begins, commits and undoes the switches of all sources. See docs/internals/volumes.md. */

/** Records the switch in the replica's row, and reserves the volume names. Throws PRECONDITION during another switch. */
export function beginSwitch(draft: Draft, next: DataSwitch): void {
  const { serviceId, slot, startedAt } = next;
  const row = draft.replica(serviceId, slot) ?? createReplica({ serviceId, slot }, startedAt);
  if (row.switch?.phase === "starting" && isNodeLost(draft, row.switch.to)) abandonStart(draft, row.switch);
  else if (row.switch !== undefined)
    throw precondition(
      `the previous switch of the data of ${requireRow(draft, "service", serviceId).spec.Name}.${slot} has not finished on ${getNodeName(draft, row.switch.to)}: retry later`,
    );
  draft.put("replica", { ...row, switch: next });
  if (next.from !== next.to) reserveVolumes(draft, next);
}

/** Ends a committed move whose target has failed, so that the replica can be recovered. */
function abandonStart(draft: Draft, move: MoveSwitch): void {
  undoSwitch(draft, move);
  const service = requireRow(draft, "service", move.serviceId);
  const error = `the task did not start on ${getNodeName(draft, move.to)}: the node is down`;
  if (service.move !== undefined)
    draft.put("service", { ...service, move: { ...service.move, state: "failed", error } });
}

export function updateSwitch(draft: Draft, next: DataSwitch): void {
  draft.put("replica", { ...requireRow(draft, "replica", replicaId(next.serviceId, next.slot)), switch: next });
}

/** Stops the replica and its sidecars until the switch is committed or undone. */
export function stopForSwitch(draft: Draft, current: DataSwitch, hold: Pick<SlotLock, "reason" | "until">): void {
  const { id: owner, serviceId, slot, from, volumes } = current;
  const service = requireRow(draft, "service", serviceId);
  lockSlot(draft, serviceId, { owner, slot, ...hold });
  const reason = `a switch of the data of service ${service.spec.Name}`;
  for (const task of isNodeLost(draft, from) ? [] : listSidecarTasks(draft, service, from, volumes))
    lockSlot(draft, task.serviceId, { owner, slot: task.slot, reason });
  updateSwitch(draft, { ...current, phase: "switching" });
}

/** Makes the replica use the data that `to` has installed. The planner starts the next task in the same Raft entry. */
export function commitSwitch(draft: Draft, current: DataSwitch, now: Instant): void {
  const { serviceId, slot, volumes } = current;
  const replaced = current.source === "backup" && current.abandoned.length > 0 ? current.abandoned : [current.from];
  for (const from of replaced) switchVolumes(draft, { ...current, from }, now);
  if (current.source !== "live") {
    const replica = { service: getServingService(requireRow(draft, "service", serviceId)), slot };
    // The errors of the tasks that have waited for the lost data advise the user to start with an empty volume.
    for (const task of listTasks(draft, replica).filter(({ status }) => status.runningAt === undefined))
      draft.put("task", { ...task, status: omit(task.status, ["error", "blocked"]) });
    for (const nodeId of replaced.filter((id) => isNodeLost(draft, id)))
      abandonTasks(draft, findTasksUsingVolumes(draft, nodeId, volumes), now);
    if (current.source === "backup" || current.replacesData) outdateStandbys(draft, serviceId, slot, now);
  }
  endSwitch(draft, current.id);
}

/** Gives up a switch. The volume names stay reserved until `to` has cleaned up (see `releaseVolume`). */
export function undoSwitch(draft: Draft, current: DataSwitch): void {
  // The task that did not start may have damaged the new copy, so the old copy must not expire.
  for (const name of current.phase === "starting" ? current.volumes : []) {
    const copy = draft.volume(volumeId(current.from, name));
    if (copy !== undefined && !mayBeMounted(copy))
      applyCopyEvent(draft, copy, { kind: "fail-start", serviceId: current.serviceId });
  }
  if (isFailoverInPlace(current)) updateSwitch(draft, { ...current, phase: "undoing" });
  else endSwitch(draft, current.id);
}

/** Releases the slots that the operation holds, and deletes its switch if it has one. */
export function endSwitch(draft: Draft, id: string): void {
  releaseSlots(draft, id);
  const current = findSwitch(draft, id);
  const row = current && draft.replica(current.serviceId, current.slot);
  if (row === undefined) return;
  const isUnused =
    row.nodeId === undefined || (draft.service(row.serviceId) === undefined && row.released.length === 0);
  if (isUnused) draft.drop("replica", row.id);
  else draft.put("replica", omit(row, ["switch"]));
}

/**
 * Makes a slot use the volume copies on one node, and marks the previous copies as obsolete (superseded). No task is
 * scheduled onto an obsolete copy unless a user selects that copy again with `skein volume use`. This function deletes
 * no files.
 */
export function switchVolumes(
  draft: Draft,
  { serviceId, slot, volumes: names, from, to }: Pick<DataSwitch, "serviceId" | "slot" | "volumes" | "from" | "to">,
  now: Instant,
): void {
  const node = requireRow(draft, "node", to);
  const copies = [...draft.volumes()].filter(({ name }) => names.includes(name));
  const decidedAt = getDecisionTime(copies, now);
  const replacedCopies = copies.filter(({ nodeId, content }) => nodeId === from && from !== to && content !== "remote");
  for (const copy of replacedCopies)
    applyCopyEvent(draft, copy, { kind: "replace", decidedAt, successor: getHostname(node), now });
  for (const name of names) {
    const fresh = createCopy(draft, node, name, now);
    const replaced = replacedCopies.filter((copy) => copy.name === name);
    applyCopyEvent(draft, draft.volume(fresh.id) ?? fresh, { kind: "install", fresh, replaced, decidedAt });
  }
  for (const copy of replacedCopies) redirectSharingReplicas(draft, copy, to);
  setVolumeNode(draft, serviceId, slot, to);
}

/** Reserves the volume names on the node that receives the data, so that no task mounts an incomplete copy. */
function reserveVolumes(draft: Draft, { id, source, volumes, from, to, startedAt: now }: DataSwitch): void {
  const target = requireRow(draft, "node", to);
  for (const name of volumes) {
    const stack = draft.volume(volumeId(from, name))?.stack;
    const copy = draft.volume(volumeId(to, name)) ?? {
      ...createCopy(draft, target, name, now),
      ...(stack !== undefined && { stack }),
    };
    applyCopyEvent(draft, copy, { kind: "reserve", by: id, from: source === "live" ? from : undefined, now });
  }
}

/** Creates the record for a volume that the node has not reported yet. */
export function createCopy(draft: Draft, node: Node, name: string, now: Instant): Volume {
  const storeId = draft.volumeReport(node.id)?.storeId;
  return {
    id: volumeId(node.id, name),
    meta: newMeta(now),
    name,
    content: "empty",
    state: { kind: "current" },
    nodeId: node.id,
    hostname: getHostname(node),
    ...(storeId !== undefined && { storeId }),
  };
}
