import { expect, test } from "vitest";
import { getBackupPolicy } from "../../../../model/labels/features/backups.ts";
import { getServingService, isHeld } from "../../../../model/release/hold.ts";
import { asId } from "../../../../model/shared/id.ts";
import { isAvailable } from "../../../../model/task/task.ts";
import { serviceSpec } from "../../../plan/scenario/spec.ts";
import { volumeReport } from "../../../plan/scenario/volumes.ts";
import { findSourceProblem } from "../../../volume/move-checks.ts";
import { describeOutdatedDestination } from "../restore-plan.ts";
import { dayMs, Simulation } from "./test/simulation.ts";

/* Tests backup runs of a service whose spec or replicas change around them. */

const dump = (author: string) => [
  `skein.backup.command=dump ${author}`,
  "skein.backup.restore-command=load",
  "skein.backup.volumes=data",
];
const listJobs = (simulation: Simulation) => simulation.runs.flatMap(({ job }) => job?.spec ?? []);

test("runs the dump command of the version that an outdated task has", () => {
  const simulation = new Simulation().deploy(...dump("old"));
  simulation.skipBackupsBeforeUpdates().update("image=web:2", ...dump("new"));
  simulation.stepUntil(simulation.backUp(), "store");
  expect(listJobs(simulation)).toMatchObject([{ kind: "dump", command: "dump old" }]);
});

test.each([
  ["changed", dump("old"), []],
  ["added", [], []],
  ["changed before an update began", dump("old"), ["image=web:2", ...dump("next")]],
])("runs a dump command that was %s in a task that survived a placement change", (_, initial, update) => {
  const simulation = new Simulation().deploy(...initial);
  const [task] = simulation.state.tasks();
  simulation.update("constraint=node.id!=w2");
  simulation.wait(60_000).update(...dump("new"));
  if (update.length > 0) simulation.skipBackupsBeforeUpdates().update(...update);
  simulation.stepUntil(simulation.backUp(), "store");
  expect(listJobs(simulation)).toMatchObject([{ command: "dump new", taskId: task.id }]);
});

test("waits for the new task if the outdated task has no dump command", () => {
  const simulation = new Simulation().deploy();
  simulation.skipBackupsBeforeUpdates().update("image=web:2", ...dump("new"));
  simulation.stepUntil(simulation.backUp(), "store");
  const current = [...simulation.state.tasks()].find(({ spec }) => spec.ContainerSpec.Image === "web:2");
  expect(listJobs(simulation)).toMatchObject([{ command: "dump new", taskId: current?.id }]);
});

test("waits for a task that its node has not started yet, so that the backup can pause it", () => {
  const simulation = new Simulation().deploy();
  simulation.run({ kind: "stopService", id: simulation.service.id, stopped: true });
  simulation.settle().wait(1_000).run({ kind: "stopService", id: simulation.service.id, stopped: false });
  simulation.stepUntil(simulation.backUp(), "store");
  expect(listJobs(simulation)).toMatchObject([{ pause: { taskIds: [expect.any(String)] } }]);
});

test("backs up the volumes of a task that cannot be scheduled", () => {
  const simulation = new Simulation().deploy();
  simulation.update("constraint=node.id==w9");
  const id = simulation.settle().backUp();
  expect(simulation.settle().getRun(id)).toMatchObject({ state: "complete" });
});

test("records the volumes that a dump could read", () => {
  const simulation = new Simulation().deploy(...dump("old"));
  simulation.backUp();
  expect(simulation.settle().backups).toMatchObject([{ readVolumes: ["data", "wal"] }]);
});

test("does not restore into a volume that the service mounted after the request", () => {
  const simulation = new Simulation().deploy();
  simulation.backUp();
  const id = simulation.settle().restore("restoreService", "w1");
  simulation.update("volume=other:/data");
  expect(simulation.settle().getRun(id)).toMatchObject({ state: "failed", error: expect.stringContaining("other") });
});

test("does not give a scheduled verification a volume outside the stack that the service no longer mounts", () => {
  const simulation = new Simulation().deploy(
    "label=com.docker.stack.namespace=shop",
    "skein.backup.verify=@daily",
    "skein.backup.schedule=off",
  );
  simulation.backUp();
  simulation.settle().update("volume=shop_data:/data", "skein.backup.verify-command=cat");
  const verification = simulation.wait(dayMs).runs.find(({ kind }) => kind === "verify");
  expect(verification).toMatchObject({ state: "failed", error: expect.stringContaining("contains volume data") });
});

