import { describe, expect, test } from "vitest";
import { findDefaultBackup } from "../../../../model/backup/stored-backup.ts";
import { getServingService } from "../../../../model/release/hold.ts";
import { isRunning } from "../../../../model/task/task.ts";
import { serviceSpec } from "../../../plan/scenario/spec.ts";
import { findServiceBackupProblems } from "../problems.ts";
import { minuteMs, Simulation } from "./test/simulation.ts";

/* Tests the backup before a database gets a new image. */

const deploy = (...options: readonly string[]): Simulation => new Simulation().deploy("image=postgres:16", ...options);
const listImages = ({ state }: Simulation): readonly string[] =>
  [...state.tasks()].filter(isRunning).map(({ spec }) => spec.ContainerSpec.Image);
const files = expect.objectContaining({ volume: "data" });
const dump = ["skein.backup.dump=postgres", "skein.backup.volumes=data"];

test.each([
  ["the files", [], []],
  ["the files of a stopped task", ["skein.backup.mode=stop"], []],
  ["a dump", dump, []],
  ["the files, although the update adds a dump", [], dump],
  ["the previous volumes", [], ["volume=data:/data", "volume+=new:/new"]],
  ["the files before a release command", [], ["skein.release.command=migrate"]],
])("backs up %s before any task has the new image", (_, options, changes) => {
  const simulation = deploy(...options);
  simulation.onStep = () => {
    const hasNewTask = listImages(simulation).includes("postgres:17");
    const isStored = simulation.runs.some(({ step, state }) => step === "commit" || state === "complete");
    expect(hasNewTask && !isStored).toBe(false);
  };
  simulation.update("image=postgres:17", ...changes);
  expect(simulation.wait(minuteMs).backups).toMatchObject([{ image: "postgres:16" }]);
  expect([...simulation.state.tasks()].map(({ spec }) => spec.ContainerSpec.Image)).toContain("postgres:17");
});

test("offers that backup in a rollback, which keeps the new image", () => {
  const simulation = deploy();
  simulation.update("image=postgres:17");
  const [backup] = simulation.wait(minuteMs).backups;
  simulation.backUp();
  const { id } = simulation.settle().service;
  expect(simulation.run({ kind: "rollBackService", id }).warnings).toContainEqual(
    expect.stringContaining(`"skein backup restore --backup ${backup?.id} db"`),
  );
  simulation.run({ kind: "rollBackService", id, isExact: true });
  const restore = simulation.wait(minuteMs).restore("restoreService", "w1", backup);
  expect([simulation.wait(minuteMs).getRun(restore).state, listImages(simulation)]).toEqual([
    "complete",
    ["postgres:16"],
  ]);
  expect(simulation.backups).toHaveLength(2);
});

test.each([
  ["the image stays", ["env=A=1"]],
  ["the update turns off backups", ["image=postgres:17", "skein.backup=off"]],
])("makes no backup if %s", (_, changes) => {
  const simulation = deploy();
  simulation.update(...changes);
  expect(simulation.wait(minuteMs).runs).toEqual([]);
});

test("makes no backup of a database whose node is down", () => {
  const simulation = deploy();
  simulation.setStatus("w1", "down");
  simulation.update("image=postgres:17");
  expect(simulation.runs).toEqual([]);
});

function crash(simulation: Simulation): void {
  const [{ id: taskId, nodeId } = expect.unreachable()] = [...simulation.state.tasks()].filter(isRunning);
  const reports = [{ taskId, state: "failed", timestamp: simulation.leader.now, message: "" } as const];
  simulation.leader.observe({ kind: "reports", nodeId: nodeId ?? expect.unreachable(), reports });
  simulation.node("w1").containers.delete(taskId);
}

/** Each function takes the database down, and returns the changes with which an update starts it again. */
const outages = {
  stopped(simulation: Simulation): readonly string[] {
    simulation.run({ kind: "stopService", id: simulation.service.id, stopped: true });
    simulation.settle();
    return ["skein.stopped=false"];
  },
  "scaled to zero"(simulation: Simulation): readonly string[] {
    simulation.update("replicas=0");
    simulation.settle();
    return ["replicas=1"];
  },
  crashed(simulation: Simulation): readonly string[] {
    crash(simulation);
    return [];
  },
};

