import { isMeshEncrypted } from "../model/encryption.ts";
import type { Desired } from "./desired.ts";
import { formatAddress, parseSubnet } from "./ipv4.ts";
import { linkNames, meshMac, replyMac } from "./link-name.ts";
import type { KernelChange, MarkRule } from "./netlink/change.ts";
import type { Link, RouteRow, RuleRow } from "./netlink/observed.ts";
import type { Peer, PeerLinks } from "./peer-table.ts";
import { replyRule } from "./reply-mark.ts";
import { isSlice, sliceGateway, sliceSubnet } from "./slice.ts";
import { meshVni } from "./vni.ts";
import { isVxlan, resized, type Vxlan } from "./vxlan.ts";
import { vxlanEnd } from "./wireguard.ts";

export const meshLinks: PeerLinks = { vxlan: linkNames.mesh };

export interface ObservedMesh {
  readonly link: Link | undefined;
  /** The routes through mesh0 in the main table. */
  readonly routes: readonly RouteRow[];
  /** All blackhole routes. */
  readonly blackholes: readonly RouteRow[];
  /** Whether the routing rule that leads marked replies to their own table exists. */
  readonly hasRule: boolean;
  /** Whether that table has its default route. */
  readonly hasWayBack: boolean;
}

const mainTable = 254;

/** What the kernel's lists of the host's namespace say about the mesh. */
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
    hasRule: rules.some(({ priority, mask }) => priority === replyRule.priority && mask === replyRule.mask),
    hasWayBack: through.some(({ table, to }) => table === replyRule.table && to === "default"),
  };
}

/**
 * The changes in the host's namespace that create what is missing: mesh0, its address, the routes to the other nodes' slices, and the return
 * path of replies.
 */
export function meshSetup({ self, peers }: Desired, mtu: number, observed: ObservedMesh): readonly KernelChange[] {
  const link = linkNames.mesh;
  const wanted: Vxlan = { vni: meshVni, mtu, local: vxlanEnd(self, isMeshEncrypted(self)), port: self.dataPathPort };
  const isRight = isVxlan(observed.link, wanted) && observed.link?.mac === meshMac(self.slice);
  const routes = isRight ? observed.routes : [];
  const slices = peers.map((peer) => ({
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
    // Before the other routes, which need the link to be up. If somebody takes the link down, this route is lost together with the others.
    ...(isRight && observed.hasWayBack ? [] : wayBack(self)),
    ...stale.map(({ to }) => ({ do: "deleteBlackhole", to }) as const),
    // Packets to unused addresses of this node's slice must not leave by the default route.
    ...(observed.blackholes.some(({ to }) => to === own) ? [] : [{ do: "addBlackhole", to: own } as const]),
    ...gone.map(({ to }) => ({ do: "deleteRoute", to, link }) as const),
    ...slices
      .filter(({ to, via }) => known.get(to) !== via)
      .map(({ to, via }) => ({ do: "replaceRoute", to, via, link }) as const),
    ...(observed.hasRule ? [] : [{ do: "addRule", ...replyRule } as const]),
  ];
}

/** The other nodes as neighbours on mesh0, and the placeholder for "the node that this connection came from". */
export function meshPeers({ self, peers }: Desired): readonly Peer[] {
  const nodes = peers.map((peer) => ({
    address: sliceGateway(self.meshPool, peer.slice),
    mac: meshMac(peer.slice),
    tunnel: vxlanEnd(peer, isMeshEncrypted(self)),
  }));
  return [{ address: replyHop(self.meshPool), mac: replyMac }, ...nodes];
}

/** The changes that remove the mesh, including what the removal of mesh0 leaves. */
export function meshRemoval(observed: ObservedMesh, meshPool: string | undefined): readonly KernelChange[] {
  const blackholes = observed.blackholes.filter(({ to }) => meshPool !== undefined && isSlice(to, meshPool));
  return [
    ...(observed.hasRule ? [{ do: "deleteRule", ...(replyRule satisfies MarkRule) } as const] : []),
    ...blackholes.map(({ to }) => ({ do: "deleteBlackhole", to }) as const),
    ...(observed.link === undefined ? [] : [{ do: "deleteLink", link: linkNames.mesh } as const]),
  ];
}

function wayBack(self: Desired["self"]): readonly KernelChange[] {
  const link = linkNames.mesh;
  const via = replyHop(self.meshPool);
  return [
    { do: "up", link },
    { do: "replaceNeighbour", link, address: via, mac: replyMac },
    { do: "replaceRoute", to: "default", via, link, table: replyRule.table },
  ];
}

function replyHop(meshPool: string): string {
  return formatAddress(parseSubnet(meshPool).base); // No node has slice 0, so its first address is free.
}
