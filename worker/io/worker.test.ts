import { existsSync } from "node:fs";
import { mkdir, readdir, readFile, rm, stat, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, test, vi } from "vitest";
import { EngineError } from "../../base/docker/error.ts";
import { asId } from "../../base/id.ts";
import { times } from "../../base/limit.ts";
import { MemoryEngine } from "../engine/memory.ts";
import { label } from "../naming.ts";
import { aTask, taskWith } from "../sample.ts";
import { listenMs } from "./listening.ts";
import { RecordingPath, sampleNetwork } from "./recording-path.ts";
import { until, World } from "./world.ts";

let engine: MemoryEngine;
let path: RecordingPath;
let world: World;

beforeEach(async () => {
  engine = new MemoryEngine();
  engine.images.add("busybox:latest");
  path = new RecordingPath(engine.calls);
  world = await World.open(engine, path);
});

afterEach(() => world.close());

test("runs assigned tasks and reports them to the leader", async () => {
  world.leader.assign(aTask("t1"), taskWith("t2", { Env: ["SLOT={{.Task.Slot}}"] }));
  await world.start();
  await world.untilState("t1", "running");
  await world.untilState("t2", "running");
  expect(world.leader.lastOf("t1")).toMatchObject({
    message: "started",
    containerId: expect.any(String),
    pid: expect.any(Number),
  });
  expect([...engine.containers.keys()].sort()).toEqual(["web.1.t1", "web.1.t2"]);
  expect(engine.containers.get("web.1.t1")?.labels).toEqual({
    [label.managed]: "task",
    [label.task]: "",
    [label.taskId]: "t1",
    [label.taskName]: "web.1.t1",
    [label.nodeId]: "node1",
    [label.serviceId]: "service1",
    [label.serviceName]: "web",
  });
  const order = ["apply t1=running t2=running", "create web.1.t1", "start web.1.t1"].map((call) =>
    engine.calls.indexOf(call),
  );
  expect(order).toEqual([...order].sort((left, right) => left - right));
  expect(order).not.toContain(-1);
});

test("replaces a mounted Docker socket with Skein's, unless the task opts out", async () => {
  const bind = (Source: string) => ({ Type: "bind", Source, Target: Source }) as const;
  const Mounts = ["/var/run/docker.sock", "/run/docker.sock", "/var/run"].map(bind);
  const Labels = { "skein.docker-socket": "engine" };
  world.leader.assign(taskWith("t1", { Mounts }), taskWith("t2", { Mounts, Labels }));
  await world.start();
  await world.untilState("t1", "running");
  await world.untilState("t2", "running");
  const mounted = (name: string) => engine.plans.get(name)?.spec.ContainerSpec.Mounts;
  expect(mounted("web.1.t1")).toEqual([
    { ...Mounts[0], Source: world.socket },
    { ...Mounts[1], Source: world.socket },
    Mounts[2],
  ]);
  expect(mounted("web.1.t2")).toEqual(Mounts);
});

test("removes a task from the data plane before signaling it, and removes its container when it is unassigned", async () => {
  world.leader.assign(aTask("t1"));
  await world.start();
  await world.untilState("t1", "running");
  engine.calls.length = 0;
  world.leader.change([aTask("t1", { desiredState: "shutdown" })]);
  await world.untilState("t1", "shutdown");
  expect(engine.calls).toEqual(["apply t1=shutdown", "signal web.1.t1 SIGTERM"]);
  expect(world.leader.lastOf("t1")).toMatchObject({ exitCode: 143 });
  world.leader.change([], ["task/t1"]);
  await until("the container is gone", () => engine.containers.size === 0);
});

