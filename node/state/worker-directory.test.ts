import { once } from "node:events";
import {
  cpSync,
  lstatSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import { createLogger } from "../log.ts";
import { getMemoryDirectory } from "./memory-directory.ts";
import { moveWorkerDirectory, type WorkerStorage } from "./worker-directory.ts";

let stateDir: string;
let worker: string;
let memory: string;
beforeEach(() => {
  stateDir = mkdtempSync(join(tmpdir(), "skein-place-"));
  worker = join(stateDir, "worker");
  memory = getMemoryDirectory(stateDir, "worker");
  mkdirSync(join(worker, "configs", "tasks"), { recursive: true });
  writeFileSync(join(worker, "configs", "tasks", "motd"), "hello", { mode: 0o440 });
});
afterEach(() => {
  expect(problems.splice(0)).toEqual([]);
  for (const path of [stateDir, memory]) rmSync(path, { recursive: true, force: true });
});

const problems: string[] = [];
const log = createLogger({ level: "error", now: () => 0, print: (line) => void problems.push(line) });
const place = (storage: WorkerStorage): Promise<void> => moveWorkerDirectory(stateDir, storage, log);
const config = (): string => readFileSync(join(worker, "configs", "tasks", "motd"), "utf8");
const isInMemory = (): boolean => lstatSync(worker).isSymbolicLink();

test("moves the directory to memory and back to disk without changing its path or file modes", async () => {
  for (const storage of ["memory", "memory", "disk", "disk", "memory"] as const) {
    await place(storage);
    expect([isInMemory(), config()]).toEqual([storage === "memory", "hello"]);
    expect(lstatSync(join(worker, "configs", "tasks", "motd")).mode & 0o777).toBe(0o440);
  }
});

test.each(["disk", "memory"] as const)("completes a move to %s after an interruption at any step", async (storage) => {
  const other = storage === "disk" ? "memory" : "disk";
  const [previous, next] = [`${worker}.former`, `${worker}.former.next`];
  // Simulates an interruption at three points: during the copy, after the old directory was renamed, and when both the
  // new and the old directory exist.
  await place(other);
  mkdirSync(next);
  await place(storage);
  expect([isInMemory(), config()]).toEqual([storage === "memory", "hello"]);
  await place(other);
  renameSync(worker, previous);
  symlinkSync(memory, next);
  await place(storage);
  expect([isInMemory(), config()]).toEqual([storage === "memory", "hello"]);
  cpSync(worker, previous, { recursive: true });
  await place(storage);
  expect([isInMemory(), config()]).toEqual([storage === "memory", "hello"]);
  expect(() => lstatSync(previous)).toThrow("ENOENT");
});

test("recreates the in-memory directory after a reboot", async () => {
  await place("memory");
  rmSync(memory, { recursive: true });
  await place("memory");
  writeFileSync(join(worker, "worker.json"), "{}");
  rmSync(memory, { recursive: true });
  await place("disk");
  expect(isInMemory()).toBe(false);
});

test("logs an error and leaves the directory in place when it cannot be moved", async () => {
  const socket = createServer().listen(join(worker, "socket")); // A socket file cannot be copied.
  await once(socket, "listening");
  await place("memory");
  expect(problems.splice(0).join()).toContain("failed to move the worker state to memory");
  expect([isInMemory(), config()]).toEqual([false, "hello"]);
  socket.close();
  await once(socket, "close");
  await place("memory");
  expect([isInMemory(), config()]).toEqual([true, "hello"]);
});
