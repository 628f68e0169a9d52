import type { Duplex } from "node:stream";
import { formatWaitTime } from "../../../base/duration.ts";
import { getErrorMessage } from "../../../base/error.ts";
import { getHostname } from "../../../model/node/description.ts";
import type { NodeQuery } from "../../../model/node/query.ts";
import { findUnsupportedWork } from "../../../model/node/version.ts";
import { parseReplyJson } from "../../../model/parse/node-message.ts";
import { SkeinError } from "../../../model/shared/error.ts";
import type { NodeId } from "../../../model/shared/id.ts";
import { limits } from "../../../model/shared/limit.ts";
import { type LeaderPort, runWithTimeout } from "./controller.ts";

/** Runs an operation on a node, and returns the unvalidated response. Throws UNAVAILABLE if a connection failed. */
export async function runOperation(
  port: LeaderPort,
  nodeId: NodeId,
  { channel, operation }: { readonly channel: string; readonly operation: object },
  signal: AbortSignal,
): Promise<unknown> {
  const reason = findUnsupportedWork(port.view().node(nodeId)?.description, operation);
  if (reason !== undefined) throw new SkeinError("PRECONDITION", { reason });
  let stream: Duplex | undefined;
  try {
    stream = await port.openChannel(nodeId, { kind: channel, body: null }, signal);
    stream.write(`${JSON.stringify(operation)}\n`);
    let response = Buffer.alloc(0);
    for await (const chunk of stream) {
      response = Buffer.concat([response, chunk]);
      if (response.length > limits.workerMessageBytesMax) throw new Error("the response is too large");
    }
    return parseReplyJson(response);
  } catch (error) {
    signal.throwIfAborted();
    throw createNodeError(port, nodeId, error);
  } finally {
    stream?.destroy();
  }
}

/** Returns the node's reply, or undefined if the node runs a version that lacks the query. */
export async function runQuery<Request, Reply>(
  port: LeaderPort,
  nodeId: NodeId,
  { query, request }: { readonly query: NodeQuery<Request, Reply>; readonly request: Request },
  signal: AbortSignal,
): Promise<Reply | undefined> {
  try {
    const client = port.queryClientOf(nodeId);
    return client === undefined || query.isSupportedBy(client) ? await query.send(client, request, signal) : undefined;
  } catch (error) {
    signal.throwIfAborted();
    throw createNodeError(port, nodeId, error);
  }
}

interface Deadline {
  readonly ms: number;
  readonly signal: AbortSignal;
  /** Returns a description of the node's progress. Each change restarts the deadline. */
  readonly readProgress?: (signal: AbortSignal) => Promise<string>;
}

/** The deadline for operations whose duration is unknown and whose progress is not visible, such as an image pull. */
export const longOperationMs = 3_600_000;
const progressPollMs = 10_000;

/** Runs work on a node, and aborts the work if the node is connected but does not respond. */
export async function withDeadline<Result>(
  port: Pick<LeaderPort, "view" | "clock">,
  nodeId: NodeId,
  { ms, signal: outer, readProgress }: Deadline,
  work: (signal: AbortSignal) => Promise<Result>,
): Promise<Result> {
  const controller = new AbortController();
  const signal = AbortSignal.any([outer, controller.signal]);
  const expire = async (): Promise<never> => {
    let progress: string | undefined;
    for (let idleMs = 0; idleMs < ms; idleMs += progressPollMs) {
      await port.clock.sleep(progressPollMs, signal);
      // A node that does not report its progress has made none.
      const current =
        readProgress && (await runWithTimeout(port.clock, progressPollMs, signal, readProgress).catch(() => progress));
      if (current !== progress) idleMs = -progressPollMs;
      progress = current;
    }
    const reason = `node ${getNodeName(port, nodeId)} made no progress for ${formatWaitTime(ms)}`;
    throw new SkeinError("PRECONDITION", { reason });
  };
  try {
    return await Promise.race([work(signal), expire()]);
  } finally {
    controller.abort();
  }
}

export function getNodeName(port: Pick<LeaderPort, "view">, nodeId: NodeId): string {
  const node = port.view().node(nodeId);
  return node === undefined ? nodeId : getHostname(node);
}

function createNodeError(port: LeaderPort, nodeId: NodeId, error: unknown): SkeinError {
  const reason = `node ${getNodeName(port, nodeId)}: ${getErrorMessage(error)}`;
  return new SkeinError(isInterruption(error) ? "UNAVAILABLE" : "PRECONDITION", { reason }, error);
}

export function isInterruption(error: unknown): boolean {
  return error instanceof SkeinError && (error.code === "UNAVAILABLE" || error.code === "NO_LEADER");
}
