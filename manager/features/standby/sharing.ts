import type { View } from "../../../model/cluster/view.ts";
import { getNodeVolumeSources } from "../../../model/labels/volume-affinity.ts";
import type { TaskSpec } from "../../../model/service/spec.ts";
import type { Task } from "../../../model/task/task.ts";
import { expandVolumeName, getTemplateNode } from "../../volume/copies.ts";

/* A refresh pauses only its own service, so other services may mount the volumes only read-only. */

/** Returns the names, or name templates, of the local volumes that the spec can write to. */
export function listWritableSources(spec: TaskSpec): readonly string[] {
  return getNodeVolumeSources(spec).filter((source) =>
    spec.ContainerSpec.Mounts?.some(({ Source, ReadOnly }) => Source === source && ReadOnly !== true),
  );
}

/** Whether the task cannot write to the volume with this name. */
export function isReader(view: View, task: Task, name: string): boolean {
  const node = task.nodeId && getTemplateNode(task.nodeId, view.node(task.nodeId));
  return !listWritableSources(task.spec).some((source) => node && expandVolumeName(source, task, node) === name);
}
