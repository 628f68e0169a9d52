import { createHash } from "node:crypto";

/**
 * Returns a directory under /run, usually a tmpfs, for data that must not reach the disk. The hash separates several
 * nodes on one host, as in tests.
 */
export function memoryDirectory(stateDir: string, name: "credentials" | "secrets" | "worker" | "wireguard"): string {
  return `/run/skein/${name}-${createHash("sha256").update(stateDir).digest("hex").slice(0, 12)}`;
}
