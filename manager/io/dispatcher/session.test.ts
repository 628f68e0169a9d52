import { EventEmitter, once } from "node:events";
import { expect, test, vi } from "vitest";
import type { Observation } from "../../../model/cluster/observation.ts";
import { asId } from "../../../model/shared/id.ts";
import { Session, type SessionCall, type SessionPort } from "./session.ts";

/** The part of a gRPC stream that a session uses. */
class FakeStream extends EventEmitter {
  readonly periods: (number | undefined)[] = [];

  write({ welcome, heartbeat }: Partial<Record<"welcome" | "heartbeat", { heartbeatMs: number }>>): boolean {
    this.periods.push((welcome ?? heartbeat)?.heartbeatMs);
    return true;
  }

  end(): void {
    this.emit("closed");
  }

  getPeer(): string {
    return "192.0.2.1:1";
  }
}

const quiet: SessionPort = {
  heartbeatMs: () => 1_000,
  spreadMs: () => 0,
  isCaughtUp: () => false,
  recordHeartbeat: () => undefined,
  observe: () => Promise.withResolvers<void>().promise,
  getAssignments: () => undefined,
  managers: () => [],
};

test("marks a node as down when it cannot run tasks", () => {
  const seen: Observation[] = [];
  const line = new FakeStream();
  const port = {
    ...quiet,
    observe: (observation: Observation) => {
      seen.push(observation);
      return Promise.resolve();
    },
  };
  new Session(asId("w1"), line as unknown as SessionCall, port, () => undefined); // The cast is safe because the fake stream has everything that a session uses.
  line.emit("data", { hello: {} });
  line.emit("data", { unable: { reason: "no engine" } });
  line.emit("data", { hello: { unable: "still no engine" } });
  expect(seen).toMatchObject([
    { state: "ready" },
    { nodeId: "w1", state: "down", message: "no engine" },
    { nodeId: "w1", state: "down", message: "still no engine" },
  ]);
});

test("extends the heartbeat timeout of a restarting node", async () => {
  const recordHeartbeat: number[] = [];
  const seen: Observation[] = [];
  const written = Promise.withResolvers<void>();
  let isWritten = false;
  const line = new FakeStream();
  const port = {
    ...quiet,
    recordHeartbeat: (_: unknown, periodMs: number) => recordHeartbeat.push(periodMs),
    observe: (observation: Observation) => {
      seen.push(observation);
      return written.promise;
    },
  };
  new Session(asId("w1"), line as unknown as SessionCall, port, () => undefined); // The cast is safe because the fake stream has everything that a session uses.
  line.emit("data", { hello: {} });
  line.emit("data", { restarting: {} });
  const closed = once(line, "closed").then(() => isWritten);
  line.emit("end");
  expect(recordHeartbeat).toEqual([1_000, 5_000]);
  expect(seen.at(-1)).toMatchObject({ nodeId: "w1", state: "unknown" });
  isWritten = true;
  written.resolve();
  expect(await closed).toBe(true);
});

test("derives a node's heartbeat timeout from its current heartbeat period", () => {
  let heartbeatMs = 5_000;
  const recordHeartbeat: number[] = [];
  const line = new FakeStream();
  const port = {
    ...quiet,
    heartbeatMs: () => heartbeatMs,
    recordHeartbeat: (_: unknown, periodMs: number) => recordHeartbeat.push(periodMs),
  };
  new Session(asId("w1"), line as unknown as SessionCall, port, () => undefined); // The cast is safe because the fake stream has everything that a session uses.
  line.emit("data", { hello: {} });
  heartbeatMs = 1_000;
  line.emit("data", { reports: { reports: [], sequence: 1 } });
  expect(recordHeartbeat).toEqual([5_000, 5_000]);
  line.emit("data", { heartbeat: {} });
  line.emit("data", { reports: { reports: [], sequence: 2 } });
  expect(recordHeartbeat).toEqual([5_000, 5_000, 1_000, 1_000]);
  expect(line.periods).toEqual([5_000, 1_000]);
});

test.each([
  ["0.3.9", true],
  [undefined, true],
  ["0.4.0-rc.1", false],
  ["0.4.0", false],
])("keeps the session of a node with version %s open, and withholds its assignments: %s", (version, isTooOld) => {
  const seen: Observation[] = [];
  const getAssignments = vi.fn(() => ({ own: new Map(), shared: [] }));
  const observe = async (observation: Observation) => void seen.push(observation);
  const line = new FakeStream();
  const port = { ...quiet, isCaughtUp: () => true, getAssignments, observe };
  const session = new Session(asId("w1"), line as unknown as SessionCall, port, () => undefined); // The cast is safe because the fake stream has everything that a session uses.
  const description = Buffer.from(JSON.stringify({ engineLabels: { "skein.version": version } }));
  line.emit("data", { hello: { description, topics: ["drain"] } });
  line.emit("data", { describe: { description } });
  const status = isTooOld
    ? { state: "disconnected", message: expect.stringContaining("all nodes to 0.4 first") }
    : { state: "ready" };
  expect(seen).toMatchObject([status, status]);
  expect(line.periods[0]).toBe(1_000);
  expect([getAssignments.mock.calls.length > 0, session.queryClient.supports("drain")]).toEqual([!isTooOld, !isTooOld]);
});
