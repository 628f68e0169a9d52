import { type Script, script, token } from "../nft/script.ts";

/*
 * A connection that arrives over the mesh gets a mark that identifies its ingress node. The mark is used to route the
 * replies back through that node. The top three bits identify Skein's marks, and the next thirteen bits hold the node
 * index. Other software (kube-proxy, Tailscale, Cilium) uses different bits.
 */
const tag = 0x40000000;
/**
 * For the first 256 nodes, the top five bits of the mark's node index field are set to this value. Most clusters have
 * no more nodes than that, so their marks all start with 0x5c.
 */
const firstNodeBlockMarkBits = 0x1c;

const mask = 0xe0000000;

export const replyMarkMask = token.mark(mask);
export const replyMarkTag = token.mark(tag);
/** The bits of a packet's mark that Skein does not use. */
export const unusedMarkBitsMask = script`0x0000ffff`;

/** The tag that identifies a packet mark as Skein's, and the masks that select the tag and the node index. */
export const replyMarkBits = { tag, tagMask: mask, nodeMask: 0xffff0000 } as const;

/** Returns the mark for connections that entered through the node with this index. */
export function getNodeMark(nodeIndex: number): number {
  const block = (firstNodeBlockMarkBits + (nodeIndex >>> 8)) & 31;
  return tag + block * 0x1000000 + (nodeIndex & 255) * 0x10000;
}

/** Formats the result of `getNodeMark` for nft. */
export function formatReplyMark(nodeIndex: number): Script {
  return token.mark(getNodeMark(nodeIndex));
}
