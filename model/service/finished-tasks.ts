import { finishedLabel } from "../labels/takeover.ts";
import { producesSameTasks } from "./canonical-spec.ts";
import { getMode } from "./service.ts";
import type { ServiceSpec } from "./spec.ts";

/*
 * `skein takeover` cannot copy a finished one-off task, so it removes the task's slot: it scales a replicated service
 * down, and excludes the node from a global service. As in Docker Swarm, only a changed deployment runs the task again.
 */

/** Labels `reduced`, which is `spec` without the slot of a finished task. */
export function withFinishedLabel(spec: ServiceSpec, reduced: ServiceSpec): ServiceSpec {
  const value = `${getDeployedSize(spec) ?? getSize(spec)}:${getSize(reduced)}`;
  return { ...reduced, Labels: { ...reduced.Labels, [finishedLabel]: value } };
}

/** Returns `after` without the slots that the takeover has removed, if a deployment would otherwise only restore them. */
export function keepFinishedTasks(before: ServiceSpec, after: ServiceSpec): ServiceSpec {
  const value = before.Labels[finishedLabel];
  // A deployment replaces all labels, whereas `service update` and `service scale` keep them.
  if (value === undefined || after.Labels[finishedLabel] !== undefined) return after;
  if (getDeployedSize(before) !== getSize(after)) return after;
  const { Placement } = after.TaskTemplate;
  const placed = { ...before, TaskTemplate: { ...before.TaskTemplate, Placement: Placement ?? {} } };
  if (!producesSameTasks(placed, after)) return after;
  const Constraints = [...new Set([...(Placement?.Constraints ?? []), ...listNodeExclusions(before)])];
  return {
    ...after,
    Labels: { ...after.Labels, [finishedLabel]: value },
    ...(before.Mode.Global === undefined
      ? { Mode: before.Mode }
      : { TaskTemplate: { ...after.TaskTemplate, Placement: { ...Placement, Constraints } } }),
  };
}

/** Returns the size before the takeover, unless the user has changed the size since. */
function getDeployedSize(spec: ServiceSpec): number | undefined {
  const [deployed, reduced] = (spec.Labels[finishedLabel] ?? "").split(":").map(Number);
  return reduced === getSize(spec) ? deployed : undefined;
}

/** Returns the number that the takeover changes: the replica count, or the number of excluded nodes. */
function getSize(spec: ServiceSpec): number {
  const mode = getMode(spec.Mode);
  return mode.kind === "replicated" ? mode.replicas : listNodeExclusions(spec).length;
}

function listNodeExclusions({ TaskTemplate }: ServiceSpec): readonly string[] {
  return (TaskTemplate.Placement?.Constraints ?? []).filter((constraint) => constraint.startsWith("node.id!="));
}