test("inspects a container only on start and exit, and looks up its image once", async () => {
  const [inspect, imageId] = [vi.spyOn(engine, "inspect"), vi.spyOn(engine, "imageId")];
  world.leader.assign(aTask("t1"), aTask("t2", { slot: 2 }));
  await world.start();
  for (const id of ["t1", "t2"]) await world.untilState(id, "running");
  expect([inspect, imageId].map(({ mock }) => mock.calls.length)).toEqual([2, 1]);
  world.leader.change([aTask("t1", { desiredState: "shutdown" })]);
  await world.untilState("t1", "shutdown");
  world.leader.change([], ["task/t1"]);
  await until("the container is gone", () => engine.containers.size === 1);
  engine.exit("web.2.t2", 0);
  await world.untilState("t2", "complete");
  expect(inspect).toHaveBeenCalledTimes(4);
});

test.each([-3_600_000, 3_600_000])("keeps the stop grace period when the clock is changed by %i ms", async (ms) => {
  const stubborn = taskWith("t1", { Command: ["stubborn"] });
  world.leader.assign(stubborn, aTask("t2", { slot: 2 }));
  await world.start();
  await world.untilState("t1", "running");
  await world.untilState("t2", "running");
  world.leader.change([{ ...stubborn, desiredState: "shutdown" }]);
  await until("it is asked", () => engine.calls.includes("signal web.1.t1 SIGTERM"));
  world.clock.setByMs = ms;
  engine.setHealth("web.1.t1", "none"); // Makes the worker inspect the container again.
  engine.exit("web.2.t2", 0);
  await world.untilState("t2", "complete");
  expect(engine.calls).not.toContain("signal web.1.t1 SIGKILL");
  world.clock.passedMs = times.stopGraceMs;
  engine.setHealth("web.1.t1", "none");
  await world.untilState("t1", "shutdown");
});

test("keeps a prepared task ready until it is told to run", async () => {
  world.leader.assign(aTask("t1", { desiredState: "ready" }));
  await world.start();
  await world.untilState("t1", "ready");
  expect(engine.containers.get("web.1.t1")?.state).toBe("created");
  world.leader.change([aTask("t1")]);
  await world.untilState("t1", "running");
});

test("pulls the image and creates the container of a replacement task while the old task is running", async () => {
  const digest = "busybox:latest@sha256:b";
  engine.registry.add(digest);
  world.leader.assign(aTask("t1"));
  await world.start();
  await world.untilState("t1", "running");
  world.leader.change([{ ...taskWith("t2", { Image: digest }), desiredState: "ready" }]);
  await world.untilState("t2", "ready");
  expect(engine.calls.filter((call) => /^(pull|create|start|signal)/.test(call))).toEqual([
    ...["create web.1.t1", "start web.1.t1", `pull ${digest}`, "create web.1.t2"],
  ]);
  expect(engine.plans.get("web.1.t2")?.spec.ContainerSpec.Image).toBe(digest);
  expect(engine.containers.get("web.1.t1")?.state).toBe("running");
  world.leader.change([{ ...taskWith("t3", { Image: "absent:1" }), desiredState: "ready" }]);
  await world.untilState("t3", "rejected");
  expect(world.leader.statesOf("t1").at(-1)).toBe("running");
});

describe("a task that publishes a port", () => {
  const ports = [{ Protocol: "tcp", TargetPort: 80, PublishMode: "ingress" }] as const;
  const listening = "   0: 00000000:0050 00000000:0000 0A 00000000:00000000\n";
  let sockets: string;

  beforeEach(async () => {
    world.processes = join(world.stateDir, "proc");
    // The PID that the in-memory engine assigns to its first container.
    sockets = join(world.processes, "1001/net");
    await mkdir(sockets, { recursive: true });
    await writeFile(join(sockets, "tcp"), "");
    world.leader.assign(aTask("t1", { ports }));
    await world.start();
    await until("it has started", () => engine.calls.includes("start web.1.t1"));
  });

  test("is reported as running once it listens on the port", async () => {
    world.leader.change([aTask("t2", { slot: 2 })]);
    await world.untilState("t2", "running");
    await world.untilState("t1", "starting");
    await writeFile(join(sockets, "tcp"), listening);
    await world.untilState("t1", "running");
  });

  test("is reported as started before it listens", async () => {
    await until("the start is reported", () => world.leader.lastOf("t1")?.isStarted === true);
    expect(world.leader.lastOf("t1")?.state).toBe("starting");
  });

  test("is reported as running after a timeout if it never listens", async () => {
    await world.untilState("t1", "starting");
    world.clock.passedMs = listenMs;
    await world.untilState("t1", "running");
  });

  test("fails without reaching the running state if it exits before listening", async () => {
    await world.untilState("t1", "starting");
    await rm(sockets, { recursive: true }); // The process disappears from /proc before the engine reports the exit.
    engine.exit("web.1.t1", 3);
    await world.untilState("t1", "failed");
    expect(world.leader.statesOf("t1")).not.toContain("running");
  });

  test("is stopped immediately when it is shut down before listening", async () => {
    world.leader.change([aTask("t1", { ports, desiredState: "shutdown" })]);
    await world.untilState("t1", "shutdown");
    expect(world.leader.statesOf("t1")).not.toContain("running");
  });
});

