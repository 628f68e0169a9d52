import { connect, type Socket } from "node:net";
import type { TLSSocket } from "node:tls";
import { splitHostPort } from "../../../model/network/host-port.ts";
import { type AccessOptions, checkCaller } from "../../authz/node-rpc.ts";
import { toAuthenticatedCall } from "./channel-connection.ts";

/** The time for the leader's first response, and for the last bytes after one side has closed. */
const idleTimeoutMs = 10_000;
const keepAliveMs = 30_000;

/**
 * The follower's end of a relayed connection (see proto/leader-relay.ts). Only nodes of this swarm are relayed, and only
 * to the current leader. Any other connection is closed.
 */
export function relayToLeader(socket: TLSSocket, access: AccessOptions, leaderAddress: string | undefined): void {
  const denial = checkCaller(access, "node", toAuthenticatedCall(socket), { allowsLocked: true });
  if (denial !== undefined || leaderAddress === undefined) {
    socket.destroy();
    return;
  }
  const { host, port = 0 } = splitHostPort(leaderAddress);
  const leader = connect({ host, port, timeout: idleTimeoutMs });
  leader.once("data", () => leader.setTimeout(0));
  forward(socket, leader);
  forward(leader, socket);
}

function forward(from: Socket, to: Socket): void {
  from.setNoDelay(true).setKeepAlive(true, keepAliveMs).pipe(to);
  for (const event of ["error", "timeout"]) from.on(event, () => from.destroy());
  from.once("close", () => {
    // Keep reading, because closing a socket with unread data would reset it and discard the bytes that are in flight.
    if (!to.destroyed) to.unpipe(from).end().resume().setTimeout(idleTimeoutMs);
  });
}
