import type { Instant } from "../../../../base/clock.ts";
import { type ExpiredLease, jobLeaseMs, staleLockAgeMs } from "../../../../model/backup/job.ts";
import type { BackupRun } from "../../../../model/backup/run.ts";
import type { View } from "../../../../model/cluster/view.ts";
import { getHostname } from "../../../../model/node/description.ts";
import { hasOlderVersion } from "../../../../model/node/version.ts";
import { backupUnlockQuery } from "../../../../model/parse/node-queries.ts";
import type { NodeId } from "../../../../model/shared/id.ts";
import type { Job, LeaderPort } from "../../../io/controller/controller.ts";
import { isNodeLost } from "../../../operations/replica.ts";
import { getRepositoryAccess } from "./repository.ts";

/*
 * A node that fails during a run leaves a restic lock behind. The node that waits for the lock cannot check whether
 * its process is still running, so the leader supplies the evidence.
 */

const unlockIntervalMs = 30_000;
/** Covers a poll that was in transit, and the time that restic gets to exit. */
const leaseMarginMs = 30_000;

/**
 * Returns the host names of the removed nodes that may have left a lock in the run's target. Any earlier run counts,
 * because a restored cluster state has no record of the runs that the loss of the cluster has interrupted.
 */
export function listRemovedHosts(view: View, run: BackupRun): readonly string[] {
  const hostnames = [...view.backupRuns()].flatMap(({ target, nodeId, hostname }) =>
    target === run.target && nodeId !== undefined && view.node(nodeId) === undefined ? (hostname ?? []) : [],
  );
  return [...new Set(hostnames)];
}

/** Returns the failed nodes whose restic processes have exited, even if these nodes are only disconnected. */
export function listExpiredLeases(view: View, run: BackupRun, now: Instant): readonly ExpiredLease[] {
  const failedNodes = [...findFailedNodes(view, run)].filter(([id]) => isNodeLost(view, id));
  const nodes = failedNodes.length === 0 ? [] : [...view.nodes()];
  // The previous version has no leases.
  if (nodes.some(({ description }) => hasOlderVersion(description))) return [];
  return failedNodes.flatMap(([id, hostname]) => {
    const lastPolls = [...view.backupRuns()].flatMap((other) =>
      other.nodeId === id && other.state !== "queued" ? (other.endedAt ?? now) : [],
    );
    const endedAt = Math.max(...lastPolls) + jobLeaseMs + leaseMarginMs;
    const hasNamesake = nodes.some((node) => !isNodeLost(view, node.id) && getHostname(node) === hostname);
    return now < endedAt || hasNamesake ? [] : [{ hostname, endedAt }];
  });
}

/** Makes each node that has returned remove its own lock, if the run is waiting for a lock. */
export function planUnlocks(port: Pick<LeaderPort, "queryClientOf">, view: View, run: BackupRun): readonly Job[] {
  const target = view.backupTarget(run.target);
  if (run.isLocked !== true || target === undefined) return [];
  return [...findFailedNodes(view, run).keys()]
    .filter((id) => id !== run.nodeId && view.node(id)?.status.state === "ready")
    .map((id) => ({
      key: `unlock ${run.id} ${id}`,
      repeatMs: unlockIntervalMs,
      getRetryMs: () => unlockIntervalMs,
      failure: "failed to check the repository lock of an earlier backup run; retrying",
      logFields: { run: run.id, node: id },
      run: async (signal) => {
        const client = port.queryClientOf(id);
        if (backupUnlockQuery.isSupportedBy(client))
          await backupUnlockQuery.send(client, getRepositoryAccess(target, run.repository), signal);
      },
    }));
}

/**
 * Returns the host names, by node ID, of the nodes on which a run with this repository has recently failed. These
 * nodes have already received the repository's password. The host name in a lock would not prove that.
 */
function findFailedNodes(view: View, { target, repository, meta }: BackupRun): ReadonlyMap<NodeId, string> {
  const nodes = new Map<NodeId, string>();
  for (const other of view.backupRuns()) {
    const { state, nodeId, hostname, endedAt = 0 } = other;
    if (state !== "failed" || other.target !== target || other.repository !== repository) continue;
    if (nodeId !== undefined && hostname !== undefined && endedAt > meta.createdAt - staleLockAgeMs)
      nodes.set(nodeId, hostname);
  }
  return nodes;
}
