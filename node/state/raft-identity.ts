import { randomBytes } from "node:crypto";
import type { RaftIdentity } from "./identity.ts";

/** Log files with older keys are replaced within moments, so more than one older key is rarely in use. */
const olderKeysMax = 4;

/** A Raft ID must never be reused, so it consists of 48 random bits. */
export function newRaftIdentity(): RaftIdentity {
  return { id: randomBytes(6).readUIntBE(0, 6) || 1, key: newRaftKey() };
}

/** Returns the same Raft member with a new log encryption key. */
export function withNewRaftKey(raft: RaftIdentity): RaftIdentity {
  return { ...raft, key: newRaftKey(), olderKeys: [raft.key, ...(raft.olderKeys ?? [])].slice(0, olderKeysMax) };
}

function newRaftKey(): string {
  return randomBytes(32).toString("base64");
}
