import { attachmentLabel, connectedOption, defaultRouteOption } from "../../model/labels/attachment.ts";
import type { ContainerNetworking } from "../../model/network/container-networking.ts";
import { localDrivers } from "../../model/network/local.ts";
import { type Document, type Leg, legAt, withoutGateway } from "./engine/container-legs.ts";
import { listOf, memberOf, objectOf, textOf } from "./json.ts";
import { isOwn, isPrivateGateway, swarmIdOf } from "./network-lookup.ts";

/** A container that exists, with its networks. */
export interface Container {
  readonly id: string;
  readonly name: string;
  readonly labels: Document;
  readonly isRunning: boolean;
  readonly exposedPorts: Document;
  /** The DNS servers that it was created with. */
  readonly dns: readonly unknown[];
  readonly connections: readonly Connection[];
}

interface Connection extends Leg {
  /** "" unless the network is the swarm's. */
  readonly swarmId: string;
  /** Skein has made it: it leads to a network of the swarm, or to the container's gateway network. */
  readonly isSkeins: boolean;
  readonly isInternal: boolean;
}

/** Reads the engine's description of a container. `networks` are all of the engine's. */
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
 * What the engine must do so that a container has the connections of its attachment. A driver can set routes only while
 * it connects, so a connection that becomes the way outside, or ceases to be, is made again.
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
    // At the container's next start, eth0 stays with the network that it has had.
    const own = { [connectedOption]: "true", ...(others.length > 0 && { "skein.interface": "eth1" }) };
    return legAt({
      ...one,
      driverOptions: { ...(isAside && { [defaultRouteOption]: "false" }), ...one.driverOptions, ...own },
    });
  });
}

/** All that decides a connection's address and routes. */
function essenceOf({ network, endpoint }: Leg): string {
  const { "skein.mesh-address": mesh, [defaultRouteOption]: route } = objectOf(endpoint["DriverOpts"]);
  const hasRoutes = mesh !== undefined || network.startsWith("skein_gateway_");
  return JSON.stringify([network, textOf(memberOf(endpoint["IPAMConfig"], "IPv4Address")), mesh, hasRoutes && route]);
}
