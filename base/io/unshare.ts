import { readFileSync } from "node:fs";

/** Keeps the next program unconfined, as `aa-exec --profile unconfined` does. Its children still get their profiles. */
const unconfinedScript = 'echo "exec unconfined" >/proc/self/attr/apparmor/exec; exec "$@"';

/**
 * Returns the command line that runs `unshare` with these arguments.
 *
 * Ubuntu 25.04 has an AppArmor profile for `unshare`. The profile restricts unprivileged user namespaces, but it also
 * denies every capability to the commands that root runs, so they can neither mount nor configure a network. An
 * unconfined skeind therefore keeps `unshare` unconfined. If an administrator has confined skeind, that policy applies.
 */
export function getUnshareCommand(...args: readonly string[]): readonly string[] {
  const prefix = readAppArmorLabel() === "unconfined" ? ["sh", "-c", unconfinedScript, "sh"] : [];
  return [...prefix, "unshare", ...args];
}

function readAppArmorLabel(): string | undefined {
  try {
    return readFileSync("/proc/self/attr/apparmor/current", "utf8").trim();
  } catch {
    return undefined; // AppArmor is not enabled.
  }
}
