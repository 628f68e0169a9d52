import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync } from "node:fs";
import { createInterface } from "node:readline";
import { expect, test } from "vitest";
import { eventually } from "./cluster.ts";

/** A script that creates a RunScope, and suspends one of its child processes with SIGSTOP. */
const command = `
import { spawn } from "node:child_process";
const { exitOnSignals, RunScope } = await import(${JSON.stringify(new URL("./run-scope.ts", import.meta.url).href)});
exitOnSignals();
const scope = new RunScope("raft-run-scope-");
const child = spawn(process.execPath, ["--eval", "setInterval(() => {}, 1000)"]);
scope.adopt(child);
child.once("spawn", () => {
  child.kill("SIGSTOP");
  console.log(JSON.stringify({ directory: scope.directory, pid: child.pid }));
});
`;

test.each(["SIGTERM", "SIGINT", "SIGHUP"] as const)(
  "leaves no process or directory behind when the command receives %s",
  async (signal) => {
    const running = spawn(process.execPath, ["--input-type=module", "--eval", command]);
    const [line] = await once(createInterface(running.stdout), "line");
    const { directory, pid } = JSON.parse(line);
    expect(existsSync(directory)).toBe(true);
    running.kill(signal);
    await once(running, "exit");
    expect(existsSync(directory)).toBe(false);
    await eventually(() => !isRunning(pid), "the child process to exit");
  },
);

function isRunning(pid: number): boolean {
  try {
    return process.kill(pid, 0);
  } catch {
    return false;
  }
}
