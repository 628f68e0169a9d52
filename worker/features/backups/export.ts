import { basename, posix } from "node:path";
import type { Writable } from "node:stream";
import { getErrorMessage } from "../../../base/error.ts";
import type { ExportRequest } from "../../../model/backup/export.ts";
import { dumpFileName } from "../../../model/backup/job.ts";
import { precondition } from "../../../model/shared/error.ts";
import type { Repository } from "./restic/repository.ts";

/** Serves `skein backup export`. */
export async function exportSnapshot(
  { snapshotId, path }: ExportRequest,
  repository: Repository,
  output: Writable,
  signal: AbortSignal,
): Promise<void> {
  try {
    const fileName = path === undefined ? dumpFileName : posix.join(await findRoot(repository, snapshotId), path);
    await repository.dump(snapshotId, fileName, output, signal);
  } catch (error) {
    const message = getErrorMessage(error);
    if (/not found in snapshot|should be a dir/.test(message))
      throw precondition(
        "the backup does not contain that path: check the path, or select another backup with --backup",
      );
    if (message.includes("should be a file"))
      throw precondition("that path is a link or a special file: export its directory instead");
    throw precondition(`failed to export the backup: ${message}`);
  }
}

/** The snapshot of a volume has one directory, which has the name of the directory that was backed up. */
async function findRoot(repository: Repository, snapshotId: string): Promise<string> {
  const [path] = (await repository.list([]))?.find(({ id }) => id.startsWith(snapshotId))?.paths ?? [];
  if (path === undefined) throw new Error(`snapshot ${snapshotId} is missing from the repository`);
  return basename(path);
}
