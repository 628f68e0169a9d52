import { Readable } from "node:stream";
import { getErrorMessage } from "../../../../base/error.ts";
import type { View } from "../../../../model/cluster/view.ts";
import { isImageStoreAvailable, listAvailableImageHolders } from "../../../../model/image/copies.ts";
import type { Layer } from "../../../../model/image/image.ts";
import { blobUploadChannel } from "../../../../model/image/node-protocol.ts";
import { getHostname } from "../../../../model/node/description.ts";
import { getExhaustedDirectories } from "../../../../model/node/full-disk.ts";
import type { Node } from "../../../../model/node/node.ts";
import { SkeinError } from "../../../../model/shared/error.ts";
import type { NodeId } from "../../../../model/shared/id.ts";
import { type BlobReceipt, type PutBlobRequest, sendBlob } from "../../../../proto/blob-channel.ts";
import type { NodeBackend, ReadBackend } from "../../../api/backend.ts";

export interface AvailableLayer {
  readonly layer: Layer;
  readonly nodes: readonly NodeId[];
}

/**
 * Returns the layers that the cluster already has, keyed by diff ID, so that a push to this stack can skip them. `view`
 * contains only the caller's images, so the result reveals nothing about other stacks. Skein computes each diff ID from
 * the blob itself, so a client cannot register false content for a diff ID.
 */
export function listAvailableLayers(view: View, stack: string | undefined): ReadonlyMap<string, AvailableLayer> {
  const layers = new Map<string, AvailableLayer>();
  for (const image of view.images()) {
    const nodes = listAvailableImageHolders(view, image);
    for (const { diffId, ...blob } of nodes.length === 0 ? [] : image.blobs) {
      if (diffId !== undefined && nodes.length > (layers.get(diffId)?.nodes.length ?? 0))
        layers.set(diffId, { layer: { ...blob, diffId }, nodes });
    }
  }
  // A newly uploaded layer overrides the stored layer. The client may have uploaded the layer again because the nodes
  // lost their copies.
  for (const { stack: owner, layer, nodeId } of view.layerUploads()) {
    if (owner === stack && isImageStoreAvailable(view.node(nodeId)))
      layers.set(layer.diffId, { layer, nodes: [nodeId] });
  }
  return layers;
}

export interface UploadNode {
  readonly id: NodeId;
  readonly hostname: string;
}

/**
 * Selects the node that receives uploads. The leader is preferred, because the data passes through the leader anyway.
 */
export function selectUploadNode(rows: ReadBackend): UploadNode {
  const states = rows.managerStates();
  const getRank = (node: Node): number =>
    4 * Number(getExhaustedDirectories(node).length > 0) +
    2 * Number(node.status.state !== "ready") +
    Number(states.get(node.id)?.leader !== true);
  const [node] = [...rows.view().nodes()]
    .filter(isImageStoreAvailable)
    .sort((left, right) => getRank(left) - getRank(right));
  if (node !== undefined) return { id: node.id, hostname: getHostname(node) };
  throw new SkeinError("UNAVAILABLE", {
    reason: "failed to store the image: no node with an image store is available",
  });
}

interface BlobUpload {
  readonly node: UploadNode;
  readonly request: PutBlobRequest;
  readonly source: AsyncIterable<Uint8Array> | Buffer;
  readonly signal: AbortSignal;
}

/** Streams a blob to a node. Throws UNAVAILABLE if the connection is lost, so that the client retries. */
export async function uploadBlob(
  opener: Pick<NodeBackend, "openChannel">,
  { node, request, source, signal }: BlobUpload,
): Promise<BlobReceipt> {
  try {
    const stream = await opener.openChannel(node.id, { kind: blobUploadChannel, body: request }, signal);
    return await sendBlob(stream, Buffer.isBuffer(source) ? Readable.from([source]) : source);
  } catch (error) {
    signal.throwIfAborted();
    const code = error instanceof SkeinError ? error.code : "UNAVAILABLE";
    const reason = `failed to store the image on node ${node.hostname}: ${getErrorMessage(error)}`;
    throw new SkeinError(code === "BAD_REQUEST" || code === "UNKNOWN" ? code : "UNAVAILABLE", { reason }, error);
  }
}
