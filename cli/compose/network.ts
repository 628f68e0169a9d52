import { isIP } from "node:net";
import { fail, inside, type Place, warn } from "./place.ts";
import {
  external,
  ignored,
  listOf,
  mapOf,
  nullable,
  objectName,
  options,
  pairs,
  record,
  type Shape,
  type Shaped,
  text,
  truth,
} from "./shape.ts";
import { isMapping } from "./tree.ts";

export type Network = Shaped<typeof ownNetwork>;
type ServiceNetwork = Shaped<typeof serviceNetwork>;

const addressing = ignored("addresses are given by the swarm");

const serviceNetwork = record({
  aliases: listOf(text),
  driver_opts: options,
  ipv4_address: addressing,
  ipv6_address: addressing,
  link_local_ips: addressing,
  mac_address: addressing,
  interface_name: ignored("interfaces are named by the nodes"),
  priority: ignored("networks are attached in the order of their names"),
  gw_priority: ignored("the way out is the nodes' own"),
});

/** The networks of a service: a list of names, or a mapping with settings. */
export const serviceNetworks: Shape<Readonly<Record<string, ServiceNetwork | null>>> = (value, place) =>
  Array.isArray(value)
    ? Object.fromEntries(listOf(text)(value, place).map((name) => [name, null]))
    : mapOf(nullable(serviceNetwork))(value, place);

/** `network_mode`: the node's own network, or none. Values that mean the usual network are dropped. */
export const networkMode: Shape<string | undefined> = (value, place) => {
  const mode = text(value, place);
  if (mode === "host" || mode === "none") return mode;
  if (mode === "bridge")
    return warn(place, "bridge is ignored: it is on one node only; the stack's own network is taken") as undefined;
  if (mode === "" || mode === "default") return undefined;
  const [kind] = mode.split(":");
  if (kind !== "service" && kind !== "container") {
    return fail(place, `must be host or none, not "${mode}": name networks under networks`);
  }
  const why = "a task cannot share the network of another one, which may run on another node";
  return fail(
    place,
    `"${mode}" is not supported by services: ${why}. Put both programs into one service, or use networks`,
  );
};

const address: Shape<string | undefined> = (value, place) => {
  const given = text(value, place);
  if (given === "") return undefined;
  return isIP(given) === 0 ? fail(place, `must be an IP address such as 10.0.9.1, not "${given}"`) : given;
};

const subnet: Shape<string | undefined> = (value, place) => {
  const given = text(value, place);
  const [start = "", prefix = "", ...rest] = given.split("/");
  const lengthMax = { 0: -1, 4: 32, 6: 128 }[isIP(start)] ?? -1;
  if (given === "") return undefined;
  if (rest.length === 0 && /^(?:0|[1-9]\d{0,2})$/.test(prefix) && Number(prefix) <= lengthMax) return given;
  return fail(place, `must be a subnet such as 10.0.9.0/24, not "${given}"`);
};

const pool = record({ subnet, gateway: address, ip_range: subnet, aux_addresses: mapOf(address, /./) });

const pools: Shape<readonly Shaped<typeof pool>[]> = (value, place) => {
  const found = listOf(pool)(value, place);
  for (const [index, one] of found.entries()) {
    const addresses = [one.gateway, one.ip_range, ...Object.values(one.aux_addresses ?? {})];
    const other = addresses.find((given) => given !== undefined && given.includes(":") !== isOfIpv6(one));
    if (other !== undefined) fail(inside(place, index), `${other} is no address of ${one.subnet}`);
  }
  return found;
};

function isOfIpv6({ subnet = "" }: Shaped<typeof pool>): boolean {
  return subnet.includes(":");
}

/** Managers take an IPv6 subnet for a wish for IPv6, so a file that says otherwise must not send it. */
function withoutDisabledPools(own: Network, place: Place): Network {
  const config = own.ipam?.config ?? [];
  if (own.enable_ipv6 !== false || !config.some(isOfIpv6)) return own;
  warn(inside(place, "ipam"), "the IPv6 subnet is ignored, because enable_ipv6 is false");
  return { ...own, ipam: { ...own.ipam, config: config.filter((one) => !isOfIpv6(one)) } };
}

/** `driver`. Nearly every file that says "bridge" does not need it, so that is only a warning. */
const driver: Shape<string | undefined> = (value, place) => {
  const given = text(value, place);
  if (["", "default", "overlay"].includes(given)) return given === "overlay" ? given : undefined;
  if (given === "macvlan" || given === "ipvlan") return given;
  if (given === "bridge") {
    return warn(
      place,
      "bridge is ignored: that would be on one node only, and this becomes an overlay network",
    ) as undefined;
  }
  const instead = given === "host" || given === "none" ? `; for the service write network_mode: ${given}` : "";
  return fail(
    place,
    `"${given}" is not supported by services: the drivers are overlay, macvlan and ipvlan. Leave it out${instead}`,
  );
};

const ipamDriver: Shape<string> = (value, place) => {
  const given = text(value, place);
  return given === "default" || given === "" ? given : fail(place, `must be default, not "${given}": leave it out`);
};

const driverOptions: Shape<Readonly<Record<string, string>>> = (value, place) => {
  const given = Object.entries(options(value, place));
  const [useless] = given.filter(isOfBridge);
  if (useless !== undefined)
    warn(inside(place, useless[0]), "ignored: it is for bridge networks, and this is an overlay network");
  return Object.fromEntries(given.filter((option) => !isOfBridge(option)));
};

function isOfBridge([key]: readonly [string, string]): boolean {
  return /^com\.docker\.network\.(?:bridge\.|container_iface_prefix$|host_ipv4$)/.test(key);
}

const ownNetwork = record({
  name: objectName,
  driver,
  driver_opts: driverOptions,
  ipam: record({ driver: ipamDriver, config: pools, options: ignored("addresses are given by the managers") }),
  external,
  internal: truth,
  attachable: truth,
  enable_ipv4: alwaysIpv4,
  enable_ipv6: truth,
  labels: pairs,
});

const made = ignored("the network is there already, as whoever made it wanted");
const externalNetwork: Shape<Network> = record({
  name: objectName,
  external,
  driver: made,
  driver_opts: made,
  ipam: made,
  internal: made,
  attachable: made,
  enable_ipv4: made,
  enable_ipv6: made,
  labels: made,
});

/** A network of the top level. */
export const network: Shape<Network> = (value, place) => {
  if (value === null) return {};
  return isExternalValue(value, place)
    ? externalNetwork(value, place)
    : withoutDisabledPools(ownNetwork(value, place), place);
};

function isExternalValue(value: unknown, place: Place): boolean {
  const given = isMapping(value) ? value["external"] : undefined;
  return isMapping(given) || (given !== undefined && truth(given, inside(place, "external")));
}

function alwaysIpv4(value: unknown, place: Place): boolean | undefined {
  return truth(value, place) || (warn(place, "ignored: networks always have IPv4 addresses") as undefined);
}
