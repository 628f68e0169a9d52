import { randomBytes } from "node:crypto";
import type { RaftIdentity } from "./identity.ts";

/**
 * The number of previous Raft log keys to keep. Log files that use an old key are replaced quickly, so more than one
 * old key is rarely needed.
 */
const maxOlderKeys = 4;

/** Generates a Raft ID from 48 random bits, because an ID must never be reused. */
export function newRaftIdentity(): RaftIdentity {
  return { id: randomBytes(6).readUIntBE(0, 6) || 1, key: newRaftKey() };
}

/** Returns the same Raft identity with a new log encryption key. */
export function withNewRaftKey(raft: RaftIdentity): RaftIdentity {
  return { ...raft, key: newRaftKey(), olderKeys: [raft.key, ...(raft.olderKeys ?? [])].slice(0, maxOlderKeys) };
}

function newRaftKey(): string {
  return randomBytes(32).toString("base64");
}