describe.each(Object.entries(outages))("a %s database", (name, takeDown) => {
  test.each([[[]], [dump], [["skein.backup.mode=stop"]]])("gets a backup of its files first, with %j", (options) => {
    const simulation = deploy(...options);
    simulation.backUp();
    const [earlier] = simulation.settle().backups;
    const changes = takeDown(simulation);
    simulation.onStep = () => {
      const { step, state } = simulation.runs.findLast(({ precedes }) => precedes !== undefined) ?? {};
      expect(step === "commit" || state === "complete" ? [] : listImages(simulation)).toEqual([]);
    };
    simulation.leader.now += 1;
    simulation.update("image=postgres:17", ...changes);
    expect(listImages(simulation.wait(20_000))).toEqual(["postgres:17"]);
    const [backup] = simulation.backups;
    expect(backup).toMatchObject({ image: "postgres:16", parts: expect.arrayContaining([files]) });
    // The files of a crashed database may be damaged.
    const selected = findDefaultBackup(simulation.backups, "db", 1, simulation.leader.now);
    expect(selected?.id).toBe((name === "crashed" ? earlier : backup)?.id);
    expect(simulation.run({ kind: "rollBackService", id: simulation.service.id }).warnings).toContainEqual(
      expect.stringContaining(`--backup ${backup?.id} db`),
    );
  });

  test("returns to its image after a limited wait if the backup makes no progress", () => {
    const simulation = deploy();
    const changes = takeDown(simulation);
    simulation.node("w1").work = () => undefined;
    simulation.update("image=postgres:17", ...changes);
    simulation.stepUntil(simulation.runs[0]?.id ?? "", "store");
    simulation.changeLeader((name === "crashed" ? 30_000 : 5 * minuteMs) - 1_000);
    expect([simulation.runs[0]?.state, listImages(simulation)]).toEqual(["running", []]);
    simulation.changeLeader(1_000);
    expect(simulation.settle().service.automaticRollback?.image).toBe("postgres:17");
    expect(listImages(simulation)).not.toContain("postgres:17");
  });
});

/** Starts an update whose backup makes no progress. */
function stall(): Simulation {
  const simulation = deploy();
  simulation.node("w1").work = () => undefined;
  simulation.update("image=postgres:17");
  simulation.stepUntil(simulation.runs[0]?.id ?? "", "store");
  return simulation;
}

test.each([5 * minuteMs, -60 * minuteMs])(
  "rolls back the update, with an alert, when the clock has moved by %i ms",
  (ms) => {
    const simulation = stall();
    simulation.changeLeader(ms);
    expect(listImages(simulation.settle())).toEqual(["postgres:16"]);
    const problems = findServiceBackupProblems(simulation.state, simulation.service, simulation.leader.now);
    expect(problems.map(({ cause }) => cause)).toContainEqual(expect.stringContaining("did not finish within"));
  },
);

test("continues the update at once if the user cancels the backup", () => {
  const simulation = stall();
  simulation.run({ kind: "cancelBackupRun", id: simulation.runs[0]?.id ?? "" });
  expect(listImages(simulation.settle())).toEqual(["postgres:17"]);
});

test("discards the backup and rolls back if the task exits, because its replacement could convert the files", () => {
  const simulation = stall();
  crash(simulation);
  expect(listImages(simulation.wait(minuteMs))).toEqual(["postgres:16"]);
  expect([simulation.runs[0]?.error, simulation.backups]).toEqual([expect.stringContaining("has stopped"), []]);
});

test("announces the backup in a note of a stack's deploy, which --strict accepts", () => {
  const simulation = deploy("label=com.docker.stack.namespace=shop");
  const services = [
    { spec: serviceSpec("db", ["image=postgres:17"], getServingService(simulation.service).spec), dependsOn: [] },
  ];
  const objects = { networks: [], secrets: [], configs: [], warnings: [] };
  const { Warnings, Notes } = simulation.run({ kind: "deployStack", id: "shop", services, ...objects }).stack ?? {};
  const select = (messages: readonly string[] = []): readonly string[] =>
    messages.filter((each) => /back(ed )?up/.test(each));
  expect([select(Warnings), select(Notes)]).toEqual(
    Array(2).fill([expect.stringContaining("before it gets the new image")]),
  );
});
