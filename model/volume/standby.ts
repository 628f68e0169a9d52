import type { Instant } from "../../base/clock.ts";
import type { NodeId, ServiceId } from "../../base/id.ts";
import type { Meta } from "../cluster/meta.ts";
import type { View } from "../cluster/view.ts";

/**
 * A copy of one replica's volumes on another node. `from`, `to` and `volumes` never change. If one of them has to
 * change, the leader retires this standby and creates another.
 */
export interface Standby {
  readonly id: string;
  readonly meta: Meta;
  readonly serviceId: ServiceId;
  /** The service's stack, for access control. */
  readonly stack?: string;
  readonly slot: number;
  readonly volumes: readonly string[];
  readonly from: NodeId;
  /** Absent if no node is suitable. `error` then has the reason. */
  readonly to?: NodeId;
  /** The copy contains every write from before this time on the leader's clock. Absent until a copy is complete. */
  readonly capturedAt?: Instant;
  /** Set while the target reports that it has no copy. `capturedAt` stays, because a disk may be mounted again. */
  readonly isMissing?: true;
  /** The time of a restore or a recovery of the replica. Set until the copy has the restored data. */
  readonly restoredAt?: Instant;
  /** The volumes that have files in the copy. */
  readonly filledVolumes?: readonly string[];
  /** The start of the last refresh, whether or not it succeeded. */
  readonly attemptedAt?: Instant;
  /** How long the last refresh paused the task. */
  readonly pausedMs?: number;
  /** The time of recent pauses that the intervals since then have not made up for. */
  readonly pauseDebtMs?: number;
  readonly error?: string;
  /** The reason why the task could not start on the target, such as a missing image. Stays until a refresh succeeds. */
  readonly taskError?: string;
  /** The number of consecutive refreshes that the target node has rejected. */
  readonly targetFailures?: number;
  /** The time since which the replica has had no copy from this source. Successive standbys inherit it. */
  readonly wantedSince: Instant;
  /** A retired standby is not refreshed. Its copy remains available for a failover until it is no longer needed. */
  readonly retiredAt?: Instant;
  /** The nodes that have deleted their files of a retired standby. */
  readonly cleanedNodes?: readonly NodeId[];
  /** Set from the start of a failover until it is committed or undone. The files may be in the service's volumes. */
  readonly isInstalling?: true;
}

export type CompleteStandby = Standby & Required<Pick<Standby, "to" | "capturedAt">>;

/** A switch to the standby copy without the source node. Each service stores its current or most recent failover. */
export interface Failover {
  readonly standbyId: string;
  readonly slot: number;
  readonly from: NodeId;
  readonly to: NodeId;
  readonly state: "installing" | "completed" | "failed";
  readonly startedAt: Instant;
  readonly endedAt?: Instant;
  readonly capturedAt: Instant;
  readonly error?: string;
  /** The volumes in which `to` keeps its old copy from an earlier failover. */
  readonly keptVolumes?: readonly string[];
}

/** Returns the replica's standbys that have a complete copy, newest copy first. */
export function listCompleteStandbys(
  view: Pick<View, "standbys">,
  serviceId: ServiceId,
  slot: number,
): readonly CompleteStandby[] {
  return [...view.standbys()]
    .filter((standby) => standby.serviceId === serviceId && standby.slot === slot)
    .filter(isComplete)
    .filter(({ isMissing }) => isMissing !== true)
    .sort((left, right) => right.capturedAt - left.capturedAt);
}

export function isComplete(standby: Standby): standby is CompleteStandby {
  return standby.to !== undefined && standby.capturedAt !== undefined;
}
