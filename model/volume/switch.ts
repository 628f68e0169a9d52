import type { Instant } from "../../base/clock.ts";
import type { View } from "../cluster/view.ts";
import type { NodeId, ServiceId } from "../shared/id.ts";
import type { MoveReturn } from "./move.ts";
import type { Failover } from "./standby.ts";

/** A replacement of a replica's data that is in progress. See docs/internals/volumes.md for the phases. */
export type DataSwitch = MoveSwitch | FailoverSwitch | RestoreSwitch;

interface SwitchOf<Source, Phase> {
  /** The ID of the move, the standby or the backup run. It owns the slot locks and the reserved volume names. */
  readonly id: string;
  readonly source: Source;
  readonly phase: Phase;
  readonly serviceId: ServiceId;
  readonly slot: number;
  readonly volumes: readonly string[];
  /** The node whose copy is replaced. It is the same as `to` for a switch in place. */
  readonly from: NodeId;
  readonly to: NodeId;
  readonly startedAt: Instant;
}

export interface MoveSwitch extends SwitchOf<"live", "staging" | "switching" | "starting"> {
  /** See `VolumeMove` for these four fields. */
  readonly stoppedAt?: Instant;
  readonly drainAttempt?: number;
  readonly returnOf?: MoveReturn;
  readonly retriesLeft?: number;
  /** During `starting`, the fingerprints of the volumes on `to` before the task could write to them. */
  readonly installed?: readonly string[];
}

export type FailoverSwitch = SwitchOf<"standby", "switching" | "undoing"> &
  Pick<Failover, "capturedAt" | "replacesData">;

export interface RestoreSwitch extends SwitchOf<"backup", "switching"> {
  /** The nodes whose copies a recovery gives up. They are determined when the task has stopped. */
  readonly abandoned: readonly NodeId[];
}

type SwitchView = Pick<View, "switches">;

export function findSwitch(view: SwitchView, id: string | undefined): DataSwitch | undefined {
  return view.switches().find((each) => each.id === id);
}

export function listMoves(view: SwitchView): readonly MoveSwitch[] {
  return view.switches().filter((each) => each.source === "live");
}

/** Returns the service's move in progress. A service has at most one move. */
export function findMove(view: SwitchView, serviceId: string): MoveSwitch | undefined {
  return listMoves(view).find((move) => move.serviceId === serviceId);
}

/** Whether this is a move that has not been committed yet. */
export function isMoveActive(move: DataSwitch | undefined): move is MoveSwitch & { phase: "staging" | "switching" } {
  return move?.source === "live" && move.phase !== "starting";
}

/** Returns the failovers that have neither been committed nor failed. A service has at most one such failover. */
export function listFailovers(view: SwitchView): readonly FailoverSwitch[] {
  return view.switches().flatMap((each) => (each.source === "standby" && each.phase === "switching" ? [each] : []));
}

/** Whether the switch puts a standby copy in place of the current copy. Only the node can undo such a switch. */
export function isFailoverInPlace(each: DataSwitch | undefined): each is FailoverSwitch {
  return each?.source === "standby" && each.from === each.to;
}
