import type { VolumeContent } from "../cluster/volume.ts";
import type { CopyState } from "../volume/copy-state.ts";

/** One node's copy of a named volume, as returned by `GET /skein/v1/volumes` and `GET /skein/v1/volumes/{name}`. */
export interface VolumeCopy {
  readonly Name: string;
  readonly NodeID: string;
  readonly Hostname: string;
  readonly Availability: "available" | "unreachable" | "missing" | "removed";
  /** The flags below repeat the state for older clients. */
  readonly State: CopyState["kind"];
  /** The time since the copy was replaced or abandoned, or otherwise since it was first recorded. */
  readonly AgeSeconds?: number;
  /** The ways to continue, best first, if a service needs this copy and the copy is lost. */
  readonly Recovery?: string;
  /** True if the copy is `missing` because the volume was deleted on its node. */
  readonly Deleted?: boolean;
  readonly Content: VolumeContent;
  /** True if a user has marked this node's copy of the volume as abandoned. */
  readonly Stale: boolean;
  /**
   * True if a volume move or a restore has replaced this copy of the volume. Tasks no longer mount it.
   * Unless the copy is also `Stale`, its tasks wait until a user selects a copy.
   */
  readonly Superseded?: boolean;
  /** True while the volume is being moved to this node, or while a failed move to this node is being cleaned up. */
  readonly Reserved?: boolean;
  /** After a volume move, the time when the old copy will be deleted from the source node. */
  readonly ExpiresAt?: string;
  /** True if a user has selected this copy of the volume for future tasks, and no task has mounted it yet. */
  readonly Chosen: boolean;
  /** In bytes. Absent if the node could not measure the volume. */
  readonly Size?: number;
  readonly Stack?: string;
  /** The services that mount a volume of this name. */
  readonly Services: readonly string[];
  /** The tasks that currently mount this copy of the volume. */
  readonly Tasks: readonly { readonly ID: string; readonly Name: string }[];
  /**
   * The containers that mount this copy of the volume, including standalone containers. Present only when a single
   * volume is inspected.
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

/** The response of `POST /skein/v1/volumes/{name}/preview` and `POST /skein/v1/services/{id}/move/preview`. */
export interface ChangePreview {
  /** Each effect starts with a verb, as in "abandon volume data on w1". */
  readonly Effects: readonly string[];
}

/** The response of `GET /skein/v1/services/{id}/move`. */
export interface ServiceMove {
  readonly ID: string;
  readonly Slot: number;
  readonly Volumes: readonly string[];
  /**
   * `From` and `To` are the hostnames of the source and target nodes. `To` is absent if the source is being drained and
   * no target node was found.
   */
  readonly From: string;
  readonly To?: string;
  /**
   * During `starting`, the task starts on the target. During `returning`, the data is moved back, because the task did
   * not start there. After a failed move, `From` is the node that has the data.
   */
  readonly State: "copying" | "switching" | "starting" | "returning" | "completed" | "failed";
  readonly StartedAt: string;
  /** The time when the task was asked to stop. */
  readonly StoppedAt?: string;
  readonly EndedAt?: string;
  readonly Error?: string;
  /** Set if the state is `failed` because a user has canceled the move. */
  readonly IsCanceled?: true;
  /** The volumes in which the target keeps its old copy from a failover or a failed return. */
  readonly KeptVolumes?: readonly string[];
  /** Present after the source node has measured the volumes, and removed when the move ends. Sizes are in bytes. */
  readonly Progress?: {
    readonly Size: number;
    /** The number of the current copy pass. It is 0 while the target node is being prepared. */
    readonly Pass: number;
    readonly PassSize: number;
    readonly PassDone: number;
    /**
     * The estimated duration of the final copy pass, during which the task is stopped. Available after the second pass.
     */
    readonly ExpectedCopyMs?: number;
    /** The same estimate for a task that changes all of its files while it stops. Set if it is at least a second longer. */
    readonly FullCopyMs?: number;
  };
}

/** An item of `GET /skein/v1/standbys`. It describes one replica. */
export interface StandbyStatus {
  readonly ServiceID: string;
  readonly ServiceName: string;
  readonly Slot: number;
  readonly Volumes: readonly string[];
  readonly Source: { readonly NodeID: string; readonly Hostname: string; readonly IsRemoved?: boolean };
  /** True if the source node is down or has lost the volumes. A failover then loses the writes since the capture. */
  readonly IsSourceLost: boolean;
  /** Set if the source node is ready, but a volume was deleted there or its disk is not mounted. */
  readonly IsVolumeMissing?: true;
  /** Set if a volume of the source has gone back in time, for example with a snapshot of its node. */
  readonly IsVolumeOutdated?: true;
  /** The node that has the copy, or is receiving the first copy. Absent if no node is suitable. */
  readonly Target?: { readonly NodeID: string; readonly Hostname: string };
  /** Absent if there is no complete copy. The copy contains every write from before `CapturedAt`. */
  readonly Copy?: {
    readonly ID: string;
    readonly CapturedAt: string;
    readonly AgeSeconds: number;
    /** The time of a restore or a recovery whose data the copy does not have. */
    readonly MissedRestoreAt?: string;
    /** The reason why the task could not start on the copy's node at the last check. `Error` includes it. */
    readonly TaskError?: string;
  };
  /** How long the last refresh paused the task. */
  readonly PausedMs?: number;
  /** The time between the last refresh and the next. It exceeds the configured interval if pauses or refreshes take long. */
  readonly IntervalSeconds?: number;
  /** Set if the interval is much longer than configured. A failover can lose the writes of `MaxLossSeconds`. */
  readonly Slowdown?: { readonly MaxLossSeconds: number; readonly Message: string };
  /** Set if refreshes do not pause the task. */
  readonly IsLive?: true;
  readonly Error?: string;
  /** The reason why a failover to `Copy` would be rejected now. */
  readonly Obstacle?: string;
  /** Set after a volume has lost its files. Describes the data that a failover leaves out, and the copy that has it. */
  readonly OmittedData?: string;
  /** Describes the old copy with the writes that the last failover lost, once its node has returned. */
  readonly LostWrites?: string;
  /** The copies of lost or unknown data, which a failover uses only if a user selects them. `Volume` is a Docker volume. */
  readonly KeptCopies?: readonly {
    readonly Hostname: string;
    readonly Volume: string;
    readonly CapturedAt: string;
  }[];
  /** The reason why the standby's node has failed to store the last restore point. */
  readonly RestorePointError?: string;
}

/** The response of `POST /skein/v1/services/{id}/failover`. `Kind` is the last part of the path that has the status. */
export interface FailoverStarted {
  readonly Kind: "move" | "failover";
}

/** The response of `GET /skein/v1/services/{id}/failover`: the last failover without the source node. */
export interface ServiceFailover {
  readonly Slot: number;
  readonly From: string;
  readonly To: string;
  readonly State: "installing" | "completed" | "failed";
  readonly StartedAt: string;
  readonly EndedAt?: string;
  readonly CapturedAt: string;
  readonly Error?: string;
  /** The volumes in which `To` keeps its old copy from an earlier failover. */
  readonly KeptVolumes?: readonly string[];
}
