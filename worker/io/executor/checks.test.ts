import { once } from "node:events";
import { createServer, type RequestListener } from "node:http";
import { type AddressInfo, connect } from "node:net";
import { afterEach, beforeEach, describe, expect, onTestFinished, test, vi } from "vitest";
import { EngineError } from "../../../base/docker/error.ts";
import { abortable } from "../../../base/io/abortable.ts";
import { KeyedQueue } from "../../../base/io/keyed-queue.ts";
import { realClock } from "../../../base/io/real.ts";
import type { Check, Checks, Probe } from "../../../model/labels/checks.ts";
import { asId } from "../../../model/shared/id.ts";
import { freePort } from "../../../raft/test/free-port.ts";
import type { ProbeResult } from "../../checks.ts";
import { MemoryEngine } from "../../engine/test/memory.ts";
import { sampleContainer, sampleTask } from "../../test/sample.ts";
import { until, WorkerHarness } from "../test/harness.ts";
import { RecordingDataPlane } from "../test/recording-data-plane.ts";
import { CheckRunner } from "./check-runner.ts";
import { createProber, type Prober } from "./probe.ts";
import { TaskRecord } from "./task-record.ts";

const check = (port: number, more: Partial<Check> = {}): Check => ({
  probe: { kind: "tcp", port },
  intervalMs: 5,
  timeoutMs: 60_000,
  retries: 1,
  ...more,
});
const pass = { isPassing: true, output: "" };
const hang: Prober = ({ onStart, signal }) => {
  onStart();
  return abortable(new Promise<never>(() => undefined), signal);
};

