import assert from "node:assert/strict";
import { test } from "vitest";
import { parseProgress } from "./demo.ts";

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
