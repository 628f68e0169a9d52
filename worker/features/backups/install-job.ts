import { getErrorMessage } from "../../../base/error.ts";
import { wait } from "../../../base/io/wait.ts";
import type { InstallJob } from "../../../model/backup/job.ts";
import { stackLabel } from "../../../model/labels/affinity.ts";
import { readInode } from "../../io/volumes/installer/files.ts";
import type { JobContext, JobResult } from "./context.ts";

const retryMs = 5_000;

/**
 * Installs the staging volumes of a restore. The job ends only when all volumes have the new data, or all have their old
 * data again. Once it has begun, it therefore ignores a cancellation, and stops only for `signal`, when skeind stops.
 */
export async function installVolumes(
  id: string,
  { volumes, stack }: InstallJob,
  { engine, installer, signal: cancellation }: JobContext,
  { onWait, signal }: { readonly onWait: (reason: string) => void; readonly signal: AbortSignal },
): Promise<JobResult> {
  for (;;) {
    try {
      await installer.finish(id);
      const replacements = [];
      for (const { name, stagingName, previousName } of volumes) {
        // The staging volume outlasts the job. Without its directory, it shows that the data is installed.
        const staging = await engine.volume(stagingName);
        if (staging !== undefined && (await readInode(staging.directory)) === undefined) continue;
        const from = { volume: stagingName, isKept: true };
        const labels = stack === undefined ? {} : { [stackLabel]: stack };
        replacements.push({ name, from, keepIn: { volume: previousName }, labels });
      }
      if (replacements.length > 0) await installer.install(id, replacements, cancellation);
      break;
    } catch (error) {
      if (signal.aborted || !installer.isUnfinished(id)) throw error;
      onWait(`failed to switch the volumes to the restored data: ${getErrorMessage(error)}`);
      await wait(retryMs, signal);
    }
  }
  const previousVolumes: string[] = [];
  for (const { previousName } of volumes) if (await engine.volume(previousName)) previousVolumes.push(previousName);
  return { previousVolumes };
}
