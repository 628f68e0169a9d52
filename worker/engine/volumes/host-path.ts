import { readFile, realpath, stat } from "node:fs/promises";
import { ignoreMissingFile } from "../../../base/io/missing-file.ts";
import { inspectContent } from "./directory.ts";

/** A path that is on a network file system, or is `special` like a socket or a device, is not this node's data. */
export type HostPathKind = "directory" | "file" | "network" | "special" | "missing";

export async function inspectHostPath(path: string, mountInfo = "/proc/self/mountinfo"): Promise<HostPathKind> {
  // The mount table comes first, because any access to the path would hang while its file server is down.
  if (await isOnNetwork(path, mountInfo)) return "network";
  try {
    const stats = await stat(path);
    if (!stats.isDirectory() && !stats.isFile()) return "special";
    // The access may have triggered an automount.
    if (await isOnNetwork(await realpath(path), mountInfo)) return "network";
    return stats.isFile() ? "file" : "directory";
  } catch (error) {
    // An unreadable path may have data.
    return ["ENOENT", "ENOTDIR"].includes((error as NodeJS.ErrnoException).code ?? "") ? "missing" : "directory";
  }
}

/** Returns the local directories and files that are not empty. */
export async function listFilledPaths(paths: readonly string[]): Promise<readonly string[]> {
  const filled: string[] = [];
  for (const path of paths) if (await isFilled(path)) filled.push(path);
  return filled;
}

async function isFilled(path: string): Promise<boolean> {
  const kind = await inspectHostPath(path);
  if (kind === "file") return ((await ignoreMissingFile(stat(path)))?.size ?? 0) > 0;
  return kind === "directory" && (await inspectContent({ driver: "local", options: {}, directory: path })) === "data";
}

const networkTypes =
  /^(nfs4?|cifs|smb3|ceph|9p|afs|lustre|gfs2|ocfs2|beegfs|gpfs|fuse\.(glusterfs|ceph(-fuse)?|sshfs|rclone|s3fs|gcsfuse|juicefs|seaweedfs|mfs))$/;

/** The innermost mount decides, and the latest of several mounts on one directory. See proc(5) for the format. */
async function isOnNetwork(path: string, mountInfo: string): Promise<boolean> {
  let innermost = { point: "", type: "" };
  for (const line of (await readFile(mountInfo, "utf8")).split("\n")) {
    const point = line
      .split(" ")[4]
      ?.replace(/\\([0-7]{3})/g, (_, octal: string) => String.fromCharCode(Number.parseInt(octal, 8)));
    if (
      point !== undefined &&
      point.length >= innermost.point.length &&
      (point === "/" || `${path}/`.startsWith(`${point}/`))
    )
      innermost = { point, type: line.split(" - ")[1]?.split(" ")[0] ?? "" };
  }
  return networkTypes.test(innermost.type);
}
