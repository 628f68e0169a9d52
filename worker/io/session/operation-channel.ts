import type { Duplex } from "node:stream";
import { abortable } from "../../../base/io/abortable.ts";
import { SkeinError } from "../../../model/shared/error.ts";
import type { ChannelHandlers } from "./channels.ts";

/**
 * Returns the handler for a channel on which the leader sends one operation as a line of JSON, and receives the result
 * as JSON. Closing the channel aborts the operation.
 */
export function serveOperations<Operation>(
  subject: string,
  run: (operation: Operation, signal: AbortSignal) => Promise<unknown>,
): ChannelHandlers[string] {
  return async ({ isFromManager }, stream, signal) => {
    if (!isFromManager) throw new SkeinError("FORBIDDEN", { reason: `only a manager may control ${subject}` });
    const closeSignal = AbortSignal.any([signal, createCloseSignal(stream)]);
    // The cast is safe because the leader serialized the same type.
    const operation = JSON.parse(await readLine(stream, closeSignal)) as Operation;
    stream.write(JSON.stringify(await run(operation, closeSignal)));
  };
}

/** Returns a signal that aborts when the stream is destroyed. */
export function createCloseSignal(stream: Duplex): AbortSignal {
  const controller = new AbortController();
  const abort = (): void => controller.abort(stream.errored ?? undefined);
  if (stream.destroyed) abort();
  stream.once("close", abort);
  return controller.signal;
}

function readLine(stream: Duplex, signal: AbortSignal): Promise<string> {
  const { promise, resolve } = Promise.withResolvers<string>();
  const chunks: Buffer[] = [];
  stream.on("data", (chunk: Buffer) => {
    chunks.push(chunk);
    if (chunk.includes("\n")) resolve(Buffer.concat(chunks).toString());
  });
  return abortable(promise, signal);
}
