import { expect, test } from "vitest";
import { omit } from "../../../base/collections.ts";
import { findMove } from "../../../model/volume/switch.ts";
import { createCluster } from "../../features/standby/test/cluster.ts";
import { createDraft } from "../draft.ts";
import { migrateState } from "./state.ts";

/** Deletes the replica rows, stores `rows` as 0.4 did, and expects the migration to bring the switches back. */
function expectMigration(cluster, rows: Record<string, object>, expected = cluster.state.switches()) {
  const draft = createDraft(cluster.state);
  draft.put("cluster", { ...draft.cluster(), format: 1 });
  for (const { id } of [...draft.replicasOf(cluster.service.id)]) draft.drop("replica", id);
  for (const [table, row] of Object.entries(rows)) draft.put(table, row);
  migrateState(draft, cluster.leader.now);
  expect(expected).toHaveLength(1);
  expect(draft.switches()).toEqual(expected);
  expect(omit(draft.service(cluster.service.id), ["meta"])).toEqual(omit(cluster.service, ["meta"]));
  expect([...draft.standbys()].filter((row) => "isInPlace" in row)).toEqual([]);
}

function startMove() {
  const cluster = createCluster();
  const { id } = cluster.service;
  cluster.run({ kind: "moveService", id, nodeId: "w2" });
  const advance = (step) => cluster.run({ kind: "advanceMove", id, moveId: findMove(cluster.state, id).id, step });
  const commit = (): void => {
    advance({ kind: "stop" });
    cluster.settle();
    advance({ kind: "commit", fingerprints: ["a", "b"], pendingStart: { fingerprints: ["c", "d"] } });
  };
  const toOld = (fields) => {
    const move = omit(findMove(cluster.state, id), ["source", "phase", "serviceId", "installed"]);
    return { service: { ...cluster.service, move: { ...move, ...cluster.service.move, ...fields } } };
  };
  return { cluster, advance, commit, toOld };
}

test("continues a move that is copying or switching", () => {
  const { cluster, advance, toOld } = startMove();
  expectMigration(cluster, toOld({ state: "copying" }));
  advance({ kind: "stop" });
  expectMigration(cluster, toOld({ state: "switching" }));
});

test("continues a move that waits for its task, and the return of its data", () => {
  const { cluster, advance, commit, toOld } = startMove();
  commit();
  expectMigration(cluster, toOld({ pendingStart: { fingerprints: ["c", "d"] } }));
  advance({ kind: "fail", error: "the task exited" });
  expectMigration(cluster, toOld({ state: "copying" }));
});

function getOldFailover({ state, service }, fields) {
  const [{ id: standbyId, slot, from, to, startedAt, capturedAt }] = state.switches();
  return { ...service, failover: { standbyId, slot, from, to, startedAt, capturedAt, state: "installing", ...fields } };
}

test("continues a failover", () => {
  const cluster = createCluster();
  cluster.refresh();
  cluster.setStatus("w1", "down");
  cluster.start(cluster.active().id);
  expectMigration(cluster, { service: getOldFailover(cluster, {}) });
});

test("continues a failover in place, and its undoing", () => {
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
  cluster.run({ kind: "startFailover", id: cluster.service.id, slot: 1, standbyId, replacesData: true });
  const standby = { ...cluster.state.standby(standbyId), isInPlace: true };
  expectMigration(cluster, { standby, service: getOldFailover(cluster, { replacesData: true }) });
  cluster.run({ kind: "endFailover", standbyId, outcome: { error: "disk error" } });
  expectMigration(cluster, { standby }, [omit(cluster.state.switches()[0], ["replacesData"])]);
});

test("continues a recovery that is stopping the task or installing the data", () => {
  const cluster = createCluster();
  cluster.backUp();
  cluster.settle();
  cluster.setStatus("w1", "down");
  const id = cluster.restore("recoverService", "w2");
  cluster.stepUntil(id, "stopping");
  expectMigration(cluster, {});
  cluster.stepUntil(id, "install");
  expectMigration(cluster, { backupRun: { ...cluster.getRun(id), abandoned: ["w1"] } });
});