describe("a task with checks", () => {
  let engine: MemoryEngine;
  let harness: WorkerHarness;
  let failingPorts: Set<number>;
  let probes: number;
  const last = () => harness.leader.lastOf("t1");
  const assign = (checks?: Checks): void => harness.leader.assign(sampleTask("t1", checks && { checks }));
  const untilProbed = (): Promise<void> => {
    const target = probes + 10;
    return until("ten more probes", () => probes >= target);
  };

  beforeEach(async () => {
    engine = new MemoryEngine();
    engine.images.add("busybox:latest");
    [failingPorts, probes] = [new Set(), 0];
    engine.onProbe = (_, probe) => {
      probes += 1;
      return probe.kind === "tcp" && failingPorts.has(probe.port) ? "refused" : undefined;
    };
    harness = await WorkerHarness.open(engine, new RecordingDataPlane(engine.calls));
    harness.probe = engine.probe;
  });
  afterEach(() => harness.close());

  test("is reported as running together with its first results, and then only when they change", async () => {
    failingPorts.add(1);
    assign({ ready: check(1), primary: check(2) });
    await harness.start();
    await harness.untilState("t1", "running");
    await untilProbed();
    failingPorts = new Set([2]);
    await until("the change", () => last()?.checks?.ready?.isPassing === true && !last()?.checks?.primary?.isPassing);
    await untilProbed();
    const reports = harness.leader.reports.filter(({ state }) => state === "running");
    expect(reports[0]?.checks).toEqual({ ready: { isPassing: false, output: "refused" }, primary: pass });
    expect(reports.length).toBeLessThanOrEqual(3);
    expect(engine.calls.filter((call) => /^(signal|remove)/.test(call))).toEqual([]);
  });

  test("repeats a failed ready check as soon as the task becomes the primary", async () => {
    assign({ ready: check(1), primary: check(2) });
    failingPorts.add(2);
    await harness.start();
    await harness.untilState("t1", "running");
    failingPorts.add(1);
    assign({ ready: check(1, { intervalMs: 3_600_000 }), primary: check(2) });
    await until("the failure", () => last()?.checks?.ready?.isPassing === false);
    await untilProbed();
    failingPorts.clear();
    await until("the promotion", () => last()?.checks?.ready?.isPassing === true);
    expect(last()?.checks).toEqual({ ready: pass, primary: pass });
  });

  test("keeps its container when a check is added, changed and removed", async () => {
    assign();
    await harness.start();
    await harness.untilState("t1", "running");
    const calls = [...engine.calls];
    assign({ ready: check(1) });
    await until("the new check", () => last()?.checks?.ready?.isPassing === true);
    failingPorts.add(2);
    assign({ ready: check(2) });
    await until("the changed check", () => last()?.checks?.ready?.isPassing === false);
    expect(last()?.checks?.ready?.keepsTraffic).toBe(true);
    failingPorts.clear();
    await until("the first success", () => last()?.checks?.ready?.isPassing === true);
    failingPorts.add(2);
    await until("a real failure", () => last()?.checks?.ready?.isPassing === false);
    expect(last()?.checks?.ready?.keepsTraffic).toBeUndefined();
    assign();
    await until("the removal", () => last()?.checks === undefined);
    expect(engine.calls.slice(calls.length).filter((call) => /^(create|start|signal)/.test(call))).toEqual([]);
  });

  test("keeps its results across a restart of skeind, and is probed again", async () => {
    assign({ primary: check(1) });
    const worker = await harness.start();
    await harness.untilState("t1", "running");
    await worker.stop();
    const [count, gate] = [harness.leader.reports.length, Promise.withResolvers<void>()];
    harness.probe = (request) => abortable(gate.promise, request.signal).then(() => engine.probe(request));
    await harness.start();
    await until("a report", () => harness.leader.reports.length > count);
    expect(last()?.checks).toEqual({ primary: pass });
    failingPorts.add(1);
    gate.resolve();
    await until("the failure", () => last()?.checks?.primary?.isPassing === false);
  });

  test("gets new results when it resumes after a restart of the engine", async () => {
    harness.leader.assign(sampleTask("t1", { checks: { primary: check(1) }, localRestart: {} }));
    await harness.start();
    await harness.untilState("t1", "running");
    engine.shutDown(143);
    await until("the interruption", () => last()?.isInterrupted === true);
    const count = harness.leader.reports.length;
    failingPorts.add(1);
    engine.startAgain();
    await harness.untilState("t1", "running");
    expect(last()?.checks?.primary?.isPassing).toBe(false);
    expect(harness.leader.reports.slice(count).some(({ checks }) => checks?.primary?.isPassing)).toBe(false);
  });

  test("stops while a probe hangs", async () => {
    assign({ ready: check(1) });
    await harness.start();
    await harness.untilState("t1", "running");
    const hanging = vi.fn(hang);
    harness.probe = hanging;
    await until("a probe", () => hanging.mock.calls.length > 0);
    harness.leader.assign(sampleTask("t1", { checks: { ready: check(1) }, desiredState: "shutdown" }));
    await harness.untilState("t1", "shutdown");
    expect(hanging.mock.calls[0]?.[0].signal.aborted).toBe(true);
  });
});

