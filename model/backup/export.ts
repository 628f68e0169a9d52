import type { HistoryLocation } from "../volume/restore-point.ts";
import type { RepositoryAccess } from "./target.ts";

/** A manager opens this channel with an `ExportRequest`. The node sends a file's content, or a directory as a tar archive. */
export const backupExportChannel = "backup-export";

export interface ExportRequest {
  /** A repository in a target, or the restore points on the node itself. */
  readonly source: RepositoryAccess | HistoryLocation;
  readonly snapshotId: string;
  /** A normalized path in the volume, which is "" for the whole volume. Absent for a dump. */
  readonly path?: string;
}
