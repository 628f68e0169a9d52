import { expect, test } from "vitest";
import { assertPresent } from "../../base/assert.ts";
import { asId } from "../../model/shared/id.ts";
import { limits } from "../../model/shared/limit.ts";
import { isLive, type Task } from "../../model/task/task.ts";
import { createDraft } from "../store/draft.ts";
import { planPausably } from "./plan.ts";
import { getVersion, joinCommand, nodeStatus, TestLeader } from "./scenario/leader.ts";
import { networkSpec, serviceSpec } from "./scenario/spec.ts";

/** Creates a cluster of `count` ready workers. */
function cluster(count: number): TestLeader {
  const world = new TestLeader();
  const names = Array.from({ length: count }, (_, index) => `w${index + 1}`);
  world.turn(names.map((name) => joinCommand(name, "worker")));
  world.observe(...names.map((name) => nodeStatus(asId(name), "ready")));
  return world;
}

/**
 * Runs planning cycles without inputs for as long as the planner requests another cycle immediately. Returns the number
 * of cycles.
 */
function finish(world: TestLeader): number {
  let cycles = 0;
  for (; world.wakeAt <= world.now; cycles += 1) {
    expect(cycles).toBeLessThan(200);
    world.turn([]);
  }
  return cycles;
}

function countAll(
  world: TestLeader,
  what: (task: ReturnType<TestLeader["state"]["tasksOfNode"]>[number]) => boolean,
): number {
  return [...world.state.tasks()].filter(what).length;
}

test("creates, moves and removes thousands of tasks within the entry size limit", () => {
  const world = cluster(20);
  world.mustRun({ kind: "createService", spec: serviceSpec("web", ["replicas=4500"]) });
  expect(finish(world)).toBeGreaterThan(1);
  expect(countAll(world, (task) => task.status.state === "assigned")).toBe(4500);
  expect(world.replan()).toEqual([]);

  world.observe(nodeStatus(asId("w1"), "down"), nodeStatus(asId("w2"), "down"));
  finish(world);
  const onLost = (task: { nodeId?: string }) => task.nodeId === "w1" || task.nodeId === "w2";
  expect(countAll(world, (task) => onLost(task) && task.away === undefined)).toBe(0);
  const isHere = (task: Task) => task.status.state === "assigned" && isLive(task) && task.away === undefined;
  expect(countAll(world, isHere)).toBe(4500);

  const service = world.state.serviceByName("web");
  world.mustRun({ kind: "removeService", id: asId(service?.id ?? "") });
  finish(world);
  expect(countAll(world, (task) => task.desiredState !== "remove")).toBe(0);
  expect(world.largestEntry).toBeLessThanOrEqual(limits.entryBytesMax);
});

test("can pause the placement of thousands of tasks that stay pending", () => {
  const countSteps = (replicas: number): number => {
    const world = cluster(1);
    world.mustRun({
      kind: "createService",
      spec: serviceSpec("web", [
        `replicas=${replicas}`,
        "constraint=node.role==manager",
        "constraint=node.role==worker",
      ]),
    });
    finish(world);
    const mint = (): never => expect.unreachable("a new task");
    return [...planPausably(createDraft(world.state), { now: world.now, mint })].length;
  };
  expect(countSteps(3_000) - countSteps(1)).toBeGreaterThanOrEqual(6);
});

test("puts fewer tasks into a Raft entry when they publish many ports", () => {
  const world = cluster(20);
  const ports = Array.from({ length: 20 }, (_, at) => `port=${8_000 + at}:${at + 1}`);
  world.mustRun({ kind: "createService", spec: serviceSpec("web", ["replicas=2000", ...ports]) });
  finish(world);
  expect(countAll(world, (task) => task.status.state === "assigned")).toBe(2000);
  expect(world.largestEntry).toBeLessThanOrEqual(limits.entryBytesMax);
});

test("places thousands of pending tasks within the entry size limit", () => {
  const world = cluster(0);
  world.mustRun({ kind: "createService", spec: serviceSpec("web", ["replicas=2000", "constraint=node.role==worker"]) });
  finish(world);
  expect(countAll(world, (task) => task.status.error !== undefined)).toBe(2000);
  const names = Array.from({ length: 10 }, (_, index) => `w${index + 1}`);
  world.turn(names.map((name) => joinCommand(name, "worker")));
  world.observe(...names.map((name) => nodeStatus(asId(name), "ready")));
  finish(world);
  expect(countAll(world, (task) => task.status.state === "assigned")).toBe(2000);
  expect(world.largestEntry).toBeLessThanOrEqual(limits.entryBytesMax);
});

