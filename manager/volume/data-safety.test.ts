import { expect, test } from "vitest";
import { getServingService } from "../../model/release/hold.ts";
import { asId } from "../../model/shared/id.ts";
import { attractsTasks } from "../../model/volume/copy-state.ts";
import type { VolumeMove } from "../../model/volume/move.ts";
import { findMove } from "../../model/volume/switch.ts";
import { describeNewerCopies } from "../features/backups/restore-plan.ts";
import { findRetryableReturn } from "../features/moves/move-start.ts";
import { getNextAttempt } from "../plan/drain-moves.ts";
import { joinCommand } from "../plan/scenario/leader.ts";
import { ScenarioRunner } from "../plan/scenario/runner.ts";
import { findProblems } from "../problems/problem.ts";
import { findLostSource } from "./move-checks.ts";
import { formatLostDataHint } from "./recovery.ts";

const nodeId = asId<"node">("m1");

function startFirstTask(): ScenarioRunner {
  const scenario = new ScenarioRunner();
  for (const line of ["store m1", "holds m1", "create db volume=data:/data"]) scenario.run(line);
  return scenario;
}

test("makes a slot's first task require its data after a state restore", () => {
  const scenario = startFirstTask();
  const { world } = scenario;
  for (const line of ["work", "holds m1 data"]) scenario.run(line);
  const manager = { raftId: 2, address: "m2" };
  const backupCreatedAt = "2026-03-02T12:00:00Z";
  world.mustRun({ kind: "restoreBackup", node: joinCommand("m2", "manager"), manager, backupCreatedAt });
  expect([...world.state.tasks()]).toMatchObject([{ expectedVolumes: [{ name: "data", hasData: true }] }]);
});

test.each([
  { exitCode: 1, node: "m1" },
  { exitCode: 128, node: "w1" },
])("continues on $node when a first task is reported only with the exit code $exitCode", ({ exitCode, node }) => {
  const scenario = startFirstTask();
  const { world } = scenario;
  for (const line of ["nodes w1", "availability m1 pause"]) scenario.run(line);
  const reports = [...world.state.tasks()].map(
    ({ id }) => ({ taskId: id, state: "failed", timestamp: 0, message: "", exitCode }) as const,
  );
  world.observe({ kind: "reports", nodeId, reports });
  expect(scenario.run("tasks db")).toMatch(new RegExp(`db.1b \\w+ on ${node}`));
});

test("retries a return that failed because a node is down, until the user cancels the move", () => {
  const scenario = startFirstTask();
  const { world } = scenario;
  for (const line of ["work", "holds m1 data", "nodes w1", "store w1", "holds w1"]) scenario.run(line);
  const getService = () => world.state.serviceByName("db");
  const { id } = getService();
  const advance = (step) => world.mustRun({ kind: "advanceMove", id, moveId: findMove(world.state, id).id, step });
  world.mustRun({ kind: "moveService", id, nodeId: asId("w1") });
  advance({ kind: "stop" });
  scenario.run("work");
  advance({ kind: "commit", fingerprints: ["a"], pendingStart: { fingerprints: ["a"] } });
  scenario.run("kill w1");
  advance({ kind: "fail", error: "the task exited" });
  const findRetry = () => findRetryableReturn(getService(), getService().move.endedAt);
  expect(findRetry()).toMatchObject({ from: "w1", to: "m1" });
  world.mustRun({ kind: "cancelMove", id });
  expect(findRetry()).toBeUndefined();
});

test("does not retry a move off a drained node while the data from before the last attempt is kept", () => {
  const scenario = startFirstTask();
  const slot = { slot: 1, from: nodeId };
  const outcome = { state: "failed", startedAt: 0, keptVolumes: ["data.before-a"] } as const;
  const move: VolumeMove = { ...slot, ...outcome, id: "a", to: asId("w1"), volumes: ["data"] };
  scenario.run("holds m1 data data.before-a");
  expect(getNextAttempt(scenario.world.state, move, slot).at).toBe(Number.POSITIVE_INFINITY);
  scenario.run("holds m1 data");
  expect(getNextAttempt(scenario.world.state, move, slot).at).toBe(15_000);
});

