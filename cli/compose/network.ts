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

const addressing = ignored("addresses are assigned by the swarm");

const serviceNetwork = record({
  aliases: listOf(text),
  driver_opts: options,
  ipv4_address: addressing,
  ipv6_address: addressing,
  link_local_ips: addressing,
  mac_address: addressing,
  interface_name: ignored("interface names are assigned by the nodes"),
  priority: ignored("networks are attached in alphabetical order"),
  gw_priority: ignored("outbound traffic always uses the node's default route"),
});

/** Parses a service's networks: a list of names, or a mapping with settings. */
export const serviceNetworks: Shape<Readonly<Record<string, ServiceNetwork | null>>> = (value, place) =>
  Array.isArray(value)
    ? Object.fromEntries(listOf(text)(value, place).map((name) => [name, null]))
    : mapOf(nullable(serviceNetwork))(value, place);

/** Parses `network_mode`: host or none. Values that select the default network are dropped. */
export const networkMode: Shape<string | undefined> = (value, place) => {
  const mode = text(value, place);
  if (mode === "host" || mode === "none") return mode;
  if (mode === "bridge")
    return warn(
      place,
      "bridge is ignored, because it is limited to one node; the stack's default network is used instead",
    ) as undefined;
  if (mode === "" || mode === "default") return undefined;
  const [kind] = mode.split(":");
  if (kind !== "service" && kind !== "container") {
    return fail(place, `must be host or none, not "${mode}": list other networks under networks`);
  }
  const why = "a task cannot share the network namespace of another task, which may run on another node";
  return fail(
    place,
    `"${mode}" is not supported by services: ${why}. Run both processes in one service, or use networks`,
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
    if (other !== undefined) fail(inside(place, index), `${other} is not in subnet ${one.subnet}`);
  }
  return found;
};

function isOfIpv6({ subnet = "" }: Shaped<typeof pool>): boolean {
  return subnet.includes(":");
}

/** Managers enable IPv6 whenever they receive an IPv6 subnet, so the subnet is dropped if the file disables IPv6. */
function withoutDisabledPools(own: Network, place: Place): Network {
  const config = own.ipam?.config ?? [];
  if (own.enable_ipv6 !== false || !config.some(isOfIpv6)) return own;
  warn(inside(place, "ipam"), "the IPv6 subnet is ignored, because enable_ipv6 is false");
  return { ...own, ipam: { ...own.ipam, config: config.filter((one) => !isOfIpv6(one)) } };
}

/** Parses `driver`. Most files that specify "bridge" do not depend on it, so it is only a warning. */
const driver: Shape<string | undefined> = (value, place) => {
  const given = text(value, place);
  if (["", "default", "overlay"].includes(given)) return given === "overlay" ? given : undefined;
  if (given === "macvlan" || given === "ipvlan") return given;
  if (given === "bridge") {
    return warn(
      place,
      "bridge is ignored, because it is limited to one node; an overlay network is created instead",
    ) as undefined;
  }
  const instead = given === "host" || given === "none" ? `; set network_mode: ${given} on the service instead` : "";
  return fail(
    place,
    `"${given}" is not supported by services: the supported drivers are overlay, macvlan and ipvlan. Remove this key${instead}`,
  );
};

const ipamDriver: Shape<string> = (value, place) => {
  const given = text(value, place);
  return given === "default" || given === "" ? given : fail(place, `must be default, not "${given}": remove this key`);
};

const driverOptions: Shape<Readonly<Record<string, string>>> = (value, place) => {
  const given = Object.entries(options(value, place));
  const [useless] = given.filter(isOfBridge);
  if (useless !== undefined)
    warn(inside(place, useless[0]), "ignored: this option applies to bridge networks, not overlay networks");
  return Object.fromEntries(given.filter((option) => !isOfBridge(option)));
};

function isOfBridge([key]: readonly [string, string]): boolean {
  return /^com\.docker\.network\.(?:bridge\.|container_iface_prefix$|host_ipv4$)/.test(key);
}

const ownNetwork = record({
  name: objectName,
  driver,
  driver_opts: driverOptions,
  ipam: record({ driver: ipamDriver, config: pools, options: ignored("addresses are assigned by the managers") }),
  external,
  internal: truth,
  attachable: truth,
  enable_ipv4: alwaysIpv4,
  enable_ipv6: truth,
  labels: pairs,
});

const made = ignored("an external network keeps its existing settings");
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

/** Parses a top-level network. */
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
