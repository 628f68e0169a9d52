import {
  type DumpJob,
  describeUnreadDump,
  dumpFileName,
  type StateJob,
  stateFileName,
} from "../../../model/backup/job.ts";
import type { ExecResult } from "../../engine/engine.ts";
import { prepareBackup } from "./checks.ts";
import type { JobContext, JobResult } from "./context.ts";
import type { ChunkWriter } from "./restic/process.ts";
import type { Repository } from "./restic/repository.ts";
import { listPortTags } from "./server-ports.ts";

/** Backs up the output of the dump command. A snapshot is stored only if the command exits with 0. */
export async function backUpDump(job: DumpJob, repository: Repository, context: JobContext): Promise<JobResult> {
  let commandError: string | undefined;
  const tags = [...job.tags, ...(await listPortTags(context.engine, context.findContainer(job.taskId)))];
  const result = await backUpFile(
    { ...job, tags, fileName: dumpFileName },
    repository,
    context,
    async (write, signal) => {
      const containerId = context.findContainer(job.taskId);
      if (containerId === undefined) throw new Error("the dump command cannot run, because the task is not running");
      let bytes = 0;
      const onOutput = (chunk: Uint8Array): Promise<void> => {
        bytes += chunk.length;
        return write(chunk);
      };
      const exit = await context.leases.execBetweenPauses(containerId, { command: job.command, onOutput, signal });
      requireSuccessfulExit("dump", exit);
      // A pipeline or script has only the exit code of its last command, and many images have a shell without `pipefail`.
      commandError = exit.errorLine;
      if (bytes === 0) throw new Error("the dump command wrote nothing: it must write the dump to standard output");
    },
  );
  return { ...result, ...(commandError !== undefined && { commandError }) };
}

export function backUpState(
  job: StateJob,
  chunks: readonly Uint8Array[],
  repository: Repository,
  context: JobContext,
): Promise<JobResult> {
  return backUpFile({ ...job, fileName: stateFileName }, repository, context, async (write) => {
    for (const chunk of chunks) await write(chunk);
  });
}

export function requireSuccessfulExit(
  purpose: "dump" | "restore" | "check",
  { exitCode, messages, unreadBytes = 0 }: ExecResult,
  advice = "",
): void {
  if (exitCode === 0 && unreadBytes > 0) throw new Error(`${describeUnreadDump(unreadBytes)}${advice}`);
  if (exitCode === 0) return;
  const hint = exitCode === 126 && messages === "" ? ": the image must contain sh" : "";
  throw new Error(
    `the ${purpose} command exited with code ${exitCode}${messages === "" ? hint : `: ${messages}`}${advice}`,
  );
}

async function backUpFile(
  job: (DumpJob | StateJob) & { readonly fileName: string },
  repository: Repository,
  context: JobContext,
  produce: (write: ChunkWriter, signal: AbortSignal) => Promise<void>,
): Promise<JobResult> {
  const { findings } = await prepareBackup(job, repository, context);
  const { snapshotId, ...sizes } = await repository.backUpStream({ ...job, onProgress: context.onProgress }, produce);
  return { snapshotIds: [snapshotId], ...sizes, ...findings };
}
