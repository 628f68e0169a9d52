import { isEncryptionChanging } from "../../model/network/encryption.ts";
import { deriveMac } from "../../model/shared/ipv4.ts";
import type { DesiredDataPlane, DesiredNetwork, RemoteEndpoint } from "../desired-state.ts";
import type { KernelChange } from "../netlink/change.ts";
import type { Link } from "../netlink/observed.ts";
import { getVxlanEndpoint, getVxlanSource, type VxlanSender } from "../wireguard/tunnel.ts";
import { getBridgeMac, getReturnMac, linkNames } from "./names.ts";
import type { Peer, PeerLinks } from "./peer-table.ts";
import { matchesVxlanSettings, planMtuChange, type Vxlan } from "./vxlan.ts";

export const overlayLinks: PeerLinks = { vxlan: linkNames.vxlan, bridge: linkNames.bridge };

/** The changes that create an overlay's bridge and VXLANs, in the order in which they are applied. */
export interface OverlaySetup {
  /** Changes to apply in the overlay's namespace. */
  readonly before: readonly KernelChange[];
  /**
   * Changes to apply in the host's namespace. The VXLAN must be created there, because the overlay's namespace cannot
   * reach the underlay network. When the interface is moved later, its UDP socket stays in the namespace where it was
   * created.
   */
  readonly host: readonly KernelChange[];
  /** Like `host`, for the encrypted VXLAN and the WireGuard namespace. */
  readonly tunnel: readonly KernelChange[];
  /** Changes to apply in the overlay's namespace. */
  readonly after: readonly KernelChange[];
  /** The names of the resulting VXLANs. */
  readonly vxlans: Readonly<Partial<Record<Transport, string>>>;
}

/** The namespace of a VXLAN's UDP socket. */
type Transport = "host" | "tunnel";

/**
 * Returns the changes that repair an overlay's namespace, given its current links. All lists are empty if nothing is
 * wrong. While encryption is turned on or off, the bridge has a VXLAN for each transport. Both receive, and the
 * forwarding entries select the VXLAN that sends, so no frame is lost.
 */
export function planOverlaySetup(
  network: Pick<DesiredNetwork, "vni" | "mtu" | "isEncrypted" | "followsCluster">,
  self: VxlanSender,
  { namespace, links }: { readonly namespace: string; readonly links: readonly Link[] },
): OverlaySetup {
  const { bridge, vxlan, secondVxlan } = linkNames;
  const names: readonly string[] = [vxlan, secondVxlan];
  const existing = links.filter(({ name }) => names.includes(name));
  const wanted = listTransports(network, self).map((transport) => {
    const local = getVxlanSource(self, transport === "tunnel");
    const settings: Vxlan = { vni: network.vni, mtu: network.mtu, local, port: self.dataPathPort };
    return { transport, settings, current: existing.find((link) => matchesVxlanSettings(link, settings)) };
  });
  const isKept = (name: string): boolean => wanted.some(({ current }) => current?.name === name);
  const freeNames = names.filter((name) => !isKept(name));
  const planned = wanted.map((each) => ({ ...each, link: each.current?.name ?? freeNames.shift() ?? vxlan }));
  const planCreation = (where: Transport): readonly KernelChange[] =>
    planned
      .filter(({ transport, current }) => transport === where && current === undefined)
      .map(({ link, settings }) => ({ do: "addVxlan", link, namespace, ...settings }));
  const currentBridge = links.find((link) => link.name === bridge);
  const mac = getBridgeMac(network.vni, self.slice);
  const newBridge: readonly KernelChange[] = [
    { do: "up", link: "lo" },
    { do: "addBridge", link: bridge, mac, mtu: network.mtu },
    { do: "up", link: bridge },
  ];
  return {
    before: [
      ...(currentBridge === undefined ? newBridge : planMtuChange(currentBridge, network.mtu)),
      ...existing.filter(({ name }) => !isKept(name)).map(({ name }) => ({ do: "deleteLink", link: name }) as const),
    ],
    host: planCreation("host"),
    tunnel: planCreation("tunnel"),
    after: planned.flatMap(({ link, current }): readonly KernelChange[] =>
      current === undefined
        ? [
            { do: "up", link, master: bridge },
            { do: "suppressPort", link },
          ]
        : planMtuChange(current, network.mtu),
    ),
    vxlans: Object.fromEntries(planned.map(({ transport, link }) => [transport, link])),
  };
}

function listTransports(
  { isEncrypted, followsCluster }: Pick<DesiredNetwork, "isEncrypted" | "followsCluster">,
  self: VxlanSender,
): readonly Transport[] {
  if ((isEncrypted === true && followsCluster !== true) || self.encryption?.phase === "on") return ["tunnel"];
  return isEncryptionChanging(self) ? ["host", "tunnel"] : ["host"];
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
