import { isIpv4 } from "../../../base/ip/address.ts";
import type { Destination } from "../../../model/network/doctor.ts";
import type { PeerItem, SelfItem } from "../../../model/task/assignment.ts";
import { getNodeGateway } from "../../ipam/node-index.ts";
import { linkNames } from "../../links/names.ts";
import { getProbeAddress } from "../../mesh/liveness.ts";
import { joinScripts, script, token } from "../../nft/script.ts";
import { NetworkStack } from "../kernel/network-stack.ts";
import { createProcessTable } from "../nft/process-table.ts";
import { getTestEndpoint } from "./test-endpoint.ts";

/*
 * Probes the path that external requests take through the routing mesh. The ingress node applies DNAT to an external
 * request, so the request reaches the task's node with a source address outside the mesh. Unlike other mesh traffic,
 * external requests are affected by reverse-path filtering, and need the routes that send replies back through the
 * ingress node.
 *
 * This node's test endpoint acts as the client, and uses the node's data path address as its source address. The probe
 * needs no setup on the peers.
 */

/** Returns the destination that is DNATed to the peer's test endpoint. */
export function getPublishedEndpoint(meshPool: string, nodeIndex: number): Destination {
  return { ...getTestEndpoint(meshPool, nodeIndex), host: getProbeAddress(meshPool, nodeIndex) };
}

/**
 * Adds DNAT rules so that this node's test endpoint can reach each peer's test endpoint as if it were a published port.
 * The rules are removed when `cleanup` is disposed.
 */
export async function publishTestEndpoints(
  { meshPool, slice: nodeIndex, dataPathAddress }: SelfItem,
  peers: readonly PeerItem[],
  cleanup: AsyncDisposableStack,
): Promise<void> {
  if (peers.length === 0) return;
  const getEndpointToken = (index: number) => token.address(getTestEndpoint(meshPool, index).host);
  const [client, mesh] = [getEndpointToken(nodeIndex), script`"${linkNames.mesh}"`];
  const targets = peers.map(
    (peer) => script`${token.address(getProbeAddress(meshPool, peer.slice))} : ${getEndpointToken(peer.slice)}`,
  );
  const endpoints = joinScripts(
    peers.map((peer) => getEndpointToken(peer.slice)),
    ", ",
  );
  // Use the source address that a real IPv4 request would have. Normally that is the data path address. If the data
  // path address is IPv6, real requests come from the IPv6-to-IPv4 relay, which uses the node's mesh address.
  const source = token.address(isIpv4(dataPathAddress) ? dataPathAddress : getNodeGateway(meshPool, nodeIndex));
  const stack = cleanup.adopt(new NetworkStack(), (opened) => opened.close());
  const table = await createProcessTable(stack, script`ip skein-doctor-client`, [
    script`chain publish { type nat hook prerouting priority -110; ip saddr ${client} dnat to ip daddr map { ${joinScripts(targets, ", ")} }; }`,
    script`chain disguise { type nat hook postrouting priority 90; ip saddr ${client} oifname ${mesh} ct status dnat snat to ${source}; }`,
    // Drops replies that bypass the mesh, because such replies would not reach a real client.
    script`chain mesh_replies { type filter hook prerouting priority -300; ip saddr { ${endpoints} } iifname != ${mesh} drop; }`,
  ]);
  cleanup.defer(() => table.release());
}
