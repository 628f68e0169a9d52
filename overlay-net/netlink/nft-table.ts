import { toDataView } from "../../base/bytes.ts";
import { decodeString, encodeMessage, parseAttributes } from "./wire.ts";

const listTablesMessageType = 0xa01;
const families: Readonly<Record<number, string>> = {
  1: "inet",
  2: "ip",
  3: "arp",
  5: "netdev",
  7: "bridge",
  10: "ip6",
};

/** Builds the request that lists all nftables tables. */
export function buildTablesRequest(sequence: number): Uint8Array {
  return encodeMessage({ type: listTablesMessageType, flags: 0x301, sequence }, new Uint8Array(4), []);
}

/** Returns a table's family and name, such as "ip skein". */
export function parseTableName(body: Uint8Array): string {
  return `${families[body[0] ?? 0] ?? "unknown"} ${decodeString(parseAttributes(body, 4).get(1))}`;
}

const getGenMessageType = 0xa10;
const idAttribute = 1;

/**
 * Builds the request for the ruleset's generation number. The kernel increments this number on each nft or iptables-nft
 * transaction.
 */
export function buildRulesetVersionRequest(sequence: number): Uint8Array {
  return encodeMessage({ type: getGenMessageType, flags: 1, sequence }, new Uint8Array(4), []);
}

export function parseRulesetVersion(body: Uint8Array): number {
  const id = parseAttributes(body, 4).get(idAttribute);
  return id?.length === 4 ? toDataView(id).getUint32(0) : 0;
}
