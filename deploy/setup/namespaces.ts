import { spawnSync } from "node:child_process";
import { getUnshareCommand } from "../../base/io/unshare.ts";

/** Whether this process can create a namespace. Being root is not enough: an unprivileged container denies it. */
export function canCreateNamespace(kind: "net" | "mount"): boolean {
  if (process.getuid?.() !== 0) return false;
  // Network namespaces are named by mounting them, so they are useless without the permission to mount.
  const [program = "", ...args] = getUnshareCommand("--mount", `--${kind}`, "true");
  return spawnSync(program, args, { stdio: "ignore" }).status === 0;
}
