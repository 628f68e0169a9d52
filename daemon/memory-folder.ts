import { createHash } from "node:crypto";

/**
 * A folder under /run, which is usually a tmpfs, for what must not be on a disk. The hash keeps several nodes on one machine apart, as in
 * tests.
 */
export function memoryFolder(stateDir: string, name: "credentials" | "secrets" | "worker" | "wireguard"): string {
  return `/run/skein/${name}-${createHash("sha256").update(stateDir).digest("hex").slice(0, 12)}`;
}
