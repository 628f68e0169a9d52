import { createHash } from "node:crypto";

/**
 * Returns a directory under /run, which is usually a tmpfs, for data that must not be written to disk. The name
 * includes a hash of the state directory so that several nodes can run on one host, as in tests.
 */
export function memoryDirectory(
  stateDir: string,
  name: "credentials" | "secrets" | "worker" | "wireguard" | "proxy",
): string {
  return `/run/skein/${name}-${createHash("sha256").update(stateDir).digest("hex").slice(0, 12)}`;
}
