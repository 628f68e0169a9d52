import { existsSync, readFileSync } from "node:fs";
import { mkdir, readdir, readFile, rm, stat, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, test, vi } from "vitest";
import { EngineError } from "../../base/docker/error.ts";
import { asId } from "../../model/shared/id.ts";
import { times } from "../../model/shared/limit.ts";
import { currentUser } from "../../test/runner/host.ts";
import { MemoryEngine } from "../engine/test/memory.ts";
import { label } from "../naming.ts";
import { sampleTask, taskWith } from "../test/sample.ts";
import { listenTimeoutMs } from "./executor/listening.ts";
import { StateStore } from "./state/store.ts";
import { until, WorkerHarness } from "./test/harness.ts";
import { RecordingDataPlane, sampleNetwork } from "./test/recording-data-plane.ts";

let engine: MemoryEngine;
let path: RecordingDataPlane;
let harness: WorkerHarness;

beforeEach(async () => {
  engine = new MemoryEngine();
  engine.images.add("busybox:latest");
  path = new RecordingDataPlane(engine.calls);
  harness = await WorkerHarness.open(engine, path);
});

afterEach(() => harness.close());

test("runs assigned tasks and reports them to the leader", async () => {
  harness.leader.assign(sampleTask("t1"), taskWith("t2", { Env: ["SLOT={{.Task.Slot}}"] }));
  await harness.start();
  await harness.untilState("t1", "running");
  await harness.untilState("t2", "running");
  expect(harness.leader.lastOf("t1")).toMatchObject({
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

test("replaces a mounted Docker socket with Skein's socket, unless the task opts out", async () => {
  const bind = (Source: string) => ({ Type: "bind", Source, Target: Source }) as const;
  const Mounts = ["/var/run/docker.sock", "/run/docker.sock", "/var/run"].map(bind);
  const Labels = { "skein.docker-socket": "engine" };
  harness.leader.assign(taskWith("t1", { Mounts }), taskWith("t2", { Mounts, Labels }));
  await harness.start();
  await harness.untilState("t1", "running");
  await harness.untilState("t2", "running");
  const mounted = (name: string) => engine.plans.get(name)?.spec.ContainerSpec.Mounts;
  expect(mounted("web.1.t1")).toEqual([
    { ...Mounts[0], Source: harness.socket },
    { ...Mounts[1], Source: harness.socket },
    Mounts[2],
  ]);
  expect(mounted("web.1.t2")).toEqual(Mounts);
});

test("removes a task from the data plane before sending the stop signal", async () => {
  harness.leader.assign(sampleTask("t1"));
  await harness.start();
  await harness.untilState("t1", "running");
  engine.calls.length = 0;
  harness.leader.change([sampleTask("t1", { desiredState: "shutdown" })]);
  await harness.untilState("t1", "shutdown");
  expect(engine.calls).toEqual(["apply t1=shutdown", "signal web.1.t1 SIGTERM"]);
  expect(harness.leader.lastOf("t1")).toMatchObject({ exitCode: 143 });
  harness.leader.change([], ["task/t1"]);
  await until("the container is gone", () => engine.containers.size === 0);
});

test("avoids redundant container and image inspections", async () => {
  const [inspect, imageId] = [vi.spyOn(engine, "inspect"), vi.spyOn(engine, "imageId")];
  harness.leader.assign(sampleTask("t1"), sampleTask("t2", { slot: 2 }));
  await harness.start();
  for (const id of ["t1", "t2"]) await harness.untilState(id, "running");
  expect([inspect, imageId].map(({ mock }) => mock.calls.length)).toEqual([2, 1]);
  harness.leader.change([sampleTask("t1", { desiredState: "shutdown" })]);
  await harness.untilState("t1", "shutdown");
  harness.leader.change([], ["task/t1"]);
  await until("the container is gone", () => engine.containers.size === 1);
  engine.exit("web.2.t2", 0);
  await harness.untilState("t2", "complete");
  expect(inspect).toHaveBeenCalledTimes(4);
});

test.each([-3_600_000, 3_600_000])(
  "keeps the stop grace period unchanged when the wall clock jumps by %i ms",
  async (ms) => {
    const stubborn = taskWith("t1", { Command: ["stubborn"] });
    harness.leader.assign(stubborn, sampleTask("t2", { slot: 2 }));
    await harness.start();
    await harness.untilState("t1", "running");
    await harness.untilState("t2", "running");
    harness.leader.change([{ ...stubborn, desiredState: "shutdown" }]);
    await until("the stop signal", () => engine.calls.includes("signal web.1.t1 SIGTERM"));
    harness.clock.setByMs = ms;
    engine.setHealth("web.1.t1", "none"); // This event makes the worker inspect the container again.
    engine.exit("web.2.t2", 0);
    await harness.untilState("t2", "complete");
    expect(engine.calls).not.toContain("signal web.1.t1 SIGKILL");
    harness.clock.passedMs = times.stopGraceMs;
    engine.setHealth("web.1.t1", "none");
    await harness.untilState("t1", "shutdown");
  },
);

test("keeps a prepared task in the ready state until its desired state is running", async () => {
  harness.leader.assign(sampleTask("t1", { desiredState: "ready" }));
  await harness.start();
  await harness.untilState("t1", "ready");
  expect(engine.containers.get("web.1.t1")?.state).toBe("created");
  harness.leader.change([sampleTask("t1")]);
  await harness.untilState("t1", "running");
});

test("prepares a replacement task while the old task is running", async () => {
  const digest = "busybox:latest@sha256:b";
  engine.registry.add(digest);
  harness.leader.assign(sampleTask("t1"));
  await harness.start();
  await harness.untilState("t1", "running");
  harness.leader.change([{ ...taskWith("t2", { Image: digest }), desiredState: "ready" }]);
  await harness.untilState("t2", "ready");
  expect(engine.calls.filter((call) => /^(pull|create|start|signal)/.test(call))).toEqual([
    ...["create web.1.t1", "start web.1.t1", `pull ${digest}`, "create web.1.t2"],
  ]);
  expect(engine.plans.get("web.1.t2")?.spec.ContainerSpec.Image).toBe(digest);
  expect(engine.containers.get("web.1.t1")?.state).toBe("running");
  harness.leader.change([{ ...taskWith("t3", { Image: "absent:1" }), desiredState: "ready" }]);
  await harness.untilState("t3", "rejected");
  expect(harness.leader.statesOf("t1").at(-1)).toBe("running");
});

describe("when a task publishes a port", () => {
  const ports = [{ Protocol: "tcp", TargetPort: 80, PublishedPort: 8080, PublishMode: "ingress" }] as const;
  const listening = "   0: 00000000:0050 00000000:0000 0A 00000000:00000000\n";
  let sockets: string;

  beforeEach(async () => {
    harness.processes = join(harness.stateDir, "proc");
    // The PID that the in-memory engine assigns to its first container.
    sockets = join(harness.processes, "5000001/net");
    await mkdir(sockets, { recursive: true });
    await writeFile(join(sockets, "tcp"), "");
    harness.leader.assign(sampleTask("t1", { ports }));
    await harness.start();
    await until("the container to start", () => engine.calls.includes("start web.1.t1"));
  });

  test("reports the task as running once it listens on the port", async () => {
    harness.leader.change([sampleTask("t2", { slot: 2 })]);
    await harness.untilState("t2", "running");
    await harness.untilState("t1", "starting");
    await writeFile(join(sockets, "tcp"), listening);
    await harness.untilState("t1", "running");
  });

  test("reports the task's container as started before it listens on the port", async () => {
    await until("the start is reported", () => harness.leader.lastOf("t1")?.isStarted === true);
    expect(harness.leader.lastOf("t1")?.state).toBe("starting");
  });

  test("reports the task as running when waiting for the port times out", async () => {
    await harness.untilState("t1", "starting");
    harness.clock.passedMs = listenTimeoutMs;
    await harness.untilState("t1", "running");
  });

  test("fails a task that exits before listening on the port", async () => {
    await harness.untilState("t1", "starting");
    await rm(sockets, { recursive: true }); // The process disappears from /proc before the engine reports the exit.
    engine.exit("web.1.t1", 3);
    await harness.untilState("t1", "failed");
    expect(harness.leader.statesOf("t1")).not.toContain("running");
  });

  test("stops the task immediately if it is shut down before listening on the port", async () => {
    harness.leader.change([sampleTask("t1", { ports, desiredState: "shutdown" })]);
    await harness.untilState("t1", "shutdown");
    expect(harness.leader.statesOf("t1")).not.toContain("running");
  });
});

test("reports that a container has exited, and does not restart the task", async () => {
  harness.leader.assign(sampleTask("t1"));
  await harness.start();
  await harness.untilState("t1", "running");
  engine.exit("web.1.t1", 3);
  await harness.untilState("t1", "failed");
  expect(harness.leader.lastOf("t1")).toMatchObject({ error: "task: non-zero exit (3)", exitCode: 3 });
  expect(engine.calls.filter((call) => call.startsWith("start"))).toEqual(["start web.1.t1"]);
});

test("reports a healthy task as running, and an unhealthy task as failed", async () => {
  harness.leader.assign(taskWith("t1", { Healthcheck: { Test: ["CMD", "true"] } }));
  await harness.start();
  await harness.untilState("t1", "starting");
  await until("the task to run", () => engine.containers.get("web.1.t1")?.state === "running");
  engine.setHealth("web.1.t1", "healthy");
  await harness.untilState("t1", "running");
  engine.setHealth("web.1.t1", "unhealthy");
  await harness.untilState("t1", "failed");
  expect(harness.leader.lastOf("t1")?.error).toBe("task: non-zero exit (143): dockerexec: unhealthy container");
});

test("rejects a task with a reason when its image cannot be pulled", async () => {
  harness.leader.assign(taskWith("t1", { Image: "absent:1" }));
  await harness.start();
  await harness.untilState("t1", "rejected");
  expect(harness.leader.lastOf("t1")?.error).toBe("No such image: absent:1 (pull: pull access denied for absent:1)");
});

test("pulls a missing image only once", async () => {
  engine.registry.add("remote:1");
  harness.leader.assign(taskWith("t1", { Image: "remote:1" }), { ...taskWith("t2", { Image: "remote:1" }), slot: 2 });
  await harness.start();
  await harness.untilState("t1", "running");
  await harness.untilState("t2", "running");
  expect(engine.calls.filter((call) => call.startsWith("pull"))).toEqual(["pull remote:1"]);
});

test("remembers across a restart which images were pulled for tasks", async () => {
  engine.registry.add("remote:1");
  harness.leader.assign(sampleTask("t1"), { ...taskWith("t2", { Image: "remote:1" }), slot: 2 });
  const images = async (): Promise<readonly string[]> => {
    const { nodeId } = JSON.parse(await readFile(harness.stateFile, "utf8"));
    const { images } = await new StateStore(harness.stateDir, nodeId).load();
    return images.map(([image]) => image);
  };
  for (let run = 0; run < 2; run += 1) {
    const worker = await harness.start();
    await harness.untilState("t2", "running");
    await worker.stop();
    expect(await images()).toEqual(["sha256:remote:1"]);
  }
});

test("marks a task as rejected if creating its container fails, and as failed if starting it fails", async () => {
  engine.failNext("create", new EngineError("refused", 'invalid mount config for type "bind"'));
  harness.leader.assign(sampleTask("t1"));
  await harness.start();
  await harness.untilState("t1", "rejected");
  expect(harness.leader.lastOf("t1")?.error).toBe('invalid mount config for type "bind"');
  engine.failNext("start", new EngineError("refused", "no such program"));
  harness.leader.change([sampleTask("t2", { slot: 2 })]);
  await harness.untilState("t2", "failed");
  expect(harness.leader.lastOf("t2")?.error).toBe("starting container failed: no such program");
});

test("rejects a task with an invalid template", async () => {
  harness.leader.assign(taskWith("t1", { Env: ["A={{.Nothing}}"] }));
  await harness.start();
  await harness.untilState("t1", "rejected");
  expect(harness.leader.lastOf("t1")?.error).toContain("expanding Env A failed");
});

test("creates no container while the data plane is broken", async () => {
  path.broken = true;
  harness.leader.assign(sampleTask("t1"));
  await harness.start();
  await harness.untilState("t1", "preparing");
  expect(engine.containers.size).toBe(0);
  path.broken = false;
  await harness.untilState("t1", "running");
});

test("creates a network for the first task that needs it", async () => {
  path.network = sampleNetwork;
  harness.leader.assign(sampleTask("t1"), sampleTask("t2", { slot: 2 }));
  await harness.start();
  await harness.untilState("t1", "running");
  await harness.untilState("t2", "running");
  expect(engine.calls.filter((call) => call.includes("network"))).toEqual(["network blue"]);
});

test("connects a partly created container to its second network before starting it", async () => {
  path.broken = true;
  harness.leader.assign(sampleTask("t1"));
  const interrupted = await harness.start();
  await harness.untilState("t1", "preparing");
  await interrupted.stop();
  await engine.ensureNetwork(sampleNetwork, label.managed);
  const labels = { [label.managed]: "", [label.taskId]: "t1", [label.nodeId]: "node1" };
  const networking = { attachments: [{ network: sampleNetwork, address: "10.0.1.5" }], dns: [] };
  await engine.create({ name: "web.1.t1", labels, spec: sampleTask("t1").spec, networking, files: [] });
  Object.assign(path, { broken: false, network: sampleNetwork, gateway: { ...sampleNetwork, name: "gateway" } });
  await harness.start();
  await harness.untilState("t1", "running");
  const calls = engine.calls.filter((call) => call.includes("web.1.t1"));
  expect(calls).toEqual(["create web.1.t1", "connect web.1.t1 gateway", "start web.1.t1"]);
});

test("stores secrets in memory and configs on disk for as long as the task exists", async () => {
  const file = { Name: "key", ...currentUser, Mode: 0o440 };
  const task = taskWith("t1", {
    Secrets: [{ File: file, SecretID: "s1", SecretName: "key" }],
    Configs: [{ File: { ...file, Name: "/etc/app.conf" }, ConfigID: "c1", ConfigName: "app" }],
  });
  const payload = { id: "s1", name: "key", data: Buffer.from("opensesame").toString("base64") };
  harness.leader.assign(task, { kind: "secret", ...payload }, { kind: "config", ...payload, id: "c1" });
  const worker = await harness.start();
  await harness.untilState("t1", "running");
  const source = join(harness.secretsDir, "tasks", "t1", "0-s1");
  expect(await readFile(source, "utf8")).toBe("opensesame");
  expect((await stat(source)).mode & 0o777).toBe(0o440);
  expect(engine.plans.get("web.1.t1")?.files.map(({ target }) => target)).toEqual([
    "/run/secrets/key",
    "/etc/app.conf",
  ]);
  await worker.stop();
  expect(await readFile(harness.journal, "utf8")).not.toContain('"kind":"secret"');
  await harness.start();
  harness.leader.change([], ["task/t1"]);
  await until("the file is gone", () => !existsSync(source));
  expect(engine.containers.size).toBe(0);
});

test("erases the secret files of a stopped task, whose container remains", async () => {
  const File = { Name: "key", ...currentUser, Mode: 0o400 };
  const task = taskWith("t1", { Secrets: [{ File, SecretID: "s1", SecretName: "key" }] });
  const secret = { kind: "secret", id: "s1", name: "key", data: btoa("opensesame") } as const;
  harness.leader.assign(task, secret);
  await harness.start();
  await harness.untilState("t1", "running");
  const source = join(harness.secretsDir, "tasks", "t1", "0-s1");
  expect(await readFile(source, "utf8")).toBe("opensesame");
  harness.leader.change([{ ...task, desiredState: "shutdown" }], []);
  await until("the file is empty", () => readFileSync(source).length === 0);
  expect([...engine.containers.values()]).toMatchObject([{ state: "exited" }]);
});

test("keeps a config in memory when its template includes a secret", async () => {
  const file = { Name: "key", ...currentUser, Mode: 0o400 };
  const task = taskWith("t1", {
    Secrets: [{ File: file, SecretID: "s1", SecretName: "key" }],
    Configs: [{ File: { ...file, Name: "/etc/app.conf" }, ConfigID: "c1", ConfigName: "app" }],
  });
  const data = (text: string): string => Buffer.from(text).toString("base64");
  const template = '{{.Task.ID}}: {{secret "key"}}';
  harness.leader.assign(
    task,
    { kind: "secret", id: "s1", name: "key", data: data("opensesame") },
    { kind: "config", id: "c1", name: "app", data: data(template), template: true },
  );
  await harness.start();
  await harness.untilState("t1", "running");
  expect(await readFile(join(harness.secretsDir, "tasks", "t1", "1-c1"), "utf8")).toBe("t1: opensesame");
});

test("returns the network settings of a standalone container once its task has been assigned", async () => {
  path.network = sampleNetwork;
  const worker = await harness.start();
  const pending = worker.attachedTask(asId("t1"), undefined, AbortSignal.timeout(10_000));
  const { spec } = sampleTask("t1");
  harness.leader.assign(sampleTask("t1", { spec: { ...spec, Runtime: "attachment" } }));
  expect((await pending).networking.attachments.map(({ network }) => network)).toEqual([sampleNetwork]);
  expect(await engine.networks(label.managed)).toMatchObject([{ name: sampleNetwork.name }]);
  expect(engine.containers.size).toBe(0);
  const cancel = new AbortController();
  const other = worker.attachedTask(asId("t2"), undefined, cancel.signal);
  cancel.abort(new Error("canceled by the caller"));
  await expect(other).rejects.toThrow("canceled by the caller");
});

test("removes a network that no task needs", async () => {
  path.network = sampleNetwork;
  harness.leader.assign(sampleTask("t1"));
  const first = await harness.start();
  await harness.untilState("t1", "running");
  harness.leader.change([sampleTask("t1", { desiredState: "remove" })]);
  await harness.untilState("t1", "shutdown");
  harness.leader.change([], ["task/t1"]);
  await until("the container is gone", () => engine.containers.size === 0);
  await first.stop();
  await harness.start(); // Triggers the worker's cleanup immediately.
  await until("the network is gone", async () => (await engine.networks(label.managed)).length === 0);
});

test("omits a terminated task from the data plane", async () => {
  harness.leader.assign(sampleTask("t1"));
  const first = await harness.start();
  await harness.untilState("t1", "running");
  engine.exit("web.1.t1", 0);
  await harness.untilState("t1", "complete");
  harness.leader.change([sampleTask("t2", { slot: 2 })]);
  await harness.untilState("t2", "running");
  await first.stop();
  await harness.start();
  const applied = (): readonly string[] => engine.calls.filter((call) => call.startsWith("apply"));
  await until("the data plane update", () => applied().length === 4);
  expect(applied()).toEqual(["apply t1=running", "apply ", "apply t2=running", "apply t2=running"]);
});

test("cleans up unused networks and secrets even if a terminated task's network is gone", async () => {
  path.network = sampleNetwork;
  harness.leader.assign(sampleTask("t1"));
  const first = await harness.start();
  await harness.untilState("t1", "running");
  engine.exit("web.1.t1", 0);
  await harness.untilState("t1", "complete");
  path.taskWithoutNetwork = "t1";
  const key = { File: { Name: "key", ...currentUser, Mode: 0o400 }, SecretID: "s1", SecretName: "key" };
  engine.failNext("create", new EngineError("refused", "no"));
  harness.leader.change([{ kind: "secret", id: "s1", name: "key", data: "" }, taskWith("t2", { Secrets: [key] }, 2)]);
  await harness.untilState("t2", "rejected");
  const secrets = (): Promise<readonly string[]> => readdir(join(harness.secretsDir, "tasks"));
  expect(await secrets()).toEqual(["t2"]);
  harness.leader.change([], ["task/t2", "secret/s1"]);
  await first.stop();
  await harness.start(); // Triggers the worker's cleanup immediately.
  await until("the secret is gone", async () => (await secrets()).length === 0);
  await until("the network is gone", async () => (await engine.networks(label.managed)).length === 0);
});

test("cancels a pull when its task should no longer run", async () => {
  engine.pullsHang = true;
  engine.registry.add("remote:1");
  harness.leader.assign(taskWith("t1", { Image: "remote:1" }));
  await harness.start();
  await harness.untilState("t1", "preparing");
  harness.leader.change([{ ...taskWith("t1", { Image: "remote:1" }), desiredState: "shutdown" }]);
  await harness.untilState("t1", "shutdown");
  expect(engine.containers.size).toBe(0);
});
