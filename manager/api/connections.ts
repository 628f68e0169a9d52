import { attachmentLabel, connectedOption, defaultRouteOption } from "../../model/labels/attachment.ts";
import type { ContainerNetworking } from "../../model/network/container-networking.ts";
import { localDrivers } from "../../model/network/local.ts";
import { type Document, type Leg, legAt, withoutGateway } from "./engine/container-legs.ts";
import { listOf, memberOf, objectOf, textOf } from "./json.ts";
import { isOwn, isPrivateGateway, swarmIdOf } from "./network-lookup.ts";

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

interface Connection extends Leg {
  /** The swarm network's ID, or "" for other networks. */
  readonly swarmId: string;
  /** Whether Skein created this connection, either to a swarm network or to the container's gateway network. */
  readonly isSkeins: boolean;
  readonly isInternal: boolean;
}

/** Parses the engine's container inspect response. `networks` lists all of the engine's networks. */
export function containerFrom(inspected: unknown, networks: readonly unknown[]): Container {
  const endpoints = Object.entries(objectOf(memberOf(memberOf(inspected, "NetworkSettings"), "Networks")));
  return {
    id: textOf(memberOf(inspected, "Id")),
    name: textOf(memberOf(inspected, "Name")).replace(/^\//, ""),
    labels: objectOf(memberOf(memberOf(inspected, "Config"), "Labels")),
    isRunning: memberOf(memberOf(inspected, "State"), "Running") === true,
    exposedPorts: objectOf(memberOf(memberOf(inspected, "Config"), "ExposedPorts")),
    dns: listOf(memberOf(memberOf(inspected, "HostConfig"), "Dns")),
    connections: endpoints.map(([name, endpoint]) => {
      const network = networks.find((one) => memberOf(one, "Name") === name);
      return {
        network: name,
        endpoint: objectOf(endpoint),
        swarmId: swarmIdOf(network),
        // A stopped container stays connected to a network that was removed.
        isSkeins: network === undefined ? hasSkeinOptions(endpoint) : isOwn(network) || isPrivateGateway(network),
        isInternal: memberOf(network, "Internal") === true,
      };
    }),
  };
}

function hasSkeinOptions(endpoint: unknown): boolean {
  return Object.keys(objectOf(memberOf(endpoint, "DriverOpts"))).some((key) => key.startsWith("skein."));
}

/**
 * Returns the connects and disconnects that make a container match its attachment. A driver can set routes only while
 * connecting, so a connection that gains or loses the default route is recreated.
 */
export function connectionChanges(
  container: Container,
  networking: ContainerNetworking,
  hasPorts: boolean,
): { readonly disconnect: readonly string[]; readonly connect: readonly Leg[] } {
  const present = container.connections.filter(({ isSkeins }) => isSkeins);
  const wanted = wantedLegs(container, networking, hasPorts);
  const lacks = (legs: readonly Leg[], leg: Leg): boolean => !legs.some((one) => essenceOf(one) === essenceOf(leg));
  return {
    disconnect: present.filter((leg) => lacks(wanted, leg)).map(({ network }) => network),
    connect: wanted.filter((leg) => lacks(present, leg)),
  };
}

function wantedLegs(
  { connections, dns }: Container,
  networking: ContainerNetworking,
  hasPorts: boolean,
): readonly Leg[] {
  const others = connections.filter(({ isSkeins, network }) => !isSkeins && network !== "none");
  const bare = withoutGateway(networking);
  const gateway = networking.attachments.find(({ network }) => attachmentLabel in network.labels);
  const isOnAny = others.length + bare.attachments.length > 0;
  const needsGateway = isOnAny && (hasPorts || dns.includes(gateway?.network.gateway));
  const hasWayOut = others.some(({ isInternal }) => !isInternal);
  const isAside = hasWayOut || bare.attachments.length === 0;
  return (needsGateway ? networking : bare).attachments.map((one) => {
    if (localDrivers.includes(one.network.driver)) return legAt(one);
    // Keeps eth0 on its current network when the container next starts.
    const own = { [connectedOption]: "true", ...(others.length > 0 && { "skein.interface": "eth1" }) };
    return legAt({
      ...one,
      driverOptions: { ...(isAside && { [defaultRouteOption]: "false" }), ...one.driverOptions, ...own },
    });
  });
}

/** Returns a key made of the settings that determine a connection's address and routes. */
function essenceOf({ network, endpoint }: Leg): string {
  const { "skein.mesh-address": mesh, [defaultRouteOption]: route } = objectOf(endpoint["DriverOpts"]);
  const hasRoutes = mesh !== undefined || network.startsWith("skein_gateway_");
  return JSON.stringify([network, textOf(memberOf(endpoint["IPAMConfig"], "IPv4Address")), mesh, hasRoutes && route]);
}
