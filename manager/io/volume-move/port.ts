import type { Duplex } from "node:stream";
import type { Clock } from "../../../base/clock.ts";
import { getErrorMessage, SkeinError } from "../../../base/error.ts";
import type { NodeId } from "../../../base/id.ts";
import { limits } from "../../../base/limit.ts";
import type { Command } from "../../../model/cluster/command.ts";
import type { Change } from "../../../model/cluster/view.ts";
import { type ChannelRequest, channelTopic } from "../../../model/node/channel.ts";
import { getHostname } from "../../../model/node/description.ts";
import { parseReplyJson } from "../../../model/parse/node-message.ts";
import { type MoveOperation, moveOperationChannel } from "../../../model/volume/move-protocol.ts";
import type { NodeClient } from "../../api/backend.ts";
import type { IndexedView } from "../../store/reads.ts";

/** The parts of the leader that volume moves need. */
export interface MovePort {
  readonly view: () => IndexedView;
  readonly clock: Clock;
  readonly log: (message: string, details: Readonly<Record<string, string>>) => void;
  readonly submit: (command: Command, signal: AbortSignal) => Promise<unknown>;
  readonly queryClientOf: (node: NodeId) => NodeClient | undefined;
  readonly openChannel: (node: NodeId, request: ChannelRequest, signal: AbortSignal) => Promise<Duplex>;
  /** Registers a commit listener. Returns a function that removes the listener. */
  readonly onCommit: (listener: (changes: readonly { readonly change: Change }[]) => void) => () => void;
  readonly onFatal: (error: unknown) => void;
  /** Aborts when leadership is lost. */
  readonly signal: AbortSignal;
}

/** Whether the node has a session, and runs a version that supports moves. */
export function acceptsMoves(port: Pick<MovePort, "queryClientOf">, node: NodeId): boolean {
  return port.queryClientOf(node)?.supports(channelTopic(moveOperationChannel)) === true;
}

/** Runs an operation on a node, and returns the unvalidated response. Throws UNAVAILABLE if a connection failed. */
export async function runOperation(
  port: MovePort,
  nodeId: NodeId,
  operation: MoveOperation,
  signal: AbortSignal,
): Promise<unknown> {
  let stream: Duplex | undefined;
  try {
    stream = await port.openChannel(nodeId, { kind: moveOperationChannel, body: null }, signal);
    stream.write(`${JSON.stringify(operation)}\n`);
    let response = Buffer.alloc(0);
    for await (const chunk of stream) {
      response = Buffer.concat([response, chunk]);
      if (response.length > limits.workerMessageBytesMax) throw new Error("the response is too large");
    }
    return parseReplyJson(response);
  } catch (error) {
    signal.throwIfAborted();
    const node = port.view().node(nodeId);
    const reason = `node ${node === undefined ? nodeId : getHostname(node)}: ${getErrorMessage(error)}`;
    throw new SkeinError(isInterruption(error) ? "UNAVAILABLE" : "PRECONDITION", { reason }, error);
  } finally {
    stream?.destroy();
  }
}

export function isInterruption(error: unknown): boolean {
  return error instanceof SkeinError && (error.code === "UNAVAILABLE" || error.code === "NO_LEADER");
}
