import type { Instant } from "../../base/clock.ts";
import type { NodeId, ServiceId } from "../../base/id.ts";
import { newMeta } from "../../model/cluster/meta.ts";
import { replicaId, type StoredReplica } from "../../model/cluster/replica.ts";
import type { View } from "../../model/cluster/view.ts";
import { volumeId } from "../../model/cluster/volume.ts";
import { getServingService } from "../../model/release/hold.ts";
import { mountsData } from "../../model/service/mount-kind.ts";
import type { ConfiguredService, Service } from "../../model/service/service.ts";
import { attractsTasks, isChosenCopy } from "../../model/volume/copy-state.ts";
import { type DataMount, listTaskMounts } from "../../model/volume/data-mount.ts";
import { isDatabaseDirectory } from "../../model/volume/database.ts";
import { expandMounts, getSlotTask, getTemplateNode } from "./copies.ts";

/* Reads and writes the `replica` table. */

export interface ReplicaWriter extends View {
  put(table: "replica", row: StoredReplica): void;
}

/** Returns the replica's data mounts of all kinds on that node. Host paths on a network file system are left out. */
export function listDataMounts(
  view: View,
  service: ConfiguredService,
  slot: number,
  nodeId: NodeId,
): readonly DataMount[] {
  const task = getSlotTask(view, service, slot);
  return expandMounts(task, getTemplateNode(nodeId, view.node(nodeId))).filter(
    (mount) => !isNetworkPath(view, mount, nodeId),
  );
}

function isNetworkPath(view: View, { kind, name }: DataMount, nodeId: NodeId): boolean {
  return kind === "host-path" && view.volume(volumeId(nodeId, name))?.content === "remote";
}

/**
 * Whether the mount's copy on that node ties the replica to the node. Many images declare a volume that they never
 * use, so an anonymous volume needs files. A running database may write its first file only when it stops.
 */
export function holdsReplica(view: View, service: ConfiguredService, mount: DataMount, nodeId: NodeId): boolean {
  if (mount.kind !== "anonymous") return !isNetworkPath(view, mount, nodeId);
  const copy = view.volume(volumeId(nodeId, mount.name));
  if (copy === undefined || !attractsTasks(copy)) return false;
  if (copy.content === "data" || isChosenCopy(copy)) return true;
  const isUp = (view.node(nodeId)?.status.state ?? "down") !== "down";
  return copy.content === "mounted" && isUp && isDatabaseDirectory(service.spec, { Target: mount.target });
}

/** Whether the service's replicas write to a mount of any kind, including a volume that only the image declares. */
export function hasData(view: View, row: Service): boolean {
  const service = getServingService(row);
  return (
    mountsData(service.spec.TaskTemplate) ||
    [...view.replicasOf(service.id)].some(({ slot, nodeId }) =>
      listTaskMounts(getSlotTask(view, service, slot)).some(
        (mount) => mount.kind === "anonymous" && holdsReplica(view, service, mount, nodeId),
      ),
    )
  );
}

/** Records that the slot's data is on this node. */
export function setReplicaNode(
  draft: ReplicaWriter,
  serviceId: ServiceId,
  slot: number,
  nodeId: NodeId,
  now: Instant,
): void {
  const id = replicaId(serviceId, slot);
  const row = draft.replica(serviceId, slot) ?? { id, meta: newMeta(now), serviceId, slot, mounts: [], released: [] };
  draft.put("replica", { ...row, nodeId });
}
