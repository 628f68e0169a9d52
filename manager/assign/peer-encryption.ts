import { networksOfMachine } from "../../model/description.ts";
import type { PeerEncryption } from "../../model/encryption.ts";
import { isIpv4 } from "../../model/ip-address.ts";
import type { Node } from "../../model/node.ts";
import { contains, parseAddress, parseSubnet } from "../../overlay-net/ipv4.ts";

/** What other nodes need to reach this one by WireGuard; undefined while it has no key. */
export function peerEncryption(node: Node): PeerEncryption | undefined {
  const { publicKey, generation = 0 } = node.description?.encryption ?? {};
  if (publicKey === undefined) return undefined;
  const { state, address } = node.status;
  return { publicKey, ...(state === "ready" && { generation }), ...(isTranslated(node) && { translatedTo: address }) };
}

/** Whether the node's session comes from an address that is on none of the machine's own networks. */
function isTranslated(node: Node): boolean {
  const { address } = node.status;
  if (!isIpv4(address) || address === node.dataPathAddress) return false;
  const own = ["127.0.0.0/8", ...networksOfMachine(node).filter((network) => !network.includes(":"))];
  return !own.some((network) => contains(parseSubnet(network), parseAddress(address)));
}