test("reports an exit, and does not restart the task", async () => {
  world.leader.assign(aTask("t1"));
  await world.start();
  await world.untilState("t1", "running");
  engine.exit("web.1.t1", 3);
  await world.untilState("t1", "failed");
  expect(world.leader.lastOf("t1")).toMatchObject({ error: "task: non-zero exit (3)", exitCode: 3 });
  expect(engine.calls.filter((call) => call.startsWith("start"))).toEqual(["start web.1.t1"]);
});

test("reports a healthy task as running, and an unhealthy task as failed", async () => {
  world.leader.assign(taskWith("t1", { Healthcheck: { Test: ["CMD", "true"] } }));
  await world.start();
  await world.untilState("t1", "starting");
  await until("it runs", () => engine.containers.get("web.1.t1")?.state === "running");
  engine.setHealth("web.1.t1", "healthy");
  await world.untilState("t1", "running");
  engine.setHealth("web.1.t1", "unhealthy");
  await world.untilState("t1", "failed");
  expect(world.leader.lastOf("t1")?.error).toBe("task: non-zero exit (143): dockerexec: unhealthy container");
});

test("rejects a task with the reason when its image cannot be pulled", async () => {
  world.leader.assign(taskWith("t1", { Image: "absent:1" }));
  await world.start();
  await world.untilState("t1", "rejected");
  expect(world.leader.lastOf("t1")?.error).toBe("No such image: absent:1 (pull: pull access denied for absent:1)");
});

test("pulls a missing image once", async () => {
  engine.registry.add("remote:1");
  world.leader.assign(taskWith("t1", { Image: "remote:1" }), { ...taskWith("t2", { Image: "remote:1" }), slot: 2 });
  await world.start();
  await world.untilState("t1", "running");
  await world.untilState("t2", "running");
  expect(engine.calls.filter((call) => call.startsWith("pull"))).toEqual(["pull remote:1"]);
});

test("remembers the images pulled for tasks across a restart", async () => {
  engine.registry.add("remote:1");
  world.leader.assign(aTask("t1"), { ...taskWith("t2", { Image: "remote:1" }), slot: 2 });
  const images = async (): Promise<readonly string[]> => {
    const { images } = JSON.parse(await readFile(world.memory, "utf8")) as { images: readonly [string, number][] };
    return images.map(([image]) => image);
  };
  for (let run = 0; run < 2; run += 1) {
    const worker = await world.start();
    await world.untilState("t2", "running");
    await worker.stop();
    expect(await images()).toEqual(["sha256:remote:1"]);
  }
});

test("rejects a task on an engine error before the start, and fails it on an error at the start", async () => {
  engine.failNext("create", new EngineError("refused", 'invalid mount config for type "bind"'));
  world.leader.assign(aTask("t1"));
  await world.start();
  await world.untilState("t1", "rejected");
  expect(world.leader.lastOf("t1")?.error).toBe('invalid mount config for type "bind"');
  engine.failNext("start", new EngineError("refused", "no such program"));
  world.leader.change([aTask("t2", { slot: 2 })]);
  await world.untilState("t2", "failed");
  expect(world.leader.lastOf("t2")?.error).toBe("starting container failed: no such program");
});

