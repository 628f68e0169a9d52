import { uniqueBy } from "../../base/collections.ts";
import { type BlobDescriptor, type ImageContent, type ImagePlatform, isDigest, mediaTypes } from "../image/image.ts";
import { imageLimits } from "../image/limits.ts";
import { invalid } from "../shared/error.ts";

/*
 * Parses manifests from external registries, which are untrusted input. Every function throws INVALID for an image that
 * the cache does not support. The Docker Engine then pulls the image directly.
 */

const indexTypes: readonly string[] = [mediaTypes.index, "application/vnd.docker.distribution.manifest.list.v2+json"];
const manifestTypes: readonly string[] = [mediaTypes.manifest, "application/vnd.docker.distribution.manifest.v2+json"];
/** The annotations with which an index entry refers to another manifest. The engine pulls both manifests together. */
const subjectAnnotations: readonly string[] = ["vnd.docker.reference.digest", "io.containerd.manifest.subject"];

/** A manifest or an index, with the digest that the caller has computed for it. */
export interface ManifestDocument {
  readonly digest: string;
  readonly size: number;
  readonly text: string;
}

interface IndexEntry {
  readonly digest: string;
  readonly platform: ImagePlatform;
}

export function isIndex(mediaType: string): boolean {
  return indexTypes.includes(mediaType);
}

/** Variants are ignored, because only the engine can select the variant that its CPU supports. */
export function isSamePlatform(left: ImagePlatform, right: ImagePlatform): boolean {
  return left.os === right.os && left.architecture === right.architecture;
}

/**
 * Returns the digests of the manifests in an index that match the given platforms. Returns an empty list if `root` is
 * not an index.
 */
export function selectManifests(root: ManifestDocument, platforms: readonly ImagePlatform[]): readonly string[] {
  const { mediaType, fields } = parseDocument(root);
  if (!isIndex(mediaType)) return [];
  const entries = listEntries(fields).filter(({ platform }) => platforms.some((one) => isSamePlatform(one, platform)));
  const digests = [...new Set(entries.map(({ digest }) => digest))];
  if (digests.length > 0 && digests.length <= imageLimits.platformsMax) return digests;
  throw invalid(`the image has ${digests.length} manifests that match the nodes' platforms`);
}

/**
 * Returns the metadata of the image with this digest. `documents` contains either a single manifest, or an index
 * together with some of its manifests. A single manifest does not specify a platform, so `defaultPlatform` is used for
 * it.
 */
export function describeImage(
  digest: string,
  documents: readonly ManifestDocument[],
  defaultPlatform: ImagePlatform,
): ImageContent {
  const root = documents.find((document) => document.digest === digest);
  if (root === undefined) throw invalid(`the manifest does not have the digest ${digest}`);
  const { mediaType, fields } = parseDocument(root);
  if (!isIndex(mediaType)) return { mediaType, blobs: deduplicateBlobs(listBlobs(root)), platforms: [defaultPlatform] };
  const includedManifests = listEntries(fields).flatMap(({ digest: child, platform }) =>
    documents.filter((document) => document.digest === child).map((document) => ({ document, platform })),
  );
  if (includedManifests.length === 0 || includedManifests.length > imageLimits.platformsMax)
    throw invalid(`the image has ${includedManifests.length} manifests that match the nodes' platforms`);
  const blobs = [
    { digest, size: root.size, mediaType },
    ...includedManifests.flatMap(({ document }) => listBlobs(document)),
  ];
  return { mediaType, blobs: deduplicateBlobs(blobs), platforms: includedManifests.map(({ platform }) => platform) };
}

/**
 * Returns the text of an index without the attestations that are not in `stored`, or undefined if it has no such
 * entries. With the containerd image store, Docker Engine 29.1 and later fails a pull if an attestation is missing.
 */
export function omitMissingAttestations(
  index: ManifestDocument,
  stored: readonly BlobDescriptor[],
): string | undefined {
  const { fields } = parseDocument(index);
  const entries: readonly unknown[] = Array.isArray(fields["manifests"]) ? fields["manifests"] : [];
  const manifests = entries.filter((entry) => {
    const { digest, annotations } = toObject(entry);
    const hasSubject = subjectAnnotations.some((name) => name in toObject(annotations));
    return !hasSubject || stored.some((blob) => blob.digest === digest);
  });
  return manifests.length === entries.length ? undefined : JSON.stringify({ ...fields, manifests });
}

function listBlobs(document: ManifestDocument): readonly BlobDescriptor[] {
  const { mediaType, fields } = parseDocument(document);
  const { config, layers } = fields;
  if (isIndex(mediaType) || !Array.isArray(layers) || layers.length > imageLimits.layersMax)
    throw invalid(`manifest ${document.digest} must have a list of at most ${imageLimits.layersMax} layers`);
  return [{ digest: document.digest, size: document.size, mediaType }, ...[config, ...layers].map(toBlob)];
}

function toBlob(descriptor: unknown): BlobDescriptor {
  const { digest, size, mediaType, urls } = toObject(descriptor);
  if (Array.isArray(urls) && urls.length > 0)
    throw invalid("the image has foreign layers, which are not stored in its registry");
  const hasValidSize = typeof size === "number" && Number.isSafeInteger(size) && size >= 0;
  // Validate the media type strictly, because it is later sent in an HTTP header.
  const hasValidMediaType = typeof mediaType === "string" && /^[\w.+-]{1,32}\/[\w.+-]{1,96}$/.test(mediaType);
  if (isDigest(digest) && hasValidSize && hasValidMediaType) return { digest, size, mediaType };
  throw invalid("a layer or config lacks a SHA-256 digest, a size or a media type");
}

function listEntries({ manifests }: Readonly<Record<string, unknown>>): readonly IndexEntry[] {
  return (Array.isArray(manifests) ? manifests : []).flatMap((entry: unknown) => {
    const { digest, platform } = toObject(entry);
    const { os, architecture, variant } = toObject(platform);
    if (!isDigest(digest) || !isPlatformComponent(os) || !isPlatformComponent(architecture)) return [];
    return [{ digest, platform: { os, architecture, ...(isPlatformComponent(variant) && { variant }) } }];
  });
}

function parseDocument({ digest, text }: ManifestDocument): {
  readonly mediaType: string;
  readonly fields: Readonly<Record<string, unknown>>;
} {
  let fields: Readonly<Record<string, unknown>>;
  try {
    fields = toObject(JSON.parse(text));
  } catch {
    throw invalid(`manifest ${digest} is not valid JSON`);
  }
  // The media type is optional in the OCI formats, so infer it if it is missing.
  const { schemaVersion, mediaType = "manifests" in fields ? mediaTypes.index : mediaTypes.manifest } = fields;
  const known = [...indexTypes, ...manifestTypes].find((type) => type === mediaType);
  if (schemaVersion !== 2 || known === undefined) throw invalid(`manifest ${digest} has an unsupported format`);
  return { mediaType: known, fields };
}

function deduplicateBlobs(blobs: readonly BlobDescriptor[]): readonly BlobDescriptor[] {
  return uniqueBy(blobs, ({ digest }) => digest);
}

function toObject(value: unknown): Readonly<Record<string, unknown>> {
  return typeof value === "object" && value !== null ? { ...value } : {};
}

function isPlatformComponent(value: unknown): value is string {
  return typeof value === "string" && /^[\w.-]{1,32}$/.test(value);
}
