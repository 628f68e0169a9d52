import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { afterAll, beforeAll, expect, test } from "vitest";
import { Lab } from "../../../deploy/lab/lab.ts";
import { attempt, run } from "../../../deploy/tools/command.ts";
import { environment, eventually, labName, root, splitLines } from "../harness/cluster.ts";
import { startSmallLab } from "../harness/small-lab.ts";
import { previousCommit, previousSkeind } from "./previous-version.ts";

/*
 * Upgrades a cluster with volumes, backups and a password-protected route from build 0495d65, which does not look for
 * data outside the named volumes, through 0.3 and 0.4. Each test continues from the previous test's state.
 */

const lab = new Lab(`${labName.slice(0, 6)}ud`);
const directory = mkdtempSync(`${tmpdir()}/skein-upgrade-`);
const stacks = ["pause", "stop", "dump", "path", "bind"] as const;
type Stack = (typeof stacks)[number];
let cli = `${root}/bin/skein`;

const backupSettings: Partial<Record<Stack, object>> = {
  stop: { mode: "stop" },
  dump: { command: "cat /data/value", "restore-command": "cat >/data/value" },
};

async function skein(args: string): Promise<string> {
  const { stdout, stderr } = await run([cli, ...args.split(" ")], { env: environment(lab.host("m1").skeinSocket) });
  return stdout + stderr;
}

async function engine(...args: readonly string[]): Promise<string> {
  return (await run(["docker", ...args], { env: environment(lab.host("w1").engineSocket) })).stdout.trim();
}

function forEachStack<Result>(work: (stack: Stack) => Promise<Result>): Promise<Result[]> {
  return Promise.all(stacks.map(work));
}

function deploy(stack: Stack, variables: Readonly<Record<string, string>> = {}): Promise<string> {
  const http = { host: "shop.test", port: 80, tls: "off", auth: "secret:users" };
  const db = {
    image: stack === "path" ? "declared:latest" : "busybox:latest",
    command: ["httpd", "-f", "-h", "/data"],
    environment: variables,
    stop_signal: "SIGKILL",
    volumes: ["data:/data", ...(stack === "bind" ? [`${directory}/uploads:/outside`] : [])],
    deploy: { placement: { constraints: ["node.role == worker"] }, update_config: { monitor: "1s" } },
    "x-skein": { backup: { to: "share", keep: "7d", ...backupSettings[stack] }, ...(stack === "pause" && { http }) },
  };
  const secrets = stack === "pause" ? { users: { file: `${directory}/users` } } : {};
  writeFileSync(`${directory}/${stack}.yml`, JSON.stringify({ services: { db }, volumes: { data: {} }, secrets }));
  return skein(`stack deploy --resolve-image never -c ${directory}/${stack}.yml ${stack}`);
}

async function exec(stack: Stack, command: string): Promise<string> {
  const findContainer = async (): Promise<string | false> => (await engine("ps", "-qf", `name=^${stack}_db`)) || false;
  return await engine("exec", await eventually(`the task of ${stack}`, findContainer), "sh", "-c", command);
}

async function listContainers(): Promise<string[]> {
  const ids = splitLines(await engine("ps", "-qf", "label=com.docker.swarm.service.name"));
  return splitLines(await engine("inspect", "-f", "{{.Name}} {{.State.StartedAt}}", ...ids)).sort();
}

/** Returns the route's status codes on both nodes, for the right password and for a wrong password. */
async function fetchStatuses(): Promise<string> {
  const statuses: string[] = [];
  for (const host of ["m1", "w1"]) {
    for (const user of ["alice:secret", "alice:wrong"]) {
      const options = ["-so/dev/null", "-m15", "--noproxy", "*", "-w%{http_code}", "-HHost: shop.test", "-u", user];
      statuses.push((await lab.exec("client", ["curl", ...options, `http://${lab.host(host).address}/value`])).stdout);
    }
  }
  return statuses.join(" ");
}

async function restart(host: string, skeind: string): Promise<void> {
  await lab.stopAgent(host);
  process.env["SKEIN_LAB_SKEIND"] = skeind;
  await lab.start(host).finally(() => delete process.env["SKEIN_LAB_SKEIND"]);
}

