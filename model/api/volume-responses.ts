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
