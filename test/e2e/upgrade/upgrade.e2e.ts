import { mkdtempSync, readFileSync, renameSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { afterAll, afterEach, beforeAll, expect, test } from "vitest";
import { buildDemoImages } from "../../../deploy/images/build.ts";
import { findHostProcesses, readProcesses } from "../../../deploy/lab/processes.ts";
import type { Output } from "../../../deploy/tools/command.ts";
import type { RollbackPlan } from "../../../model/api/rollback-plan.ts";
import {
  composeFile,
  docker,
  dockerTry,
  engine,
  eventually,
  fetchFromClient,
  lab,
  leader,
  managerNames,
  nodeNames,
  root,
  runningContainers,
  skein,
  skeinTry,
  splitLines,
  startLoad,
  waitForContainers,
  waitUntilHealthy,
} from "../harness/cluster.ts";
import { previousSkeind } from "./previous-version.ts";

/* Upgrades a running cluster as described in docs/guides/upgrades.md, and then rolls it back. Each test continues from
 * the previous test's state. test/e2e/machines/machine-upgrade.long.ts does the same with `skein machine upgrade`. */

const current = `${root}/bin/skeind`;
let previous: string;
const directory = mkdtempSync(`${tmpdir()}/skein-upgrade-`);
const pages = (): string[] => nodeNames.map((host) => `http://${lab.host(host).address}:8080/`);

beforeAll(async () => {
  previous = await previousSkeind();
  process.env["SKEIN_LAB_SKEIND"] = previous;
  await lab.down();
  await lab.up({ managers: 3, workers: 2, agents: true, images: await buildDemoImages(() => undefined) });
  await docker("m1", "stack", "deploy", "--resolve-image=never", "--compose-file", composeFile, "counter");
  // With the default period, a slow restart of skeind would mark the node down.
  await docker("m1", "swarm", "update", "--dispatcher-heartbeat", "20s");
  const oldSkein = (...args: readonly string[]) => lab.exec("m1", [previous.replace(/skeind$/, "skein"), ...args]);
  expect(
    await oldSkein("access", "grant", "viewer", "--role", "view", "--output", `${directory}/viewer`),
  ).toMatchObject({ code: 0 });
  const route = ["host=admin.test", "port=80", "tls=off", "allow=192.0.2.0/24", "max-body=1m"].flatMap((key) => [
    "--label",
    `skein.http.${key}`,
  ]);
  await docker(
    "m1",
    "service",
    "create",
    "--detach",
    "--no-resolve-image",
    "--name",
    "admin",
    ...route,
    "busybox",
    "httpd",
    "-f",
  );
  await waitUntilServing(3);
  await eventually("the route", async () => (await fetchRouteStatuses()).every((status) => status === "403"));
});

afterEach(async ({ task }) => {
  if (task.result?.state !== "fail") return;
  console.log((await dockerTry("m1", "stack", "ps", "--no-trunc", "counter")).stdout);
  for (const host of nodeNames) console.log(host, readFileSync(lab.host(host).skeinLog, "utf8").slice(-4_000));
});

afterAll(async () => {
  await lab.down();
  rmSync(directory, { recursive: true, force: true });
});

/**
 * Waits until the given number of web tasks respond through every node. Each response must include a visit count from
 * Redis.
 */
async function waitUntilServing(replicas: number): Promise<void> {
  await waitForContainers("counter_agent", nodeNames.length);
  const waitForTasks = async (url: string): Promise<void> => {
    const tasks = new Set<string>();
    await eventually(`${replicas} tasks to count at ${url}`, async () => {
      const task = /^task: (\S+)$[\s\S]*^count: \d+$/m.exec((await fetchFromClient(url)) ?? "")?.[1];
      if (task !== undefined) tasks.add(task);
      return tasks.size === replicas;
    });
  };
  await Promise.all(pages().map(waitForTasks));
}

/** Returns each container's start time and overlay address, the virtual IPs, and the subnet. */
async function addresses(): Promise<string[]> {
  const address = "{{.NetworkSettings.Networks.counter_counter.IPAddress}}";
  const containers = (await runningContainers()).map(
    async ({ host, id, name, startedAt }) => `${name} ${startedAt} ${await engine(host, "inspect", "-f", address, id)}`,
  );
  const virtual = "{{.Spec.Name}} {{range .Endpoint.VirtualIPs}}{{.Addr}} {{end}}";
  return [
    ...(await Promise.all(containers)).sort(),
    ...splitLines(await docker("m1", "service", "inspect", "-f", virtual, "counter_web", "counter_redis")),
    await docker("m1", "network", "inspect", "-f", "{{range .IPAM.Config}}{{.Subnet}}{{end}}", "counter_counter"),
  ];
}

function fetchRouteStatuses(): Promise<string[]> {
  const curl = ["curl", "-sm10", "--noproxy", "*", "-o", "/dev/null", "-w", "%{http_code}", "-H", "Host: admin.test"];
  return Promise.all(
    managerNames.map(async (host) => (await lab.exec("client", [...curl, `http://${lab.host(host).address}/`])).stdout),
  );
}

/** Checks the allow list on each manager's proxy, and sends a viewer's write to these managers. */
async function expectClosed(managers: readonly string[] = managerNames): Promise<void> {
  expect(await fetchRouteStatuses()).toEqual(["403", "403", "403"]);
  for (const host of managers) {
    const viewer = [
      "env",
      "DOCKER_TLS_VERIFY=1",
      `DOCKER_CERT_PATH=${directory}/viewer`,
      `DOCKER_HOST=tcp://${lab.host(host).address}:2376`,
    ];
    const { stderr } = await lab.exec("client", [...viewer, "docker", "service", "scale", "--detach", "admin=0"]);
    // A manager that cannot read the state cannot verify the viewer.
    expect(stderr, host).toMatch(/requires the deploy role|cannot verify access/);
  }
}

async function start(host: string, skeind: string): Promise<void> {
  process.env["SKEIN_LAB_SKEIND"] = skeind;
  await lab.start(host);
  const { agent } = findHostProcesses(readProcesses(), lab.host(host));
  expect(agent?.argv).toContain(skeind.replace("bin/skeind", "daemon/main.ts"));
}

async function restart(host: string, skeind: string): Promise<void> {
  await lab.stopAgent(host);
  await start(host, skeind);
}

/** Runs the steps while a client sends requests to all nodes. No request may fail, and no container may restart. */
async function runUnderLoad(steps: readonly (() => Promise<unknown>)[]): Promise<void> {
  const before = await addresses();
  const load = startLoad(pages().map((url) => `${url}healthz`));
  try {
    for (const step of steps) {
      await step();
      await load.waitForResponses(25);
    }
  } finally {
    expect.soft((await load.stop()).failures).toEqual([]);
  }
  expect(await addresses()).toEqual(before);
}

/** Waits for the next leader, because a write that is forwarded to the dead leader has an unknown outcome. */
async function killLeader(host: string, survivor: string): Promise<void> {
  await lab.killAgent(host);
  await eventually("a new leader", async () => (await leader([survivor])) !== host);
}

async function scale(replicas: number): Promise<void> {
  await docker("m1", "service", "scale", "--detach", `counter_web=${replicas}`);
  await waitUntilServing(replicas);
}

async function readPlan(host: string): Promise<RollbackPlan> {
  const url = "http://localhost/skein/v1/upgrade/rollback";
  return JSON.parse((await lab.exec(host, ["curl", "-s", "--unix-socket", lab.host(host).skeinSocket, url])).stdout);
}

const listNetworks = (host: string): Promise<string> => docker(host, "network", "ls", "--format", "{{.Name}}");

/** Sends a request through a manager to the engine of another node. */
async function inspectContainer(manager: string, node: string): Promise<Output> {
  const container = (await runningContainers("counter_agent")).find(({ host }) => host === node);
  return await dockerTry(manager, "container", "inspect", container?.id ?? "");
}

/** Expects `exec` and `cp` through a manager to fail with this message, rather than with a timeout. */
async function expectRejected(manager: string, node: string, message: RegExp): Promise<void> {
  const id = (await runningContainers("counter_agent")).find(({ host }) => host === node)?.id ?? "";
  const commands = [
    ["exec", id, "true"],
    ["cp", `${id}:/etc/hostname`, "-"],
  ];
  for (const { stderr } of await Promise.all(commands.map((command) => dockerTry(manager, ...command))))
    expect.soft(stderr).toMatch(message);
}

test("keeps the previous version in the lead while only one manager is upgraded, even if the leader dies", async () => {
  expect(await leader()).toBe("m1");
  await runUnderLoad([
    () =>
      restart("m2", current)
        .then(waitUntilHealthy)
        .then(() => expectClosed()),
    async () => {
      await expectRejected("m3", "m2", /node m2: the manager runs Skein 0\.4.*`skein machine upgrade`/);
      await expectRejected("m2", "w1", /w1 runs Skein 0\.4.*upgrade w1 first/);
      await killLeader("m1", "m2");
      await docker("m2", "network", "create", "--driver", "overlay", "kept");
      expect(await leader(["m2"])).toBe("m3");
      await expectClosed(["m2", "m3"]);
    },
    () => start("m1", previous).then(waitUntilHealthy),
  ]);
  expect(await readPlan("m2")).toMatchObject({ IsMigrated: false });
});

test("migrates when the old leader dies with two managers upgraded, and keeps the new rows from it when it returns", async () => {
  await runUnderLoad([
    () =>
      restart("m1", current)
        .then(waitUntilHealthy)
        .then(() => expectClosed()),
    async () => {
      await killLeader("m3", "m1");
      await docker("m1", "network", "create", "--driver", "overlay", "lost");
      await expectClosed(["m1", "m2"]);
      expect((await inspectContainer("m1", "w1")).stderr).toMatch(/w1 runs Skein 0\.4.*upgrade w1 first/);
    },
    async () => {
      await start("m3", previous);
      expect(await listNetworks("m3")).toContain("lost");
      await docker("m3", "network", "create", "--driver", "overlay", "forwarded");
      expect(await docker("m1", "node", "inspect", "--format", "{{.ManagerStatus.Reachability}}", "m3")).toBe(
        "unreachable",
      );
      await expectRejected("m3", "m1", /m3 runs Skein 0\.4.*upgrade m3 with/);
      await expectClosed();
      await skein("m1", "stack", "deploy", "--dry-run", "--resolve-image=never", "-c", composeFile, "counter");
    },
  ]);
});

test("upgrades the other nodes without restarting a container, changing an address or failing a request", async () => {
  await runUnderLoad(
    ["m3", "w1", "w2"].map(
      (host) => () =>
        restart(host, current)
          .then(waitUntilHealthy)
          .then(() => expectClosed()),
    ),
  );
  await waitUntilServing(3);
  expect(await inspectContainer("m1", "w1")).toMatchObject({ code: 0 });
});

test("runs new tasks alongside tasks that the older version started, and passes `skein doctor`", async () => {
  await scale(5);
  expect(await skeinTry("m1", "doctor")).toMatchObject({ code: 0 });
});

test("does not start the previous version on the migrated state", async () => {
  const host = lab.host("m2");
  // The daemon responds to pings before it opens the log, so the start may or may not report the exit.
  await Promise.allSettled([restart("m2", previous)]);
  await eventually("skeind to exit", async () => findHostProcesses(readProcesses(), host).agent === undefined);
  expect(readFileSync(host.skeinLog, "utf8")).toContain("is not valid JSON");
  await start("m2", current);
  await waitUntilHealthy();
});

test("names the losses of a rollback, and returns to the kept state while it keeps serving", async () => {
  const { Losses, Obstacles } = await readPlan("m3");
  expect(Obstacles).toEqual([]);
  expect(Losses.toSorted()).toEqual([
    "network forwarded was added, and is removed",
    "network lost was added, and is removed",
    "service counter_web: newer tasks are replaced",
    "service counter_web: the changes are undone",
  ]);
  await scale(3);
  await waitForContainers("counter_web", 3);
  // The rollback would stop a task that has replaced an older task, for example on a node that was marked as down.
  expect((await readPlan("m3")).Losses).not.toContain("service counter_web: newer tasks are replaced");
  // At a raised priority, daemons that start together would take both cores from the containers.
  delete process.env["SKEIN_LAB_PRIORITY"];
  await runUnderLoad([
    async () => {
      await Promise.all(managerNames.map((host) => lab.stopAgent(host)));
      for (const host of managerNames) {
        const raft = `${lab.host(host).stateDirectory}/skein/raft`;
        renameSync(raft, `${raft}.old`);
        if (host !== "m2") renameSync(`${raft}.old/before-upgrade`, raft);
      }
      await Promise.all(managerNames.map((host) => start(host, previous)));
      await waitUntilHealthy();
      await expectClosed();
    },
    () => Promise.all(["w1", "w2"].map((host) => restart(host, previous))).then(waitUntilHealthy),
  ]);
  expect(splitLines(await listNetworks("m2")).filter((name) => /^(kept|lost|forwarded)$/.test(name))).toEqual(["kept"]);
  await scale(4);
});

test("leaves DNS to the older version after the rollback", async () => {
  const hasStandbyResolver = (host: string): boolean =>
    findHostProcesses(readProcesses(), lab.host(host)).all.some(({ argv }) => argv.includes("--standby-dns"));
  await expect.poll(() => nodeNames.filter(hasStandbyResolver), { timeout: 60_000 }).toEqual([]);
});
