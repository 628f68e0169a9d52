import type { VolumeContent } from "../cluster/volume.ts";

/** One node's copy of a named volume, as returned by `GET /skein/v1/volumes` and `GET /skein/v1/volumes/{name}`. */
export interface VolumeCopy {
  readonly Name: string;
  readonly NodeID: string;
  readonly Hostname: string;
  readonly Availability: "available" | "unreachable" | "missing" | "removed";
  readonly Content: VolumeContent;
  /** True if a user has marked this copy as abandoned. */
  readonly Stale: boolean;
  /** True if a move or a restore has replaced this copy. No task mounts it. */
  readonly Superseded?: boolean;
  /** True while a move is copying to this node, or has failed and is being cleaned up. */
  readonly Reserved?: boolean;
  /** When the copy that a move has left behind is deleted. */
  readonly ExpiresAt?: string;
  /** True if a user has selected this copy for future tasks, and no task has used the copy yet. */
  readonly Chosen: boolean;
  /** In bytes. Absent if the node could not measure the volume. */
  readonly Size?: number;
  readonly Stack?: string;
  /** The services that mount a volume of this name. */
  readonly Services: readonly string[];
  /** The tasks that mount this copy now. */
  readonly Tasks: readonly { readonly ID: string; readonly Name: string }[];
  /**
   * The containers that mount this copy, including standalone containers. Present only when a single volume is
   * inspected.
   */
  readonly Containers?: readonly string[];
}

export interface VolumeDetails {
  readonly Name: string;
  readonly Copies: readonly VolumeCopy[];
}

/** The response of `POST /skein/v1/volumes/{name}/use` and `…/forget`. */
export interface VolumeDecision {
  readonly Warnings: readonly string[];
}

/** The response of `GET /skein/v1/services/{id}/move`. */
export interface ServiceMove {
  readonly ID: string;
  readonly Slot: number;
  readonly Volumes: readonly string[];
  /** Hostnames. `To` is absent if a drain found no target. */
  readonly From: string;
  readonly To?: string;
  readonly State: "copying" | "switching" | "completed" | "failed";
  readonly StartedAt: string;
  /** When the task was asked to stop. */
  readonly StoppedAt?: string;
  readonly EndedAt?: string;
  readonly Error?: string;
  /** Absent until the source has measured the volumes, and after the move has ended. Sizes are in bytes. */
  readonly Progress?: {
    readonly Size: number;
    /** 0 while the target is being prepared. */
    readonly Pass: number;
    readonly PassSize: number;
    readonly PassDone: number;
    /** The estimated duration of the copy while the task is stopped. Known after the second pass. */
    readonly ExpectedCopyMs?: number;
  };
}
