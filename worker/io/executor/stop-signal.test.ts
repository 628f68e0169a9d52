import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { expect, onTestFinished, test } from "vitest";
import { times } from "../../../model/shared/limit.ts";
import type { TaskItem } from "../../../model/task/assignment.ts";
import { noopDataPlane } from "../../data-plane.ts";
import { MemoryEngine } from "../../engine/test/memory.ts";
import { taskWith } from "../../test/sample.ts";
import { until, WorkerHarness } from "../test/harness.ts";

const name = "web.1.t1";

interface Case {
  readonly program: string;
  /** Whether the process catches SIGTERM before and after the signal is sent. */
  readonly catches: readonly [boolean, boolean];
  readonly listens: boolean;
  readonly uptimeMs?: number;
  readonly StopGracePeriod?: number;
}

/** Stops a task with a volume that does not exit, and returns the error of its last report. */
async function stop({ program, catches, listens, uptimeMs = 0, ...grace }: Case): Promise<string | undefined> {
  const engine = new MemoryEngine();
  engine.images.add("busybox:latest");
  const harness = await WorkerHarness.open(engine, noopDataPlane);
  const processes = mkdtempSync(`${tmpdir()}/skein-proc-`);
  onTestFinished(() => harness.close().finally(() => rmSync(processes, { recursive: true })));
  let address = "0.0.0.0";
  harness.processes = processes;
  harness.openPorts = () => [{ address, port: 80 }];
  const task: TaskItem = {
    ...taskWith("t1", { Command: ["stubborn"], Mounts: [{ Type: "volume", Source: "a", Target: "/a" }], ...grace }),
    ports: [{ Protocol: "tcp", TargetPort: 80, PublishMode: "host" }],
  };
  harness.leader.assign(task);
  await harness.start();
  await harness.untilState("t1", "running");
  if (!listens) address = "127.0.0.1";
  const directory = `${processes}/${harness.leader.lastOf("t1")?.pid}`;
  const setHandler = (isCaught: boolean): void =>
    writeFileSync(`${directory}/status`, `SigBlk:\t0\nSigCgt:\t${isCaught ? "4000" : "0"}\n`);
  mkdirSync(directory);
  symlinkSync(`/usr/bin/${program}`, `${directory}/exe`);
  writeFileSync(`${directory}/syscall`, "61 0x0");
  setHandler(catches[0]);
  harness.clock.passedMs += uptimeMs;
  harness.leader.change([{ ...task, desiredState: "shutdown" }]);
  await until("the stop signal", () => engine.calls.includes(`signal ${name} SIGTERM`));
  setHandler(catches[1]);
  await until("the kill", () => {
    harness.clock.passedMs += times.stopGraceMs;
    engine.setHealth(name, "none"); // This event makes the worker check the time.
    return engine.calls.includes(`signal ${name} SIGKILL`);
  });
  await harness.untilState("t1", "shutdown");
  return harness.leader.lastOf("t1")?.error;
}

test.for<[string, Case]>([
  ["a shell that serves a port", { program: "sh", catches: [false, false], listens: true }],
  ["Node.js without a handler of its own", { program: "node", catches: [true, false], listens: true }],
  ["an old worker without a port", { program: "sh", catches: [false, false], listens: false, uptimeMs: 600_000 }],
])("kills a task with data after ten seconds if it is %s", async ([, each]) => {
  expect(await stop(each)).toContain("killed after 10s because it has no handler");
});

test.for<[string, Case]>([
  ["a database with a handler", { program: "postgres", catches: [true, true], listens: true }],
  ["a script that resets its trap while it shuts down", { program: "sh", catches: [true, false], listens: true }],
  ["Node.js that has closed its port", { program: "node", catches: [true, false], listens: false }],
  ["an entry point that is initializing", { program: "bash", catches: [false, false], listens: false }],
  ["given that time explicitly", { program: "sh", catches: [false, false], listens: true, StopGracePeriod: 60e9 }],
])("waits a minute for a task with data if it is %s", async ([, each]) => {
  expect(await stop(each)).toContain("did not stop within 60s");
});
