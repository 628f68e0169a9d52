import { closeSync, existsSync, globSync, openSync, readdirSync, readFileSync, readSync } from "node:fs";
import { relative } from "node:path";
import { assertPresent } from "../../../base/assert.ts";
import { run } from "../../../deploy/tools/command.ts";
import type { VolumeDisk } from "./volume-disk.ts";

/* Inspects a standby's files directly, so that a measurement does not depend on what Skein reports. */

/** The size of a page of PostgreSQL. */
const blockBytes = 8_192;

/** Returns the size of the blocks in which the disk's only standby copy differs from its previous generation. */
export function countChangedBytes(disk: VolumeDisk): number {
  const storage = assertPresent(globSync(`${disk.mountPoint}/skein-standby-*/_data`)[0], "the standby's storage");
  const record = readFileSync(`${storage}/standby.json`, "utf8");
  const { current, spareCaptureId } = JSON.parse(record);
  const [newer, older] = [`${storage}/${current}`, `${storage}/${current === "a" ? "b" : "a"}`];
  let bytes = 0;
  for (const entry of readdirSync(newer, { recursive: true, withFileTypes: true }).filter((each) => each.isFile())) {
    const path = relative(newer, `${entry.parentPath}/${entry.name}`);
    bytes += compareFiles(`${newer}/${path}`, `${older}/${path}`);
  }
  if (spareCaptureId === undefined || readFileSync(`${storage}/standby.json`, "utf8") !== record)
    throw new Error("the next refresh started before the generations had been compared");
  return bytes;
}

/** Returns the number of restore points on the disk, and the disk space that they use. */
export async function measureHistory(disk: VolumeDisk): Promise<{ readonly points: number; readonly mb: number }> {
  const [directory] = globSync(`${disk.mountPoint}/skein-history-*/_data`);
  if (directory === undefined) return { points: 0, mb: 0 };
  const { stdout } = await run(["du", "--summarize", "--block-size=1", directory]);
  const { points } = JSON.parse(readFileSync(`${directory}/points.json`, "utf8"));
  return { points: points.length, mb: Number.parseInt(stdout, 10) / 1e6 };
}

const [newChunk, oldChunk] = [Buffer.alloc(128 * blockBytes), Buffer.alloc(128 * blockBytes)];

function compareFiles(newer: string, older: string): number {
  const [newFile, oldFile] = [openSync(newer, "r"), openSync(existsSync(older) ? older : "/dev/null", "r")];
  let bytes = 0;
  for (let length = readSync(newFile, newChunk); length > 0; length = readSync(newFile, newChunk)) {
    const oldLength = readSync(oldFile, oldChunk);
    for (let start = 0; start < length; start += blockBytes) {
      const end = Math.min(start + blockBytes, length);
      if (end > oldLength || newChunk.compare(oldChunk, start, end, start, end) !== 0) bytes += end - start;
    }
  }
  for (const file of [newFile, oldFile]) closeSync(file);
  return bytes;
}

/** Removes the content of the files from the page cache, so that `listCachedFiles` shows any later read. */
export async function evictFiles(paths: readonly string[]): Promise<void> {
  const script = 'for path; do dd if="$path" iflag=nocache count=0 status=none; done';
  await run(["sh", "-ec", script, "sh", ...paths]);
}

export async function listCachedFiles(paths: readonly string[]): Promise<readonly string[]> {
  const { stdout } = await run(["fincore", "--noheadings", "--raw", "--output", "PAGES,FILE", ...paths]);
  return stdout.split("\n").filter((line) => /^[1-9]/.test(line));
}
