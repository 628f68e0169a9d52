import type { KernelChange } from "../netlink/change.ts";
import type { Link, NeighbourEntry } from "../netlink/observed.ts";

/** A remote address on a VXLAN, with its MAC address and the tunnel endpoint of its node. */
export interface Peer {
  /** Absent if the peer needs only forwarding entries. */
  readonly address?: string;
  readonly mac: string;
  /** Absent if the peer needs only a neighbour entry, because an nftables rule selects the destination node. */
  readonly tunnel?: string;
}

/** The contents of the three kernel tables that make peers reachable. */
export interface PeerTable {
  /** Address → MAC of the permanent neighbour entries. */
  readonly neighbours: ReadonlyMap<string, string>;
  /** MAC → tunnel endpoint address. */
  readonly tunnels: ReadonlyMap<string, string>;
  /** MACs that the bridge forwards to the VXLAN; empty if there is no bridge. */
  readonly bridged: ReadonlySet<string>;
}

export interface PeerLinks {
  readonly vxlan: string;
  /**
   * Set if the VXLAN is a bridge port. In that case, the neighbour entries belong to the bridge, and the bridge also
   * needs its own forwarding entries.
   */
  readonly bridge?: string;
}

/**
 * Returns the changes that make the observed tables match the desired peers. The changes never delete an entry that
 * does not exist.
 */
export function diffPeerTable(observed: PeerTable, peers: readonly Peer[], links: PeerLinks): readonly KernelChange[] {
  const next = buildPeerTable(peers, links);
  const link = links.vxlan;
  const neighbourLink = links.bridge ?? links.vxlan;
  const removedTunnels = [...observed.tunnels].filter(([mac]) => !next.tunnels.has(mac));
  const removedBridgeEntries = [...observed.bridged].filter((mac) => !next.bridged.has(mac));
  const removedNeighbours = [...observed.neighbours.keys()].filter((address) => !next.neighbours.has(address));
  const addedTunnels = [...next.tunnels].filter(([mac, tunnel]) => observed.tunnels.get(mac) !== tunnel);
  const addedBridgeEntries = [...next.bridged].filter((mac) => !observed.bridged.has(mac));
  const addedNeighbours = [...next.neighbours].filter(([address, mac]) => observed.neighbours.get(address) !== mac);
  return [
    ...removedNeighbours.map((address) => ({ do: "deleteNeighbour", link: neighbourLink, address }) as const),
    ...removedTunnels.map(([mac, to]) => ({ do: "deleteTunnel", link, mac, to }) as const),
    ...removedBridgeEntries.map((mac) => ({ do: "deleteForwarding", link, mac }) as const),
    ...addedNeighbours.map(
      ([address, mac]) => ({ do: "replaceNeighbour", link: neighbourLink, address, mac }) as const,
    ),
    ...addedTunnels.map(([mac, to]) => ({ do: "replaceTunnel", link, mac, to }) as const),
    ...addedBridgeEntries.map((mac) => ({ do: "replaceForwarding", link, mac }) as const),
  ];
}

/** Returns the table contents that make these peers, and no others, reachable. */
export function buildPeerTable(peers: readonly Peer[], links: PeerLinks): PeerTable {
  const tunnelEntries = peers.flatMap(({ mac, tunnel }) => (tunnel === undefined ? [] : [[mac, tunnel] as const]));
  return {
    neighbours: new Map(peers.flatMap(({ address, mac }) => (address === undefined ? [] : [[address, mac] as const]))),
    tunnels: new Map(tunnelEntries),
    bridged: new Set(links.bridge === undefined ? [] : tunnelEntries.map(([mac]) => mac)),
  };
}

/** The kernel's link, neighbour and forwarding tables for one network namespace. */
export interface ObservedPeers {
  readonly links: readonly Link[];
  readonly neighbours: readonly NeighbourEntry[];
  readonly forwarding: readonly NeighbourEntry[];
}

/** Extracts Skein's entries from the kernel's tables. */
export function observePeerTable(
  { links, neighbours, forwarding }: ObservedPeers,
  { vxlan, bridge }: PeerLinks,
): PeerTable {
  const indexOf = (name: string): number | undefined => links.find((link) => link.name === name)?.index;
  const [vxlanIndex, neighbourIndex] = [indexOf(vxlan), indexOf(bridge ?? vxlan)];
  const vxlanEntries = forwarding.filter(({ link }) => link === vxlanIndex);
  const tunnels = vxlanEntries.flatMap(({ mac, address }) => (address === undefined ? [] : [[mac, address] as const]));
  // Select only static entries, because these are the entries that Skein added. The bridge also has a permanent entry
  // of its own for the VXLAN's MAC address, which must be ignored.
  const bridgeEntries = vxlanEntries.filter(({ belongsToBridge, isStatic }) => belongsToBridge && isStatic);
  const permanentNeighbours = neighbours.filter(({ link, isPermanent }) => link === neighbourIndex && isPermanent);
  return {
    neighbours: new Map(
      permanentNeighbours.flatMap(({ address, mac }) => (address === undefined ? [] : [[address, mac] as const])),
    ),
    tunnels: new Map(tunnels),
    bridged: new Set(bridgeEntries.map(({ mac }) => mac)),
  };
}
