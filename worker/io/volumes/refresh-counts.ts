import { precondition } from "../../../model/shared/error.ts";
import { applyDecision, createCount, isBehind, type RefreshCount } from "../../../model/volume/refresh-count.ts";
import type { VolumeStore } from "../../engine/engine.ts";

/** Leaves out the volumes that do not exist. */
export async function readRefreshCounts(
  store: VolumeStore,
  names: readonly string[],
): Promise<readonly RefreshCount[]> {
  const counts: RefreshCount[] = [];
  for (const name of names) {
    const found = await store.find(name);
    if (found === undefined) continue;
    const { lastRefresh = createCount(name), mark } = found;
    counts.push(applyDecision({ ...lastRefresh, name }, mark?.at ?? 0));
  }
  return counts;
}

/** Throws if a count skips a number, because the node was then restored after the leader had checked it. */
export async function advanceRefreshCounts(store: VolumeStore, counts: readonly RefreshCount[]): Promise<void> {
  for (const count of counts) {
    const { lastRefresh = createCount(count.name) } = (await store.find(count.name)) ?? {};
    if (isBehind(applyDecision(lastRefresh, count.decidedAt), { ...count, number: count.number - 1 }))
      throw precondition(`volume ${count.name} was replaced during the refresh`);
    if (isBehind(lastRefresh, count)) await store.writeRefreshCount(count);
  }
}
