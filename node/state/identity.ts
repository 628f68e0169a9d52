import { existsSync } from "node:fs";
import { readdir, readFile, rename, rm } from "node:fs/promises";
import { join } from "node:path";
import { getErrorMessage } from "../../base/error.ts";
import type { ClusterId, NodeId } from "../../base/id.ts";
import { createDurableDirectory, syncDirectory } from "../../base/io/durable-directory.ts";
import { getTemporaryPath, replaceFile } from "../../base/io/replace-file.ts";
import { fingerprintUnlockKey, seal, unseal } from "../../manager/ca/io/seal.ts";
import type { Role } from "../../model/node/node.ts";
import { memoryDirectory } from "./memory-directory.ts";

export interface RaftIdentity {
  readonly id: number;
  /** Base64-encoded. */
  readonly key: string;
  /** Previous keys that may still be needed to decrypt Raft log files. */
  readonly olderKeys?: readonly string[];
  /** The Raft IDs of all members before this manager forced a new cluster after loss of quorum. */
  readonly formerIds?: readonly number[];
}

/** This node's identity. It is one file that is replaced atomically, so that certificate, role and addresses always match. */
export interface Identity {
  readonly nodeId: NodeId;
  readonly clusterId: ClusterId;
  readonly role: Role;
  /** PEM-encoded, like `key` and `root`. */
  readonly certificate: string;
  readonly key: string;
  readonly root: string;
  /** The "host:port" that other nodes connect to. */
  readonly advertiseAddress: string;
  readonly listenAddress: string;
  readonly dataPathAddress: string;
  /** The last known manager addresses. */
  readonly managers: readonly string[];
  /** Only set on managers. */
  readonly raft?: RaftIdentity;
  /** Set on managers since autolock was first turned on. */
  readonly lock?: DiskLock;
}

/** The autolock state of a manager's disk. */
export interface DiskLock {
  /** The swarm's unlock keys. The first is the current key, which unlocks this disk. Empty while autolock is off. */
  readonly unlockKeys: readonly string[];
  /**
   * The version of the cluster record that the keys came from. Older versions, which are replayed after a restart, are
   * ignored.
   */
  readonly version: number;
  /** The certificate whose key was stored unencrypted before the disk was locked. */
  readonly exposedCertificate?: string;
}

/** The on-disk form of a locked manager's identity. */
export interface LockedIdentity extends PublicIdentity {
  readonly locked: {
    /** The name of the unlock key. */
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

/** Decrypts the identity. Returns undefined if it is locked with a different key. */
export function unlockIdentity({ locked, ...publicFields }: LockedIdentity, unlockKey: string): Identity | undefined {
  const text = unseal(locked.sealed, unlockKey, "a manager's disk");
  return text === undefined ? undefined : { ...publicFields, ...(JSON.parse(text) as SealedFields) }; // The cast is safe because toStoredIdentity() wrote this JSON.
}

function toStoredIdentity(identity: Identity): Identity | LockedIdentity {
  const { key, raft, lock, ...publicFields } = identity;
  const [unlockKey] = lock?.unlockKeys ?? [];
  if (identity.role === "worker" || unlockKey === undefined) return identity;
  const sealed: SealedFields = { key, ...(raft && { raft }), ...(lock && { lock }) };
  const locked = {
    by: fingerprintUnlockKey(unlockKey),
    sealed: seal(JSON.stringify(sealed), unlockKey, "a manager's disk"),
  };
  return { ...publicFields, locked };
}

/** Returns the paths inside a state directory. */
export function statePaths(stateDir: string): {
  readonly identity: string;
  readonly raft: string;
  readonly worker: string;
  /** The worker's previous directory, which exists only during a move. */
  readonly formerWorker: string;
  readonly network: string;
} {
  const path = (name: string): string => join(stateDir, name);
  return {
    identity: path("identity.json"),
    raft: path("raft"),
    worker: path("worker"),
    formerWorker: path("worker.former"),
    network: path("network"),
  };
}

/** Reads the identity from disk. Returns undefined if the node is not in a swarm. Throws if the file is invalid. */
export async function readIdentity(stateDir: string): Promise<Identity | LockedIdentity | undefined> {
  const path = statePaths(stateDir).identity;
  try {
    // writeIdentity has written the file. Its fields are checked below.
    const identity = JSON.parse(await readFile(path, "utf8")) as Identity | LockedIdentity;
    const required = [
      identity.nodeId,
      identity.clusterId,
      identity.role,
      identity.certificate,
      isLocked(identity) ? identity.locked.sealed : identity.key,
      identity.root,
    ];
    if (required.some((value) => typeof value !== "string" || value === ""))
      throw new Error("a required field is missing");
    return identity;
  } catch (error) {
    if (error instanceof Error && "code" in error && error.code === "ENOENT") return undefined;
    throw new Error(`failed to read ${path}: ${getErrorMessage(error)}`, { cause: error });
  }
}

/**
 * Replaces the file atomically and syncs it. Only the owner can read it, and with autolock the secrets also require the
 * unlock key. Calls must not overlap.
 */
export async function writeIdentity(stateDir: string, identity: Identity): Promise<void> {
  const path = statePaths(stateDir).identity;
  try {
    await createDurableDirectory(stateDir);
    await replaceFile(path, `${JSON.stringify(toStoredIdentity(identity), undefined, 2)}\n`);
  } catch (error) {
    throw new Error(`failed to save ${path}: ${getErrorMessage(error)}`, { cause: error });
  }
}

/** Whether the directory contains the log of a Raft member. */
export async function hasRaftLog(stateDir: string): Promise<boolean> {
  const names = await readdir(statePaths(stateDir).raft).catch((error: unknown) => {
    if (error instanceof Error && "code" in error && error.code === "ENOENT") return [];
    throw error;
  });
  return names.some((name) => name.endsWith(".seg"));
}

/** Durably removes all membership state. The identity is removed last, so that an interrupted leave can be repeated. */
export async function removeState(stateDir: string): Promise<void> {
  const { identity, raft, worker, formerWorker } = statePaths(stateDir);
  const workerPaths = [
    worker,
    formerWorker,
    memoryDirectory(stateDir, "worker"),
    memoryDirectory(stateDir, "credentials"),
  ];
  // The log is renamed first, because a manager cannot start from a log that a crash has left half removed.
  const removedRaft = `${raft}.removed`;
  await rm(removedRaft, { recursive: true, force: true });
  await rename(raft, removedRaft)
    .then(() => syncDirectory(stateDir))
    .catch(() => undefined); // There is no log, or no space for the new name. The log is then removed in place.
  // A crash may have left the temporary file of the next identity, which contains its key.
  for (const path of [removedRaft, raft, ...workerPaths, getTemporaryPath(identity), identity])
    await rm(path, { recursive: true, force: true });
  // Otherwise a power loss could make the node a member again.
  if (existsSync(stateDir)) await syncDirectory(stateDir);
}
