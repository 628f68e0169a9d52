import { existsSync, readFileSync } from "node:fs";
import type { MemoryKeys } from "../../overlay-net/io/wireguard/encryption.ts";
import { getStatePaths, isLocked } from "../state/identity.ts";
import { getMemoryDirectory } from "../state/memory-directory.ts";

/**
 * With autolock, a manager's disk must not give access to the overlay networks. The manager starts no tasks after a
 * reboot until it is unlocked, and then creates a new key. The data plane starts before the node, so it reads the file.
 */
export function getMemoryKeys(stateDir: string): MemoryKeys {
  const { identity } = getStatePaths(stateDir);
  return {
    directory: getMemoryDirectory(stateDir, "wireguard"),
    isRequired: () => existsSync(identity) && isLocked(JSON.parse(readFileSync(identity, "utf8"))),
  };
}