test("keeps skein.min-available while it stops one replica after another", () => {
  const simulation = new Simulation();
  const options = ["replicas=2", "volume=data{{.Task.Slot}}:/data", "skein.min-available=1", "skein.backup.mode=stop"];
  simulation.run({ kind: "createService", spec: serviceSpec("db", [...options, "skein.backup.to=offsite"]) });
  const [first] = [...simulation.settle().state.tasks()];
  const reports = [{ taskId: first?.id, state: "failed", timestamp: 0, message: "" }];
  simulation.leader.observe({ kind: "reports", nodeId: first?.nodeId, reports });
  simulation.onStep = () => expect([...simulation.state.tasks()].filter(isAvailable)).not.toEqual([]);
  simulation.backUp();
  expect(simulation.wait(60_000).backups).toHaveLength(2);
});

test("counts a volume as used once a task runs, although its node has reported it as empty", () => {
  const simulation = new Simulation();
  simulation.run({ kind: "createService", spec: serviceSpec("db", ["volume=data:/data", "constraint=node.id==w1"]) });
  simulation.run(volumeReport(simulation.leader, "w1", ["data:empty"]));
  const reports = [...simulation.state.tasks()].map(({ id }) => ({
    taskId: id,
    state: "running",
    timestamp: 0,
    message: "",
  }));
  simulation.leader.observe({ kind: "reports", nodeId: "w1", reports });
  expect([...simulation.state.volumes()]).toMatchObject([{ name: "data", content: "mounted" }]);
});

/** Starts an update that stays held. Its spec has only the given labels. */
function holdUpdate(simulation: Simulation, ...options: readonly string[]): void {
  const { id, meta } = simulation.skipBackupsBeforeUpdates().service;
  const spec = serviceSpec("db", ["image=web:2", "skein.canary=1", ...options]);
  simulation.run({ kind: "updateService", id, version: meta.version, spec, registryAuthFrom: "spec", rollback: false });
  expect(isHeld(simulation.settle().service)).toBe(true);
}

const sharedVolume = ["volume=data:/data", "volume+=wal:/wal", "skein.volume-affinity=off", "constraint=node.id==w1"];

test.each([
  ["stop", []],
  ["pause", sharedVolume],
])("keeps backing up the running version in %s mode beside a canary without backups %j", (mode, options) => {
  const simulation = new Simulation().deploy("skein.backup.schedule=@daily", `skein.backup.mode=${mode}`);
  holdUpdate(simulation, ...options);
  simulation.backUp();
  expect(simulation.wait(dayMs).backups).toMatchObject([{ mode }, { mode }]);
  expect(() => simulation.run({ kind: "removeBackupTarget", id: "offsite" })).toThrow("in use by service db");
  simulation.run({ kind: "promoteService", id: simulation.service.id });
  expect(() => simulation.settle().backUp()).toThrow("has no backups");
});

test("does not stop the task for a backup while a canary writes to its volume", () => {
  const simulation = new Simulation().deploy("skein.backup.mode=stop");
  holdUpdate(simulation, ...sharedVolume);
  expect(() => simulation.backUp()).toThrow("a canary task can also write to the volumes");
});

test("does not stop the task for a backup if another writer starts during the first pass", () => {
  const simulation = new Simulation().deploy("skein.backup.mode=stop");
  const id = simulation.backUp();
  simulation.stepUntil(id, "warmUp");
  const stack = "label=com.docker.stack.namespace=secret";
  simulation.run({ kind: "createService", spec: serviceSpec("secret_app", ["volume=data:/data", stack]) });
  const run = simulation.settle().getRun(id);
  expect(run.error).toMatch(/^a task of another stack can also write/);
  expect(run.downtimeMs).toBeUndefined();
});

test.each([
  ["restore", "failed"],
  ["stopping", "failed"],
  ["install", "complete"],
] as const)(
  "keeps the data and restarts the task if an update replaces a volume in a restore's %s step",
  (step, state) => {
    const simulation = new Simulation().deploy();
    simulation.backUp();
    const id = simulation.settle().restore("restoreService", "w1");
    simulation.stepUntil(id, step);
    simulation.update("volume=other:/data");
    const run = simulation.wait(60_000).getRun(id);
    expect(run.state).toBe(state);
    if (state === "failed") expect(run.error).toMatch(/^nothing was changed.*removed volume data.*restore again/);
    const { volumes } = simulation.node("w1");
    expect([volumes.has("data"), volumes.has(`data.before-${id}`)]).toEqual([true, state === "complete"]);
    expect([...simulation.nodes.values()].flatMap(({ containers }) => [...containers.values()])).toEqual([["other"]]);
  },
);