describe("CheckRunner", () => {
  const container = sampleContainer();

  /** Runs a check that starts with a passing probe, and continues with `steps`. Returns all changes of the result. */
  async function run(pauseQueue: KeyedQueue, steps: readonly Prober[]): Promise<readonly unknown[]> {
    const [abortController, done] = [new AbortController(), Promise.withResolvers<void>()];
    const queue: Prober[] = [async () => ({ isPassing: true, summary: "" }), ...steps];
    const probe: Prober = (request) => {
      if (queue.length === 0) done.resolve();
      return (queue.shift() ?? hang)(request);
    };
    const results: unknown[] = [];
    const runner = new CheckRunner({ probe, pauseQueue, clock: realClock, signal: abortController.signal }, (changed) =>
      results.push(changed.context.checkResults?.ready),
    );
    const record = new TaskRecord(asId("t1"), new MemoryEngine(), () => undefined);
    record.update({ container, item: sampleTask("t1", { checks: { ready: check(1, { timeoutMs: 20 }) } }) });
    runner.update(record);
    await done.promise;
    abortController.abort();
    await runner.idle();
    return results;
  }

  test("fails a probe that takes too long", async () => {
    expect(await run(new KeyedQueue(), [hang])).toEqual([pass, { isPassing: false, output: "timed out after 20ms" }]);
  });

  test("keeps the result while the engine is unavailable", async () => {
    expect(await run(new KeyedQueue(), [() => Promise.reject(new EngineError("away", "down"))])).toEqual([pass]);
  });

  test("keeps the result, and starts no probe, while Skein pauses the container", async () => {
    const [pauseQueue, pauseEnd] = [new KeyedQueue(), Promise.withResolvers<void>()];
    const queued = vi.spyOn(pauseQueue, "run");
    const pauseDuringProbe: Prober = (request) => {
      void pauseQueue.run(container.id, new AbortController().signal, () => pauseEnd.promise);
      return hang(request);
    };
    const next = vi.fn<Prober>(async () => ({ isPassing: true, summary: "" }));
    const results = run(pauseQueue, [pauseDuringProbe, next]);
    await until("the third probe to queue behind the pause", () => queued.mock.calls.length === 4);
    expect(next).not.toHaveBeenCalled();
    pauseEnd.resolve();
    expect(await results).toEqual([pass]);
  });
});

describe("a probe", () => {
  const network = {
    mode: "n",
    namespace: "",
    isSelfManaged: false,
    endpoints: [{ network: "n", address: "127.0.0.2" }],
  };

  function run(probe: Probe, engine: Pick<MemoryEngine, "exec"> = new MemoryEngine()): Promise<ProbeResult> {
    const prober = createProber(engine, async (_, destination) => {
      const socket = connect(destination).pause();
      await once(socket, "connect");
      return socket;
    });
    const container = sampleContainer({ network });
    return prober({ container, probe, onStart: () => undefined, signal: new AbortController().signal });
  }

  async function serve(listener: RequestListener, host = "127.0.0.1"): Promise<number> {
    const server = createServer(listener).listen(await freePort(), host);
    onTestFinished(() => void server.close());
    await once(server, "listening");
    return (server.address() as AddressInfo).port;
  }

  test("passes only on a status from 200 to 299, and follows no redirect", async () => {
    const port = await serve(({ url = "" }, response) =>
      response.writeHead(Number(url.slice(1, 4)), { Location: "/200" }).end(`for ${url}`),
    );
    const get = (path: string): Promise<ProbeResult> => run({ kind: "http", port, path });
    expect(await get("/204")).toMatchObject({ isPassing: true });
    expect(await get("/302")).toMatchObject({ isPassing: false, summary: "HTTP 302" });
    expect(await get("/503?lag=1MB")).toEqual({ isPassing: false, summary: "HTTP 503", details: "for /503?lag=1MB" });
  });

  test("stops reading a response that has no end", async () => {
    const port = await serve((_, response) => void response.writeHead(500).write("x".repeat(1_000_000)));
    expect((await run({ kind: "http", port, path: "/" })).details?.length).toBeLessThan(200_000);
  });

  test("tries the task's own address after the loopback address", async () => {
    expect(await run({ kind: "tcp", port: await serve(() => undefined, "127.0.0.2") })).toMatchObject({
      isPassing: true,
    });
    const port = await freePort();
    expect(await run({ kind: "tcp", port })).toEqual({ isPassing: false, summary: `port ${port} refuses connections` });
  });

  test("runs a command without a shell", async () => {
    const exec = vi.fn<MemoryEngine["exec"]>(async () => ({ exitCode: 2, messages: "no" }));
    const result = await run({ kind: "command", args: ["test", "a b"] }, { exec });
    expect(result).toEqual({ isPassing: false, summary: "exit code 2", details: "no" });
    expect(exec.mock.calls[0]?.[1].args).toEqual(["test", "a b"]);
  });
});
