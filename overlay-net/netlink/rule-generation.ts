import { attributesIn, messageOf, viewOf } from "./wire.ts";

const getGeneration = 0xa10;
const idAttribute = 1;

/**
 * Builds the request for the ruleset generation, which the kernel increments on each nft or iptables-nft transaction.
 */
export function generationRequest(sequence: number): Uint8Array {
  return messageOf({ type: getGeneration, flags: 1, sequence }, new Uint8Array(4), []);
}

export function generationOf(body: Uint8Array): number {
  const id = attributesIn(body, 4).get(idAttribute);
  return id?.length === 4 ? viewOf(id).getUint32(0) : 0;
}
