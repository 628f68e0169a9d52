import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { expect, onTestFinished, test } from "vitest";
import { HaproxyProcess } from "./haproxy-process.ts";

/** Shell scripts replace HAProxy here, because its own transitions are too brief to observe reliably. */
function startMaster(script) {
  const runDirectory = mkdtempSync(`${tmpdir()}/skein-haproxy-`);
  onTestFinished(() => rmSync(runDirectory, { recursive: true }));
  const configFile = `${runDirectory}/haproxy.cfg`;
  const start = (command, stdin = "pipe") => {
    const child = spawn("sh", ["-c", command, command, configFile], { cwd: runDirectory, stdio: [stdin] });
    onTestFinished(() => void child.kill("SIGKILL"));
    return child;
  };
  const master = start(script);
  writeFileSync(`${runDirectory}/haproxy.pid`, `${master.pid}\n`);
  return { master, start, runDirectory, haproxy: new HaproxyProcess({ binary: "haproxy", configFile, runDirectory }) };
}

test("finds the master while it re-executes itself for a reload", async () => {
  const { master, haproxy } = startMaster('exec sh -c "$0" "$0" "$1"');
  for (let attempt = 0; attempt < 100; attempt += 1) expect(await haproxy.findMaster()).toBe(master.pid);
});

test("ignores a PID file that names another process or a kernel thread", async () => {
  const { haproxy, runDirectory } = startMaster("read line");
  const kthreadd = 2;
  for (const pid of [process.pid, kthreadd]) {
    writeFileSync(`${runDirectory}/haproxy.pid`, `${pid}\n`);
    expect(await haproxy.findMaster()).toBeUndefined();
  }
});

test("waits for a worker that outlives its master when stopping", async () => {
  const { master, start, haproxy, runDirectory } = startMaster("read line");
  // The shell itself must be busy. If it waited for a child on a slow host, it would look like a hung process.
  const worker = start("read line; i=0; while [ $i -lt 100000 ]; do i=$((i + 1)); done; : > exited", master.stdout);
  const server = createServer((socket) => socket.once("data", () => socket.end(`Pid: ${worker.pid}\n`)));
  await once(server.listen(haproxy.runtimeSocket), "listening");
  onTestFinished(() => void server.close());
  await haproxy.stop();
  expect(existsSync(`${runDirectory}/exited`)).toBe(true);
});