test("restores the running version beside a canary without the volume", () => {
  const simulation = new Simulation().deploy();
  simulation.backUp();
  holdUpdate(simulation.settle());
  const id = simulation.restore("restoreService", "w1");
  expect(simulation.settle().getRun(id).state).toBe("complete");
});

test("does not restore or move a volume that a canary is using", () => {
  const simulation = new Simulation().deploy();
  simulation.backUp();
  holdUpdate(simulation.settle(), ...sharedVolume);
  expect(() => simulation.restore("restoreService", "w1")).toThrow("canary");
  const plan = { slot: 1, from: asId<"node">("w1"), volumes: ["data", "wal"] };
  expect(findSourceProblem(simulation.state, simulation.service, plan)).toContain("canary");
});

test("applies a later edit of the backup labels to the running version, but not the labels of the held update", () => {
  const simulation = new Simulation().deploy(...dump("old"));
  simulation.update("image=web:2", "skein.release.command=migrate", ...dump("new"));
  simulation.update("skein.backup.volumes=wal");
  expect(getBackupPolicy(getServingService(simulation.service).spec)).toMatchObject({
    command: "dump old",
    sources: ["wal"],
  });
});

test("returns a stopped replica to its data although a canary has a volume with that name on another node", () => {
  const simulation = new Simulation().deploy("skein.backup.mode=stop");
  simulation.node("w2").volumes.set("data", 1);
  holdUpdate(simulation, "volume=data:/data", "skein.volume-affinity=off", "constraint=node.id==w2");
  simulation.backUp();
  expect(simulation.settle().backups).toHaveLength(1);
  const running = [...simulation.state.tasks()].filter(({ status }) => status.state === "running");
  const places = running.map(({ spec, nodeId }) => `${spec.ContainerSpec.Image === "web:2"} ${nodeId}`);
  expect(places.sort()).toEqual(["false w1", "true w2"]);
});

test("does not repeat a restore that the node's mark shows as done, as after --force-new-cluster", () => {
  const simulation = new Simulation().deploy();
  simulation.backUp();
  const id = simulation.settle().restore("restoreService", "w1");
  simulation.stepUntil(id, "restore");
  const mark = { at: simulation.leader.now + 1_000 };
  simulation.leader.now += 60_000;
  const volumes = ["data", "wal"].map((name) => ({ name, content: "data" as const, mark }));
  simulation.run({ kind: "reportVolumes", nodeId: asId("w1"), inventory: { storeId: "w1", volumes } });
  expect(simulation.settle().getRun(id)).toMatchObject({ error: expect.stringContaining("nothing was changed") });
  const repeated = simulation.restore("restoreService", "w1");
  expect(simulation.settle().getRun(repeated)).toMatchObject({ state: "complete" });
});

test("warns that a restore would replace a copy that its node has marked as outdated", () => {
  const simulation = new Simulation().deploy();
  const mark = { at: simulation.leader.now + 1_000, isSuperseded: true, replacedBy: "w2" };
  simulation.leader.now += 60_000;
  const volumes = ["data", "wal"].map((name) => ({ name, content: "data" as const, mark }));
  simulation.run({ kind: "reportVolumes", nodeId: asId("w1"), inventory: { storeId: "w1", volumes } });
  const warnings = describeOutdatedDestination(simulation.state, { service: simulation.service, slot: 1 }, asId("w1"));
  expect(warnings).toEqual([expect.stringContaining("replaced by the copy on w2")]);
});

test("discards an unfinished restore and waits for new volume reports after --force-new-cluster", () => {
  const simulation = new Simulation().deploy();
  simulation.backUp();
  const id = simulation.settle().restore("restoreService", "w1");
  simulation.stepUntil(id, "restore");
  simulation.run({ kind: "takeOver", nodeId: asId("m1"), manager: { raftId: 9, address: "m1" }, lost: [] });
  expect(simulation.runs.map((run) => run.id)).not.toContain(id);
  expect(simulation.state.volumeReport(asId("w1"))?.isFromBackup).toBe(true);
  expect(simulation.state.cluster()?.schedulesSuspendedAt).toBeUndefined();
});
