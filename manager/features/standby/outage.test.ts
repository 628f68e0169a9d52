import { expect, test } from "vitest";
import { assertPresent } from "../../../base/assert.ts";
import { asId } from "../../../model/shared/id.ts";
import { isAssigned, isLive } from "../../../model/task/task.ts";
import { explainService } from "../../plan/explain.ts";
import { simulateOutage } from "../../plan/outage.ts";
import { serviceSpec } from "../../plan/scenario/spec.ts";
import { apply } from "../../store/state.ts";
import { minuteMs } from "../backups/control/test/simulation.ts";
import { explainOutage } from "./outage.ts";
import { createCluster } from "./test/cluster.ts";

/** Each node has four CPUs. db and web run on w1, and only one of them fits on m1, which has the standby copy. */
function setUp(db: string, web: string) {
  const cluster = createCluster();
  cluster.setStatus("w2", "down");
  cluster.update(db);
  const create = (name: string, ...options: string[]) => {
    cluster.run({ kind: "createService", spec: serviceSpec(name, options) });
    cluster.wait(minuteMs);
  };
  create("base", "cpus=1", "constraint=node.hostname==m1");
  cluster.setStatus("m1", "unknown");
  create("web", ...web.split(" "));
  cluster.setStatus("m1", "ready");
  cluster.refresh();
  const listOn = (node: string) =>
    cluster.state
      .tasksOfNode(asId(node))
      .filter((task) => isLive(task) && isAssigned(task))
      .map(({ serviceName }) => serviceName)
      .sort();
  expect(listOn("w1")).toEqual(["db", "web"]);
  const predict = () =>
    simulateOutage(cluster.state, asId("w1"), { now: cluster.leader.now, features: [{ explainOutage }] })
      .flatMap(({ reasons }) => reasons)
      .join("\n");
  return Object.assign(cluster, { listOn, predict, create });
}

test("keeps room for a failover when the lost node's other tasks are rescheduled", () => {
  const cluster = setUp("cpus=2", "cpus=2");
  const { id } = cluster.active();
  expect(cluster.predict()).toMatch(/m1 has a standby copy \(\w+ old\)$/m);
  expect(cluster.predict()).toContain("insufficient resources");
  cluster.setStatus("w1", "down");
  cluster.wait(minuteMs);
  cluster.changeLeader();
  const web = assertPresent(cluster.state.serviceByName("web"), "web");
  expect(JSON.stringify(explainService(cluster.state, web))).toContain("reserved for the failover");
  cluster.start(id);
  cluster.settle();
  cluster.node("m1").volumes.set("data", 1).set("wal", 1);
  cluster.end(id);
  cluster.create("small", "cpus=1");
  expect(cluster.listOn("m1")).toEqual(["base", "db", "small"]);
});

test("releases the room when the service is stopped", () => {
  const cluster = setUp("cpus=2", "cpus=2");
  cluster.setStatus("w1", "down");
  cluster.wait(minuteMs);
  expect(cluster.listOn("m1")).toEqual(["base"]);
  cluster.run({ kind: "stopService", id: cluster.service.id, stopped: true });
  expect(cluster.listOn("m1")).toEqual(["base", "web"]);
});

test("predicts that two failovers do not fit on one node", () => {
  const cluster = setUp("cpus=2", "cpus=2 volume=files:/files skein.standby=1m");
  const event = { kind: "refreshed", attemptedAt: 0, capturedAt: 1, pausedMs: 0, targetFailures: 0 } as const;
  for (const { id } of [...cluster.state.standbys()]) cluster.run({ kind: "noteStandby", standbyId: id, event });
  expect(cluster.predict()).toContain("but could not run the task");
});

test("refuses a failover that would leave the task waiting for a single file, until the file is abandoned", () => {
  const cluster = createCluster();
  cluster.refresh();
  cluster.node("w1").volumes.set("/srv/acme.json", 1);
  cluster.update("volume+=/srv/acme.json:/acme.json");
  cluster.settle().setStatus("w1", "unknown");
  const { state, leader } = cluster;
  const row = { ...state.volume("w1//srv/acme.json"), isFile: true };
  apply(state, { index: state.index + 1, nowMs: leader.now, changes: [{ table: "volume", id: row.id, row }] });
  cluster.setStatus("w1", "down");
  const { id } = cluster.active();
  const advice = [...state.tasks()].at(-1).status.error;
  expect(advice).toMatch(/forget \/srv\/acme.json --node w1", and then switch to the standby copy/);
  expect(advice).not.toContain("rollback");
  expect(() => cluster.start(id)).toThrow("skein volume forget /srv/acme.json --node w1");
  cluster.run({ kind: "forgetVolume", name: row.name, nodeId: "w1", accept: ["*"] });
  cluster.start(id);
  cluster.end(id);
  expect([...state.tasks()].at(-1).nodeId).toBe(cluster.service.failover.to);
});
