import type { VolumeContent } from "../cluster/volume.ts";

/** One copy in the responses of `GET /skein/v1/volumes` and `GET /skein/v1/volumes/{name}`. */
export interface VolumeCopy {
  readonly Name: string;
  readonly NodeID: string;
  readonly Hostname: string;
  readonly Availability: "available" | "unreachable" | "missing" | "removed";
  readonly Content: VolumeContent;
  /** A user has abandoned this copy. */
  readonly Stale: boolean;
  /** A user has chosen this copy, and no task has run on it yet. */
  readonly Chosen: boolean;
  /** In bytes. Absent if the node could not measure the volume. */
  readonly Size?: number;
  readonly Stack?: string;
  /** The services that mount a volume of this name. */
  readonly Services: readonly string[];
  /** The tasks that mount this copy now. */
  readonly Tasks: readonly { readonly ID: string; readonly Name: string }[];
  /** The containers that mount this copy, standalone containers included. Only for a single volume. */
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