test("stays within the entry size limit when many freed addresses are allocated again", () => {
  const world = cluster(10);
  world.mustRun({ kind: "createNetwork", spec: networkSpec("net", ["subnet=10.9.0.0/22"]) });
  const ports = Array.from({ length: 20 }, (_, at) => `port=${8_000 + at}:${at + 1}`);
  for (const [name, more] of [["old", []] as const, ["new", ports] as const]) {
    const args = ["replicas=1000", "network=net", "restart=none", ...more];
    world.mustRun({ kind: "createService", spec: serviceSpec(name, args) });
    finish(world);
  }
  const isWaiting = (task: Task): boolean => task.status.state === "new";
  expect(countAll(world, isWaiting)).toBeGreaterThan(900);
  report(world, "complete");
  finish(world);
  expect(countAll(world, isWaiting)).toBe(0);
  expect(world.largestEntry).toBeLessThanOrEqual(limits.entryBytesMax);
});

test("stays within the entry size limit when many scheduled jobs start at once", () => {
  const world = cluster(1);
  const names = Array.from({ length: 40 }, (_, at) => `job${at}`);
  for (const release of "0123456") {
    for (const name of names) {
      const spec = serviceSpec(name, ["job=1:1", "label=skein.schedule=@daily", `env=A=${release.repeat(9_000)}`]);
      const id = world.state.serviceByName(name)?.id;
      if (id === undefined) world.mustRun({ kind: "createService", spec });
      else {
        const version = getVersion(world.state, "service", id);
        world.mustRun({ kind: "updateService", id, version, spec, registryAuthFrom: "spec", rollback: false });
      }
    }
  }
  world.now = 24 * 3_600_000;
  expect(finish(world)).toBeGreaterThan(1);
  expect(countAll(world, () => true)).toBe(names.length);
  expect(world.largestEntry).toBeLessThanOrEqual(limits.entryBytesMax);
});

test("creates a service of the maximum size over consecutive cycles", () => {
  const world = cluster(1);
  const most = limits.serviceTasksMax;
  for (const mode of [`replicas=${most}`, `job=${most}:${most}`]) {
    const before = countAll(world, () => true);
    world.mustRun({ kind: "createService", spec: serviceSpec(`s${mode.length}`, [mode]) });
    expect(countAll(world, () => true) - before).toBeGreaterThan(100);
    expect(world.wakeAt).toBeLessThanOrEqual(world.now);
  }
});

test("leaves other services untouched when one service changes", () => {
  const world = cluster(3);
  for (const name of ["a", "b", "c"]) world.mustRun({ kind: "createService", spec: serviceSpec(name, ["replicas=2"]) });
  const { changes } = world.mustRun({ kind: "createService", spec: serviceSpec("d", ["replicas=2"]) });
  expect(changes.map(({ change }) => change.table).sort()).toEqual(["service", "task", "task"]);
});

test("limits a node's tasks to the size of its mesh subnet", () => {
  const world = cluster(1);
  world.mustRun({ kind: "createService", spec: serviceSpec("web", ["replicas=255", "constraint=node.role==worker"]) });
  finish(world);
  const addresses = [...world.state.tasks()].flatMap((task) => task.gatewayAddress ?? []);
  expect([addresses.length, new Set(addresses).size]).toEqual([253, 253]);
  const reasons = new Set([...world.state.tasks()].flatMap((task) => task.status.error ?? []));
  expect([...reasons]).toEqual([
    "no suitable node (scheduling constraints not satisfied on 1 node; no task address left on 1 node)",
  ]);
});

test("avoids reusing a replaced task's mesh address", () => {
  const few = addressesAfterRestarts(60, 3);
  expect(few.all).toHaveLength(240);
  expect(new Set(few.all).size).toBe(240);
  const many = addressesAfterRestarts(150, 3);
  expect(many.living).toHaveLength(150);
  expect(new Set(many.living).size).toBe(150);
});

/** Returns the mesh addresses on one node after all `replicas` tasks have failed and been replaced `times` times. */
function addressesAfterRestarts(replicas: number, times: number) {
  const world = cluster(1);
  const args = [`replicas=${replicas}`, "restart=any:0", "constraint=node.role==worker"];
  world.mustRun({ kind: "createService", spec: serviceSpec("web", args) });
  const living = () => [...world.state.tasks()].filter((task) => task.status.state === "assigned");
  for (let life = 0; life < times; life += 1) {
    const reports = living().map(({ id }) => ({ taskId: id, state: "failed", timestamp: 0, message: "" }) as const);
    world.observe({ kind: "reports", nodeId: asId("w1"), reports });
  }
  const addressOf = (task: { gatewayAddress?: string }) => task.gatewayAddress;
  return { all: [...world.state.tasks()].map(addressOf), living: living().map(addressOf) };
}

