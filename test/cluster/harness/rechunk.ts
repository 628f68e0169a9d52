import { once } from "node:events";
import { connect, createServer, type Socket } from "node:net";
import { pipeline } from "node:stream";
import { setImmediate } from "node:timers/promises";

/**
 * The chunk sizes. Chunks of one byte cause multi-byte characters and frame headers to be split. Large chunks keep big
 * transfers fast. The large sizes are primes, so that later chunk boundaries fall at varying offsets.
 */
const sizes = [1, 1, 2, 1, 3, 5, 1, 7, 251, 1, 1, 4_099, 1, 1, 131_071];

/**
 * Splits a byte stream at new chunk boundaries. Yields one chunk per event loop iteration, so that the reader of a
 * socket receives each chunk separately.
 */
export async function* rechunk(chunks: Iterable<Uint8Array> | AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  let count = 0;
  for await (const chunk of chunks) {
    for (let at = 0; at < chunk.length; count += 1) {
      const part = chunk.subarray(at, at + (sizes[count % sizes.length] ?? 1));
      yield part;
      at += part.length;
      await setImmediate();
    }
  }
}

/**
 * Starts a proxy for the Unix socket `target`, on a new socket in the same directory. The proxy passes the data in both
 * directions through `rechunk`.
 */
export async function startRechunkProxy(target: string): Promise<{ readonly path: string; close(): void }> {
  const sockets = new Set<Socket>();
  const server = createServer({ allowHalfOpen: true }, (client) => {
    const upstream = connect({ path: target, allowHalfOpen: true });
    for (const [from, to] of [
      [client, upstream],
      [upstream, client],
    ] as const) {
      sockets.add(from.on("error", () => to.destroy()));
      // Keep the socket open after the iteration ends. By default, the iterator destroys the socket, which would also
      // stop the data that flows in the opposite direction.
      pipeline(rechunk(from.iterator({ destroyOnReturn: false })), to, () => undefined);
    }
  });
  const path = `${target}.cut`;
  await once(server.listen(path), "listening");
  return {
    path,
    close() {
      server.close();
      for (const socket of sockets) socket.destroy();
    },
  };
}

/** Returns text made of one- to four-byte characters. Each repetition is ten bytes. */
export function mixedText(bytes: number): string {
  return "aé€😀".repeat(bytes / 10);
}
