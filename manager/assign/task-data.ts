import { isGlobal } from "../../model/cluster/replica.ts";
import { isDataShareable } from "../../model/labels/volume-sharing.ts";
import { getServingService, isReplica } from "../../model/release/hold.ts";
import { volumeIgnoreLabel } from "../../model/service/outside-data.ts";
import type { Service } from "../../model/service/service.ts";
import type { TaskData } from "../../model/task/assignment.ts";
import type { Task } from "../../model/task/task.ts";
import { keepsAnonymousVolumes } from "../../model/volume/data-mount.ts";

export function buildTaskData(service: Service | undefined, task: Task): TaskData | undefined {
  if (service === undefined || isGlobal(service.spec) || service.attachedTo !== undefined) return undefined;
  const { spec } = getServingService(service);
  const ignoredPaths = spec.Labels[volumeIgnoreLabel];
  return {
    ...(!isDataShareable(spec) && { isExclusive: true }),
    ...(isReplica(task) && keepsAnonymousVolumes(spec) && { anonymousVolumes: task.anonymousVolumes ?? [] }),
    ...(ignoredPaths !== undefined && { ignoredPaths }),
  };
}

/** Covers every property of the service that `buildTaskData` reads. */
export function getTaskDataFingerprint(service: Service): string {
  const { spec } = getServingService(service);
  return JSON.stringify([isDataShareable(spec), keepsAnonymousVolumes(spec), spec.Labels[volumeIgnoreLabel]]);
}
