import { getIpv4Pools } from "../../../model/network/addressing.ts";
import { getVni } from "../../../model/network/encryption.ts";
import type { Network } from "../../../model/network/network.ts";
import type { ConfiguredService, Service } from "../../../model/service/service.ts";
import { overlaps, parseSubnet } from "../../../model/shared/ipv4.ts";
import { isAssigned, isDesiredAlive, isTerminal, type Task } from "../../../model/task/task.ts";
import type { Draft } from "../../store/draft.ts";
import { getNetworks } from "../../store/index.ts";

/*
 * A new network may reuse the subnet or the VXLAN ID of a removed network whose tasks are still stopping. Tasks on the
 * new network must then wait until the old tasks have stopped, for three reasons:
 * - A node has only one interface per VXLAN ID.
 * - Docker Engine rejects overlapping macvlan pools.
 * - Two macvlan containers must not share an address.
 */

/**
 * Returns the reason why the service's new tasks must wait for a removed network. Returns undefined if they do not have
 * to wait.
 */
export function findNetworkReuseWaitReason(draft: Draft, service: ConfiguredService): string | undefined {
  if (getNetworks(service).length === 0) return undefined;
  for (const removed of draft.find("network", "removed", "yes")) {
    for (const { Target } of getNetworks(service)) {
      const network = draft.get("network", Target);
      if (network === undefined || network.removedAt !== undefined) continue;
      const shared = findSharedResource(network, removed, service);
      if (shared === undefined || !draft.find("task", "network", removed.id).some((task) => isStopping(draft, task)))
        continue;
      return `waiting for the tasks of removed network ${removed.spec.Name} to stop: network ${network.spec.Name} reuses its ${shared}`;
    }
  }
  return undefined;
}

function findSharedResource(network: Network, removed: Network, service: Service): string | undefined {
  if (network.vni !== 0 && getVni(network) === getVni(removed)) return "VXLAN ID";
  // A standalone container does not wait for an overlay subnet. `docker run` cannot wait, and overlapping overlay
  // subnets are harmless because overlay networks are isolated from each other.
  if (service.attachedTo !== undefined && network.kind !== "local") return undefined;
  const getSubnets = (row: Network) => getIpv4Pools(row).map(({ subnet }) => parseSubnet(subnet));
  const isShared = getSubnets(network).some((subnet) => getSubnets(removed).some((other) => overlaps(subnet, other)));
  return isShared ? "subnet" : undefined;
}

/**
 * Whether the task is expected to stop. False for a task on a down node, and for a task that its node failed to kill.
 * Such tasks may never stop, so new tasks do not wait for them.
 */
function isStopping(draft: Draft, task: Task): boolean {
  if (task.nodeId === undefined || !isAssigned(task) || isTerminal(task)) return false;
  const isUnkillable = !isDesiredAlive(task) && task.status.error !== undefined;
  return !isUnkillable && (draft.node(task.nodeId)?.status.state ?? "down") !== "down";
}
