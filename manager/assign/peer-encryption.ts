import type { PeerEncryption } from "../../model/network/encryption.ts";
import type { Node } from "../../model/node/node.ts";
import { connectsThroughNat } from "../../model/node/reachability.ts";

/** Returns the WireGuard settings that peers need to reach the node, or undefined if the node has no key yet. */
export function getPeerEncryption(node: Node): PeerEncryption | undefined {
  const { publicKey, generation = 0 } = node.description?.encryption ?? {};
  if (publicKey === undefined) return undefined;
  const { state, address } = node.status;
  return {
    publicKey,
    ...(state === "ready" && { generation }),
    ...(connectsThroughNat(node) && { translatedTo: address }),
  };
}
