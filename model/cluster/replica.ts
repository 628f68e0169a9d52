import type { Instant } from "../../base/clock.ts";
import type { NodeId, ServiceId } from "../../base/id.ts";
import type { DataMount } from "../volume/data-mount.ts";
import type { Meta } from "./meta.ts";

/** The home of a replica slot that has data. The row outlives the slot's tasks. */
export interface StoredReplica {
  /** See `replicaId`. */
  readonly id: string;
  readonly meta: Meta;
  readonly serviceId: ServiceId;
  readonly slot: number;
  /** The node on which the replica last ran, or to which its data has been switched since then. */
  readonly nodeId: NodeId;
  /** The data mounts of the replica's last task. Only this row records which anonymous volumes the replica owns. */
  readonly mounts: readonly DataMount[];
  /** The anonymous volumes that no task needs, because the slot or the mount is gone. They expire. */
  readonly released: readonly ReleasedVolume[];
}

export interface ReleasedVolume extends DataMount {
  readonly releasedAt: Instant;
}

export const releasedVolumeRetentionMs = 7 * 24 * 3_600_000;

export function replicaId(serviceId: ServiceId, slot: number): string {
  return `${serviceId}/${slot}`;
}
