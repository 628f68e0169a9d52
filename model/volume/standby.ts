import type { Instant } from "../../base/clock.ts";
import type { Meta } from "../cluster/meta.ts";
import type { View } from "../cluster/view.ts";
import type { Service } from "../service/service.ts";
import { asId, type NodeId, type ServiceId } from "../shared/id.ts";
import { getStandbyState } from "./copy-state.ts";
import type { RefreshCount } from "./refresh-count.ts";

/**
 * A copy of one replica's volumes on another node. `from`, `to` and `volumes` always refer to the same hosts and
 * data. If one of them has to change, the leader retires this standby and creates another.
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
  /** The source's counts at the time of the copy, for the volumes that have lasting files in it. */
  readonly refreshCounts?: readonly RefreshCount[];
  /** Set on a retired copy that is kept, because its source has gone back in time. */
  readonly isNewerThanSource?: true;
  /** Set on a retired copy that is kept, because its source has lost data, and no restore point has that data. */
  readonly hasDeletedData?: true;
  /** Set while refreshes stop because this volume has become empty on the source. */
  readonly emptyVolume?: string;
  /** The reason why the node has failed to store the last restore point. */
  readonly historyError?: string;
  /** The start of the last refresh, whether or not it succeeded. */
  readonly attemptedAt?: Instant;
  /** How long the last refresh paused the task. */
  readonly pausedMs?: number;
  /** The time of recent pauses that the intervals since then have not made up for. */
  readonly pauseDebtMs?: number;
  /** How long the last three refreshes took that replaced or confirmed the copy. */
  readonly durationsMs?: readonly number[];
  /** The requested interval, from a refresh that has missed it by far until a refresh keeps it. Otherwise 0 or absent. */
  readonly missedIntervalMs?: number;
  /** The start of the refresh that has set `missedIntervalMs`. Otherwise 0 or absent. */
  readonly slowSince?: Instant;
  /** Set from a capture that did not fit into `max-pause` until a refresh succeeds. */
  readonly overrun?: PauseOverrun;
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
  /** Set while the files may be in the service's volumes. After a failed failover, that lasts until the node undoes it. */
  readonly isInstalling?: true;
}

export interface PauseOverrun {
  /** The limit at that time. */
  readonly maxPauseMs: number;
  /** The source's estimate of the pause, or the limit if the estimate was too low. */
  readonly neededMs: number;
  /** The number of pauses that have reached the limit. An estimate above the limit prevents the pause. */
  readonly failedPauses: number;
  /** The number of refreshes that an estimate has prevented since the last pause. */
  readonly skips?: number;
}

/**
 * The fields of a copy that a node has reported but the cluster state lacks, for example after a state restore. No service
 * or node has an empty ID, so that no version of Skein uses such a copy unless a user selects it.
 */
export const unknownOrigin = { serviceId: asId<"service">(""), slot: 0, from: asId<"node">("") } as const;

/** How long a copy that no replica uses is kept if it may be the only copy of its data. */
export const lastCopyRetentionMs = 7 * 24 * 3_600_000;

export type CompleteStandby = Standby & Required<Pick<Standby, "to" | "capturedAt">>;

/** The result of a service's last failover. The next failover deletes it. A failover in progress is a `FailoverSwitch`. */
export interface Failover {
  readonly standbyId: string;
  readonly slot: number;
  readonly from: NodeId;
  readonly to: NodeId;
  readonly state: "completed" | "failed";
  readonly startedAt: Instant;
  readonly endedAt: Instant;
  readonly capturedAt: Instant;
  readonly error?: string;
  /** The volumes in which `to` keeps its old copy from an earlier failover. */
  readonly keptVolumes?: readonly string[];
  /** Set if a user has selected the copy. It then replaces the replica's data even if that data is available. */
  readonly replacesData?: true;
}

/** Returns the replica's standbys that have a complete copy, newest copy first. */
export function listCompleteStandbys(view: View, serviceId: ServiceId, slot: number): readonly CompleteStandby[] {
  return listStandbyCopies(view).filter((standby) => standby.serviceId === serviceId && standby.slot === slot);
}

/** Returns the copies of exactly these volumes whose service is unknown or was removed, newest copy first. */
export function listUnownedStandbys(
  view: View,
  names: readonly string[],
  stack: string | undefined,
): readonly CompleteStandby[] {
  return listStandbyCopies(view).filter(
    (standby) =>
      findService(view, standby) === undefined &&
      (standby.stack ?? stack) === stack &&
      standby.volumes.join() === names.toSorted().join(),
  );
}

/** Returns all complete copies on the cluster's nodes, newest copy first. */
export function listStandbyCopies(view: View): readonly CompleteStandby[] {
  return [...view.standbys()]
    .filter(isComplete)
    .filter((standby) => getStandbyState(standby) !== "missing" && view.node(standby.to) !== undefined)
    .sort((left, right) => right.capturedAt - left.capturedAt);
}

/** Whether the copy was retired because it has data that its source has lost. */
export function isKeptForUser({ hasDeletedData, isNewerThanSource }: Standby): boolean {
  return hasDeletedData === true || isNewerThanSource === true;
}

export function findService(view: View, { serviceId }: Standby): Service | undefined {
  const service = view.service(serviceId);
  return service?.removedAt === undefined ? service : undefined;
}

export function isComplete(standby: Standby): standby is CompleteStandby {
  return standby.to !== undefined && standby.capturedAt !== undefined;
}
