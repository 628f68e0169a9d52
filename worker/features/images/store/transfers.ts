import { createHash } from "node:crypto";
import { addAbortSignal, type Duplex, PassThrough, type Readable } from "node:stream";
import { createGzip } from "node:zlib";
import { getErrorMessage } from "../../../../base/error.ts";
import { countStreamedBytes } from "../../../../base/io/streamed-bytes.ts";
import { isDigest } from "../../../../model/image/image.ts";
import { invalid, SkeinError } from "../../../../model/shared/error.ts";
import { type BlobReceipt, copyChunks, writeChunks } from "../../../../proto/blob-channel.ts";
import type { BlobStore, StoredBlob } from "./blob-store.ts";
import { type Compression, compressions } from "./decompress.ts";

/* The server side of the blob transfer channels. See proto/blob-channel.ts for the wire format. */

const magicBytes = 4;

interface CompressedLayer {
  readonly diffId: string;
  readonly compression: Compression;
  /** The size without padding. */
  readonly compressedSize: number;
}

/** Sends a blob to another node. The leader has already checked that the node is allowed to read the blob. */
export async function serveDownload(store: BlobStore, body: unknown, stream: Duplex): Promise<void> {
  const { digest, offset = 0 }: Readonly<Record<string, unknown>> = { ...(body as object) };
  if (!isDigest(digest)) throw invalid("digest must be 'sha256:' followed by 64 hexadecimal digits");
  if (typeof offset !== "number" || !Number.isSafeInteger(offset) || offset < 0)
    throw invalid("offset must be a non-negative integer");
  stream.resume();
  // Read the blob from the start and drop the bytes before the offset, because only a whole blob can be verified.
  await writeChunks(stream, skipBytes(store.read(digest), offset));
}

/** Stores a blob from a manager, and responds with a receipt. */
export async function serveUpload(store: BlobStore, body: unknown, stream: Duplex, signal: AbortSignal): Promise<void> {
  const { computeDiffId }: Readonly<Record<string, unknown>> = { ...(body as object) };
  // Keep the stream open after a failed write, so that the error can be sent to the manager.
  const source = stream.iterator({ destroyOnReturn: false });
  const receipt = await (computeDiffId === true ? storeLayer(store, source, signal) : store.write(source, {}));
  stream.write(JSON.stringify(receipt));
}

/** Inspects the layer while it arrives, because decompressing a layer takes about as long as a fast upload. */
async function storeLayer(store: BlobStore, source: AsyncIterable<Buffer>, signal: AbortSignal): Promise<BlobReceipt> {
  const copy = new PassThrough();
  const inspection = inspectLayer(copy, signal).finally(() => copy.destroy());
  // The error is thrown below, unless the write fails too. The write's error is then the cause.
  inspection.catch(() => undefined);
  try {
    const blob = await store.write(copyChunks(source, copy), {});
    const layer = await inspection;
    if (layer === undefined) return { ...blob, diffId: blob.digest, compression: "none" };
    // Docker Engine rejects gzip data with padding, and supports zstd only since version 23.
    const isPortable = layer.compression.name === "gzip" && layer.compressedSize === blob.size;
    const stored = isPortable ? blob : await storeAsGzip(store, blob, layer.compression, signal);
    return { ...stored, diffId: layer.diffId, compression: "gzip" };
  } finally {
    copy.destroy();
  }
}

/** Stores a gzip copy of a layer. The collector deletes the original blob, because no image refers to it. */
async function storeAsGzip(
  store: BlobStore,
  { digest }: StoredBlob,
  { decompress }: Compression,
  signal: AbortSignal,
): Promise<StoredBlob> {
  // The error listener is needed because the stream can fail before `store.write` reads it. The read then throws.
  const gzip = addAbortSignal(signal, createGzip({ level: 3 })).on("error", () => undefined);
  decompress(store.read(digest), (chunk) => writeChunks(gzip, [chunk])).then(
    () => gzip.end(),
    (error: Error) => gzip.destroy(error),
  );
  try {
    return await store.write(gzip, {});
  } finally {
    gzip.destroy();
  }
}

/**
 * Detects a layer's compression and computes its diff ID. The diff ID in the image's config cannot be trusted. If it
 * were forged, an engine would substitute whichever local layer has that ID. Returns undefined if the layer is not
 * compressed.
 */
async function inspectLayer(layer: Readable, signal: AbortSignal): Promise<CompressedLayer | undefined> {
  let start = Buffer.alloc(0);
  for await (const chunk of layer.iterator({ destroyOnReturn: false })) {
    start = Buffer.concat([start, chunk]);
    if (start.length >= magicBytes) break;
  }
  const compression = compressions.find(({ magic }) => start.toString("hex", 0, magicBytes).startsWith(magic));
  if (compression === undefined) return undefined;
  const hash = createHash("sha256");
  async function* readAll(): AsyncGenerator<Buffer> {
    yield start;
    yield* addAbortSignal(signal, layer);
  }
  try {
    const compressedSize = await compression.decompress(readAll(), (chunk) => {
      hash.update(chunk);
      countStreamedBytes(2 * chunk.length); // Count the bytes twice, to account for the compressed input as well.
    });
    return { diffId: `sha256:${hash.digest("hex")}`, compression, compressedSize };
  } catch (error) {
    if (signal.aborted) throw error;
    const reason = `the layer is not valid ${compression.name} data: ${getErrorMessage(error)}`;
    throw new SkeinError("BAD_REQUEST", { reason }, error);
  }
}

async function* skipBytes(chunks: AsyncIterable<Buffer>, count: number): AsyncGenerator<Buffer> {
  let remaining = count;
  for await (const chunk of chunks) {
    if (remaining < chunk.length) yield chunk.subarray(remaining);
    remaining = Math.max(0, remaining - chunk.length);
  }
}
