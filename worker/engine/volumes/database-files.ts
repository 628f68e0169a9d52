import { access } from "node:fs/promises";
import { join } from "node:path";
import { inspectHostPath } from "./host-path.ts";

/** The files of PostgreSQL, MySQL and Redis. SQLite is left out, because its locks work across containers. */
const markers = [
  "PG_VERSION",
  "data/PG_VERSION",
  "pgdata/PG_VERSION",
  "userdata/PG_VERSION",
  "ibdata1",
  "appendonlydir",
  "appendonly.aof",
  "dump.rdb",
];

/** Recognizes a database whatever its image and container path are. A network file system is skipped, because it may hang. */
export async function hasDatabaseFiles(directory: string): Promise<boolean> {
  if ((await inspectHostPath(directory)) !== "directory") return false;
  const results = await Promise.allSettled(markers.map((name) => access(join(directory, name))));
  return results.some(({ status }) => status === "fulfilled");
}
