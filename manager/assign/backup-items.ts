import { asId, type NodeId } from "../../base/id.ts";
import type { BackupJobItem } from "../../model/backup/job.ts";
import type { BackupRun } from "../../model/backup/run.ts";
import { newMeta } from "../../model/cluster/meta.ts";
import type { View } from "../../model/cluster/view.ts";
import { getServingService } from "../../model/release/hold.ts";
import type { Task } from "../../model/task/task.ts";
import type { IndexedView } from "../store/reads.ts";

/** Returns the jobs of the node's running backup runs. The leader's polls carry the credentials, so the items do not. */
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

/** Returns a task that is never stored, from which the node creates the container that loads or checks a backup. */
export function getScratchTask(view: View, { id, job, service: subject, slot, meta }: BackupRun): Task | undefined {
  const row = subject && view.service(subject.id);
  const service = row && getServingService(row);
  const spec = job?.spec;
  if (service === undefined || spec?.kind !== "restore" || (spec.dump?.command ?? spec.checkCommand) === undefined)
    return undefined;
  return {
    id: asId(id.padEnd(service.id.length, "0")),
    meta: newMeta(meta.createdAt),
    serviceId: service.id,
    serviceName: service.spec.Name,
    serviceLabels: service.spec.Labels,
    slot,
    spec: service.spec.TaskTemplate,
    specVersion: service.specVersion,
    desiredState: "running",
    status: { state: "assigned", timestamp: meta.createdAt, message: "" },
    attachments: [],
    ports: [],
  };
}
