import { spawnSync } from "node:child_process";
import { userInfo } from "node:os";
import { canCreateNamespace } from "../../deploy/setup/namespaces.ts";

/* Conditions for single tests. The requirements of whole files are in needs.ts. */

export const hasNetworkNamespaces = canCreateNamespace("net");
export const hasMountNamespaces = canCreateNamespace("mount");

export function hasProgram(name: string): boolean {
  return spawnSync("sh", ["-c", 'command -v "$0"', name]).status === 0;
}

/** The owner for a task's secrets and configs. Only root can give files to the default owner, which is root. */
export const currentUser = { UID: `${process.getuid?.()}`, GID: `${process.getgid?.()}` };

/** Only long tests download programs from Debian unstable, which changes, or from releases that leave the mirrors. */
export const testsOtherVersions = process.env["OTHER_VERSIONS"] === "1";

/** sshd runs every command in the user's shell, which a system account such as `nobody` lacks. */
export function hasLoginShell(): boolean {
  try {
    return !/\/(nologin|false)$/.test(userInfo().shell ?? "");
  } catch {
    return false; // The user ID has no account.
  }
}
