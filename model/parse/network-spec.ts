import { isIpv4, isIpv6, isIpv6Block } from "../../base/ip/address.ts";
import { getIpamConfigs, minIpv6Mtu, requestsIpv6 } from "../network/addressing.ts";
import { localDrivers } from "../network/local.ts";
import type { NetworkSpec } from "../network/network.ts";
import { invalid, notImplemented, SkeinError } from "../shared/error.ts";
import { limits } from "../shared/limit.ts";
import { validateName } from "./name.ts";
import { flag, keepZero, labels, list, objectSchema, readDocument, text } from "./schema.ts";

/** Parses the body of `POST /networks/create`. Only types are checked. */
export function parseNetworkSpec(json: unknown): NetworkSpec {
  const { ConfigFrom, ...spec } = readDocument(networkSpec, json);
  return ConfigFrom === undefined || ConfigFrom.Network === "" ? spec : { ...spec, ConfigFrom };
}

/** Validates that the swarm can create this network. Otherwise throws INVALID, FORBIDDEN or 501. */
export function validateNetworkSpec(spec: NetworkSpec): void {
  validateName(spec.Name);
  if (["bridge", "host", "none", "default"].includes(spec.Name)) {
    throw new SkeinError("FORBIDDEN", { reason: `${spec.Name} is a pre-defined network and cannot be created` });
  }
  if (Object.hasOwn(spec.Labels, "com.docker.swarm.predefined")) {
    const reason =
      "label com.docker.swarm.predefined is for internally created predefined networks and cannot be applied by users";
    throw new SkeinError("FORBIDDEN", { reason });
  }
  if (spec.Ingress && spec.Driver !== "overlay")
    throw notImplemented("only overlay driver is currently supported for ingress network");
  validateDriver(spec);
  if (spec.Ingress && spec.Attachable) throw invalid("ingress network cannot be attachable");
  if (!spec.EnableIPv4) throw invalid("IPv4 cannot be disabled in a Swarm scoped network");
  validateOptions(spec);
  validateIpam(spec.IPAM);
  if (requestsIpv6(spec)) validateIpv6(spec);
}

function validateIpv6(spec: NetworkSpec): void {
  if (spec.Ingress)
    throw invalid(
      "EnableIPv6: not supported on the ingress network; to publish ports over IPv6, attach the service to a network created with --ipv6",
    );
  if (getIpamConfigs(spec, 6).length > 1) throw invalid("IPAM.Config: a network can have at most one IPv6 subnet");
  const mtu = Number(spec.Options["com.docker.network.driver.mtu"]);
  if (mtu > 0 && mtu < minIpv6Mtu)
    throw invalid(`Options.com.docker.network.driver.mtu: IPv6 needs at least ${minIpv6Mtu}, not ${mtu}`);
}

function validateOptions(spec: NetworkSpec): void {
  // Options named `skein.*` are reserved for Skein's network driver. If a user set such an option, the driver would
  // mistake this network for the node's mesh network.
  const reservedOption = Object.keys(spec.Options).find((key) => key.startsWith("skein."));
  if (reservedOption !== undefined) throw invalid(`Options.${reservedOption} is reserved for internal use; remove it`);
  const { "com.docker.network.driver.mtu": mtu = "0" } = spec.Options; // 0 selects the driver's default.
  if (mtu !== "0" && !(/^\d{3,5}$/.test(mtu) && Number(mtu) <= maxMtu))
    throw invalid(`Options.com.docker.network.driver.mtu: "${mtu}" must be a number from 100 to ${maxMtu}`);
}

function validateDriver({ Driver, ConfigFrom, Options, IPAM, EnableIPv6 }: NetworkSpec): void {
  const driverList = localDrivers.join(", ");
  if (Driver === "overlay") {
    if (ConfigFrom === undefined) return;
    throw invalid(`ConfigFrom: not supported for overlay networks; use one of the drivers ${driverList}`);
  }
  if (!localDrivers.includes(Driver))
    throw notImplemented(
      `Driver: swarm networks do not support the driver ${Driver}; use one of overlay, ${driverList}`,
    );
  const overlayOption = Object.keys(Options).find((key) =>
    /^(?:encrypted$|com\.docker\.network\.driver\.overlay\.)/.test(key),
  );
  if (overlayOption !== undefined)
    throw invalid(`Options.${overlayOption} applies only to overlay networks, not to ${Driver}; remove it`);
  const hint =
    "define the subnets in a --config-only network on each node, and refer to that network with --config-from";
  if (EnableIPv6 || IPAM.Config.length > 1 || IPAM.Config[0]?.Subnet?.includes(":") === true)
    throw invalid(`IPAM.Config: to use IPv6 or several subnets with the driver ${Driver}, ${hint}`);
  if (ConfigFrom !== undefined && (IPAM.Config.length > 0 || Object.keys(Options).length > 0))
    throw invalid(`ConfigFrom: subnets and options come from network ${ConfigFrom.Network}; set them there`);
}

