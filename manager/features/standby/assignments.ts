import type { View } from "../../../model/cluster/view.ts";
import type { NodeId } from "../../../model/shared/id.ts";
import { hasDataMounts } from "../../../model/volume/data-mount.ts";
import { listStandbyCopies } from "../../../model/volume/standby.ts";
import type { FeatureAssignments } from "../../assign/feature-assignments.ts";
import { listRequiredCounts } from "../../operations/restored-copies.ts";
import { getTemplateNode, getVolumeNames } from "../../volume/copies.ts";

/** Sends each task the counts that its volumes must have, so that a restored node does not start it on older data. */
export const assignments: FeatureAssignments = {
  extendTask(view, _, task, item) {
    const { nodeId } = task;
    if (nodeId === undefined || !hasDataMounts(task)) return item;
    const names = getVolumeNames(task, getTemplateNode(nodeId, view.node(nodeId)));
    const refreshCounts = listRequiredCounts(view, nodeId, names);
    if (refreshCounts.length === 0) return item;
    return { ...item, refreshCounts, ...(awaitsStandbyNode(view, nodeId, names) && { awaitsStandbyNode: true }) };
  },
  findAffectedNodes(view, changes) {
    const standbys = changes.flatMap(({ table, row, before }) => {
      if (table === "standby") return row ?? before ?? [];
      const affectsAll =
        (table === "service" && row?.removedAt !== before?.removedAt) ||
        (table === "node" && (row?.status.state !== before?.status.state || row?.spec.Role !== before?.spec.Role));
      if (affectsAll) return [...view.standbys()];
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

/**
 * A snapshot of the only manager restores the cluster's counts together with the manager's own volumes. The wait ends
 * when the standby's node connects, or is marked as down.
 */
function awaitsStandbyNode(view: View, nodeId: NodeId, names: readonly string[]): boolean {
  const isUnchecked = listStandbyCopies(view).some(
    ({ from, to, volumes }) =>
      from === nodeId && volumes.some((name) => names.includes(name)) && view.node(to)?.status.state === "unknown",
  );
  if (!isUnchecked) return false;
  // With three managers, the other two have the current state.
  const managers = [...view.nodes()].filter(({ spec }) => spec.Role === "manager");
  return managers.length < 3 && managers.some(({ id }) => id === nodeId);
}
