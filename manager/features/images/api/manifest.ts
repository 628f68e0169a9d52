import { getContentDigest } from "../../../../base/io/digest.ts";
import { type BlobDescriptor, type ImageContent, type Layer, mediaTypes } from "../../../../model/image/image.ts";
import type { ImageConfig } from "./request.ts";

/** An image together with the manifests that the manager has generated for it. */
export interface AssembledImage {
  readonly digest: string;
  readonly content: ImageContent;
  /** The index, manifests and configs. No node has these blobs yet. */
  readonly documents: readonly Buffer[];
}

/**
 * Generates the OCI manifests, and an index if there are several platforms. Clients do not supply manifests, so they
 * cannot reference another stack's blob by its digest. The result depends only on the configs and the layers.
 */
export function assembleImage(configs: readonly ImageConfig[], getLayer: (diffId: string) => Layer): AssembledImage {
  const blobs = new Map<string, BlobDescriptor>();
  const documents: Buffer[] = [];
  const addBlob = (blob: BlobDescriptor): BlobDescriptor => {
    blobs.set(blob.digest, blob);
    return { mediaType: blob.mediaType, digest: blob.digest, size: blob.size };
  };
  const addDocument = (mediaType: string, bytes: Buffer): BlobDescriptor => {
    documents.push(bytes);
    return addBlob({ digest: getContentDigest(bytes), size: bytes.length, mediaType });
  };
  const addManifest = (mediaType: string, fields: object): BlobDescriptor =>
    addDocument(mediaType, Buffer.from(JSON.stringify({ schemaVersion: 2, mediaType, ...fields })));
  const manifests = configs.map(({ bytes, diffIds, platform }) => {
    const config = addDocument(mediaTypes.config, bytes);
    const layers = diffIds.map((diffId) => addBlob(getLayer(diffId)));
    return { ...addManifest(mediaTypes.manifest, { config, layers }), platform };
  });
  const [first, second] = manifests;
  const { digest, mediaType } =
    first !== undefined && second === undefined ? first : addManifest(mediaTypes.index, { manifests });
  const content = { mediaType, blobs: [...blobs.values()], platforms: configs.map(({ platform }) => platform) };
  return { digest, content, documents };
}
