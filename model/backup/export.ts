import type { RepositoryAccess } from "./target.ts";

/** A manager opens this channel with an `ExportRequest`. The node sends a file's content, or a directory as a tar archive. */
export const backupExportChannel = "backup-export";

export interface ExportRequest {
  readonly repository: RepositoryAccess;
  readonly snapshotId: string;
  /** A normalized path in the volume, which is "" for the whole volume. Absent for a dump. */
  readonly path?: string;
}
