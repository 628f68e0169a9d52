import { expect, test } from "vitest";
import { assertPresent } from "../../../../base/assert.ts";
import { findBackups } from "../../../../model/backup/stored-backup.ts";
import { asId } from "../../../../model/shared/id.ts";
import { isLive } from "../../../../model/task/task.ts";
import { attractsTasks } from "../../../../model/volume/copy-state.ts";
import { serviceSpec } from "../../../plan/scenario/spec.ts";
import { Simulation } from "./test/simulation.ts";

/* Tests recoveries of services whose replicas all mount the same volume name. */

function deploy(...options: readonly string[]): Simulation {
  const simulation = new Simulation().settle();
  const spec = serviceSpec("db", ["volume=data:/data", "skein.backup.to=offsite", ...options]);
  simulation.run({ kind: "createService", spec });
  simulation.settle().backUp();
  return simulation.settle();
}

/** Starts two replicas on w1, which then share its copy. */
function deployOnOneNode(...options: readonly string[]): Simulation {
  const simulation = deploy("replicas=2", "constraint=node.id==w1", ...options);
  const { id, meta } = simulation.service;
  const spec = serviceSpec("db", ["volume=data:/data", "skein.backup.to=offsite", "replicas=2", ...options]);
  simulation.run({ kind: "updateService", id, version: meta.version, spec, registryAuthFrom: "spec", rollback: false });
  return simulation.wait(60_000);
}

const listNodes = ({ state }: Simulation) => [...state.tasks()].filter(isLive).map(({ nodeId }) => nodeId);
const setStopped = (simulation: Simulation, stopped: boolean): void => {
  simulation.run({ kind: "stopService", id: simulation.service.id, stopped });
  simulation.wait(60_000);
};

test.each([false, true])(
  "starts all replicas that shared the lost copy on the recovered copy (stopped: %s)",
  (stopped) => {
    const simulation = deployOnOneNode();
    if (stopped) setStopped(simulation, true);
    simulation.setStatus("w1", "down");
    simulation.wait(60_000).restore("recoverService", "w2");
    simulation.wait(60_000);
    if (stopped) setStopped(simulation, false);
    expect(listNodes(simulation)).toEqual(["w2", "w2"]);
  },
);

test("starts all replicas that shared a copy on the copy that the user has chosen instead", () => {
  const simulation = deployOnOneNode();
  setStopped(simulation, true);
  simulation.node("w2").volumes.set("data", 1);
  simulation.settle().run({ kind: "useVolume", name: "data", nodeId: asId("w2"), allowEmpty: false });
  setStopped(simulation, false);
  expect(listNodes(simulation)).toEqual(["w2", "w2"]);
});

test.each([false, true])("does not advise abandoning the copy of another replica (stopped: %s)", (stopped) => {
  const simulation = deploy("replicas=3", "max=1");
  const slot = [...simulation.state.tasks()].find(({ nodeId }) => nodeId === "w1")?.slot;
  if (stopped) setStopped(simulation, true);
  simulation.setStatus("w1", "down");
  const backup = simulation.wait(60_000).backups.find((each) => each.slot === slot);
  expect(() => simulation.restore("recoverService", "w2", backup)).toThrow(
    /replica \d keeps its data in volume data there: choose or add a node without that volume$/,
  );
});

/** Stops two replicas that have separate copies. Returns their nodes in slot order, and the third node. */
function stopSeparateReplicas() {
  const simulation = deploy("replicas=2", "max=9");
  const listHomes = () =>
    [...simulation.state.tasks()]
      .filter(isLive)
      .sort((left, right) => left.slot - right.slot)
      .map(({ nodeId }) => `${nodeId}`);
  const [first = "", second = ""] = listHomes();
  const spare = ["m1", "w1", "w2"].find((name) => name !== first && name !== second) ?? "";
  setStopped(simulation, true);
  const use = (node: string) =>
    simulation.run({ kind: "useVolume", name: "data", nodeId: asId(node), allowEmpty: false });
  const start = () => {
    setStopped(simulation, false);
    return listHomes();
  };
  return { simulation, first, second, spare, use, start };
}

test("keeps the copy of another replica when the user selects the copy of a replica", () => {
  const { simulation, first, second, use, start } = stopSeparateReplicas();
  use(second);
  expect(attractsTasks(simulation.state.volume(`${first}/data`))).toBe(true);
  expect(start()).toEqual([first, second]);
});

