import { getVolumeStoreId } from "../../../model/cluster/volume.ts";
import type { NodeClient } from "../../../model/node/query.ts";
import { volumeListQuery } from "../../../model/parse/node-queries.ts";
import type { NodeId } from "../../../model/shared/id.ts";
import { isReportAwaited } from "../../volume/copies.ts";
import type { Controller, Job, LeaderPort } from "../controller/controller.ts";
import { verifyMarks } from "./mark-signature.ts";

/**
 * The delay before polling a node again after its volumes changed. It limits how often one node's volumes can cause a
 * Raft entry.
 */
const pollDelayMs = 100;
const retryMs = 2_000;
/** How long the first placement of services with volumes waits for the report of a connected node. */
export const reportTimeoutMs = 60_000;
const deadlineKey = "deadline";

/** Long-polls every connected node for its list of volumes, and stores each reply in the cluster state. */
export function createVolumeReportController(port: LeaderPort): Controller {
  return {
    name: "volume reports",
    planNode: (nodeId, { view, running }) => {
      const [node, client] = [view.node(nodeId), port.queryClientOf(nodeId)];
      const jobs: Job[] = [];
      if (client !== undefined && volumeListQuery.isSupportedBy(client)) jobs.push(createPoll(port, nodeId, client));
      // The deadline outlasts a session, so that a node cannot postpone it by reconnecting.
      if (node !== undefined && isReportAwaited(view, node) && (client !== undefined || running.has(deadlineKey)))
        jobs.push(createDeadline(port, nodeId));
      return { jobs };
    },
  };
}

function createPoll({ view, submit }: LeaderPort, nodeId: NodeId, client: NodeClient): Job {
  let known: number | null = null;
  return {
    key: client,
    repeatMs: pollDelayMs,
    failure: "failed to store a node's volumes",
    logFields: { nodeId },
    getRetryMs: () => retryMs,
    run: async (signal) => {
      const { version, inventory } = await volumeListQuery.send(client, known, signal);
      await submit({ kind: "reportVolumes", nodeId, inventory: verifyMarks(view(), inventory) }, signal);
      known = version;
    },
  };
}

/** Lets placement continue without the node's report if the report does not arrive in time. */
function createDeadline({ view, clock, log, submit }: LeaderPort, nodeId: NodeId): Job {
  return {
    key: deadlineKey,
    repeatMs: 0,
    failure: "failed to end the wait for a volume report",
    logFields: { nodeId },
    run: async (signal) => {
      await clock.sleep(reportTimeoutMs, signal);
      const storeId = getVolumeStoreId(view().node(nodeId));
      if (storeId === undefined) return;
      log("a node has not reported its volumes; placing tasks without its report", { nodeId });
      await submit({ kind: "reportVolumes", nodeId, inventory: { storeId, volumes: [], isOverdue: true } }, signal);
    },
  };
}
