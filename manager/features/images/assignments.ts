import { listImageSourceNodes } from "../../../model/image/copies.ts";
import type { StoredImage } from "../../../model/image/image.ts";
import type { BlobItem, ImageItem } from "../../../model/image/items.ts";
import { findTaskImage, getSpecDigest } from "../../../model/image/lookup.ts";
import type { Node } from "../../../model/node/node.ts";
import type { NodeId } from "../../../model/shared/id.ts";
import type { Task } from "../../../model/task/task.ts";
import { listMoves } from "../../../model/volume/switch.ts";
import type { FeatureAssignments, RowChange } from "../../assign/feature-assignments.ts";
import type { IndexedView } from "../../store/reads.ts";
import { listIncomingTasks } from "./incoming-tasks.ts";

export const assignments: FeatureAssignments = {
  buildItems: buildImageItems,
  findAffectedNodes,
};

/** Returns the images that the node stores or runs, and the layers that were uploaded to the node. */
function buildImageItems(
  view: IndexedView,
  node: Node,
  activeTasks: readonly Task[],
): readonly (ImageItem | BlobItem)[] {
  const incomingTasks = listIncomingTasks(view, node.id);
  const usedImages = [...activeTasks, ...incomingTasks].flatMap((task) => findTaskImage(view, task) ?? []);
  const images = new Set([...view.find("image", "node", node.id), ...usedImages]);
  return [
    ...[...images].map((image) => buildImageItem(image, node.id)),
    ...view.find("layerUpload", "node", node.id).map(({ layer }): BlobItem => ({ kind: "blob", digest: layer.digest })),
  ];
}

function buildImageItem(image: StoredImage, nodeId: NodeId): ImageItem {
  const isTarget = image.targets.includes(nodeId);
  const isIncomplete = isTarget && !image.holders.includes(nodeId);
  return {
    kind: "image",
    digest: image.id,
    mediaType: image.mediaType,
    blobs: image.blobs,
    sources: listImageSourceNodes(image).filter((id) => id !== nodeId),
    ...(isTarget && { isTarget }),
    ...(isIncomplete && { pushedAt: Math.max(0, ...image.owners.map(({ at }) => at)) }),
  };
}

/**
 * Returns the nodes that store or run any of the changed images. The function scans all tasks instead of using an
 * index. An index would waste memory in clusters that do not use the image store.
 */
function findImageNodes(view: IndexedView, changed: readonly StoredImage[]): ReadonlySet<NodeId> {
  const nodes = new Set(changed.flatMap(listImageSourceNodes));
  const digests = new Set<string | undefined>(changed.map(({ id }) => id));
  for (const { spec, nodeId } of view.tasks()) {
    if (nodeId !== undefined && digests.has(getSpecDigest(spec))) nodes.add(nodeId);
  }
  for (const { to } of [...listMoves(view), ...view.standbys()]) if (to !== undefined) nodes.add(to);
  return nodes;
}

function findAffectedNodes(view: IndexedView, changes: readonly RowChange[]): readonly NodeId[] {
  const images: StoredImage[] = [];
  const nodes: NodeId[] = [];
  for (const change of changes) {
    if (change.table === "image") images.push(...[change.row, change.before].filter((row) => row !== undefined));
    if (change.table === "stack" && change.row?.takeover?.phase !== change.before?.takeover?.phase)
      nodes.push(...[change.row, change.before].flatMap((row) => row?.takeover?.nodeId ?? []));
    if (change.table === "layerUpload") nodes.push(...[change.row, change.before].flatMap((row) => row?.nodeId ?? []));
  }
  nodes.push(...findStandbyNodes(view, changes));
  return images.length === 0 ? nodes : [...nodes, ...findImageNodes(view, images)];
}

/** Returns the nodes that have gained or lost a standby copy, or that have a copy for a changed service. */
function findStandbyNodes(view: IndexedView, changes: readonly RowChange[]): readonly NodeId[] {
  const placed = changes.flatMap((change) =>
    change.table === "standby" && change.row?.to !== change.before?.to ? [change.row, change.before] : [],
  );
  const serviceIds = new Set(changes.filter(({ table }) => table === "service").map(({ id }) => id));
  const updated = serviceIds.size === 0 ? [] : [...view.standbys()].filter((row) => serviceIds.has(row.serviceId));
  return [...placed, ...updated].flatMap((row) => row?.to ?? []);
}
