import type { Server } from "node:net";
import { getHost } from "../../model/network/host-port.ts";
import { setMaxSegmentSize } from "../../overlay-net/io/kernel/ffi.ts";
import { pathMtuMin } from "../../overlay-net/mtu/discovery.ts";
import { isLoopback } from "../api/hosts.ts";
import { descriptorOf } from "../api/local-authenticator.ts";

/** The size of the IPv6 and TCP headers. */
const headerBytes = 60;

/**
 * Clamps the TCP segment size of manager connections in both directions to the minimum path MTU. Nodes must be able to
 * join and report a low MTU before the path has been measured.
 */
export function clampControlSegments(server: Server, advertiseAddress: string): void {
  const descriptor = descriptorOf(server);
  if (descriptor !== undefined && !isLoopback(getHost(advertiseAddress)))
    setMaxSegmentSize(descriptor, pathMtuMin - headerBytes);
}