test("does not offer the copy of a failed move to another replica whose node is down", () => {
  const scenario = new ScenarioRunner();
  const { world } = scenario;
  const join = (name: string): readonly string[] => [`nodes ${name}`, `store ${name}`, `holds ${name}`];
  for (const line of [
    "availability m1 pause",
    ...join("w1"),
    ...join("w2"),
    "create db replicas=2 max=1 volume=data:/data",
  ])
    scenario.run(line);
  for (const line of ["work", "holds w1 data", "holds w2 data", ...join("w3"), "move db w3 1", "move db stop", "work"])
    scenario.run(line);
  for (const line of ["holds w3 data", "move db fail", "kill w2"]) scenario.run(line);
  const { id: moveId, stoppedAt } = world.state.serviceByName("db").move;
  world.mustRun({ kind: "releaseVolume", id: "w3/data", moveId, outcome: "modified" });
  expect(world.state.volume("w3/data").state).toMatchObject({ replacedBy: "w1", completeAt: stoppedAt });
});

/** Fails a move of two volumes from w1 to w2 during the switch. w1 is down, and w2 has not cleaned up yet. */
function loseSourceDuringSwitch() {
  const scenario = new ScenarioRunner();
  const { world } = scenario;
  const join = (name) => [`nodes ${name}`, `store ${name}`, `holds ${name}`];
  for (const line of ["availability m1 pause", ...join("w1"), "create db volume=data:/data volume+=wal:/wal", "work"])
    scenario.run(line);
  for (const line of ["holds w1 data wal", ...join("w2"), "move db w2 1", "move db stop", "work"]) scenario.run(line);
  for (const line of ["holds w2 data wal", "move db fail", "kill w1"]) scenario.run(line);
  const { id: moveId } = world.state.serviceByName("db").move;
  const release = (name, outcome) => world.mustRun({ kind: "releaseVolume", id: `w2/${name}`, moveId, outcome });
  const lost = { names: ["data", "wal"], hostname: "w1", serviceName: "db", labels: {}, slot: 1 };
  return { scenario, world, release, getHint: () => formatLostDataHint(world.state, lost) };
}

function reportSourceDirectory(world, directoryId) {
  const { storeId } = world.state.volumeReport("w1");
  const volumes = ["data", "wal"].map((name) => ({ name, content: "data", directoryId }));
  world.mustRun({ kind: "reportVolumes", nodeId: "w1", inventory: { storeId, volumes } });
}

function listMoveWarnings(world) {
  return findProblems(world.state, world.now).filter(({ id }) => id.startsWith("move-copy/"));
}

test.each([
  ["modified", true],
  ["absent", false],
  ["unrelated", false],
])("offers the copy of a failed move only if it has all volumes (second volume: %s)", (outcome, isOffered) => {
  const { release, getHint } = loseSourceDuringSwitch();
  release("data", "modified");
  release("wal", outcome);
  expect(getHint().includes("volume use data wal --node w2")).toBe(isOffered);
});

test.each([false, true])("rejects the selection of a copy until it is cleaned up (--empty: %s)", (allowEmpty) => {
  const { world, release } = loseSourceDuringSwitch();
  const use = () => world.mustRun({ kind: "useVolume", name: "data", nodeId: "w2", allowEmpty });
  expect(use).toThrow("may be incomplete");
  expect(attractsTasks(world.state.volume("w1/data"))).toBe(true);
  release("data", "modified");
  use();
  expect(world.state.volume("w2/data").state).toEqual({ kind: "chosen" });
});

test("points to the target of a failed move before it suggests an empty volume", () => {
  const { scenario, getHint } = loseSourceDuringSwitch();
  scenario.run("kill w2");
  expect(getHint()).toMatch(/wait until w2 .* complete copy.*, or start with an empty volume/);
});

test.each([["forget data w1"], ["revive w1", "holds w1", "forget data w1"]])(
  "keeps the copy of a failed move after the lost source was abandoned (%s)",
  (...lines) => {
    const { scenario, world, release } = loseSourceDuringSwitch();
    for (const line of lines) scenario.run(line);
    release("data", "modified");
    expect(world.state.volume("w2/data").state).toMatchObject({ replacedBy: "w1", completeAt: expect.any(Number) });
  },
);

test.each([
  { loss: "abandoned", lines: ["forget data w1", "noderm w1 force"] },
  { loss: "deleted", lines: ["revive w1", "holds w1"] },
])("keeps the copy of a failed move after the source was $loss and the service was removed", ({ lines }) => {
  const { scenario, world, release } = loseSourceDuringSwitch();
  for (const line of [...lines, "rm db", "work"]) scenario.run(line);
  expect([...world.state.services()]).toEqual([]);
  expect(findLostSource(world.state, world.state.volume("w2/data"))).toBe("w1");
  release("data", "modified");
  expect(world.state.volume("w2/data").state).toMatchObject({ replacedBy: "w1" });
  expect(world.state.volume("w2/data").state).not.toHaveProperty("from");
});

