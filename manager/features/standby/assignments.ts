import { hasNodeVolumes } from "../../../model/labels/volume-affinity.ts";
import type { FeatureAssignments } from "../../assign/feature-assignments.ts";
import { getTemplateNode, getVolumeNames } from "../../volume/copies.ts";
import { listRequiredCounts } from "../../volume/restored-copies.ts";

/** Sends each task the counts that its volumes must have, so that a restored node does not start it on older data. */
export const assignments: FeatureAssignments = {
  extendTask(view, _, task, item) {
    const { nodeId } = task;
    if (nodeId === undefined || !hasNodeVolumes(task.spec)) return item;
    const names = getVolumeNames(task, getTemplateNode(nodeId, view.node(nodeId)));
    const refreshCounts = listRequiredCounts(view, nodeId, names);
    return refreshCounts.length === 0 ? item : { ...item, refreshCounts };
  },
  findAffectedNodes(view, changes) {
    const standbys = changes.flatMap(({ table, row, before }) => {
      if (table === "standby") return row ?? before ?? [];
      // Only these changes affect the result, and most entries have none of them.
      const isRemoval =
        (table === "service" && row?.removedAt !== before?.removedAt) || (table === "node" && row === undefined);
      if (isRemoval) return [...view.standbys()];
      const name = table === "volume" ? (row ?? before)?.name : undefined;
      return name === undefined ? [] : [...view.standbys()].filter(({ volumes }) => volumes.includes(name));
    });
    return standbys.flatMap(({ from, volumes }) => [
      from,
      ...volumes
        .flatMap((name) => [...view.volumesNamed(name)])
        .flatMap(({ nodeId, formerNodeIds }) => (formerNodeIds?.includes(from) === true ? nodeId : [])),
    ]);
  },
};
