import { expect, test } from "vitest";
import { assertPresent } from "../../../base/assert.ts";
import { asId } from "../../../model/shared/id.ts";
import { isLive } from "../../../model/task/task.ts";
import { isPermanentOldCopy } from "../../../model/volume/copy-state.ts";
import type { LeaderPort } from "../../io/controller/controller.ts";
import { joinCommand } from "../../plan/scenario/leader.ts";
import { serviceSpec } from "../../plan/scenario/spec.ts";
import { volumeReport } from "../../plan/scenario/volumes.ts";
import { dayMs, minuteMs } from "../backups/control/test/simulation.ts";
import { describeStandbys } from "./api/convert.ts";
import { planStandbyJobs } from "./io/planner.ts";
import { isKeptCopy } from "./kept-copies.ts";
import { createCluster } from "./test/cluster.ts";

/** The service db runs on w1, and has its standby copy on w2. */
function setUp() {
  const cluster = createCluster();
  cluster.update("constraint=node.hostname!=m1");
  cluster.plan();
  cluster.refresh();
  const { id } = cluster.active();
  const join = (name: string, host: string): void => {
    cluster.run({ ...joinCommand(host, "worker"), nodeId: asId(name) });
    cluster.join(name, host);
  };
  const report = (name: string, standbyId = id, names = ["wal", "data"]): void => {
    const nodeId = asId<"node">(name);
    const storeId = cluster.state.volumeReport(nodeId)?.storeId ?? "";
    cluster.run({ kind: "reportVolumes", nodeId, inventory: { storeId, volumes: [], standbyIds: [standbyId] } });
    const copy = { capturedAt: cluster.leader.now, volumes: names.map((volume) => ({ name: volume })) };
    cluster.run({ kind: "reportStandbyCopy", standbyId, nodeId, copy });
    cluster.plan();
  };
  const removeNode = (name: string, force = false): void => {
    cluster.run({ kind: "removeNode", id: asId(name), force });
    cluster.plan();
  };
  const select = (standbyId: string) =>
    cluster.run({ kind: "startFailover", id: cluster.service.id, slot: 1, standbyId, replacesData: true });
  return { cluster, id, join, report, removeNode, select };
}

test.each([false, true])("fails over to a host that has rejoined (old node removed: %s)", (isRemoved) => {
  const { cluster, id, join, report, removeNode } = setUp();
  for (const name of ["w1", "w2"]) cluster.setStatus(name, "down");
  expect(() => removeNode("w2")).toThrow("it stores a standby copy of volume data, wal");
  if (isRemoved) removeNode("w2", true);
  expect(() => cluster.start(id)).toThrow(isRemoved ? "rejoin that host" : "node w2 is down");
  cluster.wait(minuteMs);
  join("w3", "w2");
  report("w3");
  expect(cluster.state.standby(id)).toMatchObject({ to: "w3", capturedAt: cluster.leader.now });
  if (!isRemoved) removeNode("w2");
  cluster.start(id);
  cluster.end(id);
  expect(cluster.service.failover).toMatchObject({ state: "completed", to: "w3" });
});

test("ignores a copy that another host reports", () => {
  const { cluster, id, join, report } = setUp();
  cluster.setStatus("w2", "down");
  join("w3", "w3");
  report("w3");
  expect(cluster.state.standby(id)?.to).toBe("w2");
});

test("deletes the copy of a removed service when its host rejoins", () => {
  const { cluster, id, join, report, removeNode } = setUp();
  cluster.setStatus("w2", "down");
  expect(() => removeNode("w2")).toThrow("shows the copy on another node");
  removeNode("w2", true);
  cluster.run({ kind: "removeService", id: cluster.service.id });
  cluster.run({ kind: "noteStandby", standbyId: id, event: { kind: "removed", nodeId: asId("w1") } });
  cluster.plan();
  join("w3", "w2");
  report("w3");
  expect([cluster.state.standby(id)?.to, cluster.copies()]).toEqual(["w3", []]);
});

