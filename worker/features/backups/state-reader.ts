import { randomUUID } from "node:crypto";
import { rm } from "node:fs/promises";
import { join } from "node:path";
import { PassThrough } from "node:stream";
import { buffer } from "node:stream/consumers";
import { realClock } from "../../../base/io/real.ts";
import { completeTag, stateFileName } from "../../../model/backup/job.ts";
import { findBackups, findNewestBackup } from "../../../model/backup/stored-backup.ts";
import type { StateBackupRequest } from "../../../model/cluster/backup.ts";
import { Repository } from "./restic/repository.ts";
import { Restic } from "./restic/restic.ts";

const noBackupError =
  'it has no backup of the cluster state: check the URL. A new target gets that backup at its first scheduled time, or from "skein backup run --cluster --target NAME". If the cluster is already lost, create a new cluster, add the target with --key-file, deploy the stacks with zero replicas, and run "skein backup restore" for each service';

/** Returns the encrypted cluster state from a target. It needs no cluster. `secretDirectory` must be in memory. */
export async function readStateBackup(
  { access, backupId }: StateBackupRequest,
  secretDirectory: string,
  signal: AbortSignal,
): Promise<Uint8Array> {
  const cacheDirectory = join(secretDirectory, randomUUID());
  const restic = await Restic.open(access, { secretDirectory, cacheDirectory, environment: process.env });
  try {
    const options = { restic, clock: realClock, signal, onLockWait: () => undefined };
    const repository = new Repository(options);
    const backups = findBackups((await repository.list([completeTag])) ?? [], undefined);
    const matches = backups.filter(({ id }) => id.startsWith(backupId ?? ""));
    const snapshot = findNewestBackup(matches, 0, realClock.now())?.parts[0]?.snapshot;
    if (backups.length === 0) throw new Error(noBackupError);
    if (snapshot === undefined) {
      const choices = backups.slice(0, 10).map(({ id, time }) => `${id} (${new Date(time).toISOString()})`);
      throw new Error(`it has no backup ${backupId} of the cluster state: the newest are ${choices.join(", ")}`);
    }
    const output = new PassThrough();
    return (await Promise.all([buffer(output), repository.dump(snapshot.id, stateFileName, output, signal)]))[0];
  } finally {
    await restic.close();
    await rm(cacheDirectory, { recursive: true, force: true });
  }
}
