import { Transform, Writable } from "node:stream";
import { dumpFileName, type LoadJob } from "../../../model/backup/job.ts";
import type { JobContext, JobResult } from "./context.ts";
import type { Repository } from "./restic/repository.ts";
import { requireSuccessfulExit } from "./stream-jobs.ts";

const partialHint = "; the database may contain a part of the dump, so check it, or restore again";

/** Loads a dump into a running task. Unlike a restore into staging volumes, this cannot be undone. */
export async function loadDump(
  runId: string,
  { taskId, snapshot, command, checkCommand }: LoadJob,
  repository: Repository,
  context: JobContext,
): Promise<JobResult> {
  const { store, leases, signal } = context;
  if (store.staging.has(runId)) throw new Error(`skeind restarted while the dump was being loaded${partialHint}`);
  // restic verifies data as it reads it, so a first pass keeps a damaged backup away from the database.
  let totalBytes = 0;
  const counter = new Writable({
    write(chunk: Buffer, _encoding, done) {
      totalBytes += chunk.length;
      done();
    },
  });
  await repository.dump(snapshot.id, dumpFileName, counter, signal);
  const containerId = context.findContainer(taskId);
  if (containerId === undefined) throw new Error("nothing was changed, because the primary task has stopped");
  // The run has no staging volumes. Its entry records the start, because loading a dump twice may duplicate data.
  store.staging.set(runId, []);
  await store.save();

  let bytes = 0;
  const input = new Transform({
    transform(chunk: Buffer, _encoding, done) {
      bytes += chunk.length;
      context.onProgress(bytes, totalBytes);
      done(null, chunk);
    },
  });
  const failureController = new AbortController();
  const loadSignal = AbortSignal.any([signal, failureController.signal]);
  let findings: JobResult = {};
  const runCommand = async (): Promise<void> => {
    const result = await leases.execBetweenPauses(containerId, { command, input, signal: loadSignal });
    requireSuccessfulExit("restore", result, partialHint);
    if (result.errorLine !== undefined) findings = { commandError: result.errorLine };
    input.resume();
  };
  // If restic fails, kill the command before closing its input. Otherwise it could commit a partial dump.
  const steps = [repository.dump(snapshot.id, dumpFileName, input, loadSignal), runCommand()];
  await Promise.all(steps.map((step) => step.catch((error: unknown) => failureController.abort(error))));
  failureController.signal.throwIfAborted();
  if (checkCommand !== undefined) {
    const result = await leases.execBetweenPauses(containerId, { command: checkCommand, signal });
    requireSuccessfulExit("check", result, "; the dump was loaded, but the data may be incomplete");
  }
  return { bytes: totalBytes, ...findings };
}
