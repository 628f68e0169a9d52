import { spawn } from "node:child_process";
import { once } from "node:events";
import { symlinkSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { TestSshServer } from "../../../cli/ssh/test/server.ts";
import { Lab } from "../../../deploy/lab/lab.ts";
import { docker } from "../../../deploy/setup/docker-cli.ts";
import { attempt, run } from "../../../deploy/tools/command.ts";
import { until } from "../../../deploy/tools/until.ts";
import { startSmallLab } from "../harness/small-lab.ts";

/*
 * Tests the docker CLI and the skein CLI with a shared Docker context. The context connects to a real manager through a
 * real sshd.
 */

const lab = new Lab(process.env["SKEIN_LAB"] ?? "sshacc");
const server = new TestSshServer();
const env = { ...server.environment, DOCKER_CONFIG: `${server.directory}/docker`, DOCKER_CONTEXT: "lab" };
const skein = [process.execPath, fileURLToPath(new URL("../../../cli/main.ts", import.meta.url))];
const output = async (argv: readonly string[], input = ""): Promise<string> =>
  (await run(argv, { env, input })).stdout.trim();

/** Starts a CLI command, and waits until its output matches. */
async function start(argv: readonly string[], pattern: RegExp) {
  const child = spawn(process.execPath, [...skein.slice(1), ...argv], { env });
  onTestFinished(() => void child.kill());
  let text = "";
  for (const stream of [child.stdout, child.stderr]) {
    stream.on("data", (chunk) => {
      text += chunk;
    });
  }
  await expect.poll(() => text, { timeout: 60_000 }).toMatch(pattern);
  return { child, match: pattern.exec(text) ?? [], read: () => text };
}

beforeAll(async () => {
  await Promise.all([server.start(), startSmallLab(lab, 1)]);
  symlinkSync(docker, `${server.remoteBin}/docker`);
  const hosts = ["m1", "down"].map((host) => `ssh://${host}${lab.host("m1").skeinSocket}`);
  await run([...skein, "context", "create", "lab", ...hosts], { env: { ...env, DOCKER_CONTEXT: "" } });
});
afterAll(async () => {
  await server.stop();
  await lab.down();
});

test("supports exec, logs and port-forward for a task that runs on a worker and has no published port", async () => {
  await output([...skein, "network", "create", "--internal", "back"]);
  const script =
    "hostname >/tmp/index.html; httpd -p 127.0.0.1:80 -h /tmp; httpd -p $(hostname -i):81 -h /tmp; echo ready; exec sleep 999";
  const flags = [
    "--name",
    "web",
    "--init",
    "--network",
    "back",
    "--constraint",
    "node.role==worker",
    "--no-resolve-image",
  ];
  await output([...skein, "service", "create", ...flags, "busybox", "sh", "-c", script]);
  const findContainer = async (): Promise<string> => {
    const task = await output([docker, "service", "ps", "-q", "--filter", "desired-state=running", "web"]);
    return await output([docker, "inspect", "--format", "{{.Status.ContainerStatus.ContainerID}}", task]);
  };
  const container = await findContainer();
  expect(await output([docker, "exec", "-i", container, "cat"], "through ssh")).toBe("through ssh");
  const logs = await start(["service", "logs", "-f", "web"], /ready/);
  const forward = await start(["port-forward", "web", "0:80", "0:81", "0:82"], /:(\d+) to .*:(\d+) to .*:(\d+) to /s);
  const [, loopback, overlay, closed] = forward.match;
  const get = async (port: string | undefined) =>
    (await attempt(["curl", "-sS", "--noproxy", "*", `http://127.0.0.1:${port}/`])).stdout.trim();
  expect(await get(overlay)).toBe(container.slice(0, 12));
  // Open more connections than a single SSH login supports.
  expect(new Set(await Promise.all(Array.from({ length: 14 }, () => get(loopback))))).toEqual(
    new Set([container.slice(0, 12)]),
  );
  await get(closed);
  await expect.poll(forward.read, { timeout: 30_000 }).toContain("connection refused");

  await output([...skein, "service", "restart", "web"]);
  const replacement = await findContainer();
  expect(replacement).not.toBe(container);
  await expect.poll(() => get(loopback), { timeout: 30_000 }).toBe(replacement.slice(0, 12));
  for (const { child } of [logs, forward]) if (child.kill("SIGINT")) await once(child, "exit");
  await until({ what: "all ssh processes to exit", timeoutMs: 30_000 }, async () => server.listClients().length === 0);
});

test("pushes an image from a local engine", async () => {
  const SKEIN_BUILD_HOST = `unix://${lab.host("w1").engineSocket}`;
  await run([docker, "-H", SKEIN_BUILD_HOST, "tag", "busybox", "app:1"]);
  await run([...skein, "image", "push", "app:1"], { env: { ...env, SKEIN_BUILD_HOST } });
  expect(await output([...skein, "image", "ls"])).toContain("app");
});

test("lets the docker CLI join a node with a join token that sets node labels", async () => {
  const token = await output([...skein, "swarm", "join-token", "-q", "--label", "zone=b", "--expires", "1h", "worker"]);
  const onWorker = [docker, "-H", `unix://${lab.host("w1").skeinSocket}`, "swarm"];
  await run([...onWorker, "leave"]);
  await run([...onWorker, "join", "--token", token, `${lab.host("m1").address}:2377`]);
  expect(await output([docker, "node", "ls", "-q", "--filter", "node.label=zone=b"])).toMatch(/^\w{25}$/);
});