/** The lab forms its cluster with the current CLI, which rejects an old daemon. */
async function startOldCluster(skeind: string): Promise<void> {
  const docker = async (host: string, args: string): Promise<string> =>
    (await run(["docker", ...args.split(" ")], { env: environment(lab.host(host).skeinSocket) })).stdout.trim();
  await startSmallLab(lab, 1);
  for (const host of ["w1", "m1"]) {
    await docker(host, "swarm leave --force");
    await restart(host, skeind);
  }
  const { address } = lab.host("m1");
  await docker("m1", `swarm init --advertise-addr ${address}`);
  await docker("w1", `swarm join --token ${await docker("m1", "swarm join-token -q worker")} ${address}:2377`);
}

async function upgrade(host: string, skeind = `${root}/bin/skeind`): Promise<void> {
  // A backup in `stop` mode can be complete before its task has started again.
  await forEachStack((stack) => exec(stack, "true"));
  const before = await listContainers();
  await restart(host, skeind);
  await eventually("two ready nodes", async () => {
    const env = environment(lab.host("m1").skeinSocket);
    return (await attempt(["docker", "node", "ls", "--format", "{{.Status}}"], { env })).stdout === "Ready\nReady\n";
  });
  expect(await fetchStatuses()).toBe("200 401 200 401");
  await forEachStack((stack) => deploy(stack));
  expect(await listContainers()).toEqual(before);
}

beforeAll(async () => {
  const previous = await previousSkeind("0495d65");
  cli = previous.replace(/skeind$/, "skein");
  await startOldCluster(previous);
  for (const name of ["share", "uploads"]) mkdirSync(`${directory}/${name}`);
  writeFileSync(`${directory}/users`, `alice:${(await run(["openssl", "passwd", "-6", "secret"])).stdout}`);
  await engine("create", "--name", "template", "busybox:latest");
  await engine("commit", "--change", "VOLUME /outside", "template", "declared:latest");
  // With the default period, a slow restart of skeind would mark the node down.
  await skein("swarm update --dispatcher-heartbeat 10s");
  await skein(`backup target add share ${directory}/share`);
  await forEachStack(async (stack) => {
    await deploy(stack);
    await exec(stack, "echo before >/data/value; mkdir -p /outside; echo skipped >/outside/file");
    await skein(`backup run ${stack}_db`);
  });
  await eventually("the route", async () => (await fetchStatuses()) === "200 401 200 401");
  for (const commit of ["8c35478", previousCommit]) {
    const intermediate = await previousSkeind(commit);
    cli = intermediate.replace(/skeind$/, "skein");
    for (const host of ["m1", "w1"]) await upgrade(host, intermediate);
  }
  cli = `${root}/bin/skein`;
});

afterAll(async () => {
  await lab.down();
  rmSync(directory, { recursive: true, force: true });
});

test("restarts no task when the manager is upgraded and the stacks are deployed again", () => upgrade("m1"));

test("restores and backs up on a worker that runs the previous version", async () => {
  await forEachStack(async (stack) => {
    await exec(stack, "echo mistake >/data/value");
    if (stack === "path") await exec(stack, "rm /outside/file");
    await skein(`backup restore --yes ${stack}_db`);
    expect(await exec(stack, "cat /data/value")).toBe("before");
    await exec(stack, "echo mixed >/data/value; mkdir -p /outside; echo skipped >/outside/file");
    await skein(`backup run ${stack}_db`);
  });
});

test("restarts no task when the worker is upgraded and the stacks are deployed again", () => upgrade("w1"));

test("restores the backups of the older build, but deletes no anonymous volume with data", async () => {
  await forEachStack(async (stack) => {
    await exec(stack, "echo mistake >/data/value");
    await skein(`backup restore --yes ${stack}_db`);
    expect(await exec(stack, "cat /data/value")).toBe("mixed");
  });
  expect(await exec("path", "cat /outside/file")).toBe("skipped");
});

test("includes the host path and the anonymous volume in the next backups", async () => {
  await forEachStack(async (stack) => {
    await deploy(stack, { VERSION: "2" });
    await exec(stack, "mkdir -p /outside; echo skipped >/outside/file");
    await skein(`backup run ${stack}_db`);
  });
  expect(await skein("backup ls")).not.toContain("are incomplete");
  expect(await fetchStatuses()).toBe("200 401 200 401");
});
