import { describe, expect, test } from "vitest";
import { getServingService } from "../../../model/release/hold.ts";
import { asId } from "../../../model/shared/id.ts";
import { isRunning } from "../../../model/task/task.ts";
import { attractsTasks } from "../../../model/volume/copy-state.ts";
import { findMove } from "../../../model/volume/switch.ts";
import { serviceSpec } from "../../plan/scenario/spec.ts";
import { createDraft } from "../../store/draft.ts";
import { apply } from "../../store/state.ts";
import { minuteMs, Simulation } from "./control/test/simulation.ts";
import { describeNewerCopies, describeUnusedCopies, findRestoreNode } from "./restore-plan.ts";

const dump = ["skein.backup.command=dump", "skein.backup.restore-command=load"];
const listHosts = ({ state }: Simulation) => [...state.tasks()].filter(isRunning).map(({ nodeId }) => nodeId);

function withBackup(...options: readonly string[]): Simulation {
  const simulation = new Simulation().deploy(...options);
  simulation.backUp();
  return simulation.settle();
}

describe("a dump of a service with several volumes", () => {
  /** Only version 0.4 has accepted such a service. */
  function withAmbiguousDump(): Simulation {
    const simulation = withBackup("skein.backup.command=dump");
    const draft = createDraft(simulation.state);
    const service = getServingService(simulation.service);
    draft.put("service", { ...service, spec: serviceSpec("db", dump, service.spec) });
    apply(simulation.state, {
      index: simulation.state.index + 1,
      nowMs: simulation.leader.now,
      changes: draft.changes(),
    });
    simulation.changeLeader();
    return simulation;
  }

  test("is restored in place only into the volume that the user names", () => {
    const simulation = withAmbiguousDump();
    expect(() => simulation.restore("restoreService", "w1")).toThrow(/data or wal.*skein.backup.volumes=VOLUME db/);
    simulation.update("skein.backup.volumes=data");
    const id = simulation.restore("restoreService", "w1");
    simulation.stepUntil(id, "restore");
    expect(simulation.getRun(id).job?.spec).toMatchObject({ dump: { volumes: ["data"] }, precedesInstall: true });
    expect(simulation.settle().getRun(id).previousVolumes).toEqual([`data.before-${id}`]);
  });

  test("needs no setting if the other volume is for sockets", () => {
    const simulation = withBackup(...dump, "volume=data:/data", "volume+=socket:/var/run/postgresql");
    const id = simulation.restore("restoreService", "w1");
    expect(simulation.settle().getRun(id).previousVolumes).toEqual([`data.before-${id}`]);
  });

  test("is recovered on another node without that setting, because no volume there has data", () => {
    const simulation = withAmbiguousDump();
    simulation.setStatus("w1", "down");
    simulation.restore("recoverService", "w2");
    expect(listHosts(simulation.wait(minuteMs))).toEqual(["w2"]);
  });
});

describe("a leftover volume of the same name on another node", () => {
  function loseNode(): Simulation {
    const simulation = withBackup();
    simulation.node("w2").volumes.set("data", 7);
    simulation.settle().setStatus("w1", "down");
    return simulation;
  }

  test("does not prevent a recovery, and is reported but not changed", () => {
    const simulation = loseNode();
    const replica = { service: getServingService(simulation.service), slot: 1 };
    expect(describeUnusedCopies(simulation.state, replica)).toEqual([
      expect.stringContaining("w2 also has a volume data"),
    ]);
    simulation.restore("recoverService", "m1");
    expect(listHosts(simulation.wait(minuteMs))).toEqual(["m1"]);
    expect(simulation.node("w2").volumes.get("data")).toBe(7);
    expect(["w1", "w2"].map((node) => attractsTasks(simulation.state.volume(`${node}/data`)))).toEqual([false, true]);
  });

  test("is kept as previous data if the user follows the advice for recovering onto that node", () => {
    const simulation = loseNode();
    expect(() => simulation.restore("recoverService", "w2")).toThrow("skein volume forget data --node w2");
    simulation.run({ kind: "forgetVolume", name: "data", nodeId: asId("w2") });
    const id = simulation.restore("recoverService", "w2");
    expect(listHosts(simulation.wait(minuteMs))).toEqual(["w2"]);
    expect(simulation.node("w2").volumes.get(`data.before-${id}`)).toBe(7);
  });

  test("makes both commands ask for a choice if the replica has never run", () => {
    const simulation = new Simulation();
    simulation.target.snapshots = withBackup().target.snapshots;
    for (const node of ["w1", "w2"]) simulation.node(node).volumes.set("data", 1);
    const spec = serviceSpec("db", ["volume=data:/data", "skein.backup.to=offsite"]);
    simulation.settle().run({ kind: "createService", spec });
    for (const kind of ["restoreService", "recoverService"] as const)
      expect(() => simulation.settle().restore(kind, "m1")).toThrow(
        /^(?!.*(recover|backup restore)).*skein volume use/,
      );
  });
});

