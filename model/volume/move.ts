import type { Instant } from "../../base/clock.ts";
import type { NodeId, ServiceId } from "../../base/id.ts";
import type { Service } from "../service/service.ts";
import type { Task } from "../task/task.ts";

/** The move of one slot's volumes to another node. A service stores its current or last move. */
export interface VolumeMove {
  readonly id: string;
  readonly slot: number;
  /** The names of the volumes. */
  readonly volumes: readonly string[];
  readonly from: NodeId;
  /** Absent only in a failed move of a drain that could not start. */
  readonly to?: NodeId;
  /** The task runs during `copying`. During `switching`, the slot is held and the remaining changes are copied. */
  readonly state: "copying" | "switching" | "completed" | "failed";
  readonly startedAt: Instant;
  /** When the slot was held. */
  readonly stoppedAt?: Instant;
  readonly endedAt?: Instant;
  readonly error?: string;
  /** Set if a drain started the move. The value is 1 for the first attempt. */
  readonly drainAttempt?: number;
}

export type ActiveMove = VolumeMove & { readonly to: NodeId; readonly state: "copying" | "switching" };

export function isMoveActive(move: VolumeMove | undefined): move is ActiveMove {
  return move?.state === "copying" || move?.state === "switching";
}

/** Describes the tasks that active moves are going to start on the node. */
export function listIncomingTasks(
  services: Iterable<Service>,
  nodeId: NodeId,
): readonly Pick<Task, "spec" | "serviceLabels">[] {
  return [...services]
    .filter(({ move }) => isMoveActive(move) && move.to === nodeId)
    .map(({ spec }) => ({ spec: spec.TaskTemplate, serviceLabels: spec.Labels }));
}

/** The commands that users and the leader submit for moves. `id` is the service's ID, except in `releaseVolume`. */
export type MoveCommand =
  | {
      readonly kind: "moveService";
      readonly id: ServiceId;
      /** May be absent if the service has only one slot. */
      readonly slot?: number;
      readonly nodeId: NodeId;
      readonly drainAttempt?: number;
    }
  | { readonly kind: "cancelMove"; readonly id: ServiceId }
  | { readonly kind: "advanceMove"; readonly id: ServiceId; readonly moveId: string; readonly step: MoveStep }
  /** Records why a drain could not start a move. */
  | { readonly kind: "noteBlockedMove"; readonly id: ServiceId; readonly slot: number; readonly error: string }
  /** Records the result of deleting the data of a failed move (`moveId` is set) or an expired copy. */
  | { readonly kind: "releaseVolume"; readonly id: string; readonly moveId?: string; readonly outcome: RemovalOutcome };

export type MoveStep =
  | { readonly kind: "stop" }
  /** `fingerprints` has one entry for each of the move's volumes. */
  | { readonly kind: "commit"; readonly fingerprints: readonly string[] }
  | { readonly kind: "fail"; readonly error: string };

/**
 * `absent`: the node no longer has the volume. `modified`: the node kept the volume, because its files have changed.
 * `unrelated`: the node has a volume of that name that the failed move did not create.
 */
export type RemovalOutcome = "absent" | "modified" | "unrelated";
