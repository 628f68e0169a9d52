import type { Socket as Stream } from "node:net";
import { setImmediate as turn } from "node:timers/promises";
import { limits } from "../../../model/shared/limit.ts";
import { FrameReader, frameMessage } from "../../dns/frames.ts";

/** The idle timeout for TCP clients. */
const idleTimeoutMs = 10_000;

type QueryHandler = (message: Uint8Array) => Promise<Uint8Array | undefined>;

/**
 * Serves a client's DNS queries over TCP, one at a time. The next query is read only after the previous response is
 * written. If the handler returns undefined, the message is not a DNS query, and the connection is closed. Never
 * rejects.
 */
export async function serveStream(stream: Stream, handleQuery: QueryHandler): Promise<void> {
  stream.setTimeout(idleTimeoutMs, () => stream.destroy());
  stream.on("error", () => {}); // The client disconnected.
  try {
    await serveQueries(stream, handleQuery);
    // Close gracefully, because the client may still be reading responses. Read and discard any further queries,
    // because closing a socket with unread data would drop the responses in flight.
    stream.end();
    stream.resume();
  } catch {
    stream.destroy(); // The client disconnected or sent something other than DNS.
  }
}

/** Returns when the client closes its side or the connection reaches its byte limit. */
async function serveQueries(stream: Stream, handleQuery: QueryHandler): Promise<void> {
  const frames = new FrameReader();
  let bytes = 0;
  for await (const chunk of stream.iterator({ destroyOnReturn: false }) as AsyncIterable<Buffer>) {
    for (const message of frames.push(chunk)) {
      const reply = await handleQuery(message);
      if (reply === undefined) throw new Error("received a message that is not a DNS query");
      await writeAll(stream, frameMessage(reply));
      bytes += reply.length;
      if (bytes > limits.dnsConnectionBytesMax) return;
      // Yield to the event loop so that other clients are served, because one chunk can contain thousands of queries.
      await turn();
    }
  }
}

function writeAll(stream: Stream, bytes: Uint8Array): Promise<void> {
  return new Promise((resolve, reject) => {
    stream.write(bytes, (error) => (error == null ? resolve() : reject(error)));
  });
}