test("does not keep the copy of a removed service's failed move if the source is intact", () => {
  const { scenario, world } = loseSourceDuringSwitch();
  for (const line of ["revive w1", "holds w1 data wal", "rm db", "work"]) scenario.run(line);
  expect(findLostSource(world.state, world.state.volume("w2/data"))).toBeUndefined();
});

test.each([
  { steps: ["holds w1", "rm db", "work"] },
  { steps: ["rm db", "work", "holds w1"] },
  { steps: ["holds w1", "forget data w1"] },
  { steps: ["rm db", "work", "forget data w1"] },
])("keeps the copy of a failed move if the source reports a volume again after $steps", ({ steps }) => {
  const { scenario, world, release } = loseSourceDuringSwitch();
  for (const line of ["revive w1", ...steps, "holds w1 data wal"]) scenario.run(line);
  expect(findLostSource(world.state, world.state.volume("w2/data"))).toBe("w1");
  release("data", "modified");
  expect(world.state.volume("w2/data").state).not.toHaveProperty("lostHost");
});

test("does not keep the copy of a failed move after a later move has succeeded", () => {
  const { scenario, world } = loseSourceDuringSwitch();
  const join = ["revive w1", "work", "nodes w3", "store w3", "holds w3"];
  for (const line of [...join, "move db w3 1", "move db stop", "work", "holds w3 data wal", "move db commit"])
    scenario.run(line);
  for (const line of ["work", "holds w1"]) scenario.run(line);
  expect(world.state.volume("w1/data")).toBeUndefined();
  expect(findLostSource(world.state, world.state.volume("w2/data"))).toBeUndefined();
});

test.each([false, true])("warns a new service about the copy of a failed move (cleaned up: %s)", (isCleanedUp) => {
  const { scenario, world, release } = loseSourceDuringSwitch();
  const { spec } = world.state.serviceByName("db");
  for (const line of ["revive w1", "holds w1", "rm db", "work"]) scenario.run(line);
  if (isCleanedUp) for (const name of ["data", "wal"]) release(name, "modified");
  const [{ warnings }] = world.mustRun({ kind: "createService", spec }).results;
  expect(warnings.join()).toMatch(/will not use the data.*"skein volume use data wal --node w2"/);
});

test.each([
  { steps: ["holds w1", "rm db", "work"], choice: "use data w2; use wal w2", node: "w2" },
  { steps: ["rm db", "work", "holds w1"], choice: "use data w2; use wal w2", node: "w2" },
  { steps: ["holds w1", "rm db", "work"], choice: "forget data w1; forget wal w1", node: "w1" },
])("keeps a new service pending after a failed move and $steps, until $choice", ({ steps, choice, node }) => {
  const { scenario, world, release } = loseSourceDuringSwitch();
  const { spec } = world.state.serviceByName("db");
  for (const line of ["revive w1", ...steps]) scenario.run(line);
  for (const name of ["data", "wal"]) release(name, "modified");
  world.mustRun({ kind: "createService", spec });
  scenario.run("work");
  const error = expect.stringMatching(/was deleted.*volume use data wal --node w2/);
  expect([...world.state.tasks()]).toMatchObject([{ status: { state: "pending", error } }]);
  for (const line of [...choice.split("; "), "work"]) scenario.run(line);
  expect([...world.state.tasks()]).toMatchObject([{ nodeId: node, status: { state: "running" } }]);
});

test.each([
  { directoryId: "a", state: "running" },
  { directoryId: "b", state: "pending" },
])("treats an empty volume as deleted only if it is a new directory (task: $state)", ({ directoryId, state }) => {
  const scenario = startFirstTask();
  const { world } = scenario;
  const report = (volume) =>
    world.mustRun({ kind: "reportVolumes", nodeId, inventory: { storeId: "m1", volumes: [volume] } });
  scenario.run("work");
  report({ name: "data", content: "data", directoryId: "a" });
  for (const line of ["stop db", "work"]) scenario.run(line);
  report({ name: "data", content: "empty", directoryId });
  for (const line of ["start db", "work"]) scenario.run(line);
  expect([...world.state.tasks()].at(-1).status.state).toBe(state);
});

test.each([
  { directoryId: "a", lostSource: undefined },
  { directoryId: "b", lostSource: "w1" },
])("detects whether the source was recreated between two reports (directory $directoryId)", (next) => {
  const { scenario, world } = loseSourceDuringSwitch();
  scenario.run("revive w1");
  for (const directoryId of ["a", next.directoryId]) reportSourceDirectory(world, directoryId);
  expect(findLostSource(world.state, world.state.volume("w2/data"))).toBe(next.lostSource);
});

