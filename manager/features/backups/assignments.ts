import type { BackupJobItem } from "../../../model/backup/job.ts";
import { getScratchTask } from "../../../model/backup/scratch-task.ts";
import type { Node } from "../../../model/node/node.ts";
import type { FeatureAssignments, ItemContext } from "../../assign/feature-assignments.ts";
import type { IndexedView } from "../../store/reads.ts";

/** The backup jobs that a node must run. They contain no credentials, which the leader sends when it polls a job. */
export const assignments: FeatureAssignments = {
  listTasks: (view, { id }) =>
    view.find("backupRun", "node", id).flatMap((run) => (run.job && getScratchTask(view, run)) ?? []),
  buildItems: (view, node, context) => context.guard.make(node, () => listJobs(view, node, context)) ?? [],
  findAffectedNodes: (_, changes) =>
    changes.flatMap((change) =>
      change.table === "backupRun" && change.row?.job?.id !== change.before?.job?.id
        ? [change.row, change.before].flatMap((run) => run?.nodeId ?? [])
        : [],
    ),
};

function listJobs(view: IndexedView, node: Node, { buildTaskItem }: ItemContext): readonly BackupJobItem[] {
  return view.find("backupRun", "node", node.id).flatMap((run) => {
    if (run.job === undefined) return [];
    const task = getScratchTask(view, run);
    const { id, spec: job } = run.job;
    return { kind: "backupJob", id, runId: run.id, job, ...(task && { scratchTask: buildTaskItem(task) }) };
  });
}
