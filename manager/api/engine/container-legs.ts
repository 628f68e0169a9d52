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
  /** EndpointSettings, as the Docker API has them. */
  readonly endpoint: Document;
}

/**
 * The networks in the body of a "create container" request, the main one first. Empty if the container has no network
 * of its own. Throws BAD_REQUEST for more networks than a container may have.
 */
export function legsOf(body: Document): readonly Leg[] {
  const mode = textOf(memberOf(body["HostConfig"], "NetworkMode"));
  if (/^(host|none|container:.*)$/.test(mode)) return [];
  const endpoints = objectOf(memberOf(body["NetworkingConfig"], "EndpointsConfig"));
  const isNamed = mode !== "" && mode !== "default";
  const names = new Set([...(isNamed ? [mode] : []), ...Object.keys(endpoints)]);
  if (names.size > limits.networksMax) throw refuse(`a container can be on at most ${limits.networksMax} networks`);
  return [...names].map((network) => ({ network, endpoint: objectOf(endpoints[network]) }));
}

/** The body with this network alone, for engines that accept only one when a container is created. */
export function withFirstLeg(body: Document, { network, endpoint }: Leg): Document {
  return {
    ...body,
    HostConfig: { ...objectOf(body["HostConfig"]), NetworkMode: network },
    NetworkingConfig: { EndpointsConfig: { [network]: endpoint } },
  };
}

/**
 * What a container requests from a network of the swarm: its names, under which it is found as on an engine's network,
 * and perhaps an address and driver options.
 */
export function attachmentOf({ endpoint }: Leg, containerName: string | null): Omit<NetworkAttachmentConfig, "Target"> {
  const Address = textOf(memberOf(endpoint["IPAMConfig"], "IPv4Address"));
  const Aliases = [containerName ?? "", ...listOf(endpoint["Aliases"]).map(textOf)].filter((name) => name !== "");
  const IPv6Address = textOf(memberOf(endpoint["IPAMConfig"], "IPv6Address"));
  // Programs that copy a container send Skein's own options too, with the other container's mesh address.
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

/** Like `attachmentOf`, for a connection that exists. Its address is requested only if the user chose that address. */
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
 * All connections of a container with this attachment to the swarm. `isOurs` tells which of the wanted networks are the
 * swarm's.
 */
export function legsWith(
  wanted: readonly Leg[],
  networking: ContainerNetworking,
  isOurs: (leg: Leg) => boolean,
): readonly Leg[] {
  const given = networking.attachments.map((one) => legAsAsked(one, wanted.filter(isOurs)));
  if (wanted.every(isOurs)) return given;
  // Here a network of the engine already leads outside and publishes the ports, so Skein's only lead to its DNS server.
  const aside = given.map(({ network, endpoint }): Leg => {
    const DriverOpts = { ...objectOf(endpoint["DriverOpts"]), [defaultRouteOption]: "false" };
    return { network, endpoint: { ...endpoint, DriverOpts } };
  });
  const legs = wanted.map((leg) => (isOurs(leg) ? (aside.shift() ?? leg) : leg));
  return [...legs, ...aside]; // What is left is the gateway network, if there is one.
}

/** A driver of the engine also gets what the user has set for it. On an overlay, the MAC follows from the address. */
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

/** The connections without the one to the gateway network, for a container that needs neither names nor ports from it. */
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
