import { asArray, asObject, asString, getField } from "../../../base/json.ts";
import { attachmentLabel, connectedOption, defaultRouteOption } from "../../../model/labels/attachment.ts";
import type { ContainerNetworking } from "../../../model/network/container-networking.ts";
import { localDrivers } from "../../../model/network/local.ts";
import { type Document, type Endpoint, toEndpoint, withoutGateway } from "../engine/container-endpoints.ts";
import { getSwarmId, isPrivateGateway, isSwarmNetwork } from "../network/lookup.ts";

/** An existing container and its network connections. */
export interface Container {
  readonly id: string;
  readonly name: string;
  readonly labels: Document;
  readonly isRunning: boolean;
  readonly exposedPorts: Document;
  /** The DNS servers that the container was created with. */
  readonly dns: readonly unknown[];
  readonly connections: readonly Connection[];
}

interface Connection extends Endpoint {
  /** The swarm network's ID, or "" for other networks. */
  readonly swarmId: string;
  /** Whether Skein created this connection. Skein connects a container to swarm networks and to its gateway network. */
  readonly isSkeins: boolean;
  readonly isInternal: boolean;
}

/** Parses the engine's container inspect response. `networks` lists all of the engine's networks. */
export function parseContainer(inspected: unknown, networks: readonly unknown[]): Container {
  const endpoints = Object.entries(asObject(getField(getField(inspected, "NetworkSettings"), "Networks")));
  return {
    id: asString(getField(inspected, "Id")),
    name: asString(getField(inspected, "Name")).replace(/^\//, ""),
    labels: asObject(getField(getField(inspected, "Config"), "Labels")),
    isRunning: getField(getField(inspected, "State"), "Running") === true,
    exposedPorts: asObject(getField(getField(inspected, "Config"), "ExposedPorts")),
    dns: asArray(getField(getField(inspected, "HostConfig"), "Dns")),
    connections: endpoints.map(([name, endpoint]) => {
      const network = networks.find((network) => getField(network, "Name") === name);
      return {
        network: name,
        endpoint: asObject(endpoint),
        swarmId: getSwarmId(network),
        // Fall back to the endpoint's options, because a stopped container can still be connected to a network that has
        // been removed.
        isSkeins:
          network === undefined ? hasSkeinOptions(endpoint) : isSwarmNetwork(network) || isPrivateGateway(network),
        isInternal: getField(network, "Internal") === true,
      };
    }),
  };
}

function hasSkeinOptions(endpoint: unknown): boolean {
  return Object.keys(asObject(getField(endpoint, "DriverOpts"))).some((key) => key.startsWith("skein."));
}

/**
 * Returns the networks to connect and disconnect so that a container matches its swarm attachment. If a connection
 * gains or loses the default route, it is recreated, because a network driver can set routes only when it connects a
 * container.
 */
export function diffConnections(
  container: Container,
  networking: ContainerNetworking,
  hasPorts: boolean,
): { readonly disconnect: readonly string[]; readonly connect: readonly Endpoint[] } {
  const current = container.connections.filter(({ isSkeins }) => isSkeins);
  const desired = getDesiredEndpoints(container, networking, hasPorts);
  const lacksEndpoint = (endpoints: readonly Endpoint[], connection: Endpoint): boolean =>
    !endpoints.some((candidate) => toEndpointKey(candidate) === toEndpointKey(connection));
  return {
    disconnect: current.filter((connection) => lacksEndpoint(desired, connection)).map(({ network }) => network),
    connect: desired.filter((connection) => lacksEndpoint(current, connection)),
  };
}

function getDesiredEndpoints(
  { connections, dns }: Container,
  networking: ContainerNetworking,
  hasPorts: boolean,
): readonly Endpoint[] {
  const engineConnections = connections.filter(({ isSkeins, network }) => !isSkeins && network !== "none");
  const networkingWithoutGateway = withoutGateway(networking);
  const gateway = networking.attachments.find(({ network }) => attachmentLabel in network.labels);
  const hasAnyNetwork = engineConnections.length + networkingWithoutGateway.attachments.length > 0;
  const needsGateway = hasAnyNetwork && (hasPorts || dns.includes(gateway?.network.gateway));
  const hasDefaultRoute = engineConnections.some(({ isInternal }) => !isInternal);
  const skipsDefaultRoute = hasDefaultRoute || networkingWithoutGateway.attachments.length === 0;
  return (needsGateway ? networking : networkingWithoutGateway).attachments.map((attachment) => {
    if (localDrivers.includes(attachment.network.driver)) return toEndpoint(attachment);
    // If the container is also on an engine network, use eth1. The engine network then keeps eth0 the next time the
    // container starts.
    const skeinOptions = {
      [connectedOption]: "true",
      ...(engineConnections.length > 0 && { "skein.interface": "eth1" }),
    };
    return toEndpoint({
      ...attachment,
      driverOptions: {
        ...(skipsDefaultRoute && { [defaultRouteOption]: "false" }),
        ...attachment.driverOptions,
        ...skeinOptions,
      },
    });
  });
}

/** Returns a key made of the settings that determine a connection's address and routes. */
function toEndpointKey({ network, endpoint }: Endpoint): string {
  const { "skein.mesh-address": mesh, [defaultRouteOption]: route } = asObject(endpoint["DriverOpts"]);
  const hasRoutes = mesh !== undefined || network.startsWith("skein_gateway_");
  return JSON.stringify([network, asString(getField(endpoint["IPAMConfig"], "IPv4Address")), mesh, hasRoutes && route]);
}
