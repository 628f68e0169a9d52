import type { ChannelAuthorizer } from "../../../model/node/channel.ts";
import type { DataRequest } from "../../../model/volume/move-protocol.ts";
import { findMove, isMoveActive } from "../../../model/volume/switch.ts";

/**
 * Authorizes the data transfer of a volume move. Only the source of an active move may send data, only to that move's
 * destination, and only for that move's volumes.
 */
export const authorizeMoveData: ChannelAuthorizer = (view, { from, to, body }) => {
  const request: Partial<Record<keyof DataRequest, unknown>> = typeof body === "object" && body !== null ? body : {};
  const move = typeof request.serviceId === "string" ? findMove(view, request.serviceId) : undefined;
  if (!isMoveActive(move) || move.id !== request.moveId) return false;
  return move.from === from && move.to === to && move.volumes.some((name) => name === request.name);
};