test("selects a copy that no replica uses only after the user has abandoned the copy that it replaces", () => {
  const { simulation, first, second, spare, use, start } = stopSeparateReplicas();
  simulation.node(spare).volumes.set("data", 1);
  simulation.settle();
  expect(() => use(spare)).toThrow("skein volume forget data --node NODE");
  simulation.run({ kind: "forgetVolume", name: "data", nodeId: asId(second) });
  use(spare);
  expect(start()).toEqual([first, spare]);
});

/** Starts the service "web" on w1, where it shares the volume "data" with the service "db", and then fails w1. */
function loseSharedVolume(...options: readonly string[]): Simulation {
  const simulation = new Simulation().settle();
  for (const [name, ownOptions] of Object.entries({ db: ["volume+=own:/own", ...options], web: [] })) {
    const createSpec = (...more: readonly string[]) =>
      serviceSpec(name, ["volume=data:/data", "skein.backup.to=offsite", ...ownOptions, ...more]);
    simulation.run({ kind: "createService", spec: createSpec("constraint=node.id==w1") });
    const { id, meta } = assertPresent(simulation.settle().state.serviceByName(name), name);
    const spec = createSpec();
    simulation.run({
      kind: "updateService",
      id,
      version: meta.version,
      spec,
      registryAuthFrom: "spec",
      rollback: false,
    });
    simulation.wait(60_000);
  }
  simulation.settle().backUp();
  simulation.settle().run({ kind: "backUpService", id: getWebId(simulation) });
  simulation.settle().setStatus("w1", "down");
  return simulation.wait(60_000);
}

const getWebId = ({ state }: Simulation) => assertPresent(state.serviceByName("web"), "service web").id;

test.each([[[]], [["skein.backup.volumes=own"]]])(
  "recovers a service onto the node where its shared volume was recovered, and keeps that volume (%j)",
  (options) => {
    const simulation = recoverWeb(loseSharedVolume(...options));
    expect(() => simulation.restore("recoverService", "m1")).toThrow("volume data was already recovered on w2");
    const id = simulation.restore("recoverService", "w2");
    expect(simulation.wait(60_000).getRun(id)).toMatchObject({ state: "complete", volumes: ["own"] });
    expect(listNodes(simulation)).toEqual(["w2", "w2"]);
  },
);

test("recovers a service onto the node to which its recovered shared volume has switched since", () => {
  const simulation = recoverWeb(loseSharedVolume());
  simulation.run({ kind: "stopService", id: getWebId(simulation), stopped: true });
  simulation.wait(60_000).node("m1").volumes.set("data", 1);
  simulation.settle().run({ kind: "useVolume", name: "data", nodeId: asId("m1"), allowEmpty: false });
  expect(() => simulation.restore("recoverService", "w2")).toThrow("volume data was already recovered on m1");
  const id = simulation.restore("recoverService", "m1");
  expect(simulation.wait(60_000).getRun(id)).toMatchObject({ state: "complete", volumes: ["own"] });
});

test("rejects a recovery that would empty a shared volume which another service backs up", () => {
  const simulation = loseSharedVolume("skein.backup.volumes=own");
  expect(() => simulation.restore("recoverService", "w2")).toThrow('"skein service recover web --from-backup" first');
});

const listErrors = ({ state, service }: Simulation) =>
  [...state.tasksOfService(service.id)].filter(isLive).map(({ status }) => status.error);

function recoverWeb(simulation: Simulation): Simulation {
  const backup = assertPresent(findBackups(simulation.target.snapshots, "web")[0], "a backup");
  const request = { id: getWebId(simulation), slot: 1, target: "offsite", backup, nodeId: asId<"node">("w2") };
  simulation.run({ kind: "recoverService", ...request });
  return simulation.wait(60_000);
}

test("advises a recovery when only the shared volume of a service was recovered", () => {
  const simulation = recoverWeb(loseSharedVolume());
  expect(listErrors(simulation)).toEqual([expect.stringContaining('"skein service recover db --from-backup"')]);
});

test("advises copying the remaining volume when the lost node returns between two recoveries", () => {
  const simulation = recoverWeb(loseSharedVolume());
  simulation.setStatus("w1", "ready");
  const advice = 'copy volume own from w1 to w2, then run "skein volume use own --node w2"';
  expect(listErrors(simulation.wait(60_000))).toEqual([expect.stringContaining(advice)]);
  simulation.node("w2").volumes.set("own", 1);
  simulation.settle().run({ kind: "useVolume", name: "own", nodeId: asId("w2"), allowEmpty: false });
  expect(listNodes(simulation.wait(60_000))).toEqual(["w2", "w2"]);
});

