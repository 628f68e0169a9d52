import { deriveMac } from "../../model/shared/ipv4.ts";
import type { KernelChange } from "../netlink/change.ts";
import { gatewayInterfaceGroup, getGatewayMac, linkNames } from "./names.ts";

export interface Endpoint {
  readonly endpointId: string;
  /** The IPv4 address, without a prefix length. */
  readonly address: string;
  readonly mtu: number;
}

/**
 * Returns the changes that create a task's overlay endpoint, first in the host namespace and then in the overlay
 * namespace.
 */
export function planOverlayEndpoint({ endpointId, address, mtu }: Endpoint, namespace: string) {
  const port = linkNames.port(endpointId);
  const mac = deriveMac(address);
  const host: KernelChange = {
    do: "addVeth",
    link: linkNames.container(endpointId),
    mac,
    mtu,
    peer: { link: port, mtu, namespace },
  };
  return { host: [host], namespace: planOverlayPort({ endpointId, address }) } as const;
}

/** Returns the changes that attach an existing endpoint to its overlay's bridge. */
export function planOverlayPort({ endpointId, address }: Omit<Endpoint, "mtu">): readonly KernelChange[] {
  const link = linkNames.port(endpointId);
  return [
    { do: "up", link, master: linkNames.bridge },
    { do: "replaceForwarding", link, mac: deriveMac(address) },
  ];
}

/**
 * Returns the changes that create a task's gateway endpoint in the host namespace: a routed veth pair with a permanent
 * neighbour entry.
 */
export function planGatewayEndpoint(
  { endpointId, address, mtu }: Endpoint,
  nodeIndex: number,
): readonly KernelChange[] {
  const link = linkNames.gateway(endpointId);
  const mac = deriveMac(address);
  return [
    {
      do: "addVeth",
      link,
      mac: getGatewayMac(nodeIndex),
      mtu,
      group: gatewayInterfaceGroup,
      peer: { link: linkNames.container(endpointId), mac, mtu },
    },
    ...planGatewayRoute({ endpointId, address }),
  ];
}

/** Returns the changes that add the route to an existing gateway endpoint. */
export function planGatewayRoute({ endpointId, address }: Omit<Endpoint, "mtu">): readonly KernelChange[] {
  const link = linkNames.gateway(endpointId);
  return [
    { do: "up", link },
    { do: "replaceNeighbour", link, address, mac: deriveMac(address) },
    { do: "replaceRoute", to: `${address}/32`, link },
  ];
}
