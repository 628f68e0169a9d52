import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, renameSync, rmSync, statSync, symlinkSync } from "node:fs";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { fileURLToPath } from "node:url";
import { afterAll, expect, test } from "vitest";
import { assertPresent } from "../base/assert.ts";
import { call } from "../deploy/tools/unix-http.ts";
import { hasNetworkNamespaces } from "../test/runner/host.ts";
import { getReadOnlySocketPath } from "../worker/docker-socket.ts";
import { ActivatedSocket } from "./activated-socket.ts";

const directory = mkdtempSync(join(tmpdir(), "skein-socket-"));
const socket = join(directory, "api.sock");
afterAll(() => rmSync(directory, { recursive: true }));

test("serves clients that connect to the systemd socket during a restart", async () => {
  const systemd = await holdSocket(socket);
  const { ino } = statSync(socket);
  for (const signal of ["SIGKILL", "SIGTERM"] as const) {
    const early = ping();
    systemd.startSkeind();
    const { pid } = await systemd.waitForLog("API is listening");
    expect([await early, await ping()]).toEqual(["OK", "OK"]);
    process.kill(assertPresent(pid, "the process id"), signal);
    await systemd.waitForLog("ended");
  }
  await systemd.stop();
  expect(statSync(socket).ino).toBe(ino);
});

test("serves a read-only API on the second activated socket", async () => {
  const systemd = await holdSocket(socket);
  systemd.startSkeind();
  await systemd.waitForLog("skeind started");
  const view = { socket: getReadOnlySocketPath(socket), timeoutMs: 20_000 };
  expect(await call({ ...view, path: "/_ping" })).toMatchObject({ status: 200, body: "OK" });
  expect(await call({ ...view, path: "/services" })).toMatchObject({ status: 503 }); // The node is not in a swarm.
  const rejected = await call({ ...view, method: "POST", path: "/swarm/init" });
  expect(rejected).toMatchObject({ status: 403, body: expect.stringContaining("skein.docker-socket=view") });
  await systemd.kill();
});

test.each([
  [{}, [undefined, undefined]],
  [{ LISTEN_FDS: "1", LISTEN_PID: "7" }, [{ fd: 3 }, undefined]],
  [{ LISTEN_FDS: "2", LISTEN_PID: "7" }, [{ fd: 3 }, { fd: 4 }]],
  [{ LISTEN_FDS: "1", LISTEN_PID: "6" }, [undefined, undefined]],
])("finds the sockets that systemd passes to PID 7 (environment: %o, sockets: %o)", (environment, expected) => {
  const given = new ActivatedSocket(environment, 7);
  expect([given.take(), given.take(), given.take()]).toEqual([...expected, undefined]);
});

test.each([
  [
    "a setting is invalid",
    { SKEIND_LOG_LEVEL: "loud" },
    /SKEIND_LOG_LEVEL: "loud" must be one of .* systemctl restart skeind/,
  ],
  ["a component fails to start", { SKEIND_PLUGIN_DIR: "/dev/null" }, /skeind failed to start: .*\/dev\/null/],
])("reports the startup error to clients when %s", expectStartupError);

test.runIf(hasNetworkNamespaces)("sends clients an error when a required command is missing on the host", async () => {
  const programs = mkdtempSync(join(directory, "programs-"));
  for (const name of ["sh", "unshare", "uname", "ip", "bridge"]) {
    symlinkSync(execFileSync("sh", ["-c", `command -v ${name}`], { encoding: "utf8" }).trim(), join(programs, name));
  }
  await expectStartupError(
    "",
    { PATH: programs },
    /skeind failed to start: this host is missing the nft command.* install or upgrade nftables/,
  );
});

async function expectStartupError(
  _: string,
  environment: Readonly<Record<string, string>>,
  reason: RegExp,
): Promise<void> {
  const systemd = await holdSocket(socket, environment);
  systemd.startSkeind();
  const { status, body } = await call({ socket, path: "/v1.41/nodes", timeoutMs: 20_000 });
  expect(status).toBe(503);
  expect((JSON.parse(body) as { message: string }).message).toMatch(reason);
  await systemd.kill();
}

/** Emulates systemd: holds the listening socket and starts skeind with it on demand. */
async function holdSocket(path: string, environment: Readonly<Record<string, string>> = {}) {
  const server = createServer().listen(`${path}.first`);
  await once(server, "listening");
  renameSync(`${path}.first`, path); // Move the socket so that it survives `close`, which deletes the original path.
  // Node.js has no public API for a socket's file descriptor.
  const { fd } = (server as unknown as { readonly _handle: { readonly fd: number } })._handle;
  const flags = ["--state-dir", directory, "--engine-socket", join(directory, "none")];
  const env = { ...process.env, SKEIND_PLUGIN_DIR: directory, ...environment };
  const skeind = [process.execPath, fileURLToPath(new URL("main.ts", import.meta.url)), ...flags, "--socket", path];
  const start = `sh -c 'LISTEN_FDS=1 LISTEN_PID=$$ exec "$@"' sh "$@"`;
  const script = `while read -r _; do ${start}; echo '{"message":"ended"}'; done`;
  const stdio = ["pipe", "pipe", "ignore", fd] as const;
  const holder = spawn("sh", ["-c", script, "sh", ...skeind], { stdio: [...stdio], env, detached: true });
  server.close();
  const [orders, log] = [assertPresent(holder.stdin, "a pipe"), assertPresent(holder.stdout, "a pipe")];
  const lines = createInterface({ input: log })[Symbol.asyncIterator]();
  return {
    startSkeind: () => orders.write("\n"),
    async waitForLog(message: string): Promise<{ readonly pid?: number }> {
      for (;;) {
        const line = JSON.parse((await lines.next()).value ?? "") as { message: string; pid?: number }; // skeind logs JSON lines with these fields.
        if (line.message === message) return line;
      }
    },
    async kill() {
      process.kill(-assertPresent(holder.pid, "the process id"), "SIGKILL");
      await once(holder, "exit");
    },
    async stop() {
      orders.end();
      await once(holder, "exit");
    },
  };
}

async function ping(): Promise<string> {
  return (await call({ socket, path: "/_ping", timeoutMs: 20_000 })).body;
}
