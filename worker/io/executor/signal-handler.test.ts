import { spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { expect, onTestFinished, test, vi } from "vitest";
import { lacksSignalHandler } from "./signal-handler.ts";

/** Starts a process that prints a line when it is set up, and returns its directory once the process sleeps. */
async function start(program: string, ...args: readonly string[]): Promise<string> {
  const child = spawn(program, args);
  onTestFinished(() => void child.kill("SIGKILL"));
  await once(child.stdout, "data");
  const directory = `/proc/${child.pid}`;
  await vi.waitFor(() => expect(readFileSync(`${directory}/syscall`, "latin1")).toMatch(/^\d+ /), 10_000);
  return directory;
}

test("finds that a shell has a handler only for the signals that it traps", async () => {
  const directory = await start("sh", "-c", "trap : QUIT; trap '' HUP; echo; read line");
  const signals = ["SIGTERM", "term", "15", "SIGHUP", "SIGQUIT", "3", "SIGRTMIN+3"];
  expect(signals.filter((signal) => lacksSignalHandler(directory, signal))).toEqual(signals.slice(0, 4));
});

test("counts a blocked signal as handled", async () => {
  const script = "use POSIX; sigprocmask(SIG_BLOCK, POSIX::SigSet->new(SIGTERM)); syswrite STDOUT, 1; <STDIN>";
  expect(lacksSignalHandler(await start("perl", "-e", script), "SIGTERM")).toBe(false);
});

test("counts a signal as handled while sigwait hides it from the mask, as in tini", async () => {
  const call = process.arch === "x64" ? 128 : 137;
  const script = `use POSIX; sigprocmask(SIG_BLOCK, POSIX::SigSet->new(SIGTERM)); syswrite STDOUT, 1;
    syscall(${call}, $set = pack("Q", 1 << 14), 0, 0, 8)`;
  const directory = await start("perl", "-e", script);
  expect(readFileSync(`${directory}/status`, "latin1")).toMatch(/^SigBlk:\s*0+$/m);
  expect(lacksSignalHandler(directory, "SIGTERM")).toBe(false);
});

test("draws no conclusion if the process cannot be read", () => {
  expect(lacksSignalHandler("/proc/0", "SIGTERM")).toBe(false);
});
