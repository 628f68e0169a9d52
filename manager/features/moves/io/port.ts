import { getChannelQuery } from "../../../../model/parse/node-queries.ts";
import type { NodeId } from "../../../../model/shared/id.ts";
import { type MoveOperation, moveOperationChannel } from "../../../../model/volume/move-protocol.ts";
import type { LeaderPort } from "../../../io/controller/controller.ts";
import { runOperation } from "../../../io/controller/node-operations.ts";

/** Whether the node has a session, and runs a version that supports moves. */
export function acceptsMoves(port: Pick<LeaderPort, "queryClientOf">, node: NodeId): boolean {
  return getChannelQuery(moveOperationChannel).isSupportedBy(port.queryClientOf(node));
}

export function runMoveOperation(
  port: LeaderPort,
  nodeId: NodeId,
  operation: MoveOperation,
  signal: AbortSignal,
): Promise<unknown> {
  return runOperation(port, nodeId, { channel: moveOperationChannel, operation }, signal);
}
