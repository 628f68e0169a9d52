import { createHash } from "node:crypto";

/**
 * Returns a directory for data that must not be written to disk. The directory is under /run, which is usually a tmpfs.
 * Its name includes a hash of the state directory, so that several nodes can run on one host (for example in tests).
 */
export function getMemoryDirectory(
  stateDir: string,
  name: "credentials" | "secrets" | "worker" | "wireguard" | "proxy",
): string {
  // Only root can write to /run. skeind always runs as root, but unit tests may not.
  const userDirectory = process.getuid?.() === 0 ? undefined : process.env["XDG_RUNTIME_DIR"];
  return `${userDirectory ?? "/run"}/skein/${name}-${createHash("sha256").update(stateDir).digest("hex").slice(0, 12)}`;
}
