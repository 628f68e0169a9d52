import { encodeMessage, parseAttributes, toDataView } from "./wire.ts";

const getGeneration = 0xa10;
const idAttribute = 1;

/**
 * Builds the request for the ruleset generation, which the kernel increments on each nft or iptables-nft transaction.
 */
export function buildGenerationRequest(sequence: number): Uint8Array {
  return encodeMessage({ type: getGeneration, flags: 1, sequence }, new Uint8Array(4), []);
}

export function parseGeneration(body: Uint8Array): number {
  const id = parseAttributes(body, 4).get(idAttribute);
  return id?.length === 4 ? toDataView(id).getUint32(0) : 0;
}