test("keeps refreshing the same copy when the source has rejoined", () => {
  const { cluster, id, join } = setUp();
  cluster.setStatus("w1", "down");
  join("w3", "w1");
  cluster.node("w3").volumes.set("data", 1).set("wal", 1);
  cluster.plan();
  expect(cluster.active()).toMatchObject({ id, from: "w3" });
});

test("keeps a copy of unknown origin until it is removed, and never uses it by default", () => {
  const { cluster, id, report } = setUp();
  cluster.wait(minuteMs);
  report("w2", "found");
  cluster.leader.now += 30 * dayMs;
  cluster.plan();
  cluster.setStatus("w1", "down");
  expect(describeStandbys(cluster.state, cluster.service, cluster.leader.now)).toMatchObject([
    { Copy: { ID: id }, KeptCopies: [{ Volume: "skein-standby-found" }] },
  ]);
  expect(() => cluster.run({ kind: "removeStandbyCopy", id })).toThrow("belongs to a current standby copy");
  cluster.run({ kind: "removeStandbyCopy", id: "found" });
  expect(cluster.copies()).toEqual(["w2"]);
});

test("stops the task and keeps its data when a selected copy replaces available data", () => {
  const { cluster, id, report, select } = setUp();
  report("w2", "other", ["other"]);
  expect(() => select("other")).toThrow("has other volumes");
  report("w2", "found");
  select("found");
  const { state: view, leader } = cluster;
  const port = { queryClientOf: () => ({}), view: () => view } as unknown as LeaderPort; // Planning uses only these.
  const listJobs = () =>
    planStandbyJobs(port, { view, now: leader.now, running: new Map() }).jobs.map(({ key }) => key);
  expect(listJobs()).not.toContain("failover/found");
  cluster.settle();
  expect(listJobs()).toContain("failover/found");
  cluster.end("found");
  expect(cluster.service.failover).toMatchObject({ state: "completed", to: "w2" });
  expect(isPermanentOldCopy(assertPresent(cluster.state.volume("w1/data"), "the old copy"))).toBe(true);
  expect(cluster.state.standby(id)?.restoredAt).toBeDefined();
});

test("rejects a selected copy while another service uses the data", () => {
  const { cluster, id, select } = setUp();
  cluster.run({ kind: "createService", spec: serviceSpec("web", ["volume=data:/data"]) });
  cluster.settle();
  expect(() => select(id)).toThrow("is also used by another service");
});

test("keeps the task stopped and on its node until a failed switch in place is undone", () => {
  const { cluster, id, select } = setUp();
  const listNodes = () =>
    cluster.state
      .tasksOfService(cluster.service.id)
      .filter(isLive)
      .map(({ nodeId }) => nodeId);
  cluster.backUp();
  cluster.settle();
  cluster.setStatus("w1", "down");
  cluster.restore("recoverService", "w2");
  cluster.plan();
  cluster.join("a1");
  select(id);
  cluster.settle();
  // The node reports the volumes between the steps that replace them.
  for (const volumes of [["data:empty", "wal:empty"], []]) cluster.run(volumeReport(cluster.leader, "w2", volumes));
  cluster.run({ kind: "endFailover", standbyId: id, outcome: { error: "disk error" } });
  expect(listNodes()).toEqual([]);
  cluster.run({ kind: "noteStandby", standbyId: id, event: { kind: "reverted", hasCopy: true } });
  expect(listNodes()).toEqual(["w2"]);
});

test.each([
  { kind: "forgetVolume", nodeId: "w1" },
  { kind: "useVolume", nodeId: "m1", allowEmpty: true },
])("names the failover before $kind starts over with an empty volume", (change) => {
  const { cluster } = setUp();
  cluster.setStatus("w1", "down");
  const { warnings } = cluster.run({ kind: "previewCopyChange", change: { ...change, name: "data" } });
  expect(warnings.join()).toContain('"skein service failover db" instead');
});

