import { statfsSync } from "node:fs";

const memoryFileSystems = new Set([0x01021994, 0x858458f6]); // tmpfs, ramfs

/** Returns true if the directory is on a memory-backed file system. */
export function isInMemory(directory: string): boolean {
  return memoryFileSystems.has(statfsSync(directory).type);
}
