import { afterAll, beforeAll, expect, test } from "vitest";
import { buildDemoImages } from "../../../deploy/images/build.ts";
import { findHostProcesses, readProcesses } from "../../../deploy/lab/processes.ts";
import {
  composeFile,
  docker,
  engine,
  eventually,
  fetchFromClient,
  lab,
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
import { allowSlowRestarts } from "../harness/restarts.ts";
import { previousSkeind } from "./previous-version.ts";

/* Upgrades a running cluster as described in docs/guides/upgrades.md, and then downgrades it. */

const current = `${root}/bin/skeind`;
let previous: string;
const pages = (): string[] => nodeNames.map((host) => `http://${lab.host(host).address}:8080/`);

beforeAll(async () => {
  previous = await previousSkeind();
  process.env["SKEIN_LAB_SKEIND"] = previous;
  await lab.down();
  await lab.up({ managers: 3, workers: 2, agents: true, images: await buildDemoImages(() => undefined) });
  await docker("m1", "stack", "deploy", "--resolve-image=never", "--compose-file", composeFile, "counter");
  await waitUntilServing(3);
});

afterAll(() => lab.down());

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

/** Restarts each manager and then the workers with the given `skeind`, while a client sends requests to all nodes. */
async function restartNodesWith(skeind: string): Promise<void> {
  const before = await addresses();
  const load = startLoad(pages().map((url) => `${url}healthz`));
  process.env["SKEIN_LAB_SKEIND"] = skeind;
  const restart = async (host: string): Promise<void> => {
    await lab.stopAgent(host);
    await lab.start(host);
    const { agent } = findHostProcesses(readProcesses(), lab.host(host));
    expect(agent?.argv).toContain(skeind.replace("bin/skeind", "daemon/main.ts"));
  };
  for (const hosts of [["m1"], ["m2"], ["m3"], ["w1", "w2"]]) {
    await Promise.all(hosts.map(restart));
    await waitUntilHealthy();
    // The managers now run both versions. The previous version accepts a revision only if all managers report support.
    if (hosts.includes("m1"))
      await skein("m1", "stack", "deploy", "--dry-run", "--resolve-image=never", "-c", composeFile, "counter");
    await load.waitForResponses(25);
  }
  expect((await load.stop()).failures).toEqual([]);
  expect(await addresses()).toEqual(before);
}

async function scale(replicas: number): Promise<void> {
  await docker("m1", "service", "scale", "--detach", `counter_web=${replicas}`);
  await waitUntilServing(replicas);
}

test("upgrades without restarting a container, changing an address or failing a request", async () => {
  await allowSlowRestarts();
  await restartNodesWith(current);
  await waitUntilServing(3);
});

test("runs new tasks alongside tasks that the older version started, and passes `skein doctor`", async () => {
  await scale(5);
  expect(await skeinTry("m1", "doctor")).toMatchObject({ code: 0 });
});

test("keeps serving while nodes are downgraded", async () => {
  await allowSlowRestarts();
  await restartNodesWith(previous);
  await waitUntilServing(5);
  await scale(6);
});

test("leaves DNS to the older version after the downgrade", async () => {
  const hasStandbyResolver = (host: string): boolean =>
    findHostProcesses(readProcesses(), lab.host(host)).all.some(({ argv }) => argv.includes("--standby-dns"));
  await expect.poll(() => nodeNames.filter(hasStandbyResolver), { timeout: 60_000 }).toEqual([]);
});
