import { readdir, readFile, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, test, vi } from "vitest";
import type { Random } from "../../../base/clock.ts";
import { finishDueWaits } from "../../../base/io/coalesced-wait.ts";
import { realRandom } from "../../../base/io/real.ts";
import { asId } from "../../../model/shared/id.ts";
import { currentUser } from "../../../test/runner/host.ts";
import { MemoryEngine } from "../../engine/test/memory.ts";
import { label } from "../../naming.ts";
import { sampleTask, taskWith } from "../../test/sample.ts";
import { BlackholeProxy } from "../test/blackhole-proxy.ts";
import { until, WorkerHarness } from "../test/harness.ts";
import { RecordingDataPlane } from "../test/recording-data-plane.ts";

vi.mock(import("../../../base/io/coalesced-wait.ts"), { spy: true });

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

test("leaves containers untouched and resends all reports after a worker restart", async () => {
  harness.leader.assign(sampleTask("t1"), sampleTask("t2", { slot: 2 }));
  const first = await harness.start();
  await harness.untilState("t1", "running");
  await harness.untilState("t2", "running");
  await first.stop();
  engine.calls.length = 0;
  harness.leader.reports.length = 0;
  const second = await harness.start();
  await harness.untilState("t1", "running");
  await harness.untilState("t2", "running");
  await second.stop();
  expect(harness.leader.statesOf("t1")).toEqual(["running"]);
  expect(engine.calls.filter((call) => !call.startsWith("apply"))).toEqual([]);
});

test("checks the engine before reporting that a task from the saved state is running", async () => {
  harness.leader.assign(sampleTask("t1"), sampleTask("t2", { slot: 2 }));
  const first = await harness.start();
  await harness.untilState("t1", "running");
  await harness.untilState("t2", "running");
  await first.stop();
  harness.leader.reports.length = 0;
  harness.leader.heartbeatMs = 20;
  harness.leader.heartbeats = 0;
  engine.exit("web.2.t2", 137);
  const { promise: listing, resolve: unblockListing } = Promise.withResolvers<void>();
  const list = engine.list.bind(engine);
  vi.spyOn(engine, "list").mockImplementation(async (owned) => {
    await listing;
    return await list(owned);
  });
  await harness.start();
  await until("a session with heartbeats", () => harness.leader.heartbeats > 2);
  expect(harness.leader.reports).toEqual([]);
  unblockListing();
  await harness.untilState("t1", "running");
  await harness.untilState("t2", "failed");
  expect(harness.leader.statesOf("t2")).toEqual(["failed"]);
});

test("keeps tasks running while no manager is reachable", async () => {
  harness.leader.assign(sampleTask("t1"), sampleTask("t2", { slot: 2 }));
  const first = await harness.start();
  await harness.untilState("t1", "running");
  await harness.untilState("t2", "running");
  await first.stop();
  harness.leader.stop();
  engine.exit("web.2.t2", 9);
  engine.calls.length = 0;
  await harness.start();
  const onDisk = (): Promise<string> => readFile(harness.journal, "utf8").catch(() => "");
  await until("the failure is on disk", async () => (await onDisk()).includes("non-zero exit (9)"));
  expect(engine.calls.filter((call) => !call.startsWith("apply"))).toEqual([]);
  expect(engine.containers.get("web.1.t1")?.state).toBe("running");
  // A new leader at the same address receives both reports.
  const port = Number(harness.leader.address.split(":")[1]);
  const back = await harness.startLeader(port);
  back.assign(sampleTask("t1"), sampleTask("t2", { slot: 2 }));
  await harness.untilState("t1", "running", back);
  await harness.untilState("t2", "failed", back);
  expect(back.lastOf("t2")).toMatchObject({ error: "task: non-zero exit (9)", exitCode: 9 });
});

test("follows a redirect from a follower to the leader", async () => {
  const follower = await harness.startLeader();
  follower.redirect = { to: harness.leader.address };
  harness.leader.assign(sampleTask("t1"));
  const worker = await harness.start([follower.address]);
  await harness.untilState("t1", "running");
  expect(worker.leader()).toBe(harness.leader.address);
});

