import { readFile, realpath } from "node:fs/promises";

/** Whether the directory is a mount point. */
export async function isMounted(directory: string): Promise<boolean> {
  return (await listMountPoints()).includes(await resolveLinks(directory));
}

/** Returns the innermost mount point that contains the directory. */
export async function findMountPoint(directory: string, mountPoints?: readonly string[]): Promise<string> {
  const path = await resolveLinks(directory);
  const parents = (mountPoints ?? (await listMountPoints())).filter((point) => `${path}/`.startsWith(`${point}/`));
  return parents.sort().at(-1) ?? "/";
}

/**
 * Returns the mount point in fstab that should contain the directory, if nothing is mounted there. This also protects
 * a share that no node has ever mounted, about which the cluster state has no information.
 */
export async function findUnmountedParent(directory: string, fstab = "/etc/fstab"): Promise<string | undefined> {
  const path = await resolveLinks(directory);
  const lines = (await readFile(fstab, "utf8").catch(() => "")).split("\n"); // A host does not need this file.
  for (const line of lines) {
    const [device = "#", listedPoint = ""] = line.trim().split(/\s+/);
    const point = listedPoint.replace(/\/+$/, "");
    if (device.startsWith("#") || !point.startsWith("/")) continue;
    const containsTarget = [directory, path].some((candidate) => `${candidate}/`.startsWith(`${point}/`));
    if (containsTarget && !(await isMounted(point))) return point;
  }
  return undefined;
}

/** A missing or inaccessible path is returned unchanged. */
function resolveLinks(directory: string): Promise<string> {
  return realpath(directory).catch(() => directory);
}

export async function listMountPoints(): Promise<readonly string[]> {
  const lines = (await readFile("/proc/self/mountinfo", "utf8")).split("\n");
  // The fifth field is the mount point, with special characters escaped in octal; see proc(5).
  return lines.flatMap((line) => line.split(" ")[4]?.replace(/\\([0-7]{3})/g, decodeOctalEscape) ?? []);
}

function decodeOctalEscape(_: string, digits: string): string {
  return String.fromCharCode(Number.parseInt(digits, 8));
}
