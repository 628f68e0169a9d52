import { getFamily } from "../../base/ip/address.ts";
import { contains6, parseAddress6, parseInterface6 } from "../../model/shared/ipv6.ts";
import type { PortItem } from "../../model/task/assignment.ts";
import type { DesiredDataPlane } from "../desired-state.ts";
import { isIpv6MeshAddress } from "../ipam/dual-stack.ts";

/**
 * A published port on one of this node's IPv6 addresses. skeind accepts clients on this port and proxies them to a task
 * over IPv4.
 */
export interface RelayedPort
  extends Pick<PortItem, "protocol" | "publishedPort" | "backends" | "secondaries" | "isSticky"> {
  readonly address: string;
}

/**
 * Returns the ports that need the relay. The kernel cannot forward IPv6 traffic to IPv4-only tasks, or forward traffic
 * that is sent to ::1. The relay hides the client's address and bypasses the FORWARD chain, so it is used only if IPv6
 * was explicitly configured for the service or the node.
 */
export function getRelayedPorts(
  { self, ports }: Pick<DesiredDataPlane, "self" | "ports">,
  listAddresses: () => readonly string[],
): readonly RelayedPort[] {
  const candidates = ports.filter(({ protocol, ipv6, on = [] }) => {
    const isIpv6Configured =
      ipv6 !== undefined || [self.dataPathAddress, ...on].some((address) => getFamily(address) === 6);
    return isIpv6Configured && protocol !== "sctp";
  });
  if (candidates.length === 0) return [];
  const addresses = [...new Set(listAddresses())].filter((address) => !isIpv6MeshAddress(address));
  return candidates.flatMap((port) => {
    if (port.backends.length === 0) return [];
    return addresses
      .filter((address) => port.ipv6 !== "direct" || address === "::1")
      .filter((address) => port.on?.some((block) => containsAddress(block, address)) ?? true)
      .map((address) => ({ ...port, address }));
  });
}

function containsAddress(block: string, address: string): boolean {
  if (getFamily(block) === 4) return false;
  return contains6(parseInterface6(block.includes("/") ? block : `${block}/128`), parseAddress6(address));
}
