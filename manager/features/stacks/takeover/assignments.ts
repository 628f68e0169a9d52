import { stackLabel } from "../../../../model/labels/affinity.ts";
import { isAdopting } from "../../../../model/stack/compose-takeover.ts";
import type { FeatureAssignments } from "../../../assign/feature-assignments.ts";

/** A takeover begins before the stack's first task and ends after its last task, so no assignment needs a rebuild. */
export const assignments: FeatureAssignments = {
  extendTask(view, _, task, item) {
    const stack = task.serviceLabels[stackLabel];
    const takeover = stack === undefined ? undefined : view.stack(stack)?.takeover;
    if (takeover === undefined || takeover.nodeId !== task.nodeId || !isAdopting(takeover)) return item;
    return { ...item, composeProject: takeover.project.name };
  },
};
