import type { View } from "../../../../model/cluster/view.ts";
import type { NodeQuery } from "../../../../model/node/query.ts";
import { standbyCopyQuery, standbyStorageQuery } from "../../../../model/parse/node-queries.ts";
import { isSame } from "../../../../model/service/spec-equality.ts";
import type { NodeId } from "../../../../model/shared/id.ts";
import { getStandbyState } from "../../../../model/volume/copy-state.ts";
import { isComplete } from "../../../../model/volume/standby.ts";
import { type Job, type LeaderPort, runWithTimeout } from "../../../io/controller/controller.ts";
import { runQuery } from "../../../io/controller/node-operations.ts";
import { checkSource } from "../../../io/volumes/source-check.ts";
import { listRequiredCounts } from "../../../operations/restored-copies.ts";
import { type CopyReport, classifyCopyReport } from "../reports.ts";
import { isConnected, runStep } from "./port.ts";

/** A volume report shows only that a standby's volume exists, so the leader polls for the state of its files. */
const repeatMs = 5_000;
const timeoutMs = 30_000;

/** Lists a job for each copy that a connected node has reported, or is expected to have. */
export function listCopyChecks(port: LeaderPort, view: View): readonly Job[] {
  const expected = Map.groupBy([...view.standbys()].filter(isComplete), ({ to }) => to);
  return [...view.nodes()].flatMap(({ id: nodeId }) => {
    const reportedIds = (view.volumeReport(nodeId)?.standbyIds ?? []).filter((id) => !needsNoCheck(view, id, nodeId));
    const ids = new Set([...reportedIds, ...(expected.get(nodeId) ?? []).map(({ id }) => id)]);
    if (ids.size === 0 || !isConnected(port, nodeId)) return [];
    return [...ids].map((id) => ({
      key: `check/${nodeId}/${id}`,
      repeatMs,
      failure: "failed to check a standby copy",
      logFields: { id, nodeId },
      run: (signal: AbortSignal) => checkCopy(port, id, nodeId, signal),
    }));
  });
}

/** Lists a job for each connected source. The job starts as soon as the node connects, and so directly after a boot. */
export function listSourceChecks(port: LeaderPort, view: View): readonly Job[] {
  return [...view.standbys()]
    .filter(({ from, volumes }) => isConnected(port, from) && listRequiredCounts(view, from, volumes).length > 0)
    .map((standby) => ({
      // A new key starts the job at once when the standby's node reports a copy that the cluster state lacks.
      key: `source/${standby.id}/${standby.from}/${standby.refreshCounts?.[0]?.number}`,
      repeatMs,
      failure: "failed to check the source of a standby copy",
      logFields: { id: standby.id },
      run: (signal: AbortSignal) => checkSource(port, standby, signal),
    }));
}

/** Stores what the standby's node has, which the cluster state lacks if it was restored together with the source. */
export async function updateFromTarget(
  port: LeaderPort,
  standbyId: string,
  nodeId: NodeId,
  signal: AbortSignal,
): Promise<void> {
  const storage = await runWithTimeout(port.clock, timeoutMs, signal, (timeout) =>
    runQuery(port, nodeId, { query: standbyStorageQuery, request: standbyId }, timeout),
  );
  if (storage?.copy !== undefined) await storeReport(port, { standbyId, nodeId, copy: storage.copy }, signal);
}

async function storeReport(port: LeaderPort, report: CopyReport, signal: AbortSignal): Promise<void> {
  if (classifyCopyReport(port.view(), report, port.clock.now()) !== undefined)
    await port.submit({ kind: "reportStandbyCopy", ...report }, signal);
}

/** Whether the node's files are the snapshot of a source, or are already being deleted. */
function needsNoCheck(view: View, id: string, nodeId: NodeId): boolean {
  const standby = view.standby(id);
  return standby?.from === nodeId || (standby?.to === nodeId && getStandbyState(standby) === "discarded");
}

async function checkCopy(port: LeaderPort, standbyId: string, nodeId: NodeId, signal: AbortSignal): Promise<void> {
  const send = <Reply>(query: NodeQuery<string, Reply>) =>
    runWithTimeout(port.clock, timeoutMs, signal, (timeout) =>
      runQuery(port, nodeId, { query, request: standbyId }, timeout),
    );
  const before = port.view().standby(standbyId);
  const isReported = port.view().volumeReport(nodeId)?.standbyIds?.includes(standbyId) === true;
  const storage = isReported ? await send(standbyStorageQuery) : undefined;
  // The reply may be from before a refresh or a failover.
  const standby = port.view().standby(standbyId);
  if (!isSame(standby, before)) return;
  if (storage?.copy !== undefined) await storeReport(port, { standbyId, nodeId, copy: storage.copy }, signal);
  else if (standby?.to === nodeId) {
    const [{ capturedAt }, state] = [standby, getStandbyState(standby)];
    if (capturedAt === undefined || state === "installing") return;
    // The volume report may be older than the copy, or may have been truncated.
    const hasCopy = storage === undefined && (await send(standbyCopyQuery));
    if (hasCopy === (state === "missing"))
      await port.submit({ kind: "noteStandby", standbyId, event: { kind: "checked", hasCopy, capturedAt } }, signal);
  } else if (storage !== undefined && standby?.from !== nodeId)
    await runStep(port, { id: standbyId, volumes: [] }, { nodeId, step: { kind: "remove" } }, signal);
}
