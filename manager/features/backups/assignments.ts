import type { BackupJobItem } from "../../../model/backup/job.ts";
import { getScratchTask } from "../../../model/backup/scratch-task.ts";
import type { FeatureAssignments } from "../../assign/feature-assignments.ts";

/** The backup jobs that a node must run. They contain no credentials, which the leader sends when it polls a job. */
export const assignments: FeatureAssignments = {
  listJobs: (view, node, buildTaskItem) =>
    view.find("backupRun", "node", node.id).flatMap((run) => {
      if (run.job === undefined) return [];
      const item: BackupJobItem = { kind: "backupJob", id: run.job.id, runId: run.id, job: run.job.spec };
      const task = getScratchTask(view, run);
      return task === undefined ? { item } : { item: { ...item, scratchTask: buildTaskItem(task) }, task };
    }),
  findAffectedNodes: (_, changes) =>
    changes.flatMap((change) =>
      change.table === "backupRun" && change.row?.job?.id !== change.before?.job?.id
        ? [change.row, change.before].flatMap((run) => run?.nodeId ?? [])
        : [],
    ),
};
