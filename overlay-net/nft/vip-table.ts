import { getFamily, type IpFamily } from "../../base/ip/address.ts";
import { defineTable, deleteTable, getStickyBuckets } from "./builders.ts";
import { familyKeywords, joinScripts, type Script, script, toAddressToken, token } from "./script.ts";
import { buildBaseChains, getRefusalSet, type RefusalSet, type VirtualService } from "./vip-rules.ts";

/*
 * The nftables table that load-balances virtual IPs inside a container. An update changes only map elements, and there
 * is no chain per service. This matters because libnftables reads all chains and sets from the kernel before it changes
 * a rule, so rule changes would get slower with each added service.
 *
 * Each service's backends are numbered, and these numbers are called slots. The `services` map sends a virtual IP to a
 * chain that picks a slot. All services with the same number of slots share that chain. The `backends` map then
 * translates the virtual IP and the slot to a task address.
 */

/** Maps each virtual IP to its backends. */
export type VipTable = ReadonlyMap<string, VipEntry>;

interface VipEntry {
  /** The backend addresses from the assignment. They are used to detect that a service is unchanged. */
  readonly backends: string;
  readonly isSticky: boolean;
  /** Set if there are no backends. */
  readonly refusalSet?: RefusalSet;
  /** The backend's address for each slot number. */
  readonly slots: readonly string[];
}

/**
 * Returns whether nft supports maps whose keys combine an address and a random number. `version` is the output of `nft
 * --version`.
 */
export function supportsVipTable(version: string): boolean {
  const [major = 0, minor = 0, patch = 0] = /v(\d+)\.(\d+)\.(\d+)/.exec(version)?.slice(1).map(Number) ?? [];
  return major * 1e6 + minor * 1e3 + patch >= 1_000_006;
}

/**
 * Builds the table for these services. Where possible, each backend keeps the slot number that it had in `previous`, so
 * that the update is small.
 */
export function buildVipTable(services: readonly VirtualService[], previous?: VipTable): VipTable {
  return new Map(services.map((service) => [service.address, buildEntry(service, previous?.get(service.address))]));
}

function buildEntry(service: VirtualService, previous: VipEntry | undefined): VipEntry {
  const addresses = service.backends.map(({ address }) => address);
  const [backends, isSticky] = [addresses.join(), service.isSticky === true && addresses.length > 1];
  const refusalSet = getRefusalSet(service);
  if (refusalSet !== undefined)
    return previous?.refusalSet === refusalSet ? previous : { backends, isSticky, refusalSet, slots: [] };
  if (previous?.backends === backends && previous.isSticky === isSticky) return previous;
  if (isSticky) return { backends, isSticky, slots: getStickyBuckets(service.backends).map(({ address }) => address) };
  const unplacedAddresses = new Set(addresses);
  const keptSlots = addresses.map((_, slot) => {
    const address = previous?.slots[slot];
    return address !== undefined && unplacedAddresses.delete(address) ? address : undefined;
  });
  const remainingAddresses = [...unplacedAddresses].reverse();
  return { backends, isSticky, slots: keptSlots.flatMap((address) => address ?? remainingAddresses.pop() ?? []) };
}

/** Builds the nft script that writes the whole table. See buildVipRules for `isNew`. */
export function writeVipTable(table: VipTable, isNew: boolean): Script {
  const lines = getFamilies(table).flatMap((family) => {
    const { ip, type } = familyKeywords[family];
    const body = [
      script`map services { type ${type} : verdict; }`,
      script`map backends { typeof ${ip} daddr . numgen random mod 2 : ${ip} daddr; }`,
      script`set empty { type ${type}; }`,
      script`set unresponsive { type ${type}; }`,
      script`set secondaries { type ${type}; }`,
      ...buildBaseChains(family),
    ];
    const name = script`${ip} skein`;
    return [...(isNew ? [] : deleteTable(name)), ...defineTable(name, body), ...diffFamily(family, new Map(), table)];
  });
  return joinScripts(lines, "\n");
}

/**
 * Returns the nft script that turns `before` into `after`. The script is empty if the tables are equal. Returns
 * undefined if IPv6 is added or removed.
 */
