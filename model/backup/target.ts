import { omit } from "../../base/collections.ts";
import type { Meta } from "../cluster/meta.ts";
import type { StorageByNode } from "./directory.ts";

/** A storage location for backups. It contains one restic repository for each stack, and one for the cluster state. */
export interface BackupTarget {
  /** The target's name. */
  readonly id: string;
  readonly meta: Meta;
  /**
   * The base URL of the repositories in restic's syntax, without a trailing slash: `s3:https://HOST/BUCKET/PREFIX`,
   * `sftp://USER@HOST:PORT//PATH`, `sftp:USER@HOST:PATH`, or an absolute directory. Never contains credentials.
   */
  readonly url: string;
  readonly credentials: TargetCredentials;
  /**
   * A secret key for the age encryption tool. It decrypts the cluster state backups. Each repository's password is
   * derived from this key as HMAC-SHA256(key, repository path) in hexadecimal. One key therefore covers all current and
   * future stacks. A node receives only the password of the stack that it backs up.
   */
  readonly key: string;
  /** Set for at most one target, which receives the backups of the services that name no target. */
  readonly isDefault?: true;
  /** Set if the cluster state is backed up to this target. */
  readonly clusterState?: ClusterStatePolicy;
  /** The paths of the repositories that have received a backup. Read this field through `listKnownRepositories`. */
  readonly repositories?: readonly string[];
  /** The paths of the repositories that an admin has allowed the next backup to create. */
  readonly creatableRepositories?: readonly string[];
  /** The repositories in which a run has found damage, by path. `directoryId` tells the nodes' own directories apart. */
  readonly damagedRepositories?: Readonly<Record<string, { readonly at: number; readonly directoryId?: string }>>;
  /** For a directory target: what each node has found and stored there. Read this field through `getStorageByNode`. */
  readonly nodes?: StorageByNode;
  /** Set if an admin has accepted that the backups are on the nodes' own disks. */
  readonly allowsLocal?: true;
}

export interface ClusterStatePolicy {
  /** A cron expression in UTC. */
  readonly schedule: string;
  /** A retention policy such as `7d/4w/6m`. If absent, `defaultRetention` applies. */
  readonly keep?: string;
}

export interface TargetCredentials {
  /** S3. */
  readonly accessKeyId?: string;
  readonly secretAccessKey?: string;
  readonly region?: string;
  /** The PEM certificate of a private CA that signed the S3 server's certificate. */
  readonly caCertificate?: string;
  /** SFTP: a private key without a passphrase, and the server's lines for a known_hosts file. */
  readonly sshKey?: string;
  readonly knownHosts?: string;
}

export type TargetKind = "s3" | "sftp" | "directory";

export function getTargetKind(url: string): TargetKind {
  if (url.startsWith("s3:")) return "s3";
  return url.startsWith("sftp:") ? "sftp" : "directory";
}

/** Everything that restic needs to open one repository. A node keeps it in memory only. */
export interface RepositoryAccess {
  /**
   * See `BackupTarget.url`. If the URL is a local directory, the directory must already exist. A missing directory may
   * mean that a disk is not mounted.
   */
  readonly targetUrl: string;
  /** The repository is `${targetUrl}/${path}`. */
  readonly path: string;
  readonly password: string;
  readonly credentials: TargetCredentials;
}

/** The `target` of a run that restores a restore point. No backup target can have this name. */
export const restorePointTarget = "(standby)";

export const clusterRepositoryPath = "cluster";

/**
 * Returns the path of the repository that stores a service's backups. A service outside any stack gets a separate
 * repository.
 */
export function getRepositoryPath(service: string, stack: string | undefined): string {
  return stack === undefined ? `services/${service}` : `stacks/${stack}`;
}

export function withoutCredentials(target: BackupTarget, stacks: readonly string[] | undefined): BackupTarget {
  // The repository paths contain the names of all stacks.
  const nodes = Object.fromEntries(
    Object.keys(target.nodes ?? {}).map((id) => [id, { directory: {}, repositories: [] }]),
  );
  const isVisible = (path: string): boolean => stacks?.some((stack) => getRepositoryPath("", stack) === path) ?? true;
  const damaged = Object.entries(target.damagedRepositories ?? {}).filter(([path]) => isVisible(path));
  return {
    ...omit(target, ["repositories", "creatableRepositories", "damagedRepositories"]),
    ...(damaged.length > 0 && { damagedRepositories: Object.fromEntries(damaged) }),
    nodes,
    credentials: {},
    key: "",
  };
}

/** Returns the advice for backups that are missing from the target with this URL. */
export function getMissingBackupAdvice(url: string): string {
  return getTargetKind(url) === "directory"
    ? "check that the right storage is mounted"
    : "check the target's URL and the server's storage";
}
