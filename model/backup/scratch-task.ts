import { newMeta } from "../cluster/meta.ts";
import type { View } from "../cluster/view.ts";
import { getBackupPolicy } from "../labels/features/backups.ts";
import { getServingService } from "../release/hold.ts";
import { asId } from "../shared/id.ts";
import { replicaRole } from "../task/role.ts";
import type { Task } from "../task/task.ts";
import type { BackupRun } from "./run.ts";

/**
 * Returns a temporary task that is never stored. The node creates a container from this task to load or check a backup.
 */
export function getScratchTask(view: View, { id, job, service: subject, slot, meta }: BackupRun): Task | undefined {
  const row = subject && view.service(subject.id);
  const service = row && getServingService(row);
  const spec = job?.spec;
  if (service === undefined || spec?.kind !== "restore" || (spec.dump?.command ?? spec.checkCommand) === undefined)
    return undefined;
  // The job's commands were authorized for the spec that had them. After an update or a rollback that changed them, the
  // service may have privileges or secrets that their author must not get.
  const { restoreCommand, verifyCommand } = getBackupPolicy(service.spec) ?? {};
  const isCurrent = (command: string | undefined, current: string | undefined) =>
    command === undefined || command === current;
  if (!isCurrent(spec.dump?.command, restoreCommand) || !isCurrent(spec.checkCommand, verifyCommand)) return undefined;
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
    role: replicaRole,
    origin: "slot",
    attachments: [],
    ports: [],
  };
}
