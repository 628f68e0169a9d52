import type { moveProgressSchema, outsideDataReportSchema, sourceReportSchema } from "../parse/move-message.ts";
import type { Parsed } from "../parse/schema.ts";
import type { NodeId, ServiceId } from "../shared/id.ts";
import type { TaskItem } from "../task/assignment.ts";
import { isHostPath } from "./data-mount.ts";
import { fromVolumeName, toVolumeName } from "./path-name.ts";

/*
 * The leader performs a volume move as a sequence of operations on the source and target nodes. Each operation uses one
 * channel: the leader sends a line of JSON, and the node responds with JSON. Closing the channel cancels the operation.
 * Every operation is safe to repeat. The files on the source node are not changed until the move has been committed.
 */
export const moveOperationChannel = "volume-move";
/**
 * The channel that transfers volume data. The source node opens this channel to the target node and sends a
 * `DataRequest`.
 */
export const moveDataChannel = "volume-data";
/** Carries a tar archive of a volume to a manager. The request's body is the volume's name. */
export const exportChannel = "volume-export";

export type VolumesQuery = Omit<MoveOperationBase, "moveId">;

export type OutsideDataReport = Parsed<typeof outsideDataReportSchema>;

/** Volumes with this label are temporary, and nodes report them separately. */
export const stagingLabel = "skein.staging";
/** Label on a deleted volume that the engine has created again for a task's container. The value is the task's ID. */
export const recreatedForLabel = "skein.recreated-for";
/** Label on a volume that a move has created on the target node. The value is the move's ID. */
export const movedByLabel = "skein.moved-by";

interface MoveOperationBase {
  readonly moveId: string;
  readonly serviceId: ServiceId;
  readonly names: readonly string[];
}

export type MoveOperation =
  /** Runs on the source node. Responds with a `SourceReport`. */
  | (MoveOperationBase & { readonly kind: "inspect" })
  /**
   * Runs on the target node. Checks the free space, creates the staging volumes and pulls the image. If the node has
   * the standby copy `standbyId`, the staging volumes start with its files.
   */
  | (MoveOperationBase & {
      readonly kind: "prepare";
      readonly task: TaskItem;
      readonly standbyId?: string;
    } & IncomingVolumes)
  /** Runs one rsync pass on the source node. During the final pass, no container may be using the volumes. */
  | (MoveOperationBase & { readonly kind: "copy"; readonly to: NodeId; readonly isFinal: boolean })
  /**
   * Runs on the target node. Moves the data from the staging volumes to volumes with the final names. With
   * `keepsOldCopies`, the replaced data is kept in new volumes. Responds with the names of those volumes.
   */
  | (MoveOperationBase & { readonly kind: "install"; readonly keepsOldCopies?: boolean } & IncomingVolumes)
  /**
   * Runs on the source node. Fails if the files have changed since the final pass began. Otherwise responds with their
   * fingerprints.
   */
  | (MoveOperationBase & { readonly kind: "verify" })
  /**
   * Deletes the data of a failed move from the target node. With `isLastCopy`, a complete volume stays. Responds with a
   * `RemovalOutcome`, or with "installed" if it has finished an interrupted `install` and must be repeated.
   */
  | { readonly kind: "discard"; readonly moveId: string; readonly name: string; readonly isLastCopy?: boolean }
  /** Deletes the old copy of a moved volume, unless its files have changed. Responds with a `RemovalOutcome`. */
  | { readonly kind: "expire"; readonly name: string; readonly fingerprint: string };

/** Returns the name of the volume in which a move or a failover keeps the data that it replaces. */
export function getKeptVolumeName(name: string, operationId: string): string {
  return `${toVolumeName(name)}.before-${operationId}`;
}

interface IncomingVolumes extends ExistingVolumes {
  readonly source: SourceReport;
}

/** Decides what happens to the target node's volumes that have the same names as the incoming volumes. */
export interface ExistingVolumes {
  /** The data of these volumes is kept in new volumes, whatever their fingerprints are. */
  readonly namesToKeep?: readonly string[];
  /**
   * Earlier moves may have left old volume copies on the target node. This move may overwrite the copies that have
   * these fingerprints.
   */
  readonly replaceable: readonly string[];
}

export type SourceReport = Parsed<typeof sourceReportSchema>;

export interface DataRequest extends TransferRequest {
  readonly serviceId: ServiceId;
  readonly moveId: string;
  readonly name: string;
}

export interface TransferRequest {
  /** `invalidate` carries the NUL-terminated paths of the files that have changed. `rsync` carries rsync's protocol. */
  readonly step: "invalidate" | "rsync";
  readonly isFinal: boolean;
  /** Whether the changed files have holes that the target must preserve. */
  readonly hasHoles: boolean;
  /** Whether any changed file is too large to be compared in small blocks. */
  readonly hasHugeFile: boolean;
}

export type MoveProgress = Parsed<typeof moveProgressSchema>;

export const initialMoveProgress = {
  bytes: 0,
  pass: 0,
  passBytes: 0,
  passDoneBytes: 0,
  deltaMs: 0,
  fullPassMs: 0,
};

/** A restore or a failed move keeps the replaced data in VOLUME.before-ID. For such a name, returns VOLUME. */
export function getRestoredVolume(name: string): string | undefined {
  const original = isHostPath(name) ? undefined : /^(.+)\.before-[a-z0-9]+$/.exec(name)?.[1];
  return original && fromVolumeName(original);
}
