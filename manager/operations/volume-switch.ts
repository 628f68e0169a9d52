import type { Instant } from "../../base/clock.ts";
import type { NodeId, ServiceId } from "../../base/id.ts";
import { newMeta } from "../../model/cluster/meta.ts";
import { type Volume, volumeId } from "../../model/cluster/volume.ts";
import { getHostname } from "../../model/node/description.ts";
import type { Node } from "../../model/node/node.ts";
import { isDesiredAlive } from "../../model/task/task.ts";
import { getDecisionTime } from "../../model/volume/mark.ts";
import type { ActiveMove } from "../../model/volume/move.ts";
import { requireRow } from "../control/check.ts";
import type { Draft } from "../store/draft.ts";
import { findMountingTasks } from "../volume/copies.ts";
import { applyCopyEvent } from "../volume/transitions.ts";
import { redirectSharingReplicas, setVolumeNode } from "./shared-copies.ts";

export interface VolumeSwitch {
  readonly serviceId: ServiceId;
  /** The slot whose data is switched. Call `holdSlot` first to request that the slot's tasks stop. */
  readonly slot: number;
  readonly names: readonly string[];
  /** The node that has the complete data. */
  readonly to: NodeId;
  /**
   * The node whose volume copies become obsolete. If absent, the copies on all nodes other than `to` become obsolete,
   * unless a task of another slot or service is using them.
   */
  readonly from?: NodeId;
  readonly now: Instant;
}

/**
 * Makes a slot use the volume copies on one node, and marks the previous copies as obsolete (superseded). No task is
 * scheduled onto an obsolete copy unless a user selects that copy again with `skein volume use`. This function deletes
 * no files.
 */
export function switchVolumes(draft: Draft, { serviceId, slot, names, to, from, now }: VolumeSwitch): void {
  const node = requireRow(draft, "node", to);
  const isUsedByOthers = (copy: Volume): boolean =>
    findMountingTasks(draft, copy).some(
      (task) => isDesiredAlive(task) && (task.serviceId !== serviceId || task.slot !== slot),
    );
  const copies = [...draft.volumes()].filter(({ name }) => names.includes(name));
  const decidedAt = getDecisionTime(copies, now);
  const replacedCopies = copies
    .filter(({ nodeId, content }) => nodeId !== to && content !== "remote")
    .filter((copy) => (from === undefined ? !isUsedByOthers(copy) : copy.nodeId === from));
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
export function reserveVolumes(
  draft: Draft,
  { id, volumes, from, to, isMove }: Pick<ActiveMove, "id" | "volumes" | "from" | "to"> & { readonly isMove?: true },
  now: Instant,
): void {
  const target = requireRow(draft, "node", to);
  for (const name of volumes) {
    const stack = draft.volume(volumeId(from, name))?.stack;
    const copy = draft.volume(volumeId(to, name)) ?? {
      ...createCopy(draft, target, name, now),
      ...(stack !== undefined && { stack }),
    };
    applyCopyEvent(draft, copy, { kind: "reserve", by: id, from: isMove && from, now });
  }
}

/** Creates the record for a volume that the node has not reported yet. */
function createCopy(draft: Draft, node: Node, name: string, now: Instant): Volume {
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
