import type { filesReplySchema, repositoryFileSchema } from "../parse/backup/directory.ts";
import type { Parsed } from "../parse/schema.ts";

/*
 * The path of a directory target can be a share that all nodes mount, a separate directory on each node, or the empty
 * mount point of a share. The nodes report what they find there, so that the leader can distinguish these cases. The
 * queries in this file contain no credentials.
 */

export interface DirectoryInfo {
  /** The content of the directory's ID file. Nodes that report the same ID share the directory. */
  readonly id?: string;
  /** The mount point that contains the directory. Absent if that is `/`, or also contains the node's own data. */
  readonly mountPoint?: string;
  readonly isNetwork?: boolean;
}

/** What the cluster state records about a directory target on one node. */
export interface NodeStorage {
  readonly directory: DirectoryInfo;
  /** The paths of the repositories that the node has stored a backup in. */
  readonly repositories: readonly string[];
}

/** Keyed by node ID. */
export type StorageByNode = Readonly<Record<string, NodeStorage>>;

export interface DirectoryQuery {
  readonly targetUrl: string;
}

export interface FilesQuery extends DirectoryQuery {
  readonly path: string;
  /** If set, the reply includes the files that list the repository's snapshots, starting with this snapshot. */
  readonly offset?: number;
}

export type FilesReply = Parsed<typeof filesReplySchema>;

/** A file as restic has stored it. Only the repository's password can decrypt it. */
export type RepositoryFile = Parsed<typeof repositoryFileSchema>;

export const repositoryFilePattern = /^(config|(keys|snapshots)\/[0-9a-f]{64})$/;
