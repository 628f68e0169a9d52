import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { ignoreMissingFile } from "../../../base/io/missing-file.ts";
import { replaceFile } from "../../../base/io/replace-file.ts";
import { precondition } from "../../../model/shared/error.ts";
import { type HostPathKind, inspectHostPath } from "./host-path.ts";
import type { TrackedEntry } from "./tracked-data.ts";

/*
 * A network file system that is not mounted, as after a reboot, leaves a local directory with no files or with outdated
 * files. The node therefore records each host path that a task has used on such a share.
 */

type TrackedPath = Pick<TrackedEntry, "name" | "directory">;

export async function recordShare(path: TrackedPath, mountInfo?: string): Promise<void> {
  if ((await inspectHostPath(path.name, mountInfo)) === "network" && !(await hasRecord(path)))
    await replaceFile(getRecordPath(path), "");
}

/** A share that is not mounted is still no data of this node. */
export async function inspectTrackedPath(path: TrackedPath): Promise<HostPathKind> {
  return (await hasRecord(path)) ? "network" : await inspectHostPath(path.name);
}

/** Throws PRECONDITION if the host path was on a share that is not mounted now. */
export async function requireShare(path: TrackedPath, mountInfo?: string): Promise<void> {
  if ((await hasRecord(path)) && (await inspectHostPath(path.name, mountInfo)) !== "network")
    throw precondition(
      `the network file system of ${path.name} is not mounted: mount it; if you have moved its files to this node's disk, delete ${getRecordPath(path)}`,
    );
}

async function hasRecord(path: TrackedPath): Promise<boolean> {
  return (await ignoreMissingFile(readFile(getRecordPath(path)))) !== undefined;
}

function getRecordPath({ directory }: TrackedPath): string {
  return join(directory, "skein-share");
}
