import { isIpAddress } from "../../../base/ip/address.ts";
import type { Assignments } from "../../../model/task/assignment.ts";
import { getNodeGateway } from "../../../overlay-net/ipam/node-index.ts";

/**
 * Returns the addresses at which the proxy probes the other witnesses. A provider's firewall may admit only the load
 * balancer to port 80, so the list includes each node's address in the routing mesh.
 */
export function listWitnessAddresses(assignments: Assignments): readonly string[] {
  const [self, settings] = [assignments.get("self"), assignments.get("proxySettings")];
  if (self?.kind !== "self" || settings?.kind !== "proxySettings") return [];
  return (settings.witnesses ?? [])
    .filter(({ nodeIndex }) => nodeIndex !== self.slice)
    .flatMap(({ nodeIndex, addresses }) => [
      getNodeGateway(self.meshPool, nodeIndex),
      ...addresses.filter(isIpAddress),
    ]);
}
