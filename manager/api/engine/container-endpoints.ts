import { asArray, asObject, asString, getField } from "../../../base/json.ts";
import { attachmentLabel, defaultRouteOption } from "../../../model/labels/attachment.ts";
import type { ContainerNetworking, EngineAttachment } from "../../../model/network/container-networking.ts";
import { localDrivers } from "../../../model/network/local.ts";
import type { NetworkAttachmentConfig } from "../../../model/service/spec.ts";
import { badRequest } from "../../../model/shared/error.ts";
import { limits } from "../../../model/shared/limit.ts";
import { requestOption } from "../../../model/task/standalone.ts";
import { parseLabel } from "../standalone/port-bindings.ts";

export type Document = Readonly<Record<string, unknown>>;

/** A container's connection to one of its engine's networks. */
export interface Endpoint {
  readonly network: string;
  /** The EndpointSettings object of the Docker API. */
  readonly endpoint: Document;
}

/**
 * Returns the networks in a container create request, starting with the primary network. The list is empty if the
 * container does not have its own network namespace. Throws BAD_REQUEST if the request names too many networks.
 */
export function getRequestedEndpoints(body: Document): readonly Endpoint[] {
  const mode = asString(getField(body["HostConfig"], "NetworkMode"));
  if (/^(host|none|container:.*)$/.test(mode)) return [];
  const endpoints = asObject(getField(body["NetworkingConfig"], "EndpointsConfig"));
  const isNamedNetwork = mode !== "" && mode !== "default";
  const names = new Set([...(isNamedNetwork ? [mode] : []), ...Object.keys(endpoints)]);
  if (names.size > limits.networksMax)
    throw badRequest(`a container can be connected to at most ${limits.networksMax} networks`);
  return [...names].map((network) => ({ network, endpoint: asObject(endpoints[network]) }));
}

/** Returns the body with only this network, for engines that accept a single network at container creation. */
export function withPrimaryEndpoint(body: Document, { network, endpoint }: Endpoint): Document {
  return {
    ...body,
    HostConfig: { ...asObject(body["HostConfig"]), NetworkMode: network },
    NetworkingConfig: { EndpointsConfig: { [network]: endpoint } },
  };
}

/**
 * Builds a container's request to attach to a swarm network. The request contains the DNS names that the container
 * would have on a Docker Engine network. It may also contain an address and driver options.
 */
export function toAttachmentRequest(
  { endpoint }: Endpoint,
  containerName: string | null,
): Omit<NetworkAttachmentConfig, "Target"> {
  const Address = asString(getField(endpoint["IPAMConfig"], "IPv4Address"));
  const Aliases = [containerName ?? "", ...asArray(endpoint["Aliases"]).map(asString)].filter((name) => name !== "");
  const IPv6Address = asString(getField(endpoint["IPAMConfig"], "IPv6Address"));
  // Drop Skein's internal driver options, because they contain a mesh address. A tool that clones a container copies
  // these options, so the address belongs to the original container.
  const options = Object.entries(asObject(endpoint["DriverOpts"])).filter(([key]) => !key.startsWith("skein."));
  const addresses = { ...(Address !== "" && { Address }), ...(IPv6Address !== "" && { IPv6Address }) };
  const request = JSON.stringify({ Aliases: asArray(endpoint["Aliases"]).map(asString), ...addresses });
  return {
    Aliases,
    ...addresses,
    DriverOpts: {
      ...Object.fromEntries(options.map(([key, value]) => [key, asString(value)])),
      [requestOption]: request,
    },
  };
}

/**
 * Like `toAttachmentRequest`, but for a network that the container is already connected to. The request includes the
 * container's current address only if the user chose that address.
 */
export function toOriginalRequest(
  connection: Endpoint,
  containerName: string,
): Omit<NetworkAttachmentConfig, "Target"> {
  const request = parseLabel(getField(connection.endpoint["DriverOpts"], requestOption));
  if (request === undefined) return toAttachmentRequest(connection, containerName);
  const IPAMConfig = { IPv4Address: request["Address"], IPv6Address: request["IPv6Address"] };
  return toAttachmentRequest(
    { ...connection, endpoint: { ...connection.endpoint, Aliases: request["Aliases"], IPAMConfig } },
    containerName,
  );
}

/**
 * Returns all endpoints for a container that has the given swarm attachment. `isSwarmNetwork` identifies which of the
 * requested networks are swarm networks.
 */
export function buildEndpoints(
  requested: readonly Endpoint[],
  networking: ContainerNetworking,
  isSwarmNetwork: (connection: Endpoint) => boolean,
): readonly Endpoint[] {
  const allocatedEndpoints = networking.attachments.map((attachment) =>
    toEndpointWithUserSettings(attachment, requested.filter(isSwarmNetwork)),
  );
  if (requested.every(isSwarmNetwork)) return allocatedEndpoints;
  // An engine network already provides the default route and publishes the ports, so Skein's networks must not set a
  // default route.
  const secondaryEndpoints = allocatedEndpoints.map(({ network, endpoint }): Endpoint => {
    const DriverOpts = { ...asObject(endpoint["DriverOpts"]), [defaultRouteOption]: "false" };
    return { network, endpoint: { ...endpoint, DriverOpts } };
  });
  const endpoints = requested.map((connection) =>
    isSwarmNetwork(connection) ? (secondaryEndpoints.shift() ?? connection) : connection,
  );
  return [...endpoints, ...secondaryEndpoints]; // Any endpoint that remains in `secondaryEndpoints` belongs to the gateway network. Put it last.
}

/**
 * Builds an endpoint. The user's endpoint settings are included only if the network uses a Docker Engine driver such as
 * macvlan. These settings do not apply to overlay networks, which derive the MAC address from the IP address.
 */
function toEndpointWithUserSettings(attachment: EngineAttachment, requested: readonly Endpoint[]): Endpoint {
  const connection = toEndpoint(attachment);
  const { name, driver, labels } = attachment.network;
  if (!localDrivers.includes(driver)) return connection;
  const userEndpoint =
    requested.find(({ network }) => network === name) ??
    requested.find(({ network }) => labels["skein.network"]?.startsWith(network));
  const { Links, MacAddress, GwPriority } = userEndpoint?.endpoint ?? {};
  return { ...connection, endpoint: { Links, MacAddress, GwPriority, ...connection.endpoint } };
}

/**
 * Removes the gateway network. Call this if the container does not need the gateway network for DNS or for published
 * ports.
 */
export function withoutGateway(networking: ContainerNetworking): ContainerNetworking {
  return {
    ...networking,
    attachments: networking.attachments.filter(({ network }) => !(attachmentLabel in network.labels)),
  };
}

export function toEndpoint({ network, address, ipv6Address, driverOptions, aliases }: EngineAttachment): Endpoint {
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
