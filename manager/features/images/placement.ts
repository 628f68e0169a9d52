import type { View } from "../../../model/cluster/view.ts";
import { getRequiredImageCopyCount, isImageStoreAvailable, targetImageCopyCount } from "../../../model/image/copies.ts";
import { type CopyFailure, isCacheOnlyImage, type StoredImage } from "../../../model/image/image.ts";
import { getExhaustedDirectories, hasNearlyFullDisk } from "../../../model/node/full-disk.ts";
import type { Node } from "../../../model/node/node.ts";
import { isSame } from "../../../model/service/spec-equality.ts";
import type { NodeId } from "../../../model/shared/id.ts";
import type { ImageReports } from "./command-types.ts";

export interface PlacementInputs {
  readonly leaderId: NodeId;
  readonly reports: ImageReports;
}

/**
 * The maximum number of available nodes to which one image is assigned. If the source nodes are faulty, every copy
 * fails and another node is chosen. Without this limit, the image would eventually be assigned to all nodes.
 */
const maxAvailableTargets = 2 * targetImageCopyCount;

/** Yields an updated record for each image whose `targets`, `holders`, `seeds` or `failures` must change. */
export function* planPlacements(view: View, inputs: PlacementInputs): Generator<StoredImage> {
  const planner = new PlacementPlanner(view, inputs);
  for (const image of [...view.images()]) {
    const placedImage = planner.place(image);
    if (!isSame(getPlacement(placedImage), getPlacement(image))) yield placedImage;
  }
}

function getPlacement({ targets, holders, seeds = [], failures = [] }: StoredImage): unknown {
  return { targets, holders, seeds, failures };
}

class PlacementPlanner {
  readonly #view: View;
  readonly #inputs: PlacementInputs;
  readonly #requiredCopies: number;
  readonly #isAvailable = (id: NodeId): boolean => isImageStoreAvailable(this.#view.node(id));
  #assignedBlobs: Map<NodeId, Map<string, number>> | undefined;

  constructor(view: View, inputs: PlacementInputs) {
    this.#view = view;
    this.#inputs = inputs;
    this.#requiredCopies = getRequiredImageCopyCount(view);
  }

