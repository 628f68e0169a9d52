import type { Instant } from "../../base/clock.ts";
import type { NodeId, ServiceId } from "../shared/id.ts";

/** The result of a service's last move. The next move deletes it. A move in progress is a `MoveSwitch`. */
export interface VolumeMove {
  readonly id: string;
  readonly slot: number;
  /** The names of the volumes. */
  readonly volumes: readonly string[];
  readonly from: NodeId;
  /** The target node. Absent only if the move was triggered by a node drain and could not start. */
  readonly to?: NodeId;
  readonly state: "completed" | "failed";
  readonly startedAt: Instant;
  /** The time when the replica was stopped for the final copy pass. */
  readonly stoppedAt?: Instant;
  readonly endedAt?: Instant;
  readonly error?: string;
  /** Set if a node drain started the move. The value is the attempt number, starting at 1. */
  readonly drainAttempt?: number;
  /**
   * Set if this move takes the data back, because the task did not start after the previous move. Once the data is
   * back, the previous move is stored again, as failed.
   */
  readonly returnOf?: MoveReturn;
  /** On a return, the number of times that the leader may still start it again after a failure. */
  readonly retriesLeft?: number;
  /**
   * The volumes with the data from before a failed start. They are on `from` after a return that brought back the task's
   * writes, and on `to` after a manual move back.
   */
  readonly keptVolumes?: readonly string[];
}

export type MoveReturn = InstalledVolumes & { readonly id: string; readonly error: string };

interface InstalledVolumes {
  /** The fingerprints of the volumes on the target before the task could write to them. Empty if they are unknown. */
  readonly fingerprints: readonly string[];
}

/**
 * The commands for volume moves. Users and the leader submit them. `id` is the service's ID in all commands except
 * `releaseVolume`.
 */
export type MoveCommand =
  | {
      readonly kind: "moveService";
      readonly id: ServiceId;
      /** May be absent if the service has only one slot. */
      readonly slot?: number;
      readonly nodeId: NodeId;
      readonly drainAttempt?: number;
      /** Only checks the move, and returns its effects in place of warnings. */
      readonly isDryRun?: true;
    }
  | { readonly kind: "cancelMove"; readonly id: ServiceId }
  | { readonly kind: "advanceMove"; readonly id: ServiceId; readonly moveId: string; readonly step: MoveStep }
  /** Records why a volume move could not start when a node was drained. */
  | { readonly kind: "noteBlockedMove"; readonly id: ServiceId; readonly slot: number; readonly error: string }
  /**
   * Records the result of deleting a volume copy. If `moveId` is set, the copy was left behind by that failed move.
   * Otherwise it was an old copy that had expired.
   */
  | { readonly kind: "releaseVolume"; readonly id: string; readonly moveId?: string; readonly outcome: RemovalOutcome };

export type MoveStep =
  | { readonly kind: "stop" }
  /** `fingerprints` has one entry for each of the move's volumes. */
  | {
      readonly kind: "commit";
      readonly fingerprints: readonly string[];
      readonly pendingStart?: InstalledVolumes;
      readonly keptVolumes?: readonly string[];
    }
  /** Ends a move whose task has started on the target. */
  | { readonly kind: "confirm" }
  /** Starts a failed return again. */
  | { readonly kind: "retry" }
  /** Before the commit, the move simply ends. After the commit, the data is moved back. */
  | { readonly kind: "fail"; readonly error: string };

/**
 * The result of deleting a volume copy:
 * - `absent`: the node no longer has the volume.
 * - `modified`: the node kept the volume, because its files have changed.
 * - `unrelated`: the node has a volume with that name, but the failed move did not create it.
 */
export type RemovalOutcome = "absent" | "modified" | "unrelated";
