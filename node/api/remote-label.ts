import { getFamily } from "../../base/ip/address.ts";
import type { Labels } from "../../model/cluster/meta.ts";
import { getHost } from "../../model/network/host-port.ts";
import { apiLabel } from "../../model/node/node.ts";
import type { Identity } from "../state/identity.ts";
import { formatHostUrl, isLoopback, isWildcard } from "./hosts.ts";
import type { RemoteSettings } from "./remote-settings.ts";

/**
 * Returns the label that lists a manager's remote API addresses. `identity` is undefined if the node is not in a swarm.
 */
export function buildRemoteApiLabel(
  { hosts, tls }: RemoteSettings,
  identity: Pick<Identity, "role" | "advertiseAddress"> | undefined,
): Labels {
  if (tls === undefined || identity?.role !== "manager") return {};
  const ownAddress = getHost(identity.advertiseAddress);
  const reachableAddresses = hosts
    .filter((host) => host.kind === "tcp")
    .filter(({ address }) => address !== "0.0.0.0" || getFamily(ownAddress) === 4)
    .map(({ address, port }) => ({ address: isWildcard(address) ? ownAddress : address, port }))
    .filter(({ address }) => !isLoopback(address));
  return reachableAddresses.length === 0 ? {} : { [apiLabel]: reachableAddresses.map(formatHostUrl).join(",") };
}