test("advises copying the volume of the unrecovered replica when the lost node returns", () => {
  const simulation = deployOnOneNode("volume+=own{{.Task.Slot}}:/own");
  simulation.setStatus("w1", "down");
  simulation.wait(60_000).restore(
    "recoverService",
    "w2",
    simulation.backups.find(({ slot }) => slot === 1),
  );
  simulation.wait(60_000).setStatus("w1", "ready");
  const advice = 'copy volume own2 from w1 to w2, then run "skein volume use own2 --node w2"';
  expect(listErrors(simulation.wait(60_000))).toContainEqual(expect.stringContaining(advice));
  simulation.node("w2").volumes.set("own2", 1);
  simulation.settle().run({ kind: "useVolume", name: "own2", nodeId: asId("w2"), allowEmpty: false });
  expect(listNodes(simulation.wait(60_000))).toEqual(["w2", "w2"]);
  expect(listErrors(simulation)).toEqual([undefined, undefined]);
});

test("advises changing the constraints when they match only the lost node", () => {
  const simulation = deploy("constraint=node.id==w1");
  simulation.run({ kind: "createService", spec: serviceSpec("web", ["volume=data:/data", "skein.backup.to=offsite"]) });
  simulation.settle().run({ kind: "backUpService", id: getWebId(simulation) });
  simulation.settle().setStatus("w1", "down");
  recoverWeb(simulation.wait(60_000));
  expect(listErrors(simulation)).toEqual([expect.stringMatching(/; change the constraints to include w2/)]);
});

test.each(["data", "data{{.Task.Slot}}"])("restores every replica at zero replicas in a new cluster (%s)", (name) => {
  const simulation = new Simulation().settle();
  simulation.target.snapshots = deploy("replicas=3", `volume=${name}:/data`).target.snapshots;
  const options = [`volume=${name}:/data`, "skein.backup.to=offsite", "replicas=0"];
  simulation.run({ kind: "createService", spec: serviceSpec("db", options) });
  const nodes = new Map([
    [2, "w2"],
    [1, "w1"],
    [3, "m1"],
  ]);
  for (const [slot, node] of nodes) {
    const id = simulation.restore(
      "restoreService",
      node,
      simulation.backups.find((each) => each.slot === slot),
    );
    expect(simulation.wait(60_000).getRun(id).state).toBe("complete");
  }
  simulation.update("replicas=3");
  const tasks = [...simulation.settle().state.tasks()].filter(isLive);
  expect(new Map(tasks.map(({ slot, nodeId }) => [slot, nodeId]))).toEqual(nodes);
});

test("advises a restore in place when only one of a replica's volumes was deleted", () => {
  const simulation = deploy("volume+=own:/own", "constraint=node.id==w1");
  setStopped(simulation, true);
  simulation.node("w1").volumes.delete("data");
  setStopped(simulation.settle(), false);
  expect(listErrors(simulation)).toEqual([expect.stringContaining('"skein backup restore db"')]);
  const id = simulation.restore("restoreService", "w1");
  expect(simulation.wait(60_000).getRun(id).state).toBe("complete");
});

test.each([
  ["the disk is mounted again", "data", undefined],
  ["a blank disk is mounted", "mounted", expect.stringContaining("was deleted on w1")],
])("offers a recovery while a volume's disk is not mounted, and decides again when %s", (_, content, error) => {
  const simulation = deploy("constraint=node.id==w1");
  const report = (fields) => {
    const inventory = { storeId: "w1", volumes: [{ name: "data", ...fields }] };
    simulation.run({ kind: "reportVolumes", nodeId: asId("w1"), inventory });
  };
  setStopped(simulation, true);
  report({ content: "data", isUnmounted: true });
  simulation.run({ kind: "stopService", id: simulation.service.id, stopped: false });
  expect(listErrors(simulation)).toEqual([expect.stringMatching(/not mounted on w1.*service recover db/)]);
  expect(() => simulation.restore("recoverService", "w1")).toThrow("mount a new disk");
  report({ content });
  expect(listErrors(simulation)).toEqual([error]);
});