test("dials the last known leader first", async () => {
  const followers = [await harness.startLeader(), await harness.startLeader()];
  for (const follower of followers) follower.redirect = { to: harness.leader.address };
  harness.leader.assign(sampleTask("t1"));
  const managers = [...followers, harness.leader].map(({ address }) => address);
  const alwaysFirst: Random = { ...realRandom, fraction: () => 0 };
  await harness.start(managers, alwaysFirst, harness.leader.address);
  await harness.untilState("t1", "running");
  expect(followers.map(({ rejections }) => rejections)).toEqual([0, 0]);
});

test("reports every task to a new leader without touching any container", async () => {
  const next = await harness.startLeader();
  next.redirect = { to: harness.leader.address };
  harness.leader.assign(sampleTask("t1"));
  await harness.start([harness.leader.address]);
  await harness.untilState("t1", "running");
  harness.leader.send({
    managers: { managers: [harness.leader, next].map(({ address }) => ({ nodeId: "", address })) },
  });
  engine.calls.length = 0;
  next.redirect = undefined;
  next.assign(sampleTask("t1"));
  harness.leader.stop();
  await harness.untilState("t1", "running", next);
  expect(engine.calls).toEqual([]);
});

test("reconnects within the time window that the leader specified", async () => {
  const next = await harness.startLeader();
  harness.leader.spreadMs = 600;
  const worker = await harness.start([harness.leader.address], { ...realRandom, fraction: () => 0.5 });
  await until("a session", () => worker.leader() === harness.leader.address);
  harness.leader.send({ managers: { managers: [{ nodeId: "", address: next.address }] } });
  await until("the other is known", () => worker.managers().includes(next.address));
  const before = performance.now();
  harness.leader.stop();
  await until("the next session", () => worker.leader() === next.address);
  expect(performance.now() - before).toBeGreaterThanOrEqual(300); // The reconnect must take at least this long, even on a fast host.
});

test("closes the session when the leader stops responding", async () => {
  harness.leader.heartbeatMs = 50;
  harness.leader.assign(sampleTask("t1"));
  await harness.start();
  await harness.untilState("t1", "running");
  harness.leader.respondsToHeartbeats = false;
  await until("another session", () => harness.leader.sessions > 1);
});

test("runs due periodic work on each heartbeat", async () => {
  vi.mocked(finishDueWaits).mockClear();
  harness.leader.heartbeatMs = 50;
  await harness.start();
  await until("three heartbeats", () => harness.leader.heartbeats >= 3);
  expect(vi.mocked(finishDueWaits).mock.calls.length).toBeGreaterThanOrEqual(3);
});

test.each([1, 2])(
  "reports a task as running even if the containers of other tasks hang while starting (%i hanging)",
  async (others) => {
    const { promise: held, resolve: release } = Promise.withResolvers<void>();
    const start = engine.start.bind(engine);
    const starts = vi.spyOn(engine, "start").mockImplementation(async (id) => {
      if (engine.containers.get("web.1.t1")?.id !== id) await held;
      else await until("all start", () => starts.mock.calls.length > others);
      await start(id);
    });
    harness.leader.assign(
      sampleTask("t1"),
      ...[sampleTask("t2", { slot: 2 }), sampleTask("t3", { slot: 3 })].slice(0, others),
    );
    await harness.start();
    await harness.untilState("t1", "running");
    expect(harness.leader.statesOf("t2")).not.toContain("running");
    release();
    await harness.untilState("t2", "running");
  },
);

