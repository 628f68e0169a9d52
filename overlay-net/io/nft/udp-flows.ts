import type { IpFamily } from "../../../base/ip/address.ts";
import type { UdpFlow } from "../../nft/udp-flow.ts";
import type { NetworkStack } from "../kernel/network-stack.ts";

/** Deletes stale UDP conntrack entries, so that the clients' next packets use the current NAT rules. */
export async function deleteFlows(
  stack: NetworkStack,
  isStale: (flow: UdpFlow) => boolean,
  family: IpFamily = 4,
): Promise<void> {
  for (const flow of await stack.udpFlows(family)) if (isStale(flow)) await stack.deleteFlow(flow);
}
