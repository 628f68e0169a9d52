import type { NodeId } from "../../../base/id.ts";
import { volumeId } from "../../../model/cluster/volume.ts";
import { refreshCountsQuery } from "../../../model/parse/node-queries.ts";
import { getLastDecisionTime } from "../../../model/volume/mark.ts";
import { applyDecision, listCountsBehind, type RefreshCount } from "../../../model/volume/refresh-count.ts";
import { listRequiredCounts } from "../../operations/restored-copies.ts";
import { type LeaderPort, runWithTimeout } from "../controller/controller.ts";
import { runQuery } from "../controller/node-operations.ts";

const timeoutMs = 30_000;

interface SourceCheck {
  /** Empty if the node's version stores no counts. */
  readonly counts: readonly RefreshCount[];
  /** The reason why nothing may be copied from the node. */
  readonly problem?: string;
}

/** Reads the refresh counts of a node's volumes, and records the volumes that are behind a standby copy as outdated. */
export async function checkSource(
  port: LeaderPort,
  { from: nodeId, volumes: names }: { readonly from: NodeId; readonly volumes: readonly string[] },
  signal: AbortSignal,
): Promise<SourceCheck> {
  // The record is read before the node is asked. A refresh in between can then only put the node ahead.
  const required = listRequiredCounts(port.view(), nodeId, names);
  const copies = names.flatMap((name) => port.view().volume(volumeId(nodeId, name)) ?? []);
  const decisions = new Map(copies.map((copy) => [copy.name, getLastDecisionTime(copy)]));
  const reply = await runWithTimeout(port.clock, timeoutMs, signal, (timeout) =>
    runQuery(port, nodeId, { query: refreshCountsQuery, request: names }, timeout),
  );
  const counts = (reply ?? []).map((count) => applyDecision(count, decisions.get(count.name) ?? 0));
  const behind = listCountsBehind(counts, required);
  if (behind.length === 0) return { counts };
  const volumes = behind.map(({ name, at }) => ({ name, dataAt: at, decidedAt: decisions.get(name) ?? 0 }));
  await port.submit({ kind: "noteOutdatedSource", nodeId, volumes }, signal);
  return { counts, problem: `volume ${behind.map(({ name }) => name).join(", ")} is older than its standby copy` };
}
