import { addError, childLocation, fail, noteHarmless, type SourceLocation } from "../source-location.ts";
import { isMapping } from "../tree.ts";
import { findIpFamily } from "./ip.ts";
import {
  bool,
  external,
  ignored,
  listOf,
  mapOf,
  nullable,
  objectName,
  options,
  type Parser,
  type ParserOutput,
  pairs,
  record,
  text,
} from "./parsers.ts";

export type Network = ParserOutput<typeof stackNetwork>;
type ServiceNetwork = ParserOutput<typeof serviceNetwork>;

const serviceNetwork = record({
  aliases: listOf(text),
  driver_opts: options,
  ipv4_address: ignored,
  ipv6_address: ignored,
  link_local_ips: ignored,
  mac_address: ignored,
  interface_name: ignored,
  priority: ignored,
  gw_priority: ignored,
});

/** Parses a service's networks: a list of names, or a mapping with settings. */
export const serviceNetworks: Parser<Readonly<Record<string, ServiceNetwork | null>>> = (value, location) =>
  Array.isArray(value)
    ? Object.fromEntries(listOf(text)(value, location).map((name) => [name, null]))
    : mapOf(nullable(serviceNetwork))(value, location);

/** Parses `network_mode`: host or none. Values that select the default network are dropped. */
export const networkMode: Parser<string | undefined> = (value, location) => {
  const mode = text(value, location);
  if (mode === "host" || mode === "none") return mode;
  if (mode === "bridge") return noteHarmless(location, "network_mode: bridge");
  if (mode === "" || mode === "default") return undefined;
  const [kind] = mode.split(":");
  if (kind !== "service" && kind !== "container") {
    return fail(location, `must be "host" or "none", not "${mode}": list other networks under the "networks" key`);
  }
  const reason = "a task cannot share the network namespace of another task, which may run on another node";
  return fail(
    location,
    `"${mode}" is not supported by services: ${reason}. Run both processes in one service, or use networks`,
  );
};

const address: Parser<string | undefined> = (value, location) => {
  const input = text(value, location);
  if (input === "") return undefined;
  return findIpFamily(input) === 0 ? fail(location, `must be an IP address such as 10.0.9.1, not "${input}"`) : input;
};

const subnet: Parser<string | undefined> = (value, location) => {
  const input = text(value, location);
  const [start = "", prefix = "", ...rest] = input.split("/");
  const maxPrefixLength = { 0: -1, 4: 32, 6: 128 }[findIpFamily(start)] ?? -1;
  if (input === "") return undefined;
  if (rest.length === 0 && /^(?:0|[1-9]\d{0,2})$/.test(prefix) && Number(prefix) <= maxPrefixLength) return input;
  return fail(location, `must be a subnet such as 10.0.9.0/24, not "${input}"`);
};

const pool = record({ subnet, gateway: address, ip_range: subnet, aux_addresses: mapOf(address, /./) });

const pools: Parser<readonly ParserOutput<typeof pool>[]> = (value, location) => {
  const parsedPools = listOf(pool)(value, location);
  for (const [index, item] of parsedPools.entries()) {
    const addresses = [item.gateway, item.ip_range, ...Object.values(item.aux_addresses ?? {})];
    const other = addresses.find((input) => input !== undefined && input.includes(":") !== isIpv6Pool(item));
    if (other !== undefined) fail(childLocation(location, index), `${other} is not in subnet ${item.subnet}`);
  }
  return parsedPools;
};

function isIpv6Pool({ subnet = "" }: ParserOutput<typeof pool>): boolean {
  return subnet.includes(":");
}

/**
 * Drops the IPv6 subnet if the file disables IPv6, because the managers enable IPv6 whenever they receive an IPv6
 * subnet.
 */
function withoutDisabledPools(settings: Network, location: SourceLocation): Network {
  const config = settings.ipam?.config ?? [];
  if (settings.enable_ipv6 !== false || !config.some(isIpv6Pool)) return settings;
  noteHarmless(location, "an IPv6 subnet without enable_ipv6");
  return { ...settings, ipam: { ...settings.ipam, config: config.filter((item) => !isIpv6Pool(item)) } };
}

/**
 * Parses `driver`. "bridge" is ignored, because most files that specify it also work with an overlay
 * network.
 */
const driver: Parser<string | undefined> = (value, location) => {
  const input = text(value, location);
  if (["", "default", "overlay"].includes(input)) return input === "overlay" ? input : undefined;
  if (input === "macvlan" || input === "ipvlan") return input;
  if (input === "bridge") return noteHarmless(location, "driver: bridge");
  const hint = input === "host" || input === "none" ? `; set network_mode: ${input} on the service instead` : "";
  return fail(
    location,
    `"${input}" is not supported by services: the supported drivers are overlay, macvlan and ipvlan. Remove this key${hint}`,
  );
};

const ipamDriver: Parser<string> = (value, location) => {
  const input = text(value, location);
  return input === "default" || input === ""
    ? input
    : fail(location, `must be default, not "${input}": remove this key`);
};

const driverOptions: Parser<Readonly<Record<string, string>>> = (value, location) => {
  const input = Object.entries(options(value, location));
  for (const [key, setting] of input) {
    if (restrictingBridgeOptions[key.replace("com.docker.network.bridge.", "")]?.test(setting) === true)
      addError(
        childLocation(location, key),
        "not supported by services: overlay networks cannot enforce this option; use internal: true, separate networks, or an address in each port",
      );
  }
  const [bridgeOption] = input.filter(isBridgeOption);
  if (bridgeOption !== undefined) noteHarmless(location, "options of the bridge driver");
  return Object.fromEntries(input.filter((option) => !isBridgeOption(option)));
};

const restrictingBridgeOptions: Readonly<Record<string, RegExp>> = {
  enable_icc: /^(false|0)$/i,
  enable_ip_masquerade: /^(false|0)$/i,
  host_binding_ipv4: /^(?!0\.0\.0\.0$)./,
};

function isBridgeOption([key]: readonly [string, string]): boolean {
  return /^com\.docker\.network\.(?:bridge\.|container_iface_prefix$|host_ipv4$)/.test(key);
}

const stackNetwork = record({
  name: objectName,
  driver,
  driver_opts: driverOptions,
  ipam: record({ driver: ipamDriver, config: pools, options: ignored }),
  external,
  internal: bool,
  attachable: bool,
  enable_ipv4: parseEnableIpv4,
  enable_ipv6: bool,
  labels: pairs,
});

const externalRestriction =
  "an external network keeps its existing settings: set this when you create the network, and remove this key";
const externalNetwork = record({
  name: objectName,
  external,
  driver: ignored,
  driver_opts: (value, location) =>
    isMapping(value) && "encrypted" in value ? fail(location, externalRestriction) : ignored(value, location),
  ipam: ignored,
  internal: (value, location) => (bool(value, location) ? fail(location, externalRestriction) : undefined),
  attachable: ignored,
  enable_ipv4: ignored,
  enable_ipv6: ignored,
  labels: ignored,
});

/** Parses a top-level network. */
export const network: Parser<Network> = (value, location) => {
  if (value === null) return {};
  return isExternalValue(value, location)
    ? externalNetwork(value, location)
    : withoutDisabledPools(stackNetwork(value, location), location);
};

function isExternalValue(value: unknown, location: SourceLocation): boolean {
  const input = isMapping(value) ? value["external"] : undefined;
  return isMapping(input) || (input !== undefined && bool(input, childLocation(location, "external")));
}

function parseEnableIpv4(value: unknown, location: SourceLocation): boolean | undefined {
  return bool(value, location) || noteHarmless(location, "enable_ipv4");
}
