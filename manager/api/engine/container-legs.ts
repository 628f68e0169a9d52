import { SkeinError } from "../../../base/error.ts";
import { limits } from "../../../base/limit.ts";
import { attachmentLabel, defaultRouteOption } from "../../../model/labels/attachment.ts";
import type { ContainerNetworking, EngineAttachment } from "../../../model/network/container-networking.ts";
import { localDrivers } from "../../../model/network/local.ts";
import type { NetworkAttachmentConfig } from "../../../model/service/spec.ts";
import { requestOption } from "../../../model/task/standalone.ts";
import { listOf, memberOf, objectOf, textOf } from "../json.ts";
import { parseLabel } from "../standalone/port-bindings.ts";

export type Document = Readonly<Record<string, unknown>>;

/** A container's connection to one of its engine's networks. */
export interface Leg {
  readonly network: string;
  /** The EndpointSettings object of the Docker API. */
  readonly endpoint: Document;
}

/**
 * Returns the networks in a container create request, primary network first. Empty if the container has no network
 * namespace of its own. Throws BAD_REQUEST if there are too many.
 */
export function legsOf(body: Document): readonly Leg[] {
  const mode = textOf(memberOf(body["HostConfig"], "NetworkMode"));
  if (/^(host|none|container:.*)$/.test(mode)) return [];
  const endpoints = objectOf(memberOf(body["NetworkingConfig"], "EndpointsConfig"));
  const isNamed = mode !== "" && mode !== "default";
  const names = new Set([...(isNamed ? [mode] : []), ...Object.keys(endpoints)]);
  if (names.size > limits.networksMax)
    throw refuse(`a container can be connected to at most ${limits.networksMax} networks`);
  return [...names].map((network) => ({ network, endpoint: objectOf(endpoints[network]) }));
}

/** Returns the body with only this network, for engines that accept a single network at container creation. */
export function withFirstLeg(body: Document, { network, endpoint }: Leg): Document {
  return {
    ...body,
    HostConfig: { ...objectOf(body["HostConfig"]), NetworkMode: network },
    NetworkingConfig: { EndpointsConfig: { [network]: endpoint } },
  };
}

/**
 * Builds a container's attachment request for a swarm network: its DNS names, as on an engine network, and optionally
 * an address and driver options.
 */
export function attachmentOf({ endpoint }: Leg, containerName: string | null): Omit<NetworkAttachmentConfig, "Target"> {
  const Address = textOf(memberOf(endpoint["IPAMConfig"], "IPv4Address"));
  const Aliases = [containerName ?? "", ...listOf(endpoint["Aliases"]).map(textOf)].filter((name) => name !== "");
  const IPv6Address = textOf(memberOf(endpoint["IPAMConfig"], "IPv6Address"));
  // Tools that clone a container also send Skein's internal options, which hold the original container's mesh address.
  const options = Object.entries(objectOf(endpoint["DriverOpts"])).filter(([key]) => !key.startsWith("skein."));
  const addresses = { ...(Address !== "" && { Address }), ...(IPv6Address !== "" && { IPv6Address }) };
  const request = JSON.stringify({ Aliases: listOf(endpoint["Aliases"]).map(textOf), ...addresses });
  return {
    Aliases,
    ...addresses,
    DriverOpts: {
      ...Object.fromEntries(options.map(([key, value]) => [key, textOf(value)])),
      [requestOption]: request,
    },
  };
}

/**
 * Like `toAttachmentRequest`, but for an existing connection. Requests the current address only if the user chose it.
 */
export function originalRequestOf(leg: Leg, containerName: string): Omit<NetworkAttachmentConfig, "Target"> {
  const request = parseLabel(memberOf(leg.endpoint["DriverOpts"], requestOption));
  if (request === undefined) return attachmentOf(leg, containerName);
  const IPAMConfig = { IPv4Address: request["Address"], IPv6Address: request["IPv6Address"] };
  return attachmentOf(
    { ...leg, endpoint: { ...leg.endpoint, Aliases: request["Aliases"], IPAMConfig } },
    containerName,
  );
}

/**
 * Returns all endpoints of a container with this swarm attachment. `isSwarmNetwork` selects the requested networks that
 * belong to the swarm.
 */
export function legsWith(
  wanted: readonly Leg[],
  networking: ContainerNetworking,
  isOurs: (leg: Leg) => boolean,
): readonly Leg[] {
  const given = networking.attachments.map((one) => legAsAsked(one, wanted.filter(isOurs)));
  if (wanted.every(isOurs)) return given;
  // An engine network already provides the default route and publishes the ports, so Skein's networks must not set a
  // default route.
  const aside = given.map(({ network, endpoint }): Leg => {
    const DriverOpts = { ...objectOf(endpoint["DriverOpts"]), [defaultRouteOption]: "false" };
    return { network, endpoint: { ...endpoint, DriverOpts } };
  });
  const legs = wanted.map((leg) => (isOurs(leg) ? (aside.shift() ?? leg) : leg));
  return [...legs, ...aside]; // The remaining endpoint, if any, is on the gateway network.
}

/**
 * Engine-local drivers also get the user's endpoint settings. On an overlay network, the MAC address is derived from
 * the IP address.
 */
function legAsAsked(attachment: EngineAttachment, wanted: readonly Leg[]): Leg {
  const leg = legAt(attachment);
  const { name, driver, labels } = attachment.network;
  if (!localDrivers.includes(driver)) return leg;
  const asked =
    wanted.find(({ network }) => network === name) ??
    wanted.find(({ network }) => labels["skein.network"]?.startsWith(network));
  const { Links, MacAddress, GwPriority } = asked?.endpoint ?? {};
  return { ...leg, endpoint: { Links, MacAddress, GwPriority, ...leg.endpoint } };
}

/** Drops the gateway network, for a container that needs it for neither DNS nor published ports. */
export function withoutGateway(networking: ContainerNetworking): ContainerNetworking {
  return {
    ...networking,
    attachments: networking.attachments.filter(({ network }) => !(attachmentLabel in network.labels)),
  };
}

export function legAt({ network, address, ipv6Address, driverOptions, aliases }: EngineAttachment): Leg {
  const options = driverOptions === undefined ? {} : { DriverOpts: driverOptions };
  return {
    network: network.name,
    endpoint: {
      IPAMConfig: { IPv4Address: address, ...(ipv6Address && { IPv6Address: ipv6Address }) },
      ...options,
      ...(aliases && { Aliases: aliases }),
    },
  };
}

function refuse(reason: string): SkeinError {
  return new SkeinError("BAD_REQUEST", { reason });
}
