import { expect, test } from "vitest";
import type { View } from "../../../../model/cluster/view.ts";
import type { LeaderPort } from "../../../io/controller/controller.ts";
import { listExpiryJobs } from "./history-expiry.ts";

const yearMs = 365 * 24 * 3_600_000;

test("expires the restore points of each reported volume, but not because of a jump of the clock", async () => {
  const [node, requests] = [{ id: "w2", status: { state: "ready" } }, [] as unknown[]];
  // The casts are safe, because the jobs use only these parts.
  const view = {
    nodes: () => [node],
    node: () => node,
    volumeReport: () => ({ historyVolumes: ["skein-history-db.1"] }),
    cluster: () => ({ clockJumps: [{ at: yearMs + 5, byMs: yearMs }] }),
  } as unknown as View;
  const port = {
    view: () => view,
    clock: { now: () => yearMs + 7, sleep: () => new Promise(() => undefined) },
    queryClientOf: () => ({ supports: () => true, sendQuery: async (_: string, body: unknown) => requests.push(body) }),
  } as unknown as LeaderPort;
  for (const job of listExpiryJobs(port, view)) await job.run(new AbortController().signal);
  expect(requests).toEqual([{ volume: "skein-history-db.1", now: 7 }]);
});
