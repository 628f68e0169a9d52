import { wait } from "../../../../base/io/wait.ts";
import { withTimeout } from "../../../../base/io/with-timeout.ts";
import { volumeId } from "../../../../model/cluster/volume.ts";
import { refreshCountsQuery } from "../../../../model/parse/node-queries.ts";
import type { RefreshCount } from "../../../../model/volume/refresh-count.ts";
import type { ManagerBackend } from "../../../api/backend.ts";
import { compareCounts } from "../../../io/volumes/source-check.ts";
import { canFallBehind, listRequiredCounts } from "../../../operations/restored-copies.ts";
import type { Source } from "../replica.ts";

/** Longer than the interval of the leader's own checks. */
const requestWaitMs = 10_000;
const pollMs = 50;

/**
 * A restored node is ready shortly before `checkSource` has run. An API request waits here for that result, so that it
 * does not describe outdated data as available. Never rejects, because a node that hangs must not block a failover.
 */
export async function waitForSourceCheck(manager: ManagerBackend, source: Source, signal: AbortSignal): Promise<void> {
  const { from, volumes } = source;
  const client = manager.queryClientOf(from);
  if (!refreshCountsQuery.isSupportedBy(client) || listRequiredCounts(manager.view(), from, volumes).length === 0)
    return;
  const isUnrecorded = ({ name }: RefreshCount): boolean => {
    const copy = manager.view().volume(volumeId(from, name));
    return copy !== undefined && canFallBehind(manager.view(), copy);
  };
  await withTimeout(requestWaitMs, signal, async (within) => {
    const { behind } = await compareCounts(manager.view(), source, () =>
      refreshCountsQuery.send(client, volumes, within),
    );
    while (behind.some(isUnrecorded)) await wait(pollMs, within);
  }).catch(() => undefined);
}
