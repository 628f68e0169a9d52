import { isMeshEncrypted } from "../../model/network/encryption.ts";
import type { DesiredDataPlane } from "../desired-state.ts";
import { getNodeGateway, getNodeSubnet, isNodeSubnet } from "../ipam/node-index.ts";
import { meshVni } from "../ipam/vni.ts";
import { getMeshMac, linkNames, zonedMeshInterfaceGroup } from "../links/names.ts";
import type { Peer, PeerLinks } from "../links/peer-table.ts";
import { matchesVxlanSettings, planMtuChange, type Vxlan } from "../links/vxlan.ts";
import type { KernelChange } from "../netlink/change.ts";
import type { Link, RouteEntry, RuleEntry } from "../netlink/observed.ts";
import { getVxlanEndpoint, getVxlanSource } from "../wireguard/tunnel.ts";
import { type ObservedReplyRouting, planReplyRouting, planReplyRulesRemoval } from "./reply-routes.ts";

export const meshLinks: PeerLinks = { vxlan: linkNames.mesh };

export interface ObservedMesh extends ObservedReplyRouting {
  readonly link: Link | undefined;
  /** The routes through mesh0 in the main table. */
  readonly routes: readonly RouteEntry[];
  /** All blackhole routes. */
  readonly blackholes: readonly RouteEntry[];
}

const mainTable = 254;

/** Extracts the mesh state from the host namespace's links, routes and rules. */
export function observeMesh(
  links: readonly Link[],
  routes: readonly RouteEntry[],
  rules: readonly RuleEntry[],
): ObservedMesh {
  const link = links.find(({ name }) => name === linkNames.mesh);
  const meshRoutes = link === undefined ? [] : routes.filter((route) => route.link === link.index);
  return {
    link,
    routes: meshRoutes.filter(({ table }) => table === mainTable),
    blackholes: routes.filter(({ isBlackhole }) => isBlackhole),
    rules,
    replyRoutes: meshRoutes.filter(({ table }) => table !== mainTable),
  };
}

/**
 * Returns the changes for the host's namespace that create any missing mesh state. That state consists of mesh0, its
 * address, the routes to other nodes' subnets, and reply routing.
 */
export function planMeshSetup(
  { self, peers }: DesiredDataPlane,
  mtu: number,
  observed: ObservedMesh,
): readonly KernelChange[] {
  const link = linkNames.mesh;
  const settings: Vxlan = {
    vni: meshVni,
    mtu,
    local: getVxlanSource(self, isMeshEncrypted(self)),
    port: self.dataPathPort,
  };
  const isConfigured = matchesVxlanSettings(observed.link, settings) && observed.link?.mac === getMeshMac(self.slice);
  const routes = isConfigured ? observed.routes : [];
  const replyRoutes = isConfigured ? observed.replyRoutes : [];
  const peerSubnets = peers.map((peer) => ({
    slice: peer.slice,
    to: getNodeSubnet(self.meshPool, peer.slice),
    via: getNodeGateway(self.meshPool, peer.slice),
  }));
  const gatewayByDestination = new Map(routes.map(({ to, via }) => [to, via]));
  const subnets = new Set(peerSubnets.map(({ to }) => to));
  const obsoleteRoutes = routes.filter(({ to }) => !subnets.has(to));
  const localSubnet = getNodeSubnet(self.meshPool, self.slice);
  const staleBlackholes = observed.blackholes.filter(({ to }) => isNodeSubnet(to, self.meshPool) && to !== localSubnet);
  const newLink: readonly KernelChange[] = [
    { do: "addVxlan", link, mac: getMeshMac(self.slice), group: zonedMeshInterfaceGroup, ...settings },
    { do: "addAddress", link, address: `${getNodeGateway(self.meshPool, self.slice)}/32` },
  ];
  return [
    ...(observed.link === undefined || isConfigured ? [] : [{ do: "deleteLink", link } as const]),
    ...(isConfigured ? planMtuChange(observed.link, mtu) : newLink),
    // The link must be up before routes are added.
    ...(isConfigured && observed.link?.isUp ? [] : [{ do: "up", link } as const]),
    ...staleBlackholes.map(({ to }) => ({ do: "deleteBlackhole", to }) as const),
    // Add a blackhole route, so that packets to unused addresses in this node's mesh subnet do not leave through the
    // default route.
    ...(observed.blackholes.some(({ to }) => to === localSubnet)
      ? []
      : [{ do: "addBlackhole", to: localSubnet } as const]),
    ...obsoleteRoutes.map(({ to }) => ({ do: "deleteRoute", to, link }) as const),
    ...peerSubnets
      .filter(({ to, via }) => gatewayByDestination.get(to) !== via)
      .map(({ to, via }) => ({ do: "replaceRoute", to, via, link }) as const),
    ...planReplyRouting(peerSubnets, { rules: observed.rules, replyRoutes }, 4),
  ];
}

/** Returns the other nodes as neighbours on mesh0. */
export function getMeshPeers({ self, peers }: DesiredDataPlane): readonly Peer[] {
  return peers.map((peer) => ({
    address: getNodeGateway(self.meshPool, peer.slice),
    mac: getMeshMac(peer.slice),
    tunnel: getVxlanEndpoint(peer, isMeshEncrypted(self)),
  }));
}

/** Returns the changes that remove the mesh, including the state that deleting mesh0 would leave behind. */
export function planMeshRemoval(observed: ObservedMesh, meshPool: string | undefined): readonly KernelChange[] {
  const blackholes = observed.blackholes.filter(({ to }) => meshPool !== undefined && isNodeSubnet(to, meshPool));
  return [
    ...planReplyRulesRemoval(observed.rules, 4),
    ...blackholes.map(({ to }) => ({ do: "deleteBlackhole", to }) as const),
    ...(observed.link === undefined ? [] : [{ do: "deleteLink", link: linkNames.mesh } as const]),
  ];
}
