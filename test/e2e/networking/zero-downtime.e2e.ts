import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import {
  docker,
  eventually,
  fetchFromClient,
  lab,
  nodeNames,
  removeAllServices,
  startLoad,
  waitForContainers,
  waitUntilHealthy,
} from "../harness/cluster.ts";

/* Tests that no request is routed to a task that cannot respond. */

beforeAll(async () => {
  await waitUntilHealthy();
  await removeAllServices();
});
afterAll(async () => {
  await Promise.all(nodeNames.map((host) => lab.heal(host)));
  await waitUntilHealthy();
  await removeAllServices();
});

const port = 8_092;
const getHealthUrl = (host: string): string => `http://${lab.host(host).address}:${port}/healthz`;
/** A server that opens its port one second after it starts. */
const slow = ["--entrypoint", "sh", "skein/counter", "-c", "sleep 1; exec counter"] as const;
const check = ["--health-cmd", "wget -q -O /dev/null http://127.0.0.1/healthz", "--health-interval", "500ms"] as const;

async function create(replicas: number, ...args: readonly string[]): Promise<void> {
  const common = ["--quiet", "--name", "web", "--replicas", `${replicas}`, "--publish", `${port}:80`];
  await docker("m1", "service", "create", ...common, ...args, ...slow);
}

test.each([
  ["the only task with start-first", 1, ["--update-order", "start-first"]],
  ["two tasks one at a time", 2, []],
  ["two tasks with a health check, one at a time", 2, check],
])("drops no requests on any node during an update (replacing %s)", async (_, replicas, args) => {
  onTestFinished(() => removeAllServices());
  await create(replicas, "--update-monitor", "500ms", ...args);
  const loads = nodeNames.map((host) => startLoad([getHealthUrl(host)]));
  await Promise.all(loads.map((load) => load.waitForResponses(10)));
  await docker("m1", "service", "update", "--quiet", "--detach", "--env-add", "V=2", "web");
  await eventually("the update", async () => {
    return (await docker("m1", "service", "inspect", "--format", "{{.UpdateStatus.State}}", "web")) === "completed";
  });
  await Promise.all(loads.map((load) => load.waitForResponses(10)));
  const reports = await Promise.all(loads.map((load) => load.stop()));
  const failures = reports.flatMap((report) => report.failures);
  // The summary of a CI run truncates the diff, so the message includes the first errors.
  expect(failures, JSON.stringify(failures.slice(0, 3))).toEqual([]);
});

test("routes requests to reachable tasks during a loss of quorum", async () => {
  await create(5);
  const hosts = (await waitForContainers("web", 5)).map(({ host }) => host);
  expect(hosts.sort()).toEqual([...nodeNames]);
  await Promise.all(["m2", "m3"].map((host) => lab.cut(host)));
  for (const host of ["m1", "w1"]) {
    await eventually(`thirty consecutive responses from ${host}`, async () => {
      for (let count = 0; count < 30; count += 1)
        if ((await fetchFromClient(getHealthUrl(host))) === undefined) return false;
      return true;
    });
  }
  await Promise.all(["m2", "m3"].map((host) => lab.heal(host)));
  await waitUntilHealthy();
});
