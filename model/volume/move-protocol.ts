import type { NodeId, ServiceId } from "../../base/id.ts";
import type { Labels } from "../cluster/meta.ts";
import type { TaskItem } from "../task/assignment.ts";

/*
 * The leader drives a move with a sequence of operations on the source and the target. Each operation is one channel:
 * the leader sends a line of JSON, and the node responds with JSON. Closing the channel cancels the operation. Every
 * operation can be repeated, and none of them changes the source's files before the move has been committed.
 */
export const moveOperationChannel = "volume-move";
/** Opened by the source to the target, with a `DataRequest`. */
export const moveDataChannel = "volume-data";
/** A query to the source. The request is the move's ID, and the reply is a `MoveProgress`. */
export const moveProgressTopic = "volume-move-progress";

/** Volumes with this label are temporary, and nodes do not report them. */
export const stagingLabel = "skein.staging";
/** The label of a volume that a move has created on its target. The value is the move's ID. */
export const movedByLabel = "skein.moved-by";

interface OfMove {
  readonly moveId: string;
  readonly serviceId: ServiceId;
  readonly names: readonly string[];
}

export type MoveOperation =
  /** On the source. Responds with a `SourceReport`. */
  | (OfMove & { readonly kind: "inspect" })
  /** On the target: checks the free space, creates the staging volumes and pulls the image. */
  | (OfMove & { readonly kind: "prepare"; readonly task: TaskItem } & Incoming)
  /** On the source: one rsync pass. The final pass requires that no container is using the volumes. */
  | (OfMove & { readonly kind: "copy"; readonly to: NodeId; readonly isFinal: boolean })
  /** On the target: gives the staged data the real names. */
  | (OfMove & { readonly kind: "install" } & Incoming)
  /** On the source: fails if the files have changed since the final pass began. Responds with their fingerprints. */
  | (OfMove & { readonly kind: "verify" })
  /** On the target of a failed move. Responds with a `RemovalOutcome`. */
  | { readonly kind: "discard"; readonly moveId: string; readonly name: string }
  /** Deletes an old copy unless its files have changed. Responds with a `RemovalOutcome`. */
  | { readonly kind: "expire"; readonly name: string; readonly fingerprint: string };

interface Incoming {
  readonly source: SourceReport;
  /** The fingerprints of the target's old copies from earlier moves, which this move may replace. */
  readonly replaceable: readonly string[];
}

export interface SourceReport {
  /** In the order of `names`. */
  readonly volumes: readonly { readonly labels: Labels; readonly diskBytes: number }[];
  /** The "UID:GID" of root in containers if the engine uses userns-remap, and otherwise empty. */
  readonly remappedRoot: string;
}

export interface DataRequest {
  readonly serviceId: ServiceId;
  readonly moveId: string;
  readonly name: string;
  /** `invalidate` carries the NUL-terminated paths of the files that have changed. `rsync` carries rsync's protocol. */
  readonly step: "invalidate" | "rsync";
  readonly isFinal: boolean;
  /** Whether any changed file is sparse. */
  readonly hasHoles: boolean;
  /** Whether any changed file is too large to be compared in small blocks. */
  readonly hasHugeFile: boolean;
}

export interface MoveProgress {
  /** The total size of the files. */
  readonly bytes: number;
  /** The number of the current pass, starting at 1. It is 0 before the first pass. */
  readonly pass: number;
  /** The size of the files that the current pass has to compare or send, and how much of that is done. */
  readonly passBytes: number;
  readonly passDoneBytes: number;
  /** The duration of the last pass that sent only changes, or 0. The final pass takes about as long. */
  readonly deltaMs: number;
}

export const noProgress: MoveProgress = { bytes: 0, pass: 0, passBytes: 0, passDoneBytes: 0, deltaMs: 0 };
