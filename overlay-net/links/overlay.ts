import { deriveMac } from "../../base/ip/ipv4.ts";
import type { DesiredDataPlane, DesiredNetwork, RemoteEndpoint } from "../desired-state.ts";
import type { KernelChange } from "../netlink/change.ts";
import type { Link } from "../netlink/observed.ts";
import { getVxlanEndpoint, getVxlanSource, type VxlanSender } from "../wireguard/tunnel.ts";
import { getBridgeMac, getReturnMac, linkNames } from "./names.ts";
import type { Peer, PeerLinks } from "./peer-table.ts";
import { matchesVxlanSettings, planMtuChange, type Vxlan } from "./vxlan.ts";

export const overlayLinks: PeerLinks = { vxlan: linkNames.vxlan, bridge: linkNames.bridge };

/** The changes that create an overlay's bridge and VXLAN, in the order in which they are applied. */
export interface OverlaySetup {
  /** Changes to apply in the overlay's namespace. */
  readonly before: readonly KernelChange[];
  /**
   * Changes to apply in the host's namespace, or in the WireGuard namespace for an encrypted network. The VXLAN must be
   * created there, because the overlay's namespace cannot reach the underlay network. When the interface is moved
   * later, its UDP socket stays in the namespace where it was created.
   */
  readonly host: readonly KernelChange[];
  /** Changes to apply in the overlay's namespace. */
  readonly after: readonly KernelChange[];
}

/**
 * Returns the changes that repair an overlay's namespace, given its current links. All lists are empty if nothing is
 * wrong.
 */
export function planOverlaySetup(
  network: Pick<DesiredNetwork, "vni" | "mtu" | "isEncrypted">,
  self: VxlanSender,
  { namespace, links }: { readonly namespace: string; readonly links: readonly Link[] },
): OverlaySetup {
  const { bridge, vxlan } = linkNames;
  const settings: Vxlan = {
    vni: network.vni,
    mtu: network.mtu,
    local: getVxlanSource(self, network.isEncrypted),
    port: self.dataPathPort,
  };
  const current = links.find((link) => link.name === vxlan);
  const currentBridge = links.find((link) => link.name === bridge);
  const isConfigured = matchesVxlanSettings(current, settings);
  const mac = getBridgeMac(network.vni, self.slice);
  const newBridge: readonly KernelChange[] = [
    { do: "up", link: "lo" },
    { do: "addBridge", link: bridge, mac, mtu: network.mtu },
    { do: "up", link: bridge },
  ];
  return {
    before: [
      ...(currentBridge === undefined ? newBridge : planMtuChange(currentBridge, network.mtu)),
      ...(current === undefined || isConfigured ? [] : [{ do: "deleteLink", link: vxlan } as const]),
    ],
    host: isConfigured ? [] : [{ do: "addVxlan", link: vxlan, namespace, ...settings }],
    after: isConfigured
      ? planMtuChange(current, network.mtu)
      : [
          { do: "up", link: vxlan, master: bridge },
          { do: "suppressPort", link: vxlan },
        ],
  };
}

/** Converts the tasks on other nodes to peers of the overlay's VXLAN. */
export function getOverlayPeers(remotes: readonly RemoteEndpoint[]): readonly Peer[] {
  return remotes.flatMap(({ address, ipv6Address, dataPathAddress }) => {
    const peer = { address, mac: deriveMac(address), tunnel: dataPathAddress };
    return ipv6Address === undefined ? peer : [peer, { ...peer, address: ipv6Address }];
  });
}

/** Returns a peer for the return MAC of every other node, because any node may start a task on the network later. */
export function getReturnPeers({ isEncrypted }: DesiredNetwork, nodes: DesiredDataPlane["peers"]): readonly Peer[] {
  return nodes.map((node) => ({ mac: getReturnMac(node.slice), tunnel: getVxlanEndpoint(node, isEncrypted) }));
}
