import { ClusterIndex } from "../../manager/plan/index/cluster-index.ts";
import { getSlot } from "../../manager/plan/index/slot-index.ts";
import type { TestLeader } from "../../manager/plan/scenario/leader.ts";
import type { State } from "../../manager/store/state.ts";
import { assertInvariant } from "./invariant.ts";

/**
 * Checks that the leader's incrementally maintained index matches a freshly built index. The index drops old failures,
 * so `latestTime` must be the latest time that the leader's clock has shown.
 */
export function checkIndexIsUpToDate({ clusterIndex, state, now }: TestLeader, latestTime = now): void {
  const at = Math.max(now, latestTime);
  const [kept, recomputed] = [countAll(clusterIndex, state, at), countAll(new ClusterIndex(state), state, at)];
  for (const [what, value] of Object.entries(kept)) {
    const other = Object.entries(recomputed).find(([name]) => name === what)?.[1];
    assertInvariant(
      asText(value) === asText(other),
      `${what} is cached as ${asText(value)}, but recomputed as ${asText(other)}`,
    );
  }
}

function countAll(clusterIndex: ClusterIndex, state: State, now: number) {
  const hosts = [...state.nodes()].map(({ id }) => clusterIndex.fleet.get(id));
  const services = [...state.services()];
  return {
    load: hosts.map((host) => host?.load),
    ranking: [...clusterIndex.fleet.hostsByTaskCount()].map(({ node }) => node.id),
    addresses: hosts.map((host) => {
      const addresses = host && clusterIndex.addresses(state, host.node.id);
      return [...state.tasks()].map(({ id }) => addresses?.free("10.200.0.0/16", 1, id));
    }),
    serviceLoad: services.map(({ id }) => {
      const serviceLoad = clusterIndex.serviceLoad(state, id);
      const on = hosts.map((host) => host && [serviceLoad.liveOn(host.node.id), serviceLoad.stayingOn(host.node.id)]);
      return [serviceLoad.available, on];
    }),
    failures: services.map(({ id, specVersion }) =>
      [...clusterIndex.serviceLoad(state, id).recentFailures(specVersion, now)].sort(),
    ),
    overcommittedNodes: [...clusterIndex.overcommittedNodes].sort(),
    waiting: clusterIndex.queue.waiting(),
    unaddressed: clusterIndex.missingVirtualIps.inOrder(),
    rosters: services.map(({ id }) => {
      const slotIndex = clusterIndex.slotIndex(state, id);
      return [...state.tasksOfService(id)].map((task) => [slotIndex.has(getSlot(task)), slotIndex.size]);
    }),
  };
}

function asText(value: unknown): string {
  return JSON.stringify(value, (_, part) => (part instanceof Map ? [...part].sort() : part));
}
