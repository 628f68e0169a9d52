import { pipeline } from "node:stream/promises";
import { createGunzip, createZstdDecompress } from "node:zlib";
import { writeChunks } from "../../../../proto/blob-channel.ts";

type DataHandler = (chunk: Buffer) => void | Promise<void>;

/** Returns the size of the compressed data, which excludes any padding at the end of the source. */
type Decompress = (source: AsyncIterable<Buffer>, onData: DataHandler) => Promise<number>;

export interface Compression {
  readonly name: "gzip" | "zstd";
  /** The first bytes of a compressed file, in hexadecimal. */
  readonly magic: string;
  readonly decompress: Decompress;
}

const chunkSize = 128 * 1024;

export const compressions: readonly Compression[] = [
  { name: "gzip", magic: "1f8b08", decompress: decompressGzip },
  { name: "zstd", magic: "28b52ffd", decompress: decompressZstd },
];

async function decompressGzip(source: AsyncIterable<Buffer>, onData: DataHandler): Promise<number> {
  const decompressor = createGunzip({ chunkSize });
  // Padding ends the output before the input. Since Node.js 24.23, the default iterator destroys the stream at that point.
  await pipeline(source, decompressor, () => consume(decompressor.iterator({ destroyOnReturn: false }), onData));
  return decompressor.bytesWritten;
}

/**
 * Decompresses all frames, as a Docker Engine does. Node's decompressor silently stops if a frame ends in the middle of
 * a chunk, so the rest of that chunk goes to a new decompressor.
 */
async function decompressZstd(source: AsyncIterable<Buffer>, onData: DataHandler): Promise<number> {
  const create = () => {
    const stream = createZstdDecompress({ chunkSize });
    const consumed = consume(stream, onData);
    consumed.catch(() => undefined); // `writeChunks` or `await consumed` throws the error.
    return { stream, consumed };
  };
  let decompressor = create();
  let size = 0;
  try {
    for await (let chunk of source) {
      size += chunk.length;
      while (chunk.length > 0) {
        const consumedBefore = decompressor.stream.bytesWritten;
        await writeChunks(decompressor.stream, [chunk]);
        chunk = chunk.subarray(decompressor.stream.bytesWritten - consumedBefore);
        if (chunk.length === 0) break;
        decompressor.stream.end();
        await decompressor.consumed;
        decompressor = create();
      }
    }
    decompressor.stream.end();
    await decompressor.consumed;
    return size;
  } finally {
    decompressor.stream.destroy();
  }
}

async function consume(chunks: AsyncIterable<Buffer>, onData: DataHandler): Promise<void> {
  for await (const chunk of chunks) await onData(chunk);
}
