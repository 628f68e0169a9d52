import { getConfirmedTime } from "../../../../model/cluster/clock-jump.ts";
import type { View } from "../../../../model/cluster/view.ts";
import { historyExpiryQuery } from "../../../../model/parse/node-queries.ts";
import { type Job, type LeaderPort, runWithTimeout } from "../../../io/controller/controller.ts";
import { longOperationMs, runQuery } from "../../../io/controller/node-operations.ts";
import { isConnected } from "./port.ts";

const repeatMs = 10 * 60_000;

/** The leader supplies the time at which restore points expire, because it has a record of the clock's jumps. */
export function listExpiryJobs(port: LeaderPort, view: View): readonly Job[] {
  return [...view.nodes()].flatMap(({ id: nodeId }) =>
    (isConnected(port, nodeId) ? (view.volumeReport(nodeId)?.historyVolumes ?? []) : []).map((volume) => ({
      key: `history/${nodeId}/${volume}`,
      repeatMs,
      getRetryMs: () => repeatMs,
      failure: "failed to remove expired restore points",
      logFields: { nodeId, volume },
      run: async (signal: AbortSignal) => {
        if (port.hasUnrecordedClockChange?.() === true) return;
        const request = { volume, now: getConfirmedTime(port.view().cluster(), port.clock.now()) };
        await runWithTimeout(port.clock, longOperationMs, signal, (within) =>
          runQuery(port, nodeId, { query: historyExpiryQuery, request }, within),
        );
      },
    })),
  );
}
