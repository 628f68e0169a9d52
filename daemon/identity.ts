import { existsSync } from "node:fs";
import { readdir, readFile, rename, rm } from "node:fs/promises";
import { join } from "node:path";
import { getErrorMessage } from "../base/error.ts";
import type { ClusterId, NodeId } from "../base/id.ts";
import { createDurableDirectory, syncDirectory } from "../base/io/durable-directory.ts";
import { getTemporaryPath, replaceFile } from "../base/io/replace-file.ts";
import { nameOfUnlockKey, seal, unseal } from "../manager/ca/io/seal.ts";
import type { Role } from "../model/node/node.ts";
import { memoryFolder } from "./memory-folder.ts";

export interface RaftIdentity {
  readonly id: number;
  /** Base64. */
  readonly key: string;
  /** Keys that files of the Raft log may still be encrypted with. */
  readonly olderKeys?: readonly string[];
  /** The Raft ids of all members from before the swarm lost its majority and this manager continued alone. */
  readonly formerIds?: readonly number[];
}

/** This node's identity. It is one file that is replaced atomically, so that certificate, role and addresses always match. */
export interface Identity {
  readonly nodeId: NodeId;
  readonly clusterId: ClusterId;
  readonly role: Role;
  /** PEM, like `key` and `root`. */
  readonly certificate: string;
  readonly key: string;
  readonly root: string;
  /** The "host:port" that other nodes connect to. */
  readonly advertiseAddress: string;
  readonly listenAddress: string;
  readonly dataPathAddress: string;
  /** The managers' addresses as last received. */
  readonly managers: readonly string[];
  /** Only set on managers. */
  readonly raft?: RaftIdentity;
  /** Set on managers since autolock was first turned on. */
  readonly lock?: DiskLock;
}

/** What a manager's disk is locked with. */
export interface DiskLock {
  /** The swarm's unlock keys, the current one first, which opens this disk. None while autolock is off. */
  readonly unlockKeys: readonly string[];
  /** The version of the cluster's row that had them. Older rows do not count: after a restart, they come first. */
  readonly version: number;
  /** The certificate whose key was on the disk in clear before. */
  readonly exposedCertificate?: string;
}

/** What can be read of a manager's identity without the unlock key. */
export interface LockedIdentity extends PublicIdentity {
  readonly locked: {
    /** The name of the unlock key. */
    readonly by: string;
    readonly sealed: string;
  };
}

/** The part of an identity that is readable while the manager is locked. */
export type PublicIdentity = Omit<Identity, keyof Sealed>;

type Sealed = Pick<Identity, "key" | "raft" | "lock">;

export function isLocked(identity: Identity | LockedIdentity): identity is LockedIdentity {
  return "locked" in identity;
}

/** The whole identity; undefined if its disk is locked with another key. */
export function unlocked({ locked, ...open }: LockedIdentity, unlockKey: string): Identity | undefined {
  const text = unseal(locked.sealed, unlockKey, "a manager's disk");
  return text === undefined ? undefined : { ...open, ...(JSON.parse(text) as Sealed) }; // formOnDisk() has written it.
}

function formOnDisk(identity: Identity): Identity | LockedIdentity {
  const { key, raft, lock, ...open } = identity;
  const [unlockKey] = lock?.unlockKeys ?? [];
  if (identity.role === "worker" || unlockKey === undefined) return identity;
  const sealed: Sealed = { key, ...(raft && { raft }), ...(lock && { lock }) };
  const locked = {
    by: nameOfUnlockKey(unlockKey),
    sealed: seal(JSON.stringify(sealed), unlockKey, "a manager's disk"),
  };
  return { ...open, locked };
}

/** The paths of a state directory. */
export function statePaths(stateDir: string): {
  readonly identity: string;
  readonly raft: string;
  readonly worker: string;
  /** The worker part's folder while it moves. */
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

/** Reads the identity from disk; undefined if the node is in no swarm. Throws if the file is not one that skeind wrote. */
export async function readIdentity(stateDir: string): Promise<Identity | LockedIdentity | undefined> {
  const path = statePaths(stateDir).identity;
  try {
    // writeIdentity has written the file. Its fields are checked below.
    const identity = JSON.parse(await readFile(path, "utf8")) as Identity | LockedIdentity;
    const needed = [
      identity.nodeId,
      identity.clusterId,
      identity.role,
      identity.certificate,
      isLocked(identity) ? identity.locked.sealed : identity.key,
      identity.root,
    ];
    if (needed.some((value) => typeof value !== "string" || value === "")) throw new Error("a field is missing");
    return identity;
  } catch (error) {
    if (error instanceof Error && "code" in error && error.code === "ENOENT") return undefined;
    throw new Error(`${path} cannot be read: ${getErrorMessage(error)}`, { cause: error });
  }
}

/**
 * Replaces the file atomically and syncs it. Only the owner can read it, and with autolock only who has the unlock key as well. Call it once
 * at a time.
 */
export async function writeIdentity(stateDir: string, identity: Identity): Promise<void> {
  const path = statePaths(stateDir).identity;
  try {
    await createDurableDirectory(stateDir);
    await replaceFile(path, `${JSON.stringify(formOnDisk(identity), undefined, 2)}\n`);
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

/**
 * Removes all state of a membership, durably. The identity is removed last, so that an interrupted leave can be repeated.
 */
export async function removeState(stateDir: string): Promise<void> {
  const { identity, raft, worker, formerWorker } = statePaths(stateDir);
  const ofWorker = [worker, formerWorker, memoryFolder(stateDir, "worker"), memoryFolder(stateDir, "credentials")];
  // The log is renamed first, because a manager cannot start from a log that a crash has left half removed.
  const removedRaft = `${raft}.removed`;
  await rm(removedRaft, { recursive: true, force: true });
  await rename(raft, removedRaft)
    .then(() => syncDirectory(stateDir))
    .catch(() => undefined); // There is no log, or no space for the new name. The log is then removed in place.
  // A crash may have left the temporary file of the next identity, which contains its key.
  for (const path of [removedRaft, raft, ...ofWorker, getTemporaryPath(identity), identity])
    await rm(path, { recursive: true, force: true });
  // Otherwise a power loss could make the node a member again.
  if (existsSync(stateDir)) await syncDirectory(stateDir);
}
