import { findPreview, getPreviewId } from "../../../model/stack/preview.ts";
import type { FeatureAssignments } from "../../assign/feature-assignments.ts";

/** Sends each task's preview, and the previews that exist, so that a node deletes the saved logs of a removed preview. */
export const assignments: FeatureAssignments = {
  extendTask(view, _, task, item) {
    const preview = findPreview(view, task.serviceLabels);
    if (preview === undefined) return item;
    // The kernel kills the largest process, which is usually production's database, unless a score outweighs the size.
    const ContainerSpec = { ...item.spec.ContainerSpec, OomScoreAdj: 1_000 };
    return { ...item, spec: { ...item.spec, ContainerSpec }, previewId: preview.id };
  },
  findAffectedNodes(view, changes) {
    const isListChanged = changes.some(
      (change) => change.table === "stack" && getPreviewId(change.row) !== getPreviewId(change.before),
    );
    return isListChanged ? [...view.nodes()].map(({ id }) => id) : [];
  },
};
