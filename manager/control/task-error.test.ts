import { expect, test } from "vitest";
import { assertPresent } from "../../base/assert.ts";
import { redactOutput } from "../../model/task/redact-output.ts";
import { redactValues } from "../api/engine/response-filters.ts";
import { ScenarioRunner } from "../plan/scenario/runner.ts";

const missing = ": executable file not found in $PATH: unknown";
const mount = "failed to mount local volume: mount //nas/x:/var/lib/docker/volumes/c/_data, data: ";

test.each([
  [`exec: "redis-cli -a hunter2 ping"${missing}`, `exec: "redis-cli ***"${missing}`],
  [
    String.raw`exec: "/app -p \"hunter2\"": stat /app -p "hunter2": no such file or directory: unknown`,
    'exec: "/app ***": no such file or directory: unknown',
  ],
  [`${mount}username=u,password=hun: ter2: no such device`, `${mount}username=u,password=***: no such device`],
  [`${mount}pass=hunter2,addr=10.0.0.1: permission denied`, `${mount}pass=***,addr=10.0.0.1: permission denied`],
  [`${mount}password=hun,,ter2,vers=3: permission denied`, `${mount}password=***,vers=3: permission denied`],
  [`${mount}password=hunt`, `${mount}password=***`],
  ['exec: "app -p hunt', 'exec: "app ***"'],
  ['exec: "/app \\n-p hunter2": stat /app \n-p hunter2: file name too long', 'exec: "/app ***": file name too long'],
  [`exec: "PGPASSWORD=hunter2"${missing}`, `exec: "PGPASSWORD=***"${missing}`],
  ['exec: "KEY=hun/ter2": stat KEY=hun/ter2: no such file or directory', 'exec: "KEY=***": no such file or directory'],
  [`exec: "server"${missing}`, `exec: "server"${missing}`],
])("stores the engine's error %s without arguments and passwords", (error, masked) => {
  const scenario = new ScenarioRunner();
  scenario.run("create web");
  const { world } = scenario;
  const task = assertPresent([...world.state.tasks()][0], "the task");
  const reports = [{ taskId: task.id, state: "failed", message: "starting", error }] as const;
  world.turn([], [{ kind: "reports", nodeId: assertPresent(task.nodeId, "the node"), reports }]);
  expect(world.state.task(task.id)?.status.error).toBe(masked);
  expect(redactOutput(world.state, task, error)).toBe(masked);
  expect(redactValues("Error", error)).toBe(masked);
});

test.each([
  ["PGPASSWORD=hunter2", "PGPASSWORD=***"],
  ["redis-server --requirepass hunter2", "redis-server ***"],
  ["/bin/sh", "/bin/sh"],
])("shows the container's program %s to a read-only user as %s", (program, masked) => {
  expect(redactValues("Path", program)).toBe(masked);
});
