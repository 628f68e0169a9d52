import { stripPrefixLength } from "../../../model/shared/ipv4.ts";
import { linkNames } from "../../links/names.ts";
import type { AttachmentStore } from "./attachment-store.ts";
import { inspectEngineContainer, listEngineNetworks } from "./engine-networks.ts";
import { buildNetworkRecord, groupPoolsByFamily, parseEndpointOptions } from "./network-driver.ts";

/**
 * Restores the lost endpoint records of running containers by querying the Docker Engine. Records can be lost when an
 * old backup is restored, for example. Without a record, a container's virtual IPs would never be updated and the
 * container would lose egress. The engine is queried only if `links` contains an interface of an unknown endpoint.
 * Returns whether any record was restored.
 */
export async function recoverEndpoints(
  store: AttachmentStore,
  engineSocket: string,
  links: readonly string[],
): Promise<boolean> {
  const linkNameBuilders = [linkNames.gateway, linkNames.port];
  const knownLinks = new Set(
    [...store.endpoints.keys()].flatMap((id) => linkNameBuilders.map((toLinkName) => toLinkName(id))),
  );
  if (
    !links.some(
      (link) => linkNameBuilders.some((toLinkName) => link.startsWith(toLinkName(""))) && !knownLinks.has(link),
    )
  )
    return false;
  let hasRecoveredEndpoint = false;
  for await (const { Id, Options = {}, IPAM, Containers = {} } of listEngineNetworks(engineSocket)) {
    const pools = (IPAM?.Config ?? []).map(({ Subnet: subnet = "", Gateway: gateway = "" }) => ({ subnet, gateway }));
    for (const [containerId, { EndpointID, IPv4Address, IPv6Address }] of Object.entries(Containers)) {
      if (store.endpoint(EndpointID) !== undefined) continue;
      const container = await inspectEngineContainer(engineSocket, containerId);
      if (container === undefined) continue;
      if (store.network(Id) === undefined)
        await store.setNetwork(Id, buildNetworkRecord({ options: Options, ...groupPoolsByFamily(pools) }));
      const endpointOptions = parseEndpointOptions(container.options.get(EndpointID) ?? {});
      store.setEndpoint(EndpointID, {
        network: Id,
        address: stripPrefixLength(IPv4Address),
        ...(IPv6Address && { ipv6Address: stripPrefixLength(IPv6Address) }),
        ...endpointOptions,
        sandbox: container.sandbox,
      });
      hasRecoveredEndpoint = true;
    }
  }
  return hasRecoveredEndpoint;
}
