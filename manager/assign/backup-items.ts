import type { NodeId } from "../../base/id.ts";
import type { BackupJobItem } from "../../model/backup/job.ts";
import { getScratchTask } from "../../model/backup/scratch-task.ts";
import type { Task } from "../../model/task/task.ts";
import type { IndexedView } from "../store/reads.ts";

/**
 * Returns the backup jobs that the node must run. The jobs contain no credentials. The leader sends the credentials
 * when it polls a job.
 */
export function listBackupJobs(
  view: IndexedView,
  nodeId: NodeId,
): readonly { readonly item: BackupJobItem; readonly scratchTask?: Task }[] {
  return view.find("backupRun", "node", nodeId).flatMap((run) => {
    if (run.job === undefined) return [];
    const scratchTask = getScratchTask(view, run);
    const item: BackupJobItem = { kind: "backupJob", id: run.job.id, runId: run.id, job: run.job.spec };
    return [{ item, ...(scratchTask && { scratchTask }) }];
  });
}
