import type { Instant } from "../../base/clock.ts";
import type { ServiceSpec } from "../service/spec.ts";
import type { NodeId, ServiceId, TaskId } from "../shared/id.ts";
import type { DataMount } from "../volume/data-mount.ts";
import type { DataSwitch } from "../volume/switch.ts";
import { type Meta, newMeta } from "./meta.ts";

/** The home of a replica slot that has data. The row outlives the slot's tasks. */
export interface StoredReplica {
  /** See `replicaId`. */
  readonly id: string;
  readonly meta: Meta;
  readonly serviceId: ServiceId;
  readonly slot: number;
  /**
   * The node on which the replica last ran, or to which its data has been switched since then. Absent only during the
   * switch that gives a new replica its first data.
   */
  readonly nodeId?: NodeId;
  /** The data mounts of the replica's last task. Only this row records which anonymous volumes the replica owns. */
  readonly mounts: readonly DataMount[];
  /** The anonymous volumes that no task needs, because the slot or the mount is gone. They expire. */
  readonly released: readonly ReleasedVolume[];
  /** The slot's tasks at the time when its data was last switched. These tasks have used the previous copy. */
  readonly earlierTaskIds: readonly TaskId[];
  readonly switch?: DataSwitch;
}

export type PlacedReplica = StoredReplica & { readonly nodeId: NodeId };

export function isPlaced(replica: StoredReplica): replica is PlacedReplica {
  return replica.nodeId !== undefined;
}

interface ReleasedVolume extends DataMount {
  readonly releasedAt: Instant;
}

export const releasedVolumeRetentionMs = 7 * 24 * 3_600_000;

export function replicaId(serviceId: ServiceId, slot: number): string {
  return `${serviceId}/${slot}`;
}

export function createReplica(home: Pick<StoredReplica, "serviceId" | "slot" | "nodeId">, now: Instant): StoredReplica {
  const id = replicaId(home.serviceId, home.slot);
  return { id, meta: newMeta(now), ...home, mounts: [], released: [], earlierTaskIds: [] };
}

/** A global service has no replica rows, because each of its tasks belongs to a node anyway. */
export function isGlobal({ Mode }: Pick<ServiceSpec, "Mode">): boolean {
  return (Mode.Global ?? Mode.GlobalJob) !== undefined;
}