test("rejects a task with an invalid template", async () => {
  world.leader.assign(taskWith("t1", { Env: ["A={{.Nothing}}"] }));
  await world.start();
  await world.untilState("t1", "rejected");
  expect(world.leader.lastOf("t1")?.error).toContain("expanding Env A failed");
});

test("creates no container while the data plane is broken", async () => {
  path.broken = true;
  world.leader.assign(aTask("t1"));
  await world.start();
  await world.untilState("t1", "preparing");
  expect(engine.containers.size).toBe(0);
  path.broken = false;
  await world.untilState("t1", "running");
});

test("creates a network for the first task that needs it", async () => {
  path.network = sampleNetwork;
  world.leader.assign(aTask("t1"), aTask("t2", { slot: 2 }));
  await world.start();
  await world.untilState("t1", "running");
  await world.untilState("t2", "running");
  expect(engine.calls.filter((call) => call.includes("network"))).toEqual(["network blue"]);
});

test("connects a partly created container to its second network before starting it", async () => {
  path.broken = true;
  world.leader.assign(aTask("t1"));
  const interrupted = await world.start();
  await world.untilState("t1", "preparing");
  await interrupted.stop();
  await engine.ensureNetwork(sampleNetwork, label.managed);
  const labels = { [label.managed]: "", [label.taskId]: "t1", [label.nodeId]: "node1" };
  const networking = { attachments: [{ network: sampleNetwork, address: "10.0.1.5" }], dns: [] };
  await engine.create({ name: "web.1.t1", labels, spec: aTask("t1").spec, networking, files: [] });
  Object.assign(path, { broken: false, network: sampleNetwork, gateway: { ...sampleNetwork, name: "gateway" } });
  await world.start();
  await world.untilState("t1", "running");
  const made = engine.calls.filter((call) => call.includes("web.1.t1"));
  expect(made).toEqual(["create web.1.t1", "connect web.1.t1 gateway", "start web.1.t1"]);
});

test("writes secrets to memory and configs to disk, for the lifetime of the task", async () => {
  const file = { Name: "key", UID: "0", GID: "0", Mode: 0o440 };
  const task = taskWith("t1", {
    Secrets: [{ File: file, SecretID: "s1", SecretName: "key" }],
    Configs: [{ File: { ...file, Name: "/etc/app.conf" }, ConfigID: "c1", ConfigName: "app" }],
  });
  const payload = { id: "s1", name: "key", data: Buffer.from("opensesame").toString("base64") };
  world.leader.assign(task, { kind: "secret", ...payload }, { kind: "config", ...payload, id: "c1" });
  const worker = await world.start();
  await world.untilState("t1", "running");
  const source = join(world.secretsDir, "tasks", "t1", "0-s1");
  expect(await readFile(source, "utf8")).toBe("opensesame");
  expect((await stat(source)).mode & 0o777).toBe(0o440);
  expect(engine.plans.get("web.1.t1")?.files.map(({ target }) => target)).toEqual([
    "/run/secrets/key",
    "/etc/app.conf",
  ]);
  await worker.stop();
  expect(await readFile(world.memory, "utf8")).not.toContain('"kind":"secret"');
  await world.start();
  world.leader.change([], ["task/t1"]);
  await until("the file is gone", () => !existsSync(source));
  expect(engine.containers.size).toBe(0);
});

test("expands a config template that includes a secret, and keeps it in memory", async () => {
  const file = { Name: "key", UID: "0", GID: "0", Mode: 0o400 };
  const task = taskWith("t1", {
    Secrets: [{ File: file, SecretID: "s1", SecretName: "key" }],
    Configs: [{ File: { ...file, Name: "/etc/app.conf" }, ConfigID: "c1", ConfigName: "app" }],
  });
  const data = (text: string): string => Buffer.from(text).toString("base64");
  const template = '{{.Task.ID}}: {{secret "key"}}';
  world.leader.assign(
    task,
    { kind: "secret", id: "s1", name: "key", data: data("opensesame") },
    { kind: "config", id: "c1", name: "app", data: data(template), template: true },
  );
  await world.start();
  await world.untilState("t1", "running");
  expect(await readFile(join(world.secretsDir, "tasks", "t1", "1-c1"), "utf8")).toBe("t1: opensesame");
});

