import { getFamily } from "../../base/ip/address.ts";
import { parseAddress } from "../../model/shared/ipv4.ts";
import { parseAddress6 } from "../../model/shared/ipv6.ts";
import { assignBuckets } from "./rendezvous-hash.ts";
import { familyKeywords, joinScripts, type Script, script, toAddressToken, token } from "./script.ts";

/* Building blocks of all nft scripts. */

/** A script that creates or replaces a table in one transaction. */
export function replaceTable(table: Script, body: readonly Script[]): Script {
  return joinScripts([...deleteTable(table), ...defineTable(table, body)], "\n");
}

/** A table definition. nft adds the contents to a table that already exists. */
export function defineTable(table: Script, body: readonly Script[]): readonly Script[] {
  return [script`table ${table} {`, ...body.map((line) => script`  ${line}`), script`}`];
}

/**
 * Deletes a table. The first line creates the table if it does not exist, because nft cannot delete a missing table.
 */
export function deleteTable(table: Script): readonly Script[] {
  return [script`table ${table}`, script`delete table ${table}`];
}

/**
 * Builds the `elements` clause of a set or map. Returns an empty script for an empty list, because nft rejects an empty
 * clause.
 */
export function formatElements(list: readonly Script[]): Script {
  return list.length === 0 ? script`` : script`elements = { ${joinScripts(list, ", ")} };`;
}

export interface Backend {
  readonly address: string;
  /** If absent, the destination port is unchanged. */
  readonly port?: number;
}

/**
 * Builds a chain's DNAT rules, each of which starts with `match`. The last rule is a fallback to the first backend. It
 * applies if an update deletes the first rule's map while the packet is being processed.
 */
export function buildDnatRules(backends: readonly Backend[], isSticky = false, match = script``): Script {
  const lists = backends.length > 1 ? [backends, backends.slice(0, 1)] : [backends];
  return joinScripts(
    lists.map((list) => script`${match}${buildDnat(list, isSticky)};`),
    " ",
  );
}

/**
 * Builds a DNAT statement that balances across a non-empty list of backends. Each connection goes to a random backend.
 * If `isSticky` is set, the client's address selects the backend instead.
 */
function buildDnat(backends: readonly Backend[], isSticky: boolean): Script {
  const [first, second] = backends;
  if (first !== undefined && second === undefined) return script`dnat to ${formatSingleTarget(first)}`;
  const targets = backends.map(formatTarget);
  const { ip } = familyKeywords[getFamily(first?.address ?? "")];
  // State the value type explicitly, because nftables 0.9.8 does not infer that a map's values are an address and a
  // port.
  const dnat = first?.port === undefined ? script`dnat` : script`dnat ${ip} addr . port`;
  if (!isSticky)
    return script`${dnat} to numgen random mod ${token.number(targets.length)} map { ${formatIndexedMap(targets)} }`;
  const buckets = getStickyBuckets(backends).map(formatTarget);
  // The hash uses a fixed seed. Otherwise a client would map to a different backend on each node and after each rule
  // change.
  return script`${dnat} to jhash ${ip} saddr mod ${token.number(buckets.length)} seed 0x1 map { ${formatIndexedMap(buckets)} }`;
}

/** Returns the backend for each hash bucket of client addresses. */
export function getStickyBuckets(backends: readonly Backend[]): readonly Backend[] {
  return assignBuckets(backends.map(getBackendKey)).flatMap((index) => backends[index] ?? []);
}

function formatTarget({ address, port }: Backend): Script {
  return port === undefined ? toAddressToken(address) : script`${toAddressToken(address)} . ${token.port(port)}`;
}

function formatSingleTarget({ address, port }: Backend): Script {
  if (port === undefined) return toAddressToken(address);
  const host = getFamily(address) === 4 ? token.address(address) : script`[${token.address6(address)}]`;
  return script`${host}:${token.port(port)}`;
}

/** Returns the low 32 bits of the backend's address. These bits are unique within a network for both IPv4 and IPv6. */
function getBackendKey({ address }: Backend): number {
  return getFamily(address) === 4 ? parseAddress(address) : Number(parseAddress6(address) & 0xffffffffn);
}

function formatIndexedMap(targets: readonly Script[]): Script {
  return joinScripts(
    targets.map((target, index) => script`${token.number(index)} : ${target}`),
    ", ",
  );
}
