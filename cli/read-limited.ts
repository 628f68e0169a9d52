import { closeSync, openSync, readSync } from "node:fs";
import { CliError } from "../client/error.ts";
import { limits } from "../model/shared/limit.ts";

const chunkBytes = 64 * 1024;

/** Reads a file, pipe or device to the end. `name` is used in error messages. */
export function readFileLimited(path: string, name: string): Buffer {
  const file = openSync(path, "r");
  try {
    const buffer = new LimitedBuffer(name);
    for (;;) {
      const chunk = Buffer.alloc(chunkBytes);
      const length = readSync(file, chunk);
      if (length === 0) return buffer.bytes();
      buffer.add(chunk.subarray(0, length));
    }
  } finally {
    closeSync(file);
  }
}

/** Reads standard input to the end. */
export async function readStdin(): Promise<Buffer> {
  const buffer = new LimitedBuffer("standard input");
  for await (const chunk of process.stdin) buffer.add(chunk as Buffer); // Chunks are buffers because no encoding is set.
  return buffer.bytes();
}

/**
 * Collects chunks, and throws once they exceed the request size limit. The limit is needed because a device such as
 * /dev/zero never reaches EOF.
 */
class LimitedBuffer {
  readonly #name: string;
  readonly #chunks: Buffer[] = [];
  #length = 0;

  constructor(name: string) {
    this.#name = name;
  }

  add(chunk: Buffer): void {
    this.#chunks.push(chunk);
    this.#length += chunk.length;
    const { requestBytesMax } = limits;
    if (this.#length > requestBytesMax)
      throw new CliError(`${this.#name}: exceeds the maximum size of ${requestBytesMax} bytes`);
  }

  bytes(): Buffer {
    return Buffer.concat(this.#chunks);
  }
}
