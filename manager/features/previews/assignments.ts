import { nanosPerMs } from "../../../base/clock.ts";
import { times } from "../../../model/shared/limit.ts";
import { findPreview, getPreviewId } from "../../../model/stack/preview.ts";
import type { FeatureAssignments } from "../../assign/feature-assignments.ts";

/** A drain and the removal of a preview wait for its tasks to stop. */
const maxStopGraceNs = times.dataStopGraceMs * nanosPerMs;

/** Sends each task's preview, and the previews that exist, so that a node deletes the saved logs of a removed preview. */
export const assignments: FeatureAssignments = {
  extendTask(view, _, task, item) {
    const preview = findPreview(view, task.serviceLabels);
    if (preview === undefined) return item;
    const { StopGracePeriod = 0 } = item.spec.ContainerSpec;
    const grace = StopGracePeriod > maxStopGraceNs && { StopGracePeriod: maxStopGraceNs };
    // The kernel kills the largest process, which is usually production's database, unless a score outweighs the size.
    const ContainerSpec = { ...item.spec.ContainerSpec, ...grace, OomScoreAdj: 1_000 };
    return { ...item, spec: { ...item.spec, ContainerSpec }, previewId: preview.id };
  },
  findAffectedNodes(view, changes) {
    const isListChanged = changes.some(
      (change) => change.table === "stack" && getPreviewId(change.row) !== getPreviewId(change.before),
    );
    return isListChanged ? [...view.nodes()].map(({ id }) => id) : [];
  },
};