test("returns a standalone container's networks once its attachment has been assigned", async () => {
  path.network = sampleNetwork;
  const worker = await world.start();
  const asked = worker.attachedTask(asId("t1"), undefined, AbortSignal.timeout(10_000));
  const { spec } = aTask("t1");
  world.leader.assign(aTask("t1", { spec: { ...spec, Runtime: "attachment" } }));
  expect((await asked).networking.attachments.map(({ network }) => network)).toEqual([sampleNetwork]);
  expect(await engine.networks(label.managed)).toMatchObject([{ name: sampleNetwork.name }]);
  expect(engine.containers.size).toBe(0);
  const givenUp = new AbortController();
  const other = worker.attachedTask(asId("t2"), undefined, givenUp.signal);
  givenUp.abort(new Error("nobody waits for it"));
  await expect(other).rejects.toThrow("nobody waits for it");
});

test("removes a network that no task needs", async () => {
  path.network = sampleNetwork;
  world.leader.assign(aTask("t1"));
  const first = await world.start();
  await world.untilState("t1", "running");
  world.leader.change([aTask("t1", { desiredState: "remove" })]);
  await world.untilState("t1", "shutdown");
  world.leader.change([], ["task/t1"]);
  await until("the container is gone", () => engine.containers.size === 0);
  await first.stop();
  await world.start(); // Triggers the worker's cleanup immediately.
  await until("the network is gone", async () => (await engine.networks(label.managed)).length === 0);
});

test("hides a terminated task from the data plane, even after a restart, because its address may be reused", async () => {
  world.leader.assign(aTask("t1"));
  const first = await world.start();
  await world.untilState("t1", "running");
  engine.exit("web.1.t1", 0);
  await world.untilState("t1", "complete");
  world.leader.change([aTask("t2", { slot: 2 })]);
  await world.untilState("t2", "running");
  await first.stop();
  await world.start();
  const applied = (): readonly string[] => engine.calls.filter((call) => call.startsWith("apply"));
  await until("the data path is told", () => applied().length === 3);
  expect(applied()).toEqual(["apply t1=running", "apply t2=running", "apply t2=running"]);
});

test("cleans up unused networks and secrets even if a terminated task's network is gone", async () => {
  path.network = sampleNetwork;
  world.leader.assign(aTask("t1"));
  const first = await world.start();
  await world.untilState("t1", "running");
  engine.exit("web.1.t1", 0);
  await world.untilState("t1", "complete");
  path.stray = "t1";
  const key = { File: { Name: "key", UID: "0", GID: "0", Mode: 0o400 }, SecretID: "s1", SecretName: "key" };
  engine.failNext("create", new EngineError("refused", "no"));
  world.leader.change([{ kind: "secret", id: "s1", name: "key", data: "" }, taskWith("t2", { Secrets: [key] }, 2)]);
  await world.untilState("t2", "rejected");
  const secrets = (): Promise<readonly string[]> => readdir(join(world.secretsDir, "tasks"));
  expect(await secrets()).toEqual(["t2"]);
  world.leader.change([], ["task/t2", "secret/s1"]);
  await first.stop();
  await world.start(); // Triggers the worker's cleanup immediately.
  await until("the secret is gone", async () => (await secrets()).length === 0);
  await until("the network is gone", async () => (await engine.networks(label.managed)).length === 0);
});

test("cancels a pull when its task is no longer desired", async () => {
  engine.pullsHang = true;
  engine.registry.add("remote:1");
  world.leader.assign(taskWith("t1", { Image: "remote:1" }));
  await world.start();
  await world.untilState("t1", "preparing");
  world.leader.change([{ ...taskWith("t1", { Image: "remote:1" }), desiredState: "shutdown" }]);
  await world.untilState("t1", "shutdown");
  expect(engine.containers.size).toBe(0);
});
