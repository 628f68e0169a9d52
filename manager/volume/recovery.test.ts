import { expect, test } from "vitest";
import { ScenarioRunner } from "../plan/scenario/runner.ts";
import { formatLostDataHint } from "./recovery.ts";
import { requireRemovableCopy } from "./removal.ts";

/** Moves the volume from m1 through the nodes, and runs the lines. */
function moveThrough(nodes: string, lines: string): ScenarioRunner {
  const scenario = new ScenarioRunner();
  const script = [
    "store m1; holds m1; create db volume=data:/data; work; holds m1 data",
    ...["w1", "w2"].map((node) => `nodes ${node}; store ${node}; holds ${node}`),
    ...nodes.split(" ").map((node) => `move db ${node}; move db stop; work; move db commit; holds ${node} data; work`),
    lines,
  ];
  for (const line of script.join("; ").split("; ")) {
    scenario.world.now += 1;
    scenario.run(line);
  }
  return scenario;
}

test.each([
  ["the newest of several old copies", "w2 w1 w2", "kill w2", "w1"],
  ["an earlier copy if the newest old copy is lost too", "w1 w2", "kill w1; kill w2", "m1"],
  ["an earlier copy if the newest old copy was removed", "w1 w2", "holds w1; kill w2", "m1"],
])("recommends %s", (_, nodes, loss, best) => {
  const scenario = moveThrough(nodes, loss);
  for (const output of [scenario.run("tasks db"), scenario.run("noderm w2")])
    expect(output.match(/skein volume \w+ data --node \w+/g)).toEqual([`skein volume use data --node ${best}`]);
});

test.each([
  ["newer", 1, /restore a backup.*older data/],
  ["older", -1, /older data.*restore a backup/],
])("ranks a backup that is %s than the old copy by its time", (_, offset, order) => {
  const { state } = moveThrough("w1", "kill w1").world;
  const lastGoodAt = state.volume("m1/data").state.since + offset;
  state.backupSchedule = () => ({ slots: { 1: { lastGoodAt } } });
  const lost = {
    names: ["data"],
    hostname: "w1",
    serviceName: "db",
    labels: { "skein.backup.to": "offsite" },
    slot: 1,
  };
  expect(formatLostDataHint(state, lost)).toMatch(order);
});

test("recommends a standby copy without a service only within its stack", () => {
  const { state, now } = moveThrough("w1", "kill w1").world;
  state.standbys = () => [
    { id: "found", serviceId: "gone", stack: "shop", volumes: ["data"], from: "w1", to: "w2", capturedAt: now },
  ];
  const getHint = (stack: string) =>
    formatLostDataHint(state, {
      names: ["data"],
      hostname: "w1",
      serviceName: "db",
      labels: { "com.docker.stack.namespace": stack },
      slot: 1,
    });
  expect(getHint("shop")).toMatch(/failover db --copy found.*older data on m1/);
  expect(getHint("blog")).not.toContain("failover");
});

test("names a removed node by its ID in the advice for its copy, because a new host may have its hostname", () => {
  const { state } = moveThrough("w1 w2", "kill w1; noderm w1").world;
  const copy = { ...state.volume("w1/data"), hostname: "w2" };
  state.volume = () => copy;
  expect(() => requireRemovableCopy(state, { name: "data", nodeId: "w1", force: false })).toThrow(
    '"skein volume forget data --node w1"',
  );
});

test("names the other old copy when only one of two volumes was switched back", () => {
  const scenario = new ScenarioRunner();
  const script = [
    "store m1; holds m1; create db volume=data:/data volume+=wal:/wal; work; holds m1 data wal",
    "nodes w1; store w1; holds w1; move db w1; move db stop; work; move db commit; holds w1 data wal; work",
    "scale db 0; work",
  ];
  for (const line of script.join("; ").split("; ")) scenario.run(line);
  scenario.world.mustRun({ kind: "useVolume", name: "data", nodeId: "m1", allowEmpty: false });
  expect(scenario.run("scale db 1")).toContain('"skein volume use wal --node m1"');
});

test("keeps a sidecar next to the replica whose new volume it starts to share", () => {
  const scenario = new ScenarioRunner();
  const stack = "label=com.docker.stack.namespace=shop";
  const script = [
    `store m1; holds m1; create db ${stack} volume=data:/data volume+=up:/up; create side ${stack} volume=data:/data:ro`,
    "work; holds m1 data up; nodes w1; store w1; holds w1; scale db 0; work",
    "update db volume=new:/data volume+=up:/up; update side volume=new:/data:ro; work",
  ];
  for (const line of script.join("; ").split("; ")) scenario.run(line);
  expect(scenario.run("tasks side")).toContain("side.1b running on m1");
});
