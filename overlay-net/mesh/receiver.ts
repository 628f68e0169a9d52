import { getFamily } from "../../base/ip/address.ts";
import { isMeshEncrypted } from "../../model/network/encryption.ts";
import { meshVni } from "../ipam/vni.ts";
import { getMeshMac, linkNames } from "../links/names.ts";
import type { Peer } from "../links/peer-table.ts";
import type { Vxlan } from "../links/vxlan.ts";
import { replaceTable } from "../nft/builders.ts";
import { type Script, script } from "../nft/script.ts";
import { getTunnelAddress, getVxlanSource, type VxlanSender } from "../wireguard/tunnel.ts";

/*
 * Nodes do not switch their routing mesh at the same moment, and a VXLAN has only one socket. A second VXLAN therefore
 * receives the frames of the nodes that use the other transport. All rules and routes expect those frames on mesh0, so
 * the second VXLAN sends them out through mesh0, whose forwarding entry for this node loops them back in.
 */

export const receiverTable = script`netdev skein-mesh`;

/** Returns undefined if all nodes use the transport of this node's mesh0. */
export function getMeshReceiver(self: VxlanSender, mtu: number): Vxlan | undefined {
  const isEncrypted = isMeshEncrypted(self);
  if (self.encryption?.phase !== (isEncrypted ? "switching" : "probing")) return undefined;
  return { vni: meshVni, mtu, local: getVxlanSource(self, !isEncrypted), port: self.dataPathPort };
}

export function buildReceiverRules(): Script {
  const hook = script`type filter hook ingress device "${linkNames.meshReceiver}" priority 0;`;
  return replaceTable(receiverTable, [script`chain arriving { ${hook} fwd to "${linkNames.mesh}"; }`]);
}

export function getLoopbackPeer(self: VxlanSender): Peer {
  const loopback = getFamily(self.dataPathAddress) === 6 ? "::1" : "127.0.0.1";
  return { mac: getMeshMac(self.slice), tunnel: isMeshEncrypted(self) ? getTunnelAddress(self.slice) : loopback };
}
