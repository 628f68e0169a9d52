import type { TLSSocket } from "node:tls";
import { SkeinError } from "../../../model/shared/error.ts";
import { times } from "../../../model/shared/limit.ts";
import { closeGracefully, encodeErrorFrame, frameTypes, readControlFrame } from "../../../proto/channel-frames.ts";
import {
  type AccessOptions,
  type AuthenticatedCall,
  checkCaller,
  requireWorkerIdentity,
} from "../../authz/node-rpc.ts";
import { parseChannelHeader } from "../dispatcher/channels.ts";
import type { Leader } from "../leader/leader.ts";

/**
 * Authenticates an incoming channel connection with the same rules as an RPC, and passes it to the leader's channel
 * relay. Never rejects, because errors are sent to the caller.
 */
export async function serveChannelConnection(
  socket: TLSSocket,
  access: AccessOptions,
  getLeader: () => Leader | undefined,
): Promise<void> {
  socket.setNoDelay(true);
  const call = toAuthenticatedCall(socket);
  try {
    const header = parseChannelHeader(
      await readControlFrame(socket, frameTypes.header, AbortSignal.timeout(times.requestMs)),
    );
    const rule = "asManager" in header && header.asManager ? "manager" : "node";
    const denial = checkCaller(access, rule, call, { allowsLocked: "accept" in header });
    if (denial !== undefined) throw denial;
    const leader = getLeader();
    // A new leader cannot authorize a channel until it has applied all earlier entries.
    if (leader?.loop.isCaughtUp !== true) throw new SkeinError("NO_LEADER", {});
    await leader.channels.handle(requireWorkerIdentity(call), header, socket);
  } catch (error) {
    closeGracefully(socket, encodeErrorFrame(error));
  }
}

export function toAuthenticatedCall(socket: TLSSocket): AuthenticatedCall {
  const authContext = socket.authorized ? { sslPeerCertificate: socket.getPeerCertificate() } : {};
  return { getAuthContext: () => authContext };
}