function failOver() {
  const world = setUp();
  const { cluster, id } = world;
  cluster.setStatus("w1", "down");
  cluster.start(id);
  cluster.node("w2").volumes.set("data", 1).set("wal", 1);
  cluster.end(id);
  cluster.plan();
  return world;
}

test.each([false, true])("recognizes a forgotten old copy when its host rejoins (marked: %s)", (isMarked) => {
  const { cluster, removeNode } = failOver();
  const { storeId, decidedAt: at } = cluster.state.volume("w1/data");
  removeNode("w1", true);
  cluster.run({ kind: "forgetVolume", name: "data", nodeId: asId("w1") });
  cluster.run({ ...joinCommand("w1", "worker"), nodeId: asId("w3") });
  const volumes = [{ name: "data", content: "data", ...(isMarked && { mark: { at, isSuperseded: true } }) }];
  cluster.run({ kind: "reportVolumes", nodeId: asId("w3"), inventory: { storeId, volumes } });
  expect(isPermanentOldCopy(cluster.state.volume("w3/data"))).toBe(true);
});

test("names a newer standby copy before and after an old copy is selected", () => {
  const { cluster } = failOver();
  cluster.setStatus("w1", "ready");
  cluster.wait(minuteMs);
  cluster.plan();
  cluster.refresh();
  cluster.setStatus("w2", "down");
  const change = { kind: "useVolume", name: "data", nodeId: asId("w1"), allowEmpty: false } as const;
  expect(cluster.run({ kind: "previewCopyChange", change }).warnings[0]).toContain('failover db" instead');
  expect(cluster.run(change).warnings.join()).toContain(`failover db --copy ${cluster.active().id}`);
});

test("distinguishes a deleted volume from a down node", () => {
  const { cluster } = setUp();
  const isVolumeMissing = () => describeStandbys(cluster.state, cluster.service, cluster.leader.now)[0].IsVolumeMissing;
  cluster.run(volumeReport(cluster.leader, "w1", []));
  expect(isVolumeMissing()).toBe(true);
  cluster.setStatus("w1", "down");
  expect(isVolumeMissing()).toBeUndefined();
});

test("leads from a forgotten copy to the standby copy, and not to the old copy next to it", () => {
  const { cluster, removeNode, select } = failOver();
  cluster.setStatus("w1", "ready");
  cluster.wait(minuteMs);
  cluster.plan();
  cluster.refresh();
  const { id } = cluster.active();
  const listTasks = () => cluster.state.tasksOfService(cluster.service.id).filter(isLive);
  cluster.setStatus("w2", "down");
  removeNode("w2", true);
  for (const name of ["data", "wal"])
    expect(cluster.run({ kind: "forgetVolume", name, nodeId: asId("w2") }).warnings.join()).toContain(`--copy ${id}`);
  cluster.wait(minuteMs);
  cluster.plan();
  expect(isKeptCopy(cluster.state, cluster.state.standby(id))).toBe(true);
  expect(listTasks()[0].status.error).toContain(`--copy ${id}`);
  select(id);
  cluster.end(id);
  expect(listTasks()).toMatchObject([{ nodeId: "w1" }]);
});

test("keeps a copy with deleted data for a week without an alert, and fails over to the newest copy", () => {
  const { cluster, id } = setUp();
  cluster.run({ kind: "noteStandby", standbyId: id, event: { kind: "keep-deleted" } });
  cluster.wait(minuteMs);
  cluster.refresh();
  expect(cluster.problems()).toEqual([]);
  expect(describeStandbys(cluster.state, cluster.service, cluster.leader.now)).toMatchObject([
    { Copy: { ID: cluster.active().id }, KeptCopies: [{ Volume: `skein-standby-${id}` }] },
  ]);
  cluster.wait(6 * dayMs);
  cluster.plan();
  expect(isKeptCopy(cluster.state, cluster.state.standby(id))).toBe(true);
  cluster.wait(dayMs);
  cluster.plan();
  expect(cluster.state.standby(id)?.capturedAt).toBeUndefined();
});
