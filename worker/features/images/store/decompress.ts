import { finished, pipeline } from "node:stream/promises";
import { createGunzip, createZstdDecompress } from "node:zlib";
import { writeChunks } from "../../../../base/io/blob-channel.ts";

type Decompress = (source: AsyncIterable<Buffer>, onData: (chunk: Buffer) => void) => Promise<void>;

interface Compression {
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

function decompressGzip(source: AsyncIterable<Buffer>, onData: (chunk: Buffer) => void): Promise<void> {
  return pipeline(source, createGunzip({ chunkSize }), async (chunks: AsyncIterable<Buffer>) => {
    for await (const chunk of chunks) onData(chunk);
  });
}

/**
 * Decompresses all frames, as a Docker Engine does. Node's decompressor silently stops if a frame ends in the middle of
 * a chunk, so the rest of that chunk goes to a new decompressor.
 */
async function decompressZstd(source: AsyncIterable<Buffer>, onData: (chunk: Buffer) => void): Promise<void> {
  const create = () =>
    createZstdDecompress({ chunkSize })
      .on("data", onData)
      .on("error", () => undefined); // `writeChunks` or `finished` throws the error.
  let decompressor = create();
  try {
    for await (let chunk of source) {
      while (chunk.length > 0) {
        const consumedBefore = decompressor.bytesWritten;
        await writeChunks(decompressor, [chunk]);
        chunk = chunk.subarray(decompressor.bytesWritten - consumedBefore);
        if (chunk.length === 0) break;
        await finished(decompressor.end());
        decompressor = create();
      }
    }
    await finished(decompressor.end());
  } finally {
    decompressor.destroy();
  }
}
