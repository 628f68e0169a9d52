import { spawn } from "node:child_process";
import { createHash, randomBytes } from "node:crypto";
import { once } from "node:events";
import { createReadStream, mkdirSync, readdirSync, writeFileSync } from "node:fs";
import { Readable } from "node:stream";
import { afterAll, afterEach, beforeAll, expect, test, vi } from "vitest";
import { SshConnection } from "./connection.ts";
import { TestSshServer } from "./test/server.ts";

const server = new TestSshServer();
const connections: SshConnection[] = [];
const waitForNoClients = (): Promise<void> =>
  vi.waitFor(() => expect(server.listClients()).toEqual([]), { timeout: 45_000 });

function connect(host = "m1", environment = server.environment): SshConnection {
  const connection = new SshConnection({ host }, { environment });
  connections.push(connection);
  return connection;
}

beforeAll(async () => {
  await server.start();
  writeFileSync(`${server.directory}/.bashrc`, "echo Welcome\n");
});
afterEach(async () => {
  for (const connection of connections.splice(0)) connection.close();
  await waitForNoClients();
});
afterAll(() => server.stop());

test("runs commands over one login, passing arguments, input, output and exit codes unchanged", async () => {
  const ssh = connect();
  const loginCount = server.loginCount;
  const values = ["", "a b", "it's", '"$HOME" `id` $(id)', "\\'\\\\", "line\nbreak", "-n", "*", "ü;&|"];
  expect((await ssh.run(["printf", "%s\\0", ...values])).stdout).toBe(values.map((value) => `${value}\0`).join(""));
  const result = await ssh.run(["sh", "-c", "cat; echo problem >&2; exit 3"], { stdin: "input" });
  expect(result).toEqual({ exitCode: 3, stdout: "input", stderr: "problem\n" });
  const data = randomBytes(3_000_000);
  const { stdout } = await ssh.run(["sha256sum"], { stdin: Readable.from([data]) });
  expect(stdout).toContain(createHash("sha256").update(data).digest("hex"));
  expect((await ssh.run(["no-such-command"])).exitCode).toBe(127);
  await expect(ssh.run(["cat"], { stdin: createReadStream("/nonexistent") })).rejects.toThrow(
    "failed to read the input",
  );
  expect(server.loginCount).toBe(loginCount + 1);
});

test.each([
  ["unknown", "unknown-host-key", "the host key is unknown. Run `ssh unknown` once"],
  ["changed", "changed-host-key", "the host key has changed"],
  ["denied", "login-denied", "Permission denied (publickey). Check the user name"],
  ["down", "unreachable", "Connection refused"],
])("reports the cause when the login to %s fails", async (host, failure, text) => {
  await expect(connect(host).run(["true"])).rejects.toMatchObject({ failure, message: expect.stringContaining(text) });
});

test("reports a missing ssh command", async () => {
  await expect(connect("m1", { PATH: "/nonexistent" }).run(["true"])).rejects.toThrow("Install the OpenSSH client");
});

test("reports a lost connection, and logs in again for the next command", async () => {
  const ssh = connect();
  await ssh.run(["true"]);
  const [master] = server.listClients();
  const session = await ssh.start(["cat"]);
  session.process.stdout.resume();
  process.kill(Number(master), "SIGKILL");
  expect(await session.exitCode).toBe(255);
  expect((await ssh.run(["echo", "again"])).stdout).toBe("again\n");
});

test("rejects with the signal's reason when a command is aborted", async () => {
  const controller = new AbortController();
  const stdin = new Readable({ read: () => controller.abort(new Error("cancelled")) });
  await expect(connect().run(["cat"], { stdin, signal: controller.signal })).rejects.toThrow("cancelled");
});

test("opens a second login when the number of sessions exceeds sshd's limit", async () => {
  const ssh = connect();
  const loginCount = server.loginCount;
  await Promise.all(Array.from({ length: 13 }, () => ssh.start(["cat"])));
  await vi.waitFor(() => expect(server.loginCount).toBe(loginCount + 2), { timeout: 45_000 });
});

test.each(["exits", "is killed"])("leaves no ssh process or control socket when the CLI %s", async (ending) => {
  const script = `
    const { SshConnection } = await import(${JSON.stringify(new URL("./connection.ts", import.meta.url).href)});
    const ssh = new SshConnection({ host: "m1" }, { environment: process.env });
    await ssh.${ending === "exits" ? 'run(["true"])' : 'start(["cat"])'};
    console.log("started");`;
  const TMPDIR = `${server.directory}/${ending.length}`;
  mkdirSync(TMPDIR);
  const cli = spawn(process.execPath, ["--input-type=module", "-e", script], {
    env: { ...server.environment, TMPDIR },
  });
  const exited = once(cli, "exit");
  await once(cli.stdout, "data");
  if (ending === "is killed") {
    expect(server.listClients()).toHaveLength(2);
    cli.kill("SIGKILL");
  }
  await exited;
  await waitForNoClients();
  await vi.waitFor(() => expect(readdirSync(TMPDIR)).toEqual([]), { timeout: 45_000 });
});
