import type { PeerEncryption } from "../../model/network/encryption.ts";
import type { Node } from "../../model/node/node.ts";
import { connectsThroughNat } from "../../model/node/reachability.ts";

/** What other nodes need to reach this one by WireGuard; undefined while it has no key. */
export function peerEncryption(node: Node): PeerEncryption | undefined {
  const { publicKey, generation = 0 } = node.description?.encryption ?? {};
  if (publicKey === undefined) return undefined;
  const { state, address } = node.status;
  return {
    publicKey,
    ...(state === "ready" && { generation }),
    ...(connectsThroughNat(node) && { translatedTo: address }),
  };
}
