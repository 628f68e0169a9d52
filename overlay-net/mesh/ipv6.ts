import { getFamily } from "../../base/ip/address.ts";
import { minIpv6Mtu } from "../../model/network/addressing.ts";
import type { PortItem } from "../../model/task/assignment.ts";
import type { DesiredDataPlane } from "../desired-state.ts";
import { getNextHop6, isIpv6MeshAddress, meshSubnet6, toIpv6MeshAddress } from "../ipam/dual-stack.ts";
import { getNodeGateway, getNodeSubnet } from "../ipam/node-index.ts";
import { getMeshMac, linkNames } from "../links/names.ts";
import type { KernelChange } from "../netlink/change.ts";
import type { NeighbourEntry, RuleEntry } from "../netlink/observed.ts";
import type { ObservedMesh } from "./links.ts";
import { planReplyRouting, planReplyRulesRemoval } from "./reply-routes.ts";

/*
 * IPv6 on the routing mesh uses the same VXLAN, MAC addresses and packet marks as IPv4. Each IPv6 address is derived
 * from the corresponding IPv4 address.
 */

/** Whether this node has to route IPv6, either for its own tasks or for published ports. */
export function needsIpv6Routing({ networks, ports }: Pick<DesiredDataPlane, "networks" | "ports">): boolean {
  return ports.some(({ ipv6 }) => ipv6 === "direct") || [...networks.values()].some(({ ipv6 }) => ipv6?.isRouted);
}

/** Raises the mesh MTU to the IPv6 minimum if this node routes IPv6. */
export function raiseMeshMtuForIpv6(desired: Pick<DesiredDataPlane, "networks" | "ports">, mtu: number): number {
  return needsIpv6Routing(desired) ? Math.max(mtu, minIpv6Mtu) : mtu;
}

/** Returns the ports that the kernel forwards directly over IPv6, with their backends' IPv6 mesh addresses. */
export function getDirectIpv6Ports(ports: readonly PortItem[]): readonly PortItem[] {
  return ports.flatMap((port) => {
    if (port.ipv6 !== "direct") return [];
    const backends = port.backends.flatMap((backend) =>
      backend.hasIpv6 ? [{ ...backend, address: toIpv6MeshAddress(backend.address) }] : [],
    );
    return backends.length === 0 ? [] : [{ ...port, backends }];
  });
}

/** The node's own IPv6 address on the mesh. */
export function getNodeAddress6({ meshPool, slice }: Pick<DesiredDataPlane["self"], "meshPool" | "slice">): string {
  return toIpv6MeshAddress(getNodeGateway(meshPool, slice));
}

const link = linkNames.mesh;

export interface ObservedMesh6 extends ObservedMesh {
  readonly hasAddress: boolean;
  readonly neighbours: readonly NeighbourEntry[];
}

/**
 * Returns the changes for the host's namespace that create any missing IPv6 mesh state. The changes also remove the
 * routes to nodes that have left.
 */
export function planMeshSetup6({ self, peers }: DesiredDataPlane, observed: ObservedMesh6): readonly KernelChange[] {
  const macs = new Map(peers.map(({ slice }) => [getNextHop6(slice), getMeshMac(slice)]));
  const hops = new Map(
    peers.map(({ slice }) => [toIpv6MeshAddress(getNodeSubnet(self.meshPool, slice)), getNextHop6(slice)]),
  );
  const neighbours = new Set(
    observed.neighbours.flatMap(({ address = "", isPermanent, link: index }) =>
      isPermanent && index === observed.link?.index && getFamily(address) === 6 ? [address] : [],
    ),
  );
  const routes = new Set(
    observed.routes.flatMap(({ to, via }) => (via !== undefined && isIpv6MeshAddress(to) ? [to] : [])),
  );
  const changes: KernelChange[] = [];
  if (!observed.hasAddress) changes.push({ do: "addAddress", link, address: `${getNodeAddress6(self)}/128` });
  for (const to of routes) if (!hops.has(to)) changes.push({ do: "deleteRoute", to, link });
  for (const address of neighbours) if (!macs.has(address)) changes.push({ do: "deleteNeighbour", link, address });
  for (const [address, mac] of macs)
    if (!neighbours.has(address)) changes.push({ do: "replaceNeighbour", link, address, mac });
  for (const [to, via] of hops) if (!routes.has(to)) changes.push({ do: "replaceRoute", to, via, link });
  // Add a blackhole route, so that packets to unused mesh addresses do not leave through the default route.
  if (!observed.blackholes.some(({ to }) => to === meshSubnet6)) changes.push({ do: "addBlackhole", to: meshSubnet6 });
  const replyHops = peers.map(({ slice }) => ({ slice, via: getNextHop6(slice) }));
  return [...changes, ...planReplyRouting(replyHops, observed, 6)];
}

/** Removes the state that remains after IPv6 is disabled on mesh0. */
export function planMeshRemoval6(rules: readonly RuleEntry[]): readonly KernelChange[] {
  return [...planReplyRulesRemoval(rules, 6), { do: "deleteBlackhole", to: meshSubnet6 }];
}
