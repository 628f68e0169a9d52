import type { Duplex, Writable } from "node:stream";

/*
 * The wire format of the image store's channels. On a download channel, the node sends the blob's bytes. On an upload
 * channel, the manager sends the bytes and closes its side, and the node responds with a `BlobReceipt` as JSON.
 */

export interface PutBlobRequest {
  /**
   * Set if the blob is an image layer. The node then decompresses the blob to compute its diff ID, which is the digest
   * of the uncompressed tar archive.
   */
  readonly computeDiffId?: true;
}

/** A node's confirmation that it has flushed a blob to disk. */
export interface BlobReceipt {
  readonly digest: string;
  readonly size: number;
  /** `diffId` and `compression` are set only if the request had `computeDiffId`. */
  readonly diffId?: string;
  readonly compression?: "none" | "gzip" | "zstd";
}

const maxReceiptBytes = 1_024;

/**
 * Sends a blob on an upload channel, and resolves when the node has stored it. If the source fails, the channel is
 * destroyed and the node stores nothing. If the node reports an error, such as a full disk, this function throws that
 * error.
 */
export async function sendBlob(stream: Duplex, source: AsyncIterable<Uint8Array>): Promise<BlobReceipt> {
  const send = async (): Promise<void> => {
    await writeChunks(stream, source);
    stream.end();
  };
  try {
    const [receipt] = await Promise.all([readReceipt(stream), send()]);
    return receipt;
  } catch (error) {
    // Writing to a failed stream throws a generic error, so prefer the original error that is stored in
    // `stream.errored`.
    const cause = stream.errored ?? error;
    stream.destroy();
    throw cause;
  }
}

/** Writes each chunk after the previous chunk has been flushed, so the source may reuse its buffer. Does not end the stream. */
export async function writeChunks(
  stream: Writable,
  source: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
): Promise<void> {
  for await (const chunk of source) {
    const { promise, resolve, reject } = Promise.withResolvers<void>();
    // Listen for "close", because a stream that closes during a write does not always call the write callback.
    const onClose = (): void => reject(stream.errored ?? new Error("the connection was closed"));
    stream.once("close", onClose);
    stream.write(chunk, (error) => (error ? reject(stream.errored ?? error) : resolve()));
    await promise.finally(() => stream.off("close", onClose));
  }
}

/**
 * Yields the chunks of `source`, and also writes them to `copy`. A failure of the copy does not affect the reader. The
 * copy is destroyed unless the reader reaches the end of the source.
 */
export async function* copyChunks(source: AsyncIterable<Uint8Array>, copy: Writable): AsyncGenerator<Uint8Array> {
  try {
    for await (const chunk of source) {
      yield chunk;
      if (!copy.destroyed) await writeChunks(copy, [chunk]).catch(() => undefined);
    }
    copy.end();
  } finally {
    if (!copy.writableEnded) copy.destroy();
  }
}

async function readReceipt(stream: Duplex): Promise<BlobReceipt> {
  let text = "";
  for await (const chunk of stream) {
    text += String(chunk);
    if (text.length > maxReceiptBytes) break;
  }
  const receipt = parseReceipt(text);
  if (receipt === undefined) throw new Error("the node sent an invalid response to a blob upload");
  return receipt;
}

/** Validates every field, because a worker is not trusted. */
function parseReceipt(text: string): BlobReceipt | undefined {
  let fields: Readonly<Record<string, unknown>>;
  try {
    fields = { ...JSON.parse(text) };
  } catch {
    return undefined;
  }
  const { digest, size, diffId, compression } = fields;
  if (!isSha256(digest) || typeof size !== "number" || !Number.isSafeInteger(size) || size < 0) return undefined;
  if (diffId === undefined) return { digest, size };
  const isKnownCompression = compression === "none" || compression === "gzip" || compression === "zstd";
  return isSha256(diffId) && isKnownCompression ? { digest, size, diffId, compression } : undefined;
}

function isSha256(value: unknown): value is string {
  return typeof value === "string" && /^sha256:[0-9a-f]{64}$/.test(value);
}
