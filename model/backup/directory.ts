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

export interface FilesReply {
  /** A hash of the names of the keys and snapshots. Absent if the repository does not exist. */
  readonly fingerprint?: string;
  readonly files: readonly RepositoryFile[];
  /** Set if more snapshots follow. */
  readonly nextOffset?: number;
}

/** A file as restic has stored it. Only the repository's password can decrypt it. */
export interface RepositoryFile {
  /** Matches `repositoryFilePattern`. */
  readonly name: string;
  /** Standard base64. */
  readonly data: string;
}

export const repositoryFilePattern = /^(config|(keys|snapshots)\/[0-9a-f]{64})$/;
