import { existsSync } from "node:fs";
import { readdir, readFile, rename, rm, rmdir } from "node:fs/promises";
import { join } from "node:path";
import { getErrorMessage } from "../../base/error.ts";
import { createDurableDirectory, syncDirectory } from "../../base/io/durable-directory.ts";
import { getTemporaryPath, replaceFile } from "../../base/io/replace-file.ts";
import { fingerprintUnlockKey, seal, unseal } from "../../manager/ca/io/seal.ts";
import type { Role } from "../../model/node/node.ts";
import type { ClusterId, NodeId } from "../../model/shared/id.ts";
import { getMemoryDirectory } from "./memory-directory.ts";

export interface RaftIdentity {
  readonly id: number;
  /** Base64-encoded. */
  readonly key: string;
  /** Previous keys that may still be needed to decrypt Raft log files. */
  readonly olderKeys?: readonly string[];
  /**
   * The Raft IDs of the previous cluster's members. Set when `--force-new-cluster` is run on this manager after loss of
   * quorum.
   */
  readonly formerIds?: readonly number[];
  /** The address of a newer generation of the cluster. This Raft member never leads again, even after a reboot. */
  readonly replacedBy?: string;
}

/**
 * This node's identity. It is stored in a single file that is replaced atomically, so that the certificate, role and
 * addresses are always consistent.
 */
export interface Identity {
  readonly nodeId: NodeId;
  readonly clusterId: ClusterId;
  readonly role: Role;
  /** `certificate`, `key` and `root` are all PEM-encoded. */
  readonly certificate: string;
  readonly key: string;
  readonly root: string;
  /** The "host:port" that other nodes connect to. */
  readonly advertiseAddress: string;
  readonly listenAddress: string;
  readonly dataPathAddress: string;
  /** The origin of each of these IP addresses that the host has or had. An address of a NAT gateway has no origin. */
  readonly addressOrigins?: Readonly<Record<string, AddressOrigin>>;
  /** The last known manager addresses. */
  readonly managers: readonly string[];
  /** Only set on managers. */
  readonly raft?: RaftIdentity;
  /** Set on a manager once autolock has been enabled, and kept even if autolock is disabled again. */
  readonly lock?: DiskLock;
}

export interface AddressOrigin {
  readonly interface: string;
  /** Whether no other interface had an address of the same IP family, apart from the interfaces of containers. */
  readonly isOnlyInterface: boolean;
}

/** The autolock state of a manager's disk. */
export interface DiskLock {
  /**
   * The swarm's unlock keys. The first key is the current key, which decrypts this manager's state. Empty while
   * autolock is off.
   */
  readonly unlockKeys: readonly string[];
  /**
   * The version of the cluster object that the keys came from. When the Raft log is replayed after a restart, cluster
   * objects with a lower version are ignored.
   */
  readonly version: number;
  /** The certificate whose private key was stored unencrypted before autolock was enabled. */
  readonly exposedCertificate?: string;
}

/** The on-disk form of a locked manager's identity. */
export interface LockedIdentity extends PublicIdentity {
  readonly locked: {
    /** The fingerprint of the unlock key that encrypted the data. */
    readonly by: string;
    readonly sealed: string;
  };
}

/** The part of an identity that is readable while the manager is locked. */
export type PublicIdentity = Omit<Identity, keyof SealedFields>;

type SealedFields = Pick<Identity, "key" | "raft" | "lock">;

export function isLocked(identity: Identity | LockedIdentity): identity is LockedIdentity {
  return "locked" in identity;
}

/** Decrypts the identity. Returns undefined if the identity was encrypted with a different key. */
export function unlockIdentity({ locked, ...publicFields }: LockedIdentity, unlockKey: string): Identity | undefined {
  const text = unseal(locked.sealed, unlockKey, "a manager's disk");
  // The cast is safe because toStoredIdentity() wrote this JSON.
  return text === undefined ? undefined : { ...publicFields, ...(JSON.parse(text) as SealedFields) };
}

function toStoredIdentity(identity: Identity): Identity | LockedIdentity {
  const { key, raft, lock, ...publicFields } = identity;
  const [unlockKey] = lock?.unlockKeys ?? [];
  if (identity.role === "worker" || unlockKey === undefined) return identity;
  const sealedFields: SealedFields = { key, ...(raft && { raft }), ...(lock && { lock }) };
  const locked = {
    by: fingerprintUnlockKey(unlockKey),
    sealed: seal(JSON.stringify(sealedFields), unlockKey, "a manager's disk"),
  };
  return { ...publicFields, locked };
}

