import { pipeline, Readable } from "node:stream";
import { createGzip } from "node:zlib";
import { UnavailableError } from "../../client/api/api.ts";
import { CliError } from "../../client/error.ts";
import { shortId } from "../../client/text/table.ts";
import type { LayerUploadResponse } from "../../model/image/api.ts";
import { OutageTracker } from "../api/outage.ts";
import type { Context } from "../command.ts";
import { type FileRange, readRange, streamRange } from "./local/spool.ts";
import { UploadProgress } from "./progress.ts";

const maxConcurrentUploads = 3;
/** This level is about twice as fast as the default, and its output is only a few percent larger. */
const gzipLevel = 3;

/** Uploads the given layers, keyed by diff ID. Returns the number of bytes that the cluster has stored. */
export async function uploadLayers(
  context: Context,
  layers: ReadonlyMap<string, FileRange>,
  stack: string | undefined,
): Promise<number> {
  const progress = new UploadProgress(context.terminal, layers);
  const failure = new AbortController();
  const signal = AbortSignal.any([context.signal, failure.signal]);
  const queue = [...layers];
  let total = 0;
  const uploadQueuedLayers = async (): Promise<void> => {
    for (let next = queue.shift(); next !== undefined && !signal.aborted; next = queue.shift()) {
      const [diffId, range] = next;
      try {
        const onProgress = (position: number): void => progress.advance(diffId, position);
        const { Size } = await uploadLayer({ ...context, signal }, { diffId, range, stack, onProgress });
        total += Size;
        progress.finish(diffId, Size);
      } catch (error) {
        const operation = `failed to push layer ${shortId(diffId)}`;
        failure.abort(error instanceof CliError ? new CliError(`${operation}: ${error.message}`) : error);
      }
    }
  };
  await Promise.all(Array.from({ length: maxConcurrentUploads }, uploadQueuedLayers));
  signal.throwIfAborted();
  return total;
}

interface Upload {
  readonly diffId: string;
  readonly range: FileRange;
  readonly stack: string | undefined;
  readonly onProgress: (position: number) => void;
}

/**
 * Uploads one layer, and restarts the upload if the managers become unavailable. Retrying is safe, because layers are
 * stored by digest.
 */
async function uploadLayer({ api, terminal, signal }: Context, layer: Upload): Promise<LayerUploadResponse> {
  const outage = new OutageTracker({ warn: terminal.warn, signal });
  for (;;) {
    const upload = await openLayer(layer);
    try {
      return await api.post("/skein/v1/images/layers", {
        query: { diffId: layer.diffId, stack: layer.stack },
        headers: { "content-type": "application/vnd.skein.layer" },
        upload,
        signal,
      });
    } catch (error) {
      if (!(error instanceof UnavailableError)) throw error;
      await outage.wait(error);
    } finally {
      upload.destroy();
    }
  }
}

/** Returns the compressed layer. */
async function openLayer({ range, onProgress }: Upload): Promise<Readable> {
  const magicBytes = (await readRange({ ...range, size: Math.min(range.size, 4) })).toString("hex");
  const isCompressed = magicBytes.startsWith("1f8b08") || magicBytes === "28b52ffd";
  async function* read(): AsyncGenerator<Buffer> {
    let position = 0;
    for await (const chunk of streamRange(range)) {
      position += chunk.length;
      onProgress(position);
      yield chunk;
    }
  }
  const content = Readable.from(read(), { objectMode: false });
  // The pipeline forwards any error to the gzip stream, and the API client handles it there.
  return isCompressed
    ? content
    : pipeline(content, createGzip({ level: gzipLevel, chunkSize: 65_536 }), () => undefined);
}
