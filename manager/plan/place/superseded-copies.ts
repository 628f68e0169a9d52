import type { Volume } from "../../../model/cluster/volume.ts";
import type { NodeId } from "../../../model/shared/id.ts";
import type { Task } from "../../../model/task/task.ts";
import { getReservation } from "../../../model/volume/copy-state.ts";
import { hasDataMounts } from "../../../model/volume/data-mount.ts";
import type { Group } from "../../../scheduler/place.ts";
import type { IndexedView } from "../../store/reads.ts";
import { getTemplateNode, getVolumeNames } from "../../volume/copies.ts";
import { formatRemoveCopyHint, formatSplitVolumesHint } from "../../volume/hints.ts";
import { findNewerStandbyHint } from "../../volume/recovery.ts";

/*
 * A move or restore leaves a superseded volume copy behind. Such a copy has outdated or incomplete data, but Docker
 * Engine would still mount it like any other volume with that name. The scheduler therefore excludes the copy's node
 * for every task that mounts that volume name, regardless of the service's labels.
 */

/** Returns the outdated volume copies that the task would mount if it were placed on their nodes. */
export function findSupersededCopies(view: IndexedView, task: Task, nodeId?: NodeId): readonly Volume[] {
  if (!hasDataMounts(task)) return [];
  return view.find("volume", "superseded", "yes").filter((copy) => {
    const node = nodeId === undefined || nodeId === copy.nodeId ? view.node(copy.nodeId) : undefined;
    return node !== undefined && getVolumeNames(task, getTemplateNode(node.id, node)).includes(copy.name);
  });
}

/** Returns the group with additional constraints that exclude the nodes on which these copies are stored. */
export function excludeCopies(group: Group, copies: readonly Volume[]): Group {
  if (copies.length === 0) return group;
  const { Placement } = group.spec;
  const exclusions = new Set(copies.map(({ nodeId }) => `node.id!=${nodeId}`));
  const Constraints = [...(Placement?.Constraints ?? []), ...exclusions];
  return { ...group, spec: { ...group.spec, Placement: { ...Placement, Constraints } } };
}

export function describeSupersededCopy(copy: Volume): string {
  const { name, hostname } = copy;
  if (getReservation(copy) !== undefined) return `volume ${name} on ${hostname} is reserved for a move`;
  return `volume ${name} on ${hostname} is an old copy: select this copy with "skein volume use ${name} --node ${hostname}", or, ${formatRemoveCopyHint(copy)}`;
}

/** Explains why a task cannot start on the node of this copy, which may still have the task's other volumes. */
export function explainSupersededCopy(view: IndexedView, task: Task, copy: Volume): string {
  const names = getVolumeNames(task, getTemplateNode(copy.nodeId, view.node(copy.nodeId)));
  const splitHint = task.homeId === undefined ? undefined : formatSplitVolumesHint(view, names, copy.nodeId);
  const hint = splitHint ?? findNewerStandbyHint(view, task, copy);
  return hint === undefined
    ? describeSupersededCopy(copy)
    : `volume ${copy.name} on ${copy.hostname} is an old copy; ${hint}`;
}
