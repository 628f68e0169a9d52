import { lstat, readdir } from "node:fs/promises";
import type { Instant } from "../../../base/clock.ts";
import type { Engine } from "../../engine/engine.ts";
import { requireLocalVolume } from "./local-directory.ts";

/** The task of an outdated volume keeps running until the leader has the result. */
const searchMs = 2_000;
const slash = Buffer.from("/");

/** Returns the latest modification time of the volume's files, or 0. A very large volume is searched only in part. */
export async function findLastWrite(engine: Engine, name: string): Promise<Instant> {
  const { directory } = await requireLocalVolume(engine, name);
  const deadline = performance.now() + searchMs;
  const directories = [Buffer.from(directory)];
  let latest = 0;
  for (const parent of directories) {
    // The task may remove files during the search.
    for (const entry of await readdir(parent, "buffer").catch(() => [])) {
      if (performance.now() > deadline) return latest;
      const path = Buffer.concat([parent, slash, entry]);
      const stats = await lstat(path).catch(() => undefined);
      if (stats?.isDirectory()) directories.push(path);
      else if (stats?.isFile()) latest = Math.max(latest, Math.floor(stats.mtimeMs));
    }
  }
  return latest;
}