describe("when a manager's host disappears", () => {
  const proxies: BlackholeProxy[] = [];
  const openProxy = async (to?: string): Promise<BlackholeProxy> => {
    const proxy = await BlackholeProxy.open(to);
    proxies.push(proxy);
    return proxy;
  };
  afterEach(async () => {
    for (const proxy of proxies.splice(0)) await proxy.close();
  });

  test("finds the leader without waiting for connections to dead hosts to time out", async () => {
    // If the worker tried these addresses one after another, the test would exceed the timeout of `until`.
    const dead = await Promise.all(Array.from({ length: 20 }, () => openProxy()));
    const inOrder = { ...realRandom, fraction: () => 0 };
    const worker = await harness.start([...dead.map(({ address }) => address), harness.leader.address], inOrder);
    await until("a session", () => worker.leader() === harness.leader.address);
  });

  test("switches to the new leader without touching any container", async () => {
    const proxy = await openProxy(harness.leader.address);
    const next = await harness.startLeader();
    next.redirect = { to: proxy.address };
    harness.leader.heartbeatMs = 100;
    harness.leader.assign(sampleTask("t1"));
    next.assign(sampleTask("t1"));
    const worker = await harness.start([proxy.address]);
    await harness.untilState("t1", "running");
    harness.leader.send({ managers: { managers: [proxy, next].map(({ address }) => ({ nodeId: "", address })) } });
    await until("both are known", () => worker.managers().includes(next.address));
    engine.calls.length = 0;
    proxy.dropTraffic();
    await until("the other manager to reject a dial", () => next.rejections > 2);
    next.redirect = undefined;
    await harness.untilState("t1", "running", next);
    expect(worker.leader()).toBe(next.address);
    expect(engine.calls).toEqual([]);
  });

  test("switches as soon as the local Raft node announces a new leader", async () => {
    const proxy = await openProxy(harness.leader.address);
    harness.leader.heartbeatMs = 3_600_000;
    const worker = await harness.start([proxy.address]);
    await until("a session", () => worker.leader() === proxy.address);
    const next = await harness.startLeader();
    proxy.dropTraffic();
    worker.switchLeader(next.address);
    await until("the next session", () => worker.leader() === next.address);
    worker.switchLeader(next.address);
    next.assign(sampleTask("t1"));
    await harness.untilState("t1", "running", next);
    expect(next.sessions).toBe(1);
  });

  test("adds a newly announced leader to its manager list", async () => {
    const worker = await harness.start();
    await until("a session", () => worker.leader() === harness.leader.address);
    const next = await harness.startLeader();
    worker.switchLeader(next.address);
    expect(worker.managers()).toContain(next.address);
  });
});

test("closes the session during a long engine outage", async () => {
  harness.leader.assign(sampleTask("t1"));
  const worker = await harness.start();
  await harness.untilState("t1", "running");
  engine.setUnavailable(true);
  engine.exit("web.1.t1", 137);
  harness.clock.passedMs = 20_000;
  await until("the final message", () => harness.leader.leaveReasons.length > 0);
  expect(harness.leader.leaveReasons).toEqual([
    expect.stringMatching(/^the node cannot run tasks: Docker Engine is unavailable/),
  ]);
  expect([worker.leader(), harness.leader.sessions]).toEqual([undefined, 1]);
  harness.leader.reports.length = 0;
  engine.setUnavailable(false);
  await harness.untilState("t1", "failed");
  expect(harness.leader.statesOf("t1")).toEqual(["failed"]);
  expect(harness.leader.sessions).toBe(2);
});

test("closes the session while the network is down", async () => {
  harness.leader.assign(sampleTask("t1"));
  const worker = await harness.start();
  await harness.untilState("t1", "running");
  path.cutOff("mesh0 cannot be created");
  await until("the final message", () => harness.leader.leaveReasons.length > 0);
  expect(harness.leader.leaveReasons).toEqual(["the node cannot run tasks: mesh0 cannot be created"]);
  expect([worker.leader(), harness.leader.sessions]).toEqual([undefined, 1]);
  path.cutOff(undefined);
  await until("a session", () => worker.leader() !== undefined);
  expect(harness.leader.sessions).toBe(2);
});

test.each([
  ["announces a restart when it stops with its containers running", "stop", "restarts"],
  ["notifies the leader when it leaves the swarm", "leave", "the node has left the swarm"],
] as const)("a worker %s", async (_, how, farewell) => {
  const worker = await harness.start();
  await until("a session", () => worker.leader() !== undefined);
  await worker[how]();
  expect(harness.leader.leaveReasons).toEqual([farewell]);
});