export function diffVipTable(before: VipTable, after: VipTable): Script | undefined {
  const families = getFamilies(after);
  if (families.length !== getFamilies(before).length) return undefined;
  return joinScripts(
    families.flatMap((family) => diffFamily(family, before, after)),
    "\n",
  );
}

function getFamilies(table: VipTable): readonly IpFamily[] {
  return [...table.keys()].some((address) => getFamily(address) === 6) ? [4, 6] : [4];
}

function diffFamily(family: IpFamily, before: VipTable, after: VipTable): readonly Script[] {
  const table = script`${familyKeywords[family].ip} skein`;
  const changedAddresses = [...new Set([...before.keys(), ...after.keys()])].filter(
    (address) => before.get(address) !== after.get(address) && getFamily(address) === family,
  );
  const buildElementLines = (verb: Script, from: VipTable, other: VipTable): readonly Script[] => {
    const elements = changedAddresses.flatMap((address) =>
      findMissingElements(address, from.get(address), other.get(address)),
    );
    return [...Map.groupBy(elements, ({ set }) => set)].map(([set, group]) => {
      const entries = group.map(({ key, value }) => (verb === "add" && value ? script`${key} : ${value}` : key));
      return script`${verb} element ${table} ${set} { ${joinScripts(entries, ", ")} }`;
    });
  };
  const [previousPickers, nextPickers] = [getSelectionChains(family, before), getSelectionChains(family, after)];
  const added = [...nextPickers]
    .filter(([name]) => !previousPickers.has(name))
    .map(([, entry]) => buildSelectionChain(family, entry));
  return [
    ...(added.length > 0 ? defineTable(table, added) : []),
    ...buildElementLines(script`delete`, before, after),
    ...buildElementLines(script`add`, after, before),
    ...[...previousPickers.keys()]
      .filter((name) => !nextPickers.has(name))
      .map((name) => script`delete chain ${table} ${name}`),
  ];
}

interface NftElement {
  readonly set: Script;
  readonly key: Script;
  readonly value?: Script;
}

/** Returns the set and map elements that `entry` needs but `other` does not have. */
function findMissingElements(
  address: string,
  entry: VipEntry | undefined,
  other: VipEntry | undefined,
): readonly NftElement[] {
  if (entry === undefined) return [];
  const key = toAddressToken(address);
  const { refusalSet } = entry;
  if (refusalSet !== undefined) return other?.refusalSet === refusalSet ? [] : [{ set: token.id(refusalSet), key }];
  const slots = entry.slots.flatMap((backend, slot) =>
    other?.slots[slot] === backend
      ? []
      : { set: script`backends`, key: script`${key} . ${token.number(slot)}`, value: toAddressToken(backend) },
  );
  if (other !== undefined && getSelectionChainName(other) === getSelectionChainName(entry)) return slots;
  return [...slots, { set: script`services`, key, value: script`goto ${getSelectionChainName(entry)}` }];
}

/**
 * Returns the chains that the table needs for selecting backends. The result maps each chain's name to one of the
 * entries that use the chain.
 */
function getSelectionChains(family: IpFamily, table: VipTable): ReadonlyMap<Script, VipEntry> {
  const entriesWithBackends = [...table].filter(
    ([address, { slots }]) => slots.length > 0 && getFamily(address) === family,
  );
  return new Map(entriesWithBackends.map(([, entry]) => [getSelectionChainName(entry), entry]));
}

function getSelectionChainName({ isSticky, slots }: VipEntry): Script {
  return isSticky ? script`sticky` : script`random-${token.number(slots.length)}`;
}

function buildSelectionChain(family: IpFamily, entry: VipEntry): Script {
  const { ip } = familyKeywords[family];
  const count = token.number(entry.slots.length);
  const slot = entry.isSticky ? script`jhash ${ip} saddr mod ${count} seed 0x1` : script`numgen random mod ${count}`;
  const dnat = (pick: Script): Script => script`dnat to ${ip} daddr . ${pick} map @backends;`;
  // The second rule is a fallback to the first backend (slot 0). It applies if an update removes the randomly chosen
  // backend while the packet is being processed.
  return script`chain ${getSelectionChainName(entry)} { ${dnat(slot)} ${dnat(script`numgen random mod 1`)} }`;
}