/** The largest MTU of a Linux device. */
const maxMtu = 65_535;

function validateIpam(ipam: NetworkSpec["IPAM"]): void {
  if (ipam.Driver !== "default")
    throw notImplemented(`IPAM.Driver: only the default driver is supported, not ${ipam.Driver}`);
  if (ipam.Config.length > maxSubnets) throw invalid(`IPAM.Config: a network can have at most ${maxSubnets} subnets`);
  for (const config of ipam.Config) validatePool(config);
}

const maxSubnets = 16;

function validatePool(config: NetworkSpec["IPAM"]["Config"][number]): void {
  if (config.Subnet === undefined) throw invalid("IPAM.Config: Subnet must be provided");
  const [isValidSubnet, isAddress] = isIpv6Subnet(config.Subnet) ? [isIpv6Subnet, isIpv6Address] : [isSubnet, isIpv4];
  if (!isValidSubnet(config.Subnet)) throw invalid(`invalid CIDR address: ${config.Subnet} (IPAM.Config.Subnet)`);
  if (config.Gateway !== undefined && !isAddress(config.Gateway)) {
    throw invalid(`invalid address: ${config.Gateway} (IPAM.Config.Gateway)`);
  }
  if (config.IPRange !== undefined && !isValidSubnet(config.IPRange)) {
    throw invalid(`invalid CIDR address: ${config.IPRange} (IPAM.Config.IPRange)`);
  }
  for (const [name, address] of Object.entries(config.AuxiliaryAddresses ?? {})) {
    if (!isAddress(address)) throw invalid(`invalid address: ${address} (IPAM.Config.AuxiliaryAddresses.${name})`);
  }
}

function isIpv6Address(address: string): boolean {
  return address.length <= limits.addressLengthMax && isIpv6(address);
}

function isIpv6Subnet(subnet: string): boolean {
  return subnet.length <= limits.addressLengthMax && subnet.includes("/") && isIpv6Block(subnet);
}

/** Returns whether the string is an IPv4 CIDR such as "10.0.1.0/24". */
export function isSubnet(subnet: string): boolean {
  if (subnet.length > limits.addressLengthMax) return false;
  const [address = "", prefix = "", ...rest] = subnet.split("/");
  return rest.length === 0 && isIpv4(address) && /^(0|[1-9]\d?)$/.test(prefix) && Number(prefix) <= 32;
}

const ipam = objectSchema<NetworkSpec["IPAM"]>(
  {
    Driver: text,
    Options: labels,
    Config: list(
      objectSchema<NetworkSpec["IPAM"]["Config"][number]>(
        { Subnet: text, IPRange: text, Gateway: text, AuxiliaryAddresses: labels },
        { defaults: {} },
      ),
    ),
  },
  { defaults: { Driver: "default", Config: [] } },
);

const networkSpec = objectSchema<NetworkSpec>(
  {
    Name: text,
    Labels: labels,
    Driver: text,
    EnableIPv4: keepZero(flag),
    EnableIPv6: flag,
    Internal: flag,
    Attachable: flag,
    Ingress: flag,
    Options: labels,
    IPAM: ipam,
    ConfigFrom: objectSchema({ Network: text }, { defaults: { Network: "" } }),
  },
  {
    defaults: {
      Name: "",
      Labels: {},
      Driver: "overlay",
      EnableIPv4: true,
      EnableIPv6: false,
      Internal: false,
      Attachable: false,
      Ingress: false,
      Options: {},
      IPAM: { Driver: "default", Config: [] },
    },
    unsupported: {
      ConfigOnly: "ConfigOnly networks are local to a node, not to the swarm",
    },
  },
);
