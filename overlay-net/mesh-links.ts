import { isMeshEncrypted } from "../model/network/encryption.ts";
import type { Desired } from "./desired.ts";
import { linkNames, meshMac } from "./link-name.ts";
import type { KernelChange } from "./netlink/change.ts";
import type { Link, RouteRow, RuleRow } from "./netlink/observed.ts";
import type { Peer, PeerLinks } from "./peer-table.ts";
import { type ObservedReplyRouting, replyRoutingSetup, replyRulesRemoval } from "./reply-routes.ts";
import { isSlice, sliceGateway, sliceSubnet } from "./slice.ts";
import { meshVni } from "./vni.ts";
import { isVxlan, resized, type Vxlan } from "./vxlan.ts";
import { vxlanEnd, vxlanSource } from "./wireguard.ts";

export const meshLinks: PeerLinks = { vxlan: linkNames.mesh };

export interface ObservedMesh extends ObservedReplyRouting {
  readonly link: Link | undefined;
  /** The routes through mesh0 in the main table. */
  readonly routes: readonly RouteRow[];
  /** All blackhole routes. */
  readonly blackholes: readonly RouteRow[];
}

const mainTable = 254;

/** Extracts the mesh state from the host namespace's links, routes and rules. */
export function observedMesh(
  links: readonly Link[],
  routes: readonly RouteRow[],
  rules: readonly RuleRow[],
): ObservedMesh {
  const link = links.find(({ name }) => name === linkNames.mesh);
  const through = link === undefined ? [] : routes.filter((route) => route.link === link.index);
  return {
    link,
    routes: through.filter(({ table }) => table === mainTable),
    blackholes: routes.filter(({ isBlackhole }) => isBlackhole),
    rules,
    replyRoutes: through.filter(({ table }) => table !== mainTable),
  };
}

/**
 * Returns the host namespace changes that create any missing mesh state: mesh0, its address, the routes to other nodes'
 * subnets, and reply routing.
 */
export function meshSetup({ self, peers }: Desired, mtu: number, observed: ObservedMesh): readonly KernelChange[] {
  const link = linkNames.mesh;
  const wanted: Vxlan = { vni: meshVni, mtu, local: vxlanSource(self, isMeshEncrypted(self)), port: self.dataPathPort };
  const isRight = isVxlan(observed.link, wanted) && observed.link?.mac === meshMac(self.slice);
  const routes = isRight ? observed.routes : [];
  const replyRoutes = isRight ? observed.replyRoutes : [];
  const slices = peers.map((peer) => ({
    slice: peer.slice,
    to: sliceSubnet(self.meshPool, peer.slice),
    via: sliceGateway(self.meshPool, peer.slice),
  }));
  const known = new Map(routes.map(({ to, via }) => [to, via]));
  const subnets = new Set(slices.map(({ to }) => to));
  const gone = routes.filter(({ to }) => !subnets.has(to));
  const own = sliceSubnet(self.meshPool, self.slice);
  const stale = observed.blackholes.filter(({ to }) => isSlice(to, self.meshPool) && to !== own);
  const newLink: readonly KernelChange[] = [
    { do: "addVxlan", link, mac: meshMac(self.slice), ...wanted },
    { do: "addAddress", link, address: `${sliceGateway(self.meshPool, self.slice)}/32` },
  ];
  return [
    ...(observed.link === undefined || isRight ? [] : [{ do: "deleteLink", link } as const]),
    ...(isRight ? resized(observed.link, mtu) : newLink),
    // The link must be up before routes are added.
    ...(isRight && observed.link?.isUp ? [] : [{ do: "up", link } as const]),
    ...stale.map(({ to }) => ({ do: "deleteBlackhole", to }) as const),
    // Packets to unused addresses in this node's mesh subnet must not leave through the default route.
    ...(observed.blackholes.some(({ to }) => to === own) ? [] : [{ do: "addBlackhole", to: own } as const]),
    ...gone.map(({ to }) => ({ do: "deleteRoute", to, link }) as const),
    ...slices
      .filter(({ to, via }) => known.get(to) !== via)
      .map(({ to, via }) => ({ do: "replaceRoute", to, via, link }) as const),
    ...replyRoutingSetup(slices, { rules: observed.rules, replyRoutes }, 4),
  ];
}

/** The other nodes as neighbours on mesh0. */
export function meshPeers({ self, peers }: Desired): readonly Peer[] {
  return peers.map((peer) => ({
    address: sliceGateway(self.meshPool, peer.slice),
    mac: meshMac(peer.slice),
    tunnel: vxlanEnd(peer, isMeshEncrypted(self)),
  }));
}

/** Returns the changes that remove the mesh, including state that outlives mesh0. */
export function meshRemoval(observed: ObservedMesh, meshPool: string | undefined): readonly KernelChange[] {
  const blackholes = observed.blackholes.filter(({ to }) => meshPool !== undefined && isSlice(to, meshPool));
  return [
    ...replyRulesRemoval(observed.rules, 4),
    ...blackholes.map(({ to }) => ({ do: "deleteBlackhole", to }) as const),
    ...(observed.link === undefined ? [] : [{ do: "deleteLink", link: linkNames.mesh } as const]),
  ];
}
