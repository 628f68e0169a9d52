import type { View } from "../../../model/cluster/view.ts";
import { volumeId } from "../../../model/cluster/volume.ts";
import { lastWriteQuery, refreshCountsQuery } from "../../../model/parse/node-queries.ts";
import type { NodeId } from "../../../model/shared/id.ts";
import { getLastDecisionTime } from "../../../model/volume/mark.ts";
import { applyDecision, listCountsBehind, type RefreshCount } from "../../../model/volume/refresh-count.ts";
import { listRequiredCounts } from "../../operations/restored-copies.ts";
import { type LeaderPort, runWithTimeout } from "../controller/controller.ts";
import { runQuery } from "../controller/node-operations.ts";

const timeoutMs = 30_000;
const lastWriteTimeoutMs = 3_000;

interface SourceCheck {
  /** Empty if the node's version stores no counts. */
  readonly counts: readonly RefreshCount[];
  /** The reason why nothing may be copied from the node. */
  readonly problem?: string;
}

interface Source {
  readonly from: NodeId;
  readonly volumes: readonly string[];
}

/** Reads the refresh counts of a node's volumes, and records the volumes that are behind a standby copy as outdated. */
export async function checkSource(port: LeaderPort, source: Source, signal: AbortSignal): Promise<SourceCheck> {
  const { from: nodeId, volumes: request } = source;
  const { counts, behind, decisions } = await compareCounts(port.view(), source, () =>
    runWithTimeout(port.clock, timeoutMs, signal, (timeout) =>
      runQuery(port, nodeId, { query: refreshCountsQuery, request }, timeout),
    ),
  );
  if (behind.length === 0) return { counts };
  const volumes = await Promise.all(
    behind.map(async ({ name, at }) => {
      // The time is only shown to users, so a failure must not keep the task running.
      const writtenAt = await runWithTimeout(port.clock, lastWriteTimeoutMs, signal, (timeout) =>
        runQuery(port, nodeId, { query: lastWriteQuery, request: name }, timeout),
      ).catch(() => undefined);
      return { name, dataAt: at, decidedAt: decisions.get(name) ?? 0, writtenAt: writtenAt ?? 0 };
    }),
  );
  await port.submit({ kind: "noteOutdatedSource", nodeId, volumes }, signal);
  return { counts, problem: `volume ${behind.map(({ name }) => name).join(", ")} is older than its standby copy` };
}

export async function compareCounts(
  view: View,
  { from, volumes }: Source,
  queryNode: () => Promise<readonly RefreshCount[] | undefined>,
) {
  // The record is read before the node is asked. A refresh in between can then only put the node ahead.
  const required = listRequiredCounts(view, from, volumes);
  const copies = volumes.flatMap((name) => view.volume(volumeId(from, name)) ?? []);
  const decisions = new Map(copies.map((copy) => [copy.name, getLastDecisionTime(copy)]));
  const counts = ((await queryNode()) ?? []).map((count) => applyDecision(count, decisions.get(count.name) ?? 0));
  return { counts, decisions, behind: listCountsBehind(counts, required) };
}