test("places each replacement task on its predecessor's node when many tasks are replaced at once", () => {
  const world = cluster(200);
  const args = ["replicas=200", "cpus=3", "constraint=node.role==worker", "parallel=0"];
  world.mustRun({ kind: "createService", spec: serviceSpec("web", args) });
  finish(world);
  report(world, "running");
  updateImage(world);
  const placed = () => countAll(world, (task) => task.specVersion === 2 && task.status.state === "assigned");
  expect(placed()).toBeLessThan(200);
  expect(finish(world)).toBeGreaterThan(0);
  expect(placed()).toBe(200);
  const after = [...world.state.tasks()].filter((task) => task.specVersion === 2);
  const colocated = after.filter(
    ({ startAfterTask, nodeId }) => world.state.task(startAfterTask ?? asId(""))?.nodeId === nodeId,
  );
  expect(colocated).toHaveLength(200);
  expect(world.replan()).toEqual([]);
});

/** Updates the service web to another image. */
function updateImage(world: TestLeader): void {
  const { id, spec, meta } = assertPresent(world.state.serviceByName("web"), "web");
  const next = serviceSpec("web", ["image=web:2"], spec);
  const { version } = meta;
  world.mustRun({ kind: "updateService", id, version, spec: next, registryAuthFrom: "spec", rollback: false });
}

/** Makes the nodes report this state for all their tasks. */
function report(world: TestLeader, state: "running" | "complete"): void {
  const reports = [...world.state.tasks()].flatMap(({ id, nodeId }) => {
    if (nodeId === undefined) return [];
    return [{ kind: "reports", nodeId, reports: [{ taskId: id, state, timestamp: 0, message: "" }] } as const];
  });
  world.observe(...reports);
}

test("stops the old task first when its node has no free address for the successor", () => {
  const world = cluster(0);
  world.mustRun({ kind: "createService", spec: serviceSpec("web", ["replicas=253"]) });
  finish(world);
  report(world, "running");
  updateImage(world);
  expect(finish(world)).toBe(1);
  const stopping = [...world.state.tasks()].filter((task) => task.desiredState === "shutdown");
  expect(stopping).toHaveLength(1);
  const reports = stopping.map((task) => ({ taskId: task.id, state: "shutdown", timestamp: 0, message: "" }) as const);
  world.observe({ kind: "reports", nodeId: asId("m1"), reports });
  const [successor] = [...world.state.tasks()].filter((task) => task.specVersion === 2);
  expect(successor).toMatchObject({ nodeId: "m1", desiredState: "running", status: { state: "assigned" } });
});

test("applies the default log driver only to new tasks", () => {
  const world = new TestLeader();
  const useDriver = (Name: string) => {
    const { spec, meta } = assertPresent(world.state.cluster(), "the cluster");
    const TaskDefaults = { LogDriver: { Name, Options: { tag: "x" } } };
    world.mustRun({ kind: "updateCluster", version: meta.version, spec: { ...spec, TaskDefaults } });
  };
  useDriver("journald");
  const own = serviceSpec("own", []);
  const LogDriver = { Name: "json-file" };
  world.mustRun({ kind: "createService", spec: serviceSpec("web", []) });
  world.mustRun({ kind: "createService", spec: { ...own, TaskTemplate: { ...own.TaskTemplate, LogDriver } } });
  useDriver("syslog");
  const web = assertPresent(world.state.serviceByName("web"), "web");
  const spec = serviceSpec("web", ["replicas=2"], web.spec);
  world.mustRun({
    kind: "updateService",
    id: web.id,
    version: web.meta.version,
    spec,
    registryAuthFrom: "spec",
    rollback: false,
  });
  const drivers = [...world.state.tasks()].map((task) => `${task.serviceName} ${task.spec.LogDriver?.Name}`);
  expect(drivers.sort()).toEqual(["own json-file", "web journald", "web syslog"]);
  expect(world.state.serviceByName("web")?.spec.TaskTemplate.LogDriver).toBeUndefined();
});

test("does not reparse the service labels when it reschedules the tasks of a failed node", () => {
  const world = cluster(2);
  const read: string[] = [];
  const Labels = new Proxy({}, { get: (_, name) => void read.push(String(name)) });
  const spec = { ...serviceSpec("web", ["replicas=200", "constraint=node.role==worker"]), Labels };
  world.mustRun({ kind: "createService", spec });
  finish(world);
  read.length = 0;
  world.observe(nodeStatus(asId("w1"), "down"));
  finish(world);
  expect(countAll(world, (task) => task.nodeId === "w2" && isLive(task))).toBe(200);
  expect(read.filter((name) => name.startsWith("skein."))).toEqual([]);
});
