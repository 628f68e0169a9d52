import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { onTestFinished, test } from "vitest";
import { hasProgram } from "../test/runner/host.ts";
import { buildFetchCommand, parseProgress } from "./demo.ts";
import { run } from "./tools/command.ts";

test("converts Docker's service list to task counts, sorted by service name", () => {
  const services = [
    { Spec: { Name: "counter_web" }, ServiceStatus: { RunningTasks: 2, DesiredTasks: 3, CompletedTasks: 0 } },
    { Spec: { Name: "counter_agent" } },
  ];
  assert.deepEqual(parseProgress(services), [
    { name: "agent", running: 0, desired: 0 },
    { name: "web", running: 2, desired: 3 },
  ]);
});

test("returns no services when the daemon does not respond", () => {
  assert.deepEqual(parseProgress(undefined), []);
});

test.runIf(hasProgram("busybox"))("fetches the demo page when the host has only busybox's wget", async () => {
  const server = createServer((_, response) => response.end("page")).listen(0, "127.0.0.1");
  onTestFinished(() => void server.close());
  await once(server, "listening");
  const { port } = server.address() as AddressInfo; // A TCP server's address is never a string.
  const command = buildFetchCommand(`http://127.0.0.1:${port}/`);
  const { stdout } = await run(command.flatMap((word) => (word === "wget" ? ["busybox", word] : word)));
  assert.equal(stdout, "page");
});
