import { EventEmitter } from "node:events";
import { expect, test } from "vitest";
import { asId } from "../../../model/shared/id.ts";
import type { skein } from "../../../proto/gen/skein.js";
import { sampleNode, sampleTask } from "../../../scheduler/test/sample.ts";
import { createState, restoreState } from "../../store/state.ts";
import type { Session } from "../dispatcher/session.ts";
import { LogRelay } from "./relay.ts";

test("sends response headers to the worker immediately", () => {
  const relay = new LogRelay({
    now: () => 0,
    view: () => createState(),
    sessionOf: () => undefined,
    onCommit: () => () => undefined,
    mint: () => "id",
  });
  const sent: object[] = [];
  const call = Object.assign(new EventEmitter(), { sendMetadata: (metadata: object) => sent.push(metadata) });
  // The cast is safe because the relay uses only this part of a gRPC stream.
  relay.publish(asId("w1"), call as unknown as Parameters<LogRelay["publish"]>[1], () => undefined);
  expect(sent).toHaveLength(1);
});

test("reports loss of leadership to a client that is following a service with no tasks", async () => {
  let listeners = 0;
  const relay = new LogRelay({
    now: () => 0,
    view: () => createState(),
    sessionOf: () => undefined,
    onCommit: () => {
      listeners += 1;
      return () => {
        listeners -= 1;
      };
    },
    mint: () => "id",
  });
  const target = { kind: "service", id: asId<"service">("web") } as const;
  const request = { target, follow: true, stdout: true, stderr: true, tail: "all", since: "" };
  const lines = relay.read(request, new AbortController().signal)[Symbol.asyncIterator]();
  const next = expect(lines.next()).rejects.toThrow("no longer");
  relay.close(new Error("no longer"));
  expect(listeners).toBe(0);
  await next;
});

test("reports no error for a task that was abandoned before it had a container", async () => {
  const rejected = sampleTask("t1", { state: "rejected", node: "w1" });
  const relay = new LogRelay({
    now: () => 0,
    view: () => restoreState([{ table: "task", id: rejected.id, row: rejected }], 1),
    sessionOf: () => undefined,
    onCommit: () => () => undefined,
    mint: () => "id",
  });
  const target = { kind: "service", id: rejected.serviceId } as const;
  const request = { target, follow: false, stdout: true, stderr: true, tail: "all", since: "" };
  const lines = relay.read(request, new AbortController().signal)[Symbol.asyncIterator]();
  expect(await lines.next()).toEqual({ done: true, value: undefined });
});

test("keeps streaming one node's lines while another node is slow", async () => {
  const tasks = ["w1", "w2"].map((node) => {
    const task = sampleTask(`t-${node}`, { state: "running", node });
    return { ...task, status: { ...task.status, containerId: `c-${node}` } };
  });
  const requested: skein.v1.ManagerMessage.$Properties[] = [];
  // The cast is safe because the relay uses only these properties.
  const session = {
    send: (message: skein.v1.ManagerMessage.$Properties) => requested.push(message),
  } as unknown as Session;
  let minted = 0;
  const relay = new LogRelay({
    now: () => 0,
    view: () =>
      restoreState(
        [
          ...tasks.map((row) => ({ table: "task", id: row.id, row }) as const),
          { table: "node", id: asId("w2"), row: sampleNode("w2", {}, { hostname: "shop" }) },
        ],
        1,
      ),
    sessionOf: () => session,
    onCommit: () => () => undefined,
    mint: () => {
      minted += 1;
      return `log${minted}`;
    },
  });
  const target = { kind: "service", id: tasks[0]?.serviceId ?? asId<"service">("") } as const;
  const request = { target, follow: false, stdout: true, stderr: true, tail: "all", since: "" };
  const lines = relay.read(request, new AbortController().signal)[Symbol.asyncIterator]();
  const first = requested.find(({ logRequest }) => logRequest?.taskId === "t-w1")?.logRequest?.id ?? "";
  const call = Object.assign(new EventEmitter(), { sendMetadata: () => undefined });
  // The cast is safe because the relay uses only these properties.
  relay.publish(asId("w1"), call as unknown as Parameters<LogRelay["publish"]>[1], () => undefined);
  call.emit("data", { id: first, lines: [{ stream: 1, timestamp: "", text: Buffer.from("hello\n") }] });
  call.emit("end");
  expect(await lines.next()).toMatchObject({ value: [{ kind: "line", taskId: "t-w1" }] });
  const next = lines.next();
  relay.onSessionClosed(asId("w2"));
  const message = expect.stringContaining("node shop is not available");
  expect(await next).toEqual({ done: false, value: [{ kind: "error", message }] });
  expect(await lines.next()).toEqual({ done: true, value: undefined });
});

test("omits lines that are later than `until`, and then cancels the request to the worker", async () => {
  const running = sampleTask("t1", { state: "running", node: "w1" });
  const task = { ...running, status: { ...running.status, containerId: "c1" } };
  const sent: skein.v1.ManagerMessage.$Properties[] = [];
  // The cast is safe because the relay uses only this method.
  const session = { send: (message: skein.v1.ManagerMessage.$Properties) => sent.push(message) } as unknown as Session;
  const relay = new LogRelay({
    now: () => 0,
    view: () => restoreState([{ table: "task", id: task.id, row: task }], 1),
    sessionOf: () => session,
    onCommit: () => () => undefined,
    mint: () => "log1",
  });
  const target = { kind: "task", id: task.id } as const;
  const request = { target, follow: false, stdout: true, stderr: true, tail: "all", since: "", until: "10.5" };
  const records = Array.fromAsync(relay.read(request, new AbortController().signal));
  const call = Object.assign(new EventEmitter(), { sendMetadata: () => undefined, end: () => undefined });
  // The cast is safe because the relay uses only these properties.
  relay.publish(asId("w1"), call as unknown as Parameters<LogRelay["publish"]>[1], () => undefined);
  const toTimestamp = (seconds: string): string => `1970-01-01T00:00:${seconds}Z`;
  const lines = ["09.0", "10.500000001", "10.5", "12.0", "13.0"].map((seconds) => ({
    stream: 1,
    timestamp: toTimestamp(seconds),
    text: Buffer.from("line\n"),
  }));
  call.emit("data", { id: "log1", lines });
  expect((await records).flat()).toMatchObject([
    { timestamp: toTimestamp("09.0") },
    { timestamp: toTimestamp("10.5") },
  ]);
  expect(sent.slice(1)).toEqual([{ logCancel: { id: "log1" } }]);
});
