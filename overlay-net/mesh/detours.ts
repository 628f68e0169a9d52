import type { NetworkId } from "../../model/shared/id.ts";
import type { DesiredDataPlane, DesiredNetwork } from "../desired-state.ts";
import { getVxlanEndpoint } from "../wireguard/tunnel.ts";
import { silenceMs } from "./liveness.ts";
import { getCurrentReport, listIntermediaries, type PeerStates } from "./peer-states.ts";

/*
 * A service with a primary has no other backend to use when the link to the primary's node is cut. On the networks of
 * such a service, both nodes then send their frames to a third node, whose bridge forwards them.
 *
 * Ethernet frames have no hop limit, so two nodes must never forward to each other. A node therefore reports a silent
 * node several seconds before it starts a detour, and no node takes a detour through a node with such a report.
 */

/** For each network, maps the index of a silent node to the index of the node that forwards its frames. */
export type Detours = ReadonlyMap<NetworkId, ReadonlyMap<number, number>>;

export function planDetours({ networks, peers: nodes }: DesiredDataPlane, peers: PeerStates): Detours {
  const cutOff = [...peers.silent].flatMap(([nodeIndex, ms]) => (ms >= silenceMs.lost ? nodeIndex : []));
  if (cutOff.length === 0) return new Map();
  return new Map(
    [...networks.values()].filter(hasPrimary).map((network) => {
      // Only a node with a task on the network has the network's bridge.
      const tunnels = new Set(network.remotes.map(({ dataPathAddress }) => dataPathAddress));
      const usable = nodes.filter((node) => !node.isDown && tunnels.has(getVxlanEndpoint(node, network.isEncrypted)));
      const detours = cutOff.flatMap((nodeIndex) => {
        const via = listIntermediaries(peers, nodeIndex).find((other) => usable.some(({ slice }) => slice === other));
        return via === undefined ? [] : [[nodeIndex, via] as const];
      });
      return [network.id, new Map(detours)];
    }),
  );
}

/** Redirects the frames for silent nodes, and makes this node forward frames while another node may need that. */
export function withDetours(desired: DesiredDataPlane, detours: Detours, peers: PeerStates): DesiredDataPlane {
  const isReachable = (nodeIndex: number): boolean => getCurrentReport(peers, nodeIndex) !== undefined;
  const isTransit = desired.peers.some(({ slice }) => getCurrentReport(peers, slice)?.silentNodes.some(isReachable));
  if (!isTransit && detours.size === 0) return desired;
  const redirect = (network: DesiredNetwork): DesiredNetwork => {
    if (!hasPrimary(network)) return network;
    const tunnels = new Map(desired.peers.map((node) => [node.slice, getVxlanEndpoint(node, network.isEncrypted)]));
    const via = new Map([...(detours.get(network.id) ?? [])].map(([to, hop]) => [tunnels.get(to), tunnels.get(hop)]));
    const remotes = network.remotes.map((remote) => ({
      ...remote,
      dataPathAddress: via.get(remote.dataPathAddress) ?? remote.dataPathAddress,
    }));
    return { ...network, remotes, ...(isTransit && { isTransit }) };
  };
  return { ...desired, networks: new Map([...desired.networks].map(([id, network]) => [id, redirect(network)])) };
}

export function hasPrimary({ services }: DesiredNetwork): boolean {
  return services.some((service) => service.hasPrimary === true);
}
