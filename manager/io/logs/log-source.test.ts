import { PassThrough } from "node:stream";
import { expect, test } from "vitest";
import { LogReader } from "./log-source.ts";

test("keeps a merged log paused until the client has read the buffered lines", async () => {
  const port = { sessionOf: () => ({ send: () => undefined }), view: () => undefined, mint: () => "request" };
  const reader = new LogReader(port, new Map());
  const task = { id: "task", serviceId: "service", nodeId: "node" };
  const source = reader.open(task, { tail: "all" }, { isFull: () => true });
  const call = new PassThrough();
  reader.pauseIfFull(source, call);
  reader.pushLine(task, { stream: "stdout", timestamp: "", text: new Uint8Array(16 * 1024 * 1024) });
  source.resume();
  expect(call.isPaused()).toBe(true);
  await reader.records[Symbol.asyncIterator]().next();
  expect(call.isPaused()).toBe(false);
});