  place(image: StoredImage): StoredImage {
    const { seeds: oldSeeds = [], failures: _, ...rest } = image;
    const nodeExists = (id: NodeId): boolean => this.#view.node(id) !== undefined;
    const oldTargets = image.targets.filter(nodeExists);
    const nodesWithCompleteCopy = this.#sortSources(oldTargets.filter((id) => this.#isComplete(image, id)));
    const available = nodesWithCompleteCopy.filter(this.#isAvailable);
    if (available.length >= targetImageCopyCount) {
      const keptHolders = available.slice(0, targetImageCopyCount);
      // Drop surplus copies only if all nodes that keep a copy are ready. A node that has not reconnected since a
      // leader change may have failed at the same time as the previous leader.
      const areKeptHoldersReady = keptHolders.every((id) => this.#view.node(id)?.status.state === "ready");
      // Keep the copies on nodes that are down. Such copies cost nothing, and one of them may become the last remaining
      // copy.
      const holders = areKeptHoldersReady
        ? [...keptHolders, ...nodesWithCompleteCopy.filter((id) => !this.#isAvailable(id))]
        : nodesWithCompleteCopy;
      return { ...rest, targets: holders, holders };
    }
    const failures = oldTargets.filter(this.#isAvailable).flatMap((id) => this.#getFailure(image, id) ?? []);
    const seeds = available.length >= this.#requiredCopies ? [] : oldSeeds.filter(nodeExists);
    const active = oldTargets.filter(this.#isAvailable).length;
    const hasSource = available.length > 0 || seeds.some(this.#isAvailable);
    const missing = hasSource
      ? Math.min(targetImageCopyCount - (active - failures.length), maxAvailableTargets - active)
      : 0;
    return {
      ...rest,
      targets: [...oldTargets, ...this.#selectTargets(image, oldTargets, missing)],
      holders: nodesWithCompleteCopy,
      ...(seeds.length > 0 && { seeds }),
      ...(failures.length > 0 && { failures }),
    };
  }

  /**
   * Whether the node has a complete copy of the image. If the node has not reported yet, for example after a leader
   * change, the stored state is used.
   */
  #isComplete({ id, holders, blobs }: StoredImage, nodeId: NodeId): boolean {
    const copy = this.#inputs.reports.get(nodeId)?.get(id);
    if (copy === undefined) return holders.includes(nodeId);
    return copy.state === "complete" && (copy.blobCount ?? blobs.length) >= blobs.length;
  }

  /**
   * Returns the node's failure to copy the image. The first failure is kept until the node has the image, so that
   * failed retries do not each cause a Raft entry.
   */
  #getFailure(image: StoredImage, nodeId: NodeId): CopyFailure | undefined {
    if (this.#isComplete(image, nodeId)) return undefined;
    const copy = this.#inputs.reports.get(nodeId)?.get(image.id);
    const stored = image.failures?.find((failure) => failure.nodeId === nodeId);
    return stored ?? (copy?.state === "failed" ? { nodeId, error: copy.error ?? "unknown error" } : undefined);
  }

  /**
   * Sorts the source nodes with the leader first. The leader relays all transfers, so a blob that comes from the leader
   * crosses the network only once.
   */
  #sortSources(ids: readonly NodeId[]): readonly NodeId[] {
    const rank = (id: NodeId): number => (!this.#isAvailable(id) ? 2 : id === this.#inputs.leaderId ? 0 : 1);
    return ids.toSorted((left, right) => rank(left) - rank(right));
  }

  #selectTargets(image: StoredImage, excluded: readonly NodeId[], count: number): readonly NodeId[] {
    if (count <= 0) return [];
    const candidates = [...this.#view.nodes()]
      .filter((node) => isImageStoreAvailable(node) && !excluded.includes(node.id))
      .filter((node) => !isCacheOnlyImage(image) || !hasNearlyFullDisk(node))
      .map((node) => ({ id: node.id, cost: this.#getCost(image, node) }))
      .sort((left, right) => compareCosts(left.cost, right.cost) || (left.id < right.id ? -1 : 1));
    const selected = candidates.slice(0, count).map(({ id }) => id);
    for (const id of selected) addBlobs(this.#getAssignedBlobs(), id, image);
    return selected;
  }

  /**
   * Returns the sort key for choosing a node to store the image. Nodes that have other versions of the image are
   * preferred, so that only the changed layers are transferred.
   */
  #getCost(image: StoredImage, node: Node): readonly number[] {
    const nodeBlobSizes = this.#getAssignedBlobs().get(node.id) ?? new Map<string, number>();
    const [isCached, isDrained] = [isCacheOnlyImage(image), node.spec.Availability === "drain"];
    // For a pushed image, prefer the leader, because uploads pass through the leader anyway. Do not prefer the leader
    // for cached images. They do not pass through the leader, and would all accumulate on the disk that holds the Raft
    // log.
    const isPreferred = isCached ? image.seeds?.includes(node.id) === true : node.id === this.#inputs.leaderId;
    return [
      Number(getExhaustedDirectories(node).length > 0),
      Number(hasNearlyFullDisk(node)),
      Number(isCached && isDrained),
      image.blobs.reduce((sum, { digest, size }) => sum + (nodeBlobSizes.has(digest) ? 0 : size), 0),
      Number(node.status.state !== "ready"),
      Number(!isPreferred),
      Number(isDrained),
      [...nodeBlobSizes.values()].reduce((sum, size) => sum + size, 0),
    ];
  }

  /** Returns the sizes of the blobs that each node must store, keyed by node and then by digest. */
  #getAssignedBlobs(): Map<NodeId, Map<string, number>> {
    if (this.#assignedBlobs !== undefined) return this.#assignedBlobs;
    const blobSizesByNode = new Map<NodeId, Map<string, number>>();
    for (const image of this.#view.images()) for (const id of image.targets) addBlobs(blobSizesByNode, id, image);
    for (const { nodeId, layer } of this.#view.layerUploads()) addBlobs(blobSizesByNode, nodeId, { blobs: [layer] });
    this.#assignedBlobs = blobSizesByNode;
    return blobSizesByNode;
  }
}

function addBlobs(
  blobSizesByNode: Map<NodeId, Map<string, number>>,
  id: NodeId,
  { blobs }: Pick<StoredImage, "blobs">,
): void {
  const sizes = blobSizesByNode.get(id) ?? new Map<string, number>();
  for (const { digest, size } of blobs) sizes.set(digest, size);
  blobSizesByNode.set(id, sizes);
}

/** Compares lexicographically. */
function compareCosts(left: readonly number[], right: readonly number[]): number {
  return left.map((value, index) => value - (right[index] ?? 0)).find((difference) => difference !== 0) ?? 0;
}
