import type * as answer from "../../../model/api/responses.ts";
import { getIpamConfigs, getIpv4Pools, getPools } from "../../../model/network/addressing.ts";
import { getVni } from "../../../model/network/encryption.ts";
import type { Network } from "../../../model/network/network.ts";
import { formatRfc3339, vniOption } from "./meta.ts";

/** Converts a swarm network to Docker's API format. `containers` comes from the receiving node's engine. */
export function convertNetwork(network: Network, containers: unknown = {}): answer.Network {
  const { spec } = network;
  const requestedConfigs = [
    ...getIpv4Pools(network).map((_, at) => getIpamConfigs(spec, 4)[at]),
    ...getIpamConfigs(spec, 6),
  ];
  const config = getPools(network).map((pool, at) => ({
    ...requestedConfigs[at],
    Subnet: pool.subnet,
    Gateway: pool.gateway,
  }));
  return {
    Name: spec.Name,
    Id: network.id,
    Created: formatRfc3339(network.meta.createdAt),
    Scope: "swarm",
    Driver: spec.Driver,
    EnableIPv4: spec.EnableIPv4,
    EnableIPv6: spec.EnableIPv6 || network.ipv6 !== undefined,
    IPAM: { Driver: spec.IPAM.Driver, Options: spec.IPAM.Options ?? null, Config: config },
    Internal: spec.Internal,
    Attachable: spec.Attachable,
    Ingress: spec.Ingress,
    ConfigFrom: spec.ConfigFrom ?? { Network: "" },
    ConfigOnly: false,
    Containers: containers,
    Options: { ...spec.Options, ...(network.vni !== 0 && { [vniOption]: String(getVni(network)) }) },
    Labels: spec.Labels,
  };
}
