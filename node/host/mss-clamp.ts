import type { Server } from "node:net";
import { getHost } from "../../model/network/host-port.ts";
import { setMaxSegmentSize } from "../../overlay-net/io/kernel/ffi.ts";
import { minPathMtu } from "../../overlay-net/mtu/discovery.ts";
import { isLoopback } from "../api/hosts.ts";
import { getFileDescriptor } from "../api/local-authenticator.ts";

/** The size of the IPv6 and TCP headers. */
const headerBytes = 60;

/**
 * Limits the TCP segment size of manager connections in both directions, so that packets fit the minimum path MTU. A
 * node behind a low-MTU link can then join the swarm and report its MTU before the path has been measured.
 */
export function clampControlPlaneMss(server: Server, advertiseAddress: string): void {
  const descriptor = getFileDescriptor(server);
  if (descriptor !== undefined && !isLoopback(getHost(advertiseAddress)))
    setMaxSegmentSize(descriptor, minPathMtu - headerBytes);
}