test.each([
  [["data", "wal"], "restoreService", "recoverService", "service recover db"],
  [["data"], "recoverService", "restoreService", "backup restore db"],
] as const)("after the volumes %s were deleted, %s refers to %s, which works", (names, wrong, right, advice) => {
  const simulation = withBackup();
  simulation.update("replicas=0");
  simulation.wait(minuteMs);
  for (const name of names) simulation.node("w1").volumes.delete(name);
  simulation.wait(minuteMs).update("replicas=1");
  expect(listHosts(simulation.wait(minuteMs))).toEqual([]);
  expect(() => simulation.restore(wrong, "w1")).toThrow(advice);
  simulation.restore(right, "w1");
  expect(listHosts(simulation.wait(minuteMs))).toEqual(["w1"]);
});

test("advises using another node's copy of a deleted volume before it advises a recovery", () => {
  const simulation = withBackup();
  simulation.update("replicas=0");
  simulation.wait(minuteMs);
  for (const name of ["data", "wal"]) {
    simulation.node("w1").volumes.delete(name);
    simulation.node("w2").volumes.set(name, 7);
  }
  simulation.wait(minuteMs).update("replicas=1");
  expect(() => simulation.wait(minuteMs).restore("restoreService", "w1")).toThrow(/volume use .*w2.*service recover/);
});

describe("a service that is scaled to zero", () => {
  test("keeps its backup status, and can be backed up and restored", () => {
    const simulation = withBackup();
    simulation.update("replicas=0");
    expect(listHosts(simulation.wait(60 * minuteMs))).toEqual([]);
    expect(simulation.state.backupSchedule(simulation.service.id)?.slots[1]?.lastGoodAt).toBeDefined();
    const backup = simulation.backUp();
    expect(simulation.settle().getRun(backup)).toMatchObject({ state: "complete", nodeId: asId("w1") });
    const restore = simulation.restore("restoreService", "w1");
    expect(simulation.settle().getRun(restore).state).toBe("complete");
  });

  test("has nothing to back up if it never had data", () => {
    const simulation = new Simulation();
    const spec = serviceSpec("db", ["volume=data:/data", "skein.backup.to=offsite", "replicas=0"]);
    simulation.run({ kind: "createService", spec });
    expect(() => simulation.settle().backUp()).toThrow("no replicas and no volume data");
  });
});

test("names the slot in the advice for a lost replica of a service with several replicas", () => {
  const simulation = new Simulation();
  const options = [
    "replicas=2",
    "volume=data{{.Task.Slot}}:/data",
    "skein.backup.to=offsite",
    "constraint=node.id==w1",
  ];
  simulation.node("w1").volumes.set("data1", 1).set("data2", 1);
  simulation.settle().run({ kind: "createService", spec: serviceSpec("db", options) });
  simulation.settle().setStatus("w1", "down");
  const listErrors = () => [...simulation.wait(10 * minuteMs).state.tasks()].map(({ status }) => status.error).join();
  const advice = /recover db --from-backup --slot 1"/;
  expect(listErrors()).toMatch(advice);
  expect(() => findRestoreNode(simulation.state, { service: getServingService(simulation.service), slot: 1 })).toThrow(
    advice,
  );
  simulation.run({ kind: "removeNode", id: asId("w1"), force: true });
  expect(listErrors()).toMatch(/was removed.*recover db --from-backup --slot 2"/);
});

test("mentions the old copy from a move in a recovery only if it is newer than the backup", () => {
  const simulation = withBackup().wait(minuteMs);
  const { id } = simulation.service;
  const advance = (step) =>
    simulation.run({ kind: "advanceMove", id, moveId: findMove(simulation.state, id).id, step });
  simulation.run({ kind: "moveService", id, nodeId: asId("w2") });
  advance({ kind: "stop" });
  simulation.settle().node("w2").volumes.set("data", 1).set("wal", 1);
  advance({ kind: "commit", fingerprints: ["a", "b"], keptVolumes: ["data.before-a"] });
  expect(simulation.service.move?.keptVolumes).toEqual(["data.before-a"]);
  simulation.wait(minuteMs).backUp();
  simulation.settle().setStatus("w2", "down");
  const replica = { service: getServingService(simulation.service), slot: 1 };
  expect(simulation.backups.map((backup) => describeNewerCopies(simulation.state, replica, backup))).toEqual([
    [],
    [expect.stringContaining("skein volume use data wal --node w1")],
  ]);
});