test("does not announce a restart if the engine stopped before the worker", async () => {
  const worker = await harness.start();
  await until("a session", () => worker.leader() !== undefined);
  engine.setUnavailable(true);
  await until("the worker to notice", () =>
    harness.warnings.some((warning) => warning.startsWith("Docker Engine is unavailable")),
  );
  await worker.stop();
  expect(harness.leader.leaveReasons).toEqual([]);
});

test("opens a session only once the engine is available", async () => {
  const follower = await harness.startLeader();
  follower.redirect = { to: harness.leader.address };
  harness.leader.assign(sampleTask("t1"));
  engine.setUnavailable(true);
  const worker = await harness.start([follower.address]);
  harness.clock.passedMs = 20_000;
  await until("the reason", () => harness.leader.leaveReasons.length > 0);
  expect(worker.leader()).toBe(undefined);
  engine.setUnavailable(false);
  await harness.untilState("t1", "running");
  expect(harness.leader.leaveReasons).toEqual([
    expect.stringMatching(/^the node cannot run tasks: Docker Engine is unavailable/),
  ]);
  expect(harness.leader.sessions).toBe(2);
});

test("keeps its session with a slow leader while dialing other managers", async () => {
  const follower = await harness.startLeader();
  follower.redirect = { to: harness.leader.address };
  harness.leader.heartbeatMs = 1_000;
  const worker = await harness.start([harness.leader.address]);
  await until("a session", () => worker.leader() === harness.leader.address);
  harness.leader.send({
    managers: { managers: [harness.leader, follower].map(({ address }) => ({ nodeId: "", address })) },
  });
  await until("both are known", () => worker.managers().includes(follower.address));
  harness.leader.respondsToHeartbeats = false;
  await until("the leader to become suspect", () => follower.rejections > 0);
  harness.leader.respondsToHeartbeats = true;
  harness.leader.heartbeatMs = 20;
  harness.leader.send({ heartbeat: { heartbeatMs: 20 } });
  const before = harness.leader.heartbeats;
  await until("more heartbeats", () => harness.leader.heartbeats > before + 5);
  expect(worker.leader()).toBe(harness.leader.address);
  expect(harness.leader.sessions).toBe(1);
});

test("reuses one connection for repeated session attempts while there is no leader", async () => {
  const proxy = await BlackholeProxy.open(harness.leader.address);
  harness.leader.redirect = {};
  const worker = await harness.start([proxy.address]);
  await until("many rejected sessions", () => harness.leader.rejections > 5);
  expect(proxy.passed).toBe(1);
  harness.leader.redirect = undefined;
  await until("a session", () => worker.leader() === proxy.address);
  expect(proxy.passed).toBe(1);
  await worker.stop();
  await proxy.close();
});

test("removes the containers of unknown tasks once all assignments have arrived", async () => {
  harness.leader.assign(sampleTask("t1"), sampleTask("t2", { slot: 2 }));
  const first = await harness.start();
  await harness.untilState("t1", "running");
  await harness.untilState("t2", "running");
  await first.stop();
  await rm(harness.stateFile);
  const foreign = { [label.managed]: "", [label.taskId]: "t9", [label.nodeId]: "another" };
  const plan = {
    name: "foreign",
    labels: foreign,
    spec: sampleTask("t9").spec,
    networking: { attachments: [], dns: [] },
    files: [],
  };
  await engine.create(plan);
  harness.leader.assign(sampleTask("t1"));
  harness.leader.reports.length = 0;
  await harness.start();
  await until("the unknown one is gone", () => !engine.containers.has("web.2.t2"));
  await harness.untilState("t1", "running");
  expect([...engine.containers.keys()].sort()).toEqual(["foreign", "web.1.t1"]);
  expect(engine.calls.filter((call) => call === "create web.1.t1").length).toBe(1);
});

