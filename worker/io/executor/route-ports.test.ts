import { once } from "node:events";
import { mkdir, rm, writeFile } from "node:fs/promises";
import { type AddressInfo, createServer } from "node:net";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, onTestFinished, test } from "vitest";
import type { TaskItem } from "../../../model/task/assignment.ts";
import type { ListeningSocket } from "../../awaited-ports.ts";
import { MemoryEngine } from "../../engine/test/memory.ts";
import { routePortTimeoutMs } from "../../route-readiness.ts";
import { sampleTask } from "../../test/sample.ts";
import { until, WorkerHarness } from "../test/harness.ts";
import { RecordingDataPlane } from "../test/recording-data-plane.ts";
import { findClosedPorts, listenTimeoutMs } from "./listening.ts";

describe("a task with an HTTP route", () => {
  let engine: MemoryEngine;
  let harness: WorkerHarness;
  let directory: string;
  const [anyAddress, loopback] = ["00000000", "0100007F"];
  const listenOn = (address: string) =>
    writeFile(join(directory, "tcp"), `   0: ${address}:0050 00000000:0000 0A 00000000:00000000\n`);
  const routed = (TargetPort: number, more: Partial<TaskItem> = {}): TaskItem =>
    sampleTask("t1", { ports: [{ Protocol: "tcp", TargetPort, PublishMode: "ingress" }], ...more });
  const withHealthcheck = (Healthcheck: object): TaskItem => {
    const { spec } = routed(80);
    return routed(80, { spec: { ...spec, ContainerSpec: { ...spec.ContainerSpec, Healthcheck } } });
  };
  const last = () => harness.leader.lastOf("t1");

  async function start(task: TaskItem) {
    harness.leader.assign(task);
    return await harness.start();
  }

  async function advanceUntilReported(ms: number, isOverdue: true | undefined): Promise<void> {
    await until("the start", () => last()?.isStarted === true || last()?.state === "running");
    harness.clock.passedMs += ms;
    await until(
      "a closed port",
      () => last()?.closedPorts !== undefined && last()?.closedPorts?.isOverdue === isOverdue,
    );
  }

  beforeEach(async () => {
    engine = new MemoryEngine();
    engine.images.add("busybox:latest");
    harness = await WorkerHarness.open(engine, new RecordingDataPlane(engine.calls));
    harness.processes = join(harness.stateDir, "proc");
    directory = join(harness.processes, "5000001/net"); // The PID of the in-memory engine's first container.
    await mkdir(directory, { recursive: true });
    await listenOn(loopback);
  });
  afterEach(() => harness.close());

  test("is not running until the port opens, however long that takes", async () => {
    await start(routed(80));
    await advanceUntilReported(listenTimeoutMs, undefined);
    await advanceUntilReported(routePortTimeoutMs, true);
    expect(last()).toMatchObject({ state: "starting", closedPorts: { ports: [80], listeners: ["127.0.0.1:80"] } });
    await listenOn(anyAddress);
    await harness.untilState("t1", "running");
    expect(last()).not.toHaveProperty("closedPorts");
  });

  test("waits for the port although the health check has passed, and still stops when it fails", async () => {
    await start(withHealthcheck({ Test: ["CMD", "true"] }));
    await until("the container", () => engine.containers.get("web.1.t1")?.state === "running");
    engine.setHealth("web.1.t1", "healthy");
    await advanceUntilReported(listenTimeoutMs, undefined);
    engine.setHealth("web.1.t1", "unhealthy");
    await harness.untilState("t1", "failed");
    expect(harness.leader.statesOf("t1")).not.toContain("running");
  });

  test("is not overdue within the start period", async () => {
    await start(withHealthcheck({ StartPeriod: 3 * routePortTimeoutMs * 1e6 }));
    await advanceUntilReported(2 * routePortTimeoutMs, undefined);
    await advanceUntilReported(routePortTimeoutMs, true);
  });

  test("is not running when its process disappears while the port is closed", async () => {
    await start(routed(80));
    await advanceUntilReported(listenTimeoutMs, undefined);
    await rm(directory, { recursive: true });
    await advanceUntilReported(routePortTimeoutMs, true);
    expect(last()?.state).toBe("starting");
  });

  test("starts without an optional port", async () => {
    await start(routed(80, { optionalPorts: [80] }));
    await advanceUntilReported(listenTimeoutMs, undefined);
    expect(last()?.state).toBe("running");
  });

  test("reports a port that closes later, and gives it the full time to open again", async () => {
    await listenOn(anyAddress);
    await start(routed(80));
    await harness.untilState("t1", "running");
    harness.clock.passedMs += 2 * routePortTimeoutMs;
    await listenOn(loopback);
    // Timers do not follow the test's clock, so wake the task with a change that has no effect.
    harness.leader.change([routed(80, { optionalPorts: [] })]);
    await until("a closed port", () => {
      harness.clock.passedMs += 10;
      return last()?.closedPorts !== undefined;
    });
    expect(last()?.state).toBe("running");
    expect(last()?.closedPorts).toEqual({ ports: [80], listeners: ["127.0.0.1:80"], wasOpen: true });
    await advanceUntilReported(routePortTimeoutMs, true);
    await listenOn(anyAddress);
    await until("the port to be open", () => last()?.closedPorts === undefined);
  });

  test("keeps running when its route moves to a closed port, also after a restart of the worker", async () => {
    await listenOn(anyAddress);
    const worker = await start(routed(80));
    await harness.untilState("t1", "running");
    harness.leader.change([routed(81)]);
    await advanceUntilReported(routePortTimeoutMs, true);
    expect(last()).toMatchObject({ state: "running", closedPorts: { ports: [81], listeners: ["0.0.0.0:80"] } });
    await worker.stop();
    await start(routed(80));
    await until("the port to be open", () => last()?.closedPorts === undefined);
    expect([last()?.state, engine.calls.filter((call) => call.startsWith("signal"))]).toEqual(["running", []]);
  });
});

describe("findClosedPorts", () => {
  const find = (
    port: number,
    sockets: readonly ListeningSocket[],
    isSelfManaged = false,
    previouslyOpen: number[] = [],
  ) =>
    findClosedPorts({
      directory: "",
      openPorts: () => sockets,
      ports: [port],
      previouslyOpen,
      meshAddress: "127.0.0.1",
      isSelfManaged,
    });

  test("connects to the mesh address only when the socket list is inconclusive", async () => {
    const server = createServer((socket) => socket.destroy()).listen(0, "127.0.0.1");
    onTestFinished(() => void server.close());
    await once(server, "listening");
    const { port } = server.address() as AddressInfo;
    expect(await find(port, [{ address: "10.0.1.3", port }])).toMatchObject({ closed: [] });
    expect(await find(port, [], true)).toMatchObject({ closed: [] });
    expect(await find(port, [{ address: "127.0.0.11", port }])).toEqual({ closed: [port], listeners: [] });
    await once(server.close(), "close");
    expect(await find(port, [{ address: "10.0.1.3", port }], false, [port])).toMatchObject({ closed: [] });
    expect(await find(port, [], false, [port])).toMatchObject({ closed: [port] });
    expect(await find(port, [{ address: "::", port }])).toMatchObject({ closed: [] });
    expect(await find(port, [{ address: "10.0.1.3", port }])).toMatchObject({ closed: [port] });
    expect(await find(port, [{ address: "::", port, isIpv6Only: true }])).toEqual({
      closed: [port],
      listeners: [`[::]:${port} (IPv6 only)`],
    });
  });
});
