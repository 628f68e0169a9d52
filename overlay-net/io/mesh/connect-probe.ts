import { connect } from "node:net";
import type { PeerItem, SelfItem } from "../../../model/task/assignment.ts";
import { getNodeGateway } from "../../ipam/node-index.ts";
import { getProbeAddress } from "../../mesh/liveness.ts";

const timeoutMs = 500;
/** Any port works, because the peer rejects every connection to the probe address. */
const port = 9;

/** Resolves to whether the peer responds on the mesh. Unlike a liveness probe, this probe uses the host's routes. */
export function probeByConnecting(
  { meshPool, slice }: Pick<SelfItem, "meshPool" | "slice">,
  peer: PeerItem,
): Promise<boolean> {
  // Bind to the node's mesh address, so that the probe fails if the mesh interface is missing. Otherwise the probe
  // could reach an unrelated host.
  const socket = connect({
    host: getProbeAddress(meshPool, peer.slice),
    port,
    localAddress: getNodeGateway(meshPool, slice),
  });
  // After an event loop stall, timers fire before pending I/O is handled. `setImmediate` delays the timeout, so that
  // the probe can still read a response that has already arrived.
  const timer = setTimeout(() => setImmediate(() => socket.destroy()), timeoutMs);
  return new Promise<boolean>((resolve) => {
    socket.on("connect", () => resolve(true));
    socket.on("error", ({ code }: NodeJS.ErrnoException) => resolve(code === "ECONNREFUSED" || code === "ECONNRESET"));
    socket.on("close", () => resolve(false));
  }).finally(() => {
    clearTimeout(timer);
    socket.destroy();
  });
}