test("removes task containers and secrets when the node leaves the swarm", async () => {
  const key = { File: { Name: "key", ...currentUser, Mode: 0o400 }, SecretID: "s1", SecretName: "key" };
  harness.leader.assign(taskWith("t1", { Secrets: [key] }), { kind: "secret", id: "s1", name: "key", data: "" });
  const worker = await harness.start();
  await harness.untilState("t1", "running");
  const standaloneLabels = { [label.managed]: "", [label.attachment]: "t2" };
  const { spec } = sampleTask("t2");
  await engine.create({
    name: "mine",
    labels: standaloneLabels,
    spec,
    networking: { attachments: [], dns: [] },
    files: [],
  });
  const secrets = join(harness.secretsDir, "tasks");
  expect(await readdir(secrets)).toEqual(["t1"]);
  await worker.leave();
  expect([...engine.containers.keys()]).toEqual(["mine"]);
  expect(await readdir(secrets)).toEqual([]);
});

test("fails to leave the swarm when the engine is unavailable", async () => {
  harness.leader.assign(sampleTask("t1"));
  const worker = await harness.start();
  await harness.untilState("t1", "running");
  vi.spyOn(engine, "remove").mockRejectedValue(new Error("the engine is unavailable"));
  await expect(worker.leave()).rejects.toThrow("failed to remove containers: the engine is unavailable");
});

test("does not download shared assignments again if it already has them, even after a restart", async () => {
  const peer = (id: string) => ({ kind: "peer", nodeId: asId<"node">(id), slice: 1, dataPathAddress: "" }) as const;
  harness.leader.assign(peer("a"), sampleTask("t1"));
  const before = await harness.start();
  await until("everything", () => before.assignments().size === 2);
  await before.stop();
  expect(harness.leader.kept).toEqual([]);
  const after = await harness.start();
  await until("the leader's message", () => harness.leader.kept.length > 0);
  harness.leader.change([peer("b")]);
  await until("the new assignments", () => after.assignments().size === 3);
  expect([...after.assignments().keys()]).toEqual(["peer/a", "task/t1", "peer/b"]);
  expect(harness.leader.kept).toEqual(["peer/a"]);
});

test("ignores saved state that is corrupt or belongs to another node", async () => {
  for (const text of [
    "{",
    '{"version":1,"nodeId":"another","assignments":[{"kind":"task","id":"t9"}],"reports":[],"managers":[]}',
  ]) {
    await writeFile(harness.stateFile, text);
    const worker = await harness.start();
    expect(worker.assignments().size).toBe(0);
    await worker.stop();
  }
});

test("streams logs on request, and stops when the request is canceled", async () => {
  harness.leader.assign(sampleTask("t1"));
  await harness.start();
  await harness.untilState("t1", "running");
  engine.print("web.1.t1", "stdout", "one", "2026-01-02T03:04:05.1Z");
  const request = { id: "l1", taskId: "t1", follow: true, stdout: true, stderr: true, tail: "all", since: "" };
  harness.leader.send({ logRequest: request });
  await until("the first line", () => harness.leader.chunks.length > 0);
  engine.print("web.1.t1", "stderr", "two", "2026-01-02T03:04:05.2Z");
  const lines = () => harness.leader.chunks.flatMap((chunk) => chunk.lines ?? []);
  await until("the second line", () => lines().length === 2);
  expect(harness.leader.chunks[0]?.id).toBe("l1");
  expect(lines().map(({ stream, timestamp, text }) => [stream, timestamp, Buffer.from(text ?? []).toString()])).toEqual(
    [
      [1, "2026-01-02T03:04:05.1Z", "one\n"],
      [2, "2026-01-02T03:04:05.2Z", "two\n"],
    ],
  );
  harness.leader.send({ logCancel: { id: "l1" } });
  // This task's container was pruned. Its log is empty, which is not an error.
  harness.leader.send({ logRequest: { ...request, id: "l2", taskId: "t9" } });
  await until("an answer", () => harness.leader.chunks.some((chunk) => chunk.id === "l2"));
  expect(harness.leader.chunks.at(-1)).toEqual({ id: "l2", lines: [] });
});

test("leaves the data plane unchanged until the first assignments arrive", async () => {
  const worker = await harness.start([]);
  await worker.stop();
  expect(engine.calls).toEqual([]);
  harness.leader.assign(sampleTask("t1", { desiredState: "ready" }));
  await harness.start();
  await harness.untilState("t1", "ready");
  expect(engine.calls).toEqual(["apply t1=ready", "create web.1.t1"]);
});
