import { expect, test } from "vitest";
import { findMove } from "../../model/volume/switch.ts";
import { createCluster } from "../features/standby/test/cluster.ts";
import { serviceSpec } from "../plan/scenario/spec.ts";

/** A switch to a kept copy on w2, where the service runs, has failed. The node has not taken the copy back yet. */
function failInPlace() {
  const cluster = createCluster();
  cluster.update("constraint=node.hostname!=m1");
  cluster.plan();
  cluster.refresh();
  const { id: standbyId } = cluster.active();
  cluster.backUp();
  cluster.settle();
  cluster.setStatus("w1", "down");
  cluster.restore("recoverService", "w2");
  cluster.plan();
  cluster.join("a1");
  const { id } = cluster.service;
  cluster.run({ kind: "startFailover", id, slot: 1, standbyId, replacesData: true });
  cluster.settle();
  cluster.run({ kind: "endFailover", standbyId, outcome: { error: "disk error" } });
  const noteRevert = () => cluster.run({ kind: "noteStandby", standbyId, event: { kind: "reverted", hasCopy: true } });
  return { cluster, id, noteRevert };
}

test("rejects a move until the node has undone a failed failover in place", () => {
  const { cluster, id, noteRevert } = failInPlace();
  const move = () => cluster.run({ kind: "moveService", id, nodeId: "a1" });
  expect(move).toThrow("the previous switch of the data of db.1 has not finished on w2");
  noteRevert();
  move();
  expect(cluster.state.switches()).toMatchObject([{ source: "live", phase: "staging", from: "w2", to: "a1" }]);
});

test("keeps the row of a deleted service until the node has undone its failover in place", () => {
  const { cluster, id, noteRevert } = failInPlace();
  cluster.run({ kind: "removeService", id });
  cluster.settle();
  expect([cluster.state.service(id), cluster.state.replica(id, 1)?.switch?.phase]).toEqual([undefined, "undoing"]);
  noteRevert();
  expect(cluster.state.replica(id, 1)).toBeUndefined();
});

test("keeps the original copy when a recovery ends a move whose target has failed", () => {
  const cluster = createCluster();
  const { id } = cluster.service;
  cluster.backUp();
  cluster.settle();
  cluster.run({ kind: "moveService", id, nodeId: "w2" });
  const advance = (step) => cluster.run({ kind: "advanceMove", id, moveId: findMove(cluster.state, id).id, step });
  advance({ kind: "stop" });
  cluster.settle();
  advance({ kind: "commit", fingerprints: ["a", "b"], pendingStart: { fingerprints: ["c", "d"] } });
  cluster.setStatus("w2", "down");
  const runId = cluster.restore("recoverService", "m1");
  cluster.settle();
  expect([cluster.getRun(runId).state, cluster.service.move.state]).toEqual(["complete", "failed"]);
  expect(cluster.state.volume("w1/data").state).toMatchObject({ kind: "old", why: "failed-start" });
  expect(cluster.state.switches()).toEqual([]);
});

test.each(["complete", "failed"])("gives a new replica a node only if its first restore is %s", (state) => {
  const cluster = createCluster();
  cluster.backUp();
  cluster.settle();
  const spec = serviceSpec("copy", ["replicas=0", "volume=data2:/data", "volume+=wal2:/wal"]);
  const { id } = cluster.run({ kind: "createService", spec });
  const request = { id, slot: 1, target: "offsite", backup: cluster.backups[0], nodeId: "w2" };
  const { id: runId } = cluster.run({ kind: "restoreService", ...request });
  cluster.stepUntil(runId, "stopping");
  if (state === "failed") cluster.run({ kind: "cancelBackupRun", id: runId });
  cluster.settle();
  expect(cluster.getRun(runId).state).toBe(state);
  expect(cluster.state.replica(id, 1)).toEqual(
    state === "failed" ? undefined : expect.objectContaining({ nodeId: "w2" }),
  );
});
