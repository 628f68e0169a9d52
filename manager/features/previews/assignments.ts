import { findPreview, getPreviewId } from "../../../model/stack/preview.ts";
import type { FeatureAssignments } from "../../assign/feature-assignments.ts";

/** Sends each task's preview, and the previews that exist, so that a node deletes the saved logs of a removed preview. */
export const assignments: FeatureAssignments = {
  extendTask(view, _, task, item) {
    const preview = findPreview(view, task.serviceLabels);
    return preview === undefined ? item : { ...item, previewId: preview.id };
  },
  findAffectedNodes(view, changes) {
    const isListChanged = changes.some(
      (change) => change.table === "stack" && getPreviewId(change.row) !== getPreviewId(change.before),
    );
    return isListChanged ? [...view.nodes()].map(({ id }) => id) : [];
  },
};