test("keeps and offers all volumes of a failed move if the source has lost one of them", () => {
  const { scenario, world, release } = loseSourceDuringSwitch();
  for (const line of ["revive w1", "holds w1 wal"]) scenario.run(line);
  for (const name of ["data", "wal"]) {
    expect(findLostSource(world.state, world.state.volume(`w2/${name}`))).toBe("w1");
    release(name, "modified");
  }
  const lost = { names: ["data"], hostname: "w1", serviceName: "db", labels: {}, slot: 1 };
  expect(formatLostDataHint(world.state, lost)).toContain("volume use data wal --node w2");
});

test("names all volumes of a failed move when a restore of one of them would use older data", () => {
  const { scenario, world, release } = loseSourceDuringSwitch();
  for (const line of ["revive w1", "holds w1 wal"]) scenario.run(line);
  for (const name of ["data", "wal"]) release(name, "modified");
  const replica = { service: getServingService(world.state.serviceByName("db")), slot: 1 };
  expect(describeNewerCopies(world.state, replica, { time: -1 }).join()).toContain("volume use data wal --node w2");
});

test("warns a stopped or new service about the copy of a failed move of its second replica", () => {
  const scenario = new ScenarioRunner();
  const { world } = scenario;
  for (const line of ["store m1", "holds m1", "create db replicas=2 volume=data{{.Task.Slot}}:/data", "work"])
    scenario.run(line);
  for (const line of ["holds m1 data1 data2", "nodes w1", "store w1", "holds w1", "move db w1 2", "move db stop"])
    scenario.run(line);
  const { spec } = world.state.serviceByName("db");
  for (const line of ["work", "holds w1 data2", "move db fail", "holds m1 data1", "stop db", "work"])
    scenario.run(line);
  expect(listMoveWarnings(world)).toHaveLength(1);
  for (const line of ["rm db", "work"]) scenario.run(line);
  const [{ warnings }] = world.mustRun({ kind: "createService", spec }).results;
  expect(warnings.join()).toContain("volume use data2 --node w1");
});

test("tells a new service if a failed move has left only some of its volumes", () => {
  const { scenario, world, release } = loseSourceDuringSwitch();
  const { spec } = world.state.serviceByName("db");
  for (const line of ["revive w1", "holds w1", "rm db", "work"]) scenario.run(line);
  release("data", "modified");
  release("wal", "absent");
  const [{ warnings }] = world.mustRun({ kind: "createService", spec }).results;
  expect(warnings.join()).toContain("left on w2, which does not include volume wal");
});

test.each([
  { decision: "removed", lines: ["holds w2"] },
  { decision: "selected", lines: ["use data w2", "use wal w2", "work"] },
])("warns about the copy of a failed move until it is $decision", ({ lines }) => {
  const { scenario, world, release } = loseSourceDuringSwitch();
  expect(listMoveWarnings(world)).toEqual([]);
  for (const name of ["data", "wal"]) release(name, "modified");
  for (const line of ["revive w1", "holds w1 data wal", "create other volume=other:/data", "work"]) scenario.run(line);
  const advice = /copy from \d{4}-.*stop db.*volume use data wal --node w2.*start db.*volume rm data wal --node w2"/;
  expect(listMoveWarnings(world)).toHaveLength(1);
  for (const line of ["stop db", "work"]) scenario.run(line);
  expect(listMoveWarnings(world)).toMatchObject([{ about: { name: "db" }, cause: expect.stringMatching(advice) }]);
  for (const line of lines) scenario.run(line);
  expect(listMoveWarnings(world)).toEqual([]);
});

test.each([
  { directoryId: "a", count: 0 },
  { directoryId: "b", count: 1 },
])("warns before the cleanup of a failed move only if the source was recreated (directory $directoryId)", (next) => {
  const { scenario, world } = loseSourceDuringSwitch();
  for (const line of ["kill w2", "revive w1"]) scenario.run(line);
  for (const directoryId of ["a", next.directoryId]) reportSourceDirectory(world, directoryId);
  scenario.run("work");
  expect(listMoveWarnings(world)).toHaveLength(next.count);
});

test("waits for confirmation when a chosen copy is deleted and refilled before a task has used it", () => {
  const scenario = startFirstTask();
  const { world } = scenario;
  for (const line of ["work", "holds m1 data", "stop db", "work", "use data m1"]) scenario.run(line);
  const volumes = [{ name: "data", content: "data", mark: { at: world.state.volume("m1/data").decidedAt } }];
  world.mustRun({ kind: "reportVolumes", nodeId, inventory: { storeId: "m1", volumes } });
  for (const line of ["holds m1", "holds m1 data", "start db"]) scenario.run(line);
  expect(scenario.run("tasks db")).toContain("has files again");
});
