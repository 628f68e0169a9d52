import type { Server } from "node:net";
import { getHost } from "../model/network/host-port.ts";
import { limitSegments } from "../overlay-net/io/kernel/foreign.ts";
import { pathMtuMin } from "../overlay-net/path-mtu.ts";
import { isLoopback } from "./hosts.ts";
import { descriptorOf } from "./local-callers.ts";

/** Of IPv6 and TCP. */
const headerBytes = 60;

/**
 * Makes connections to a manager use packets that every path carries, in both directions. Nodes must be able to join, and to report a narrow
 * path, before anybody has measured it.
 */
export function clampControlSegments(server: Server, advertiseAddress: string): void {
  const descriptor = descriptorOf(server);
  if (descriptor !== undefined && !isLoopback(getHost(advertiseAddress)))
    limitSegments(descriptor, pathMtuMin - headerBytes);
}
