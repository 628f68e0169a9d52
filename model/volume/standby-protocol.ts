import type { Instant } from "../../base/clock.ts";
import type { Parsed } from "../parse/schema.ts";
import type {
  captureReportSchema,
  installReportSchema,
  publishReportSchema,
  stageReportSchema,
  storageReportSchema,
  storedCopySchema,
} from "../parse/standby-message.ts";
import type { NodeId } from "../shared/id.ts";
import type { TaskItem } from "../task/assignment.ts";
import type { ExistingVolumes, TransferRequest } from "./move-protocol.ts";
import type { RefreshCount } from "./refresh-count.ts";
import type { HistoryRequest } from "./restore-point.ts";

/*
 * The leader refreshes a standby copy with the operations stage, open, capture, send and publish, in that order. They
 * travel like the operations of a move (see move-protocol.ts). The source copies the volumes into a local snapshot. The
 * target has two buffers: it receives the snapshot into the spare buffer, and then makes that the current one.
 */
export const standbyOperationChannel = "standby";
/** The source node opens this channel to the target node, and sends a `StandbyDataRequest`. */
export const standbyDataChannel = "standby-data";

/** A manager opens this channel to the target node, sends a `StandbyExportRequest`, and receives a tar archive. */
export const standbyExportChannel = "standby-export";

export interface StandbyExportRequest {
  readonly id: string;
  /** Without a name, the archive has a directory for each volume. */
  readonly name?: string;
}

export const maxStandbysPerNode = 1_000;

/** A node's description of a complete copy on its disk. */
export type StoredCopy = Parsed<typeof storedCopySchema>;

/** `copy` is absent if the node has only a snapshot, an incomplete copy or no files. */
export type StorageReport = Parsed<typeof storageReportSchema>;

export type StandbyStep =
  /** Source: updates the snapshot while the task runs, and measures the pause. Responds with a `StageReport`. */
  | {
      readonly kind: "stage";
      readonly serviceId: string;
      readonly maxPauseMs?: number;
      readonly isLive?: boolean;
      /** A node of the previous version requires this field, here and in `capture`. */
      readonly watchedPaths?: readonly [];
    }
  /** Source: completes the snapshot, and pauses the task for that unless `isLive` is set. Responds with a `CaptureReport`. */
  | {
      readonly kind: "capture";
      readonly serviceId: string;
      readonly captureId: string;
      readonly maxPauseMs: number;
      readonly isLive?: boolean;
      readonly watchedPaths?: readonly [];
    }
  /** Source: stores the counts, and sends the snapshot. `baseId` is the capture in the spare buffer, or empty. */
  | {
      readonly kind: "send";
      readonly to: NodeId;
      readonly captureId: string;
      readonly baseId: string;
      readonly refreshCounts?: readonly RefreshCount[];
    }
  /** Target: advances the time of the current buffer if it has this capture. Responds with whether it has. */
  | { readonly kind: "confirm"; readonly captureId: string; readonly capturedAt: Instant }
  /** Target: accepts data for this capture. Responds with the `baseId`. A first copy starts from the standby `seedId`. */
  | {
      readonly kind: "open";
      readonly captureId: string;
      readonly source: StageReport;
      readonly seedId?: string;
      /** Set if the leader accepts a copy without any files. It never replaces a buffer that has files. */
      readonly mayBeEmpty?: boolean;
    }
  /**
   * Target: makes the received buffer the current buffer, unless a volume in `protectedNames` is empty. Responds
   * with a `PublishReport`.
   */
  | {
      readonly kind: "publish";
      readonly captureId: string;
      readonly capturedAt: Instant;
      readonly protectedNames?: readonly string[];
      readonly history?: PublishHistory;
      readonly refreshCounts?: readonly RefreshCount[];
    }
  | { readonly kind: "pull"; readonly task: TaskItem }
  /** Target: turns the current buffer into the service's volumes. Responds with an `InstallReport`. */
  | ({ readonly kind: "install"; readonly isInPlace?: boolean } & ExistingVolumes)
  /** Target: undoes `install`. Responds with whether the node has a complete copy again. */
  | { readonly kind: "revert"; readonly isInPlace?: boolean }
  /** Deletes the snapshot on the source, or the buffers on the target. With `history`, these become a restore point. */
  | { readonly kind: "remove"; readonly history?: HistoryRequest };

export interface PublishHistory extends HistoryRequest {
  /** See `CaptureReport`. */
  readonly writers?: string;
  /** Set if a refresh has found a volume empty since the current buffer was published. */
  readonly wasEmpty?: boolean;
  /** If set, the node does not replace a buffer with deleted data unless it has stored a restore point. */
  readonly mayRefuse?: boolean;
}

export type PublishReport = Parsed<typeof publishReportSchema>;

export type StandbyOperation = StandbyStep & { readonly id: string; readonly names: readonly string[] };

export type StageReport = Parsed<typeof stageReportSchema>;

/** Every version has this text in the error of a capture that has reached `maxPauseMs`. */
export const expiredPauseText = "needed to pause the task for more than";

export type CaptureReport = Parsed<typeof captureReportSchema>;

export type InstallReport = Parsed<typeof installReportSchema>;

export interface StandbyDataRequest extends TransferRequest {
  readonly id: string;
  readonly captureId: string;
  readonly name: string;
}
