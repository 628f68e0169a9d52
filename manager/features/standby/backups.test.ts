import { expect, test } from "vitest";
import { minuteMs } from "../backups/control/test/simulation.ts";
import { createCluster } from "./test/cluster.ts";

/** Requests a backup of the service db on w1, whose standby copy is a minute old. */
function setUp(...settings: readonly string[]) {
  const cluster = createCluster();
  if (settings.length > 0) cluster.update(...settings);
  cluster.plan();
  cluster.refresh();
  cluster.wait(minuteMs);
  const id = cluster.backUp();
  cluster.settle();
  return { cluster, id, getRun: () => cluster.getRun(id) };
}

test("waits for a refresh, and then backs up the copy on its node", () => {
  const { cluster, getRun } = setUp();
  expect(getRun()).toMatchObject({ state: "queued", waitingFor: "waiting for a refresh of the standby copy" });
  cluster.refresh();
  expect(getRun()).toMatchObject({ state: "complete", nodeId: cluster.active().to });
});

test("backs up the task's volumes when the refresh fails", () => {
  const { cluster, getRun } = setUp();
  cluster.refresh({ error: "not enough disk space" });
  expect(getRun()).toMatchObject({ state: "complete", nodeId: "w1" });
});

test("backs up the task's volumes when no refresh finishes", () => {
  const { cluster, getRun } = setUp();
  cluster.wait(10 * minuteMs);
  cluster.settle();
  expect(getRun()).toMatchObject({ state: "complete", nodeId: "w1" });
});

test("backs up the task's volumes when the copy is live, and therefore inconsistent", () => {
  expect(setUp("skein.standby.mode=live").getRun()).toMatchObject({ state: "complete", nodeId: "w1" });
});

test("does not delay a failover when the source fails during the backup of its copy", () => {
  const { cluster, id, getRun } = setUp();
  const { id: standbyId } = cluster.active();
  const event = { kind: "refreshed", attemptedAt: 0, pausedMs: 0, targetFailures: 0 } as const;
  cluster.run({ kind: "noteStandby", standbyId, event: { ...event, capturedAt: cluster.leader.now } });
  cluster.stepUntil(id, "store");
  cluster.setStatus("w1", "down");
  cluster.step();
  expect(getRun()).toMatchObject({ state: "failed", error: "node w1 went down" });
  cluster.start(standbyId);
  cluster.end(standbyId);
  expect(cluster.service.failover?.state).toBe("completed");
});
