import { type Script, script, word } from "./script.ts";

/*
 * A connection that came in over the mesh is marked with the node that the client connected to, and its replies are routed back through
 * that node by the mark. The upper three bits identify Skein's marks, the next thirteen contain the slice. Other programs (kube-proxy,
 * Tailscale, Cilium) use other bits.
 */
const tag = 0x40000000;
/** The value of the block bits for the first 256 slices, so that the marks of most clusters begin with 0x5c. */
const firstBlock = 0x1c;

const mask = 0xe0000000;

export const replyMarkMask = word.mark(mask);
export const replyMarkTag = word.mark(tag);
/** The bits of a packet's mark that Skein does not use. */
export const replyMarkRest = script`0x0000ffff`;

/** The bits that identify a reply mark, and the bits that identify its node. */
export const replyMarkBits = { tag, tagMask: mask, nodeMask: 0xffff0000 } as const;

/** The mark of connections whose client connected to the node with that slice. */
export function nodeMark(slice: number): number {
  const block = (firstBlock + (slice >>> 8)) & 31;
  return tag + block * 0x1000000 + (slice & 255) * 0x10000;
}

/** `nodeMark` as nft reads it. */
export function replyMark(slice: number): Script {
  return word.mark(nodeMark(slice));
}
