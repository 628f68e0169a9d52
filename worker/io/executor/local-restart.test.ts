import { rm } from "node:fs/promises";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { assertPresent } from "../../../base/assert.ts";
import { omit } from "../../../base/collections.ts";
import type { ContainerSpec } from "../../../model/service/spec.ts";
import type { AssignmentItem, Assignments, TaskItem } from "../../../model/task/assignment.ts";
import { noopDataPlane } from "../../data-plane.ts";
import { MemoryEngine } from "../../engine/test/memory.ts";
import { taskWith } from "../../test/sample.ts";
import { until, WorkerHarness } from "../test/harness.ts";

// worker/local-restart.test.ts covers the delays.
vi.mock(import("../../local-restart.ts"), async (load) => {
  const original = await load();
  const decideRestart: typeof original.decideRestart = (item, report) => {
    const decision = original.decideRestart(item, report);
    return "delayMs" in decision ? { delayMs: 0 } : decision;
  };
  return { ...original, decideRestart, leaderlessGraceMs: 0 };
});

const name = "web.1.t1";
const Mounts = [{ Type: "volume", Source: "data", Target: "/data" }] as const;
const createTask = (container: Partial<ContainerSpec> = {}): TaskItem => ({
  ...taskWith("t1", container),
  localRestart: {},
});

/** Runs the task t1, and then stops the leader. */
async function loseLeader(...items: readonly AssignmentItem[]) {
  const engine = new MemoryEngine();
  engine.images.add("busybox:latest");
  const applied: string[] = [];
  const apply = async (assignments: Assignments): Promise<void> => {
    const item = assignments.get("task/t1");
    if (item?.kind === "task") applied.push(item.isDown ? "down" : "up");
  };
  const harness = await WorkerHarness.open(engine, { ...noopDataPlane, apply });
  onTestFinished(() => harness.close());
  harness.leader.assign(...items);
  let worker = await harness.start();
  await harness.untilState("t1", "running");
  harness.leader.stop();
  await until("the session has ended", () => worker.leader() === undefined);
  const countStarts = (): number => engine.calls.filter((call) => call === `start ${name}`).length;
  return {
    ...{ engine, harness, applied, countStarts },
    untilServing: (starts: number) => until("t1 serves", () => countStarts() === starts && applied.at(-1) === "up"),
    untilWarning: (text: string) => until(text, () => harness.warnings.some((warning) => warning.includes(text))),
    /** The engine keeps running, so the exit is the task's own. */
    exitUnobserved: async () => {
      await worker.stop();
      engine.exit(name, 255);
      await rm(join(harness.secretsDir, "tasks"), { recursive: true, force: true });
      applied.length = 0;
      worker = await harness.start();
    },
    elect: async (...assignments: readonly AssignmentItem[]) => {
      const leader = await harness.startLeader();
      leader.assign(...assignments);
      worker.switchLeader(leader.address);
      return leader;
    },
  };
}

test("restarts a crashed container, and leaves the next crash to the new leader", async () => {
  const { engine, harness, applied, untilServing, elect, countStarts } = await loseLeader(createTask());
  engine.exit(name, 1);
  await untilServing(2);
  expect(applied).toEqual(["up", "down", "up"]);
  const leader = await elect(createTask());
  await harness.untilState("t1", "running", leader);
  engine.exit(name, 1);
  await harness.untilState("t1", "failed", leader);
  expect(countStarts()).toBe(2);
});

test("restarts an unhealthy container, which gets no traffic until it is healthy", async () => {
  const { engine, applied, untilServing, countStarts } = await loseLeader(createTask());
  const start = engine.start.bind(engine);
  engine.start = (id) => start(id).then(() => engine.setHealth(name, "starting"));
  engine.setHealth(name, "unhealthy");
  await until("the restart", () => countStarts() === 2);
  expect(applied.at(-1)).toBe("down");
  engine.setHealth(name, "healthy");
  await untilServing(2);
});

test("restarts a task that exited while skeind was stopped, and remembers its attempts", async () => {
  const task = createTask({ Mounts });
  const node = await loseLeader({
    ...task,
    spec: { ...task.spec, RestartPolicy: { Condition: "any", MaxAttempts: 1 } },
  });
  await node.exitUnobserved();
  await node.untilServing(2);
  expect(node.applied[0]).toBe("down");
  await node.exitUnobserved();
  await node.untilWarning("no attempts left");
  expect(node.countStarts()).toBe(2);
});

test("restarts a task with a secret, unless the secret is lost", async () => {
  const Secrets = [
    {
      SecretID: "s1",
      SecretName: "key",
      File: { Name: "key", UID: `${process.getuid?.()}`, GID: `${process.getgid?.()}`, Mode: 0o400 },
    },
  ];
  const node = await loseLeader(createTask({ Secrets }), { kind: "secret", id: "s1", name: "key", data: "eA==" });
  node.engine.exit(name, 1);
  await node.untilServing(2);
  await node.exitUnobserved();
  await node.untilWarning("its secrets were lost");
  expect(node.countStarts()).toBe(2);
});

test("does not start a task on a volume that is marked as an old copy", async () => {
  const node = await loseLeader(createTask({ Mounts }));
  await node.engine.volumeStore.writeMark("data", { at: 1, isSuperseded: true });
  await node.exitUnobserved();
  await node.untilWarning("volume data is an old copy");
  expect(node.countStarts()).toBe(1);
});

test("leaves a blocked task down until an operator starts its container", async () => {
  const node = await loseLeader({ ...createTask(), localRestart: { blockedBy: "standby" } });
  node.engine.exit(name, 1);
  await node.untilWarning("may have failed over");
  expect([node.countStarts(), node.applied.at(-1)]).toEqual([1, "down"]);
  await node.engine.start(assertPresent(node.engine.containers.get(name), "the container").id);
  await node.untilServing(2);
});

test("stops a restarted container before its replacement starts", async () => {
  const task = createTask({ Mounts, Command: ["stubborn"], StopGracePeriod: 100e6 });
  const { engine, harness, untilServing, elect } = await loseLeader(task);
  engine.exit(name, 1);
  await untilServing(2);
  const leader = await elect({ ...omit(task, ["localRestart"]), desiredState: "shutdown" }, taskWith("t2", { Mounts }));
  await harness.untilState("t2", "running", leader);
  expect(engine.calls.slice(-2)).toEqual([`signal ${name} SIGKILL`, "start web.1.t2"]);
});
