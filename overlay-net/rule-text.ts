import { familyOf } from "../base/ip/address.ts";
import { parseAddress } from "../base/ip/ipv4.ts";
import { parseAddress6 } from "../base/ip/ipv6.ts";
import { anyAddress, familyWords } from "./family-words.ts";
import { joined, type Script, script, word } from "./script.ts";
import { assignShares } from "./share.ts";

/* Building blocks of all nft scripts. */

/** A script that creates or replaces a table in one transaction. */
export function replaceTable(table: Script, body: readonly Script[]): Script {
  return joined([...deleteTable(table), ...defineTable(table, body)], "\n");
}

/** A table definition. nft adds the contents to a table that already exists. */
export function defineTable(table: Script, body: readonly Script[]): readonly Script[] {
  return [script`table ${table} {`, ...body.map((line) => script`  ${line}`), script`}`];
}

/** Deletes a table. The first line creates it if it does not exist, because nft cannot delete a missing table. */
export function deleteTable(table: Script): readonly Script[] {
  return [script`table ${table}`, script`delete table ${table}`];
}

/** Builds the `elements` clause of a set or map. Returns an empty script for an empty list, which nft would reject. */
export function elements(list: readonly Script[]): Script {
  return list.length === 0 ? script`` : script`elements = { ${joined(list, ", ")} };`;
}

export interface Backend {
  readonly address: string;
  /** If absent, the destination port is unchanged. */
  readonly port?: number;
}

/**
 * Builds a DNAT statement that balances across a non-empty list of backends. The backend is chosen at random per
 * connection or, if `isSticky`, by the client's address.
 */
export function balance(backends: readonly Backend[], isSticky = false): Script {
  const [first, second] = backends;
  if (first !== undefined && second === undefined) return script`dnat to ${soleTarget(first)}`;
  const targets = backends.map(targetOf);
  const { ip } = familyWords[familyOf(first?.address ?? "")];
  // nftables 0.9.8 does not infer that a map's values are an address and a port.
  const dnat = first?.port === undefined ? script`dnat` : script`dnat ${ip} addr . port`;
  if (!isSticky)
    return script`${dnat} to numgen random mod ${word.number(targets.length)} map { ${numbered(targets)} }`;
  const shares = stickyShares(backends).map(targetOf);
  // Uses a fixed seed. Otherwise clients would map to different backends on each node and after each rule change.
  return script`${dnat} to jhash ${ip} saddr mod ${word.number(shares.length)} seed 0x1 map { ${numbered(shares)} }`;
}

/** Returns the backend for each hash bucket of client addresses. */
export function stickyShares(backends: readonly Backend[]): readonly Backend[] {
  return assignShares(backends.map(numberOf)).flatMap((index) => backends[index] ?? []);
}

function targetOf({ address, port }: Backend): Script {
  return port === undefined ? anyAddress(address) : script`${anyAddress(address)} . ${word.port(port)}`;
}

function soleTarget({ address, port }: Backend): Script {
  if (port === undefined) return anyAddress(address);
  const host = familyOf(address) === 4 ? word.address(address) : script`[${word.address6(address)}]`;
  return script`${host}:${word.port(port)}`;
}

/** Returns the low 32 bits of the address, which are unique within a network in both families. */
function numberOf({ address }: Backend): number {
  return familyOf(address) === 4 ? parseAddress(address) : Number(parseAddress6(address) & 0xffffffffn);
}

function numbered(targets: readonly Script[]): Script {
  return joined(
    targets.map((target, index) => script`${word.number(index)} : ${target}`),
    ", ",
  );
}