/** Returns the paths inside a state directory. */
export function getStatePaths(stateDir: string): {
  readonly identity: string;
  readonly raft: string;
  /** The last outdated or corrupt Raft log that this manager has replaced. Skein never reads it. */
  readonly oldRaft: string;
  readonly worker: string;
  /** The worker's previous directory. It exists only while the worker state is being moved between disk and memory. */
  readonly formerWorker: string;
  readonly network: string;
  readonly images: string;
  readonly taskLogs: string;
  readonly daemonLog: string;
  readonly quorumAlert: string;
} {
  const path = (name: string): string => join(stateDir, name);
  return {
    identity: path("identity.json"),
    raft: path("raft"),
    oldRaft: path("raft.old"),
    worker: path("worker"),
    formerWorker: path("worker.former"),
    network: path("network"),
    images: path("images"),
    taskLogs: path("task-logs"),
    daemonLog: path("skeind.log"),
    quorumAlert: path("quorum-alert.json"),
  };
}

/** Reads the identity from disk. Returns undefined if the node is not in a swarm. Throws if the file is invalid. */
export async function readIdentity(stateDir: string): Promise<Identity | LockedIdentity | undefined> {
  const path = getStatePaths(stateDir).identity;
  try {
    // The cast matches the format that `writeIdentity` writes. The required fields are checked below.
    const identity = JSON.parse(await readFile(path, "utf8")) as Identity | LockedIdentity;
    const requiredFields = [
      identity.nodeId,
      identity.clusterId,
      identity.role,
      identity.certificate,
      isLocked(identity) ? identity.locked.sealed : identity.key,
      identity.root,
    ];
    if (requiredFields.some((value) => typeof value !== "string" || value === ""))
      throw new Error("a required field is missing");
    return identity;
  } catch (error) {
    if (error instanceof Error && "code" in error && error.code === "ENOENT") return undefined;
    throw new Error(`failed to read ${path}: ${getErrorMessage(error)}`, { cause: error });
  }
}

/**
 * Replaces the identity file atomically and syncs it to disk. Only the file's owner can read the file. With autolock,
 * the secret fields are also encrypted with the unlock key. Calls must not overlap.
 */
export async function writeIdentity(stateDir: string, identity: Identity): Promise<void> {
  const path = getStatePaths(stateDir).identity;
  try {
    await createDurableDirectory(stateDir);
    await replaceFile(path, `${JSON.stringify(toStoredIdentity(identity), undefined, 2)}\n`);
  } catch (error) {
    throw new Error(`failed to save ${path}: ${getErrorMessage(error)}`, { cause: error });
  }
}

/** Whether the directory contains the log of a Raft member. */
export async function hasRaftLog(stateDir: string): Promise<boolean> {
  const names = await readdir(getStatePaths(stateDir).raft).catch((error: unknown) => {
    if (error instanceof Error && "code" in error && error.code === "ENOENT") return [];
    throw error;
  });
  return names.some((name) => name.endsWith(".seg"));
}

/**
 * Removes all swarm membership state, and syncs the removal to disk. The identity is removed last, so that an
 * interrupted `swarm leave` can be repeated.
 */
export async function removeState(stateDir: string): Promise<void> {
  const { identity, raft, oldRaft, worker, formerWorker, images, quorumAlert } = getStatePaths(stateDir);
  const workerPaths = [
    join(images, "blobs"),
    join(images, "tmp"),
    worker,
    formerWorker,
    getMemoryDirectory(stateDir, "worker"),
    getMemoryDirectory(stateDir, "credentials"),
  ];
  // Rename the Raft log directory before deleting it. Otherwise a crash could leave a partly deleted log, which would
  // prevent the manager from starting.
  const removedRaft = `${raft}.removed`;
  await rm(removedRaft, { recursive: true, force: true });
  await rename(raft, removedRaft)
    .then(() => syncDirectory(stateDir))
    .catch(() => undefined); // The rename fails if the log does not exist, or if the disk has no space for the new name. In that case, the log is deleted under its original name.
  // A crash may have left a temporary identity file behind. Remove that file too, because it contains a private key.
  for (const path of [removedRaft, raft, oldRaft, quorumAlert, ...workerPaths, getTemporaryPath(identity), identity])
    await rm(path, { recursive: true, force: true });
  // The directory may be missing, or may be the mount point of a separate disk.
  await rmdir(images).catch(() => undefined);
  // Sync the directory, because otherwise a power loss could bring the identity file back.
  if (existsSync(stateDir)) await syncDirectory(stateDir);
}
