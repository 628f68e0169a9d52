import { existsSync, writeFileSync } from "node:fs";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { buildDemoImages } from "../../../deploy/images/build.ts";
import { findHostProcesses, readProcesses, sendSignal } from "../../../deploy/lab/processes.ts";
import {
  docker,
  engine,
  eventually,
  lab,
  leader,
  nodeNames,
  runningContainers,
  skein,
  waitForContainers,
  waitUntilHealthy,
} from "../harness/cluster.ts";
import { capturePackets } from "../harness/packet-capture.ts";
import { previousCommit, previousSkeind } from "../upgrade/previous-version.ts";
import {
  createSite,
  expectNoFailedRequest,
  type LoadOptions,
  startPebble,
  updateSite,
  waitForNoProxy,
  waitForSite,
} from "./harness.ts";
import { findProxyProcesses } from "./processes.ts";
import { serverScript } from "./servers.ts";

/*
 * Tests the ingress on five nodes under steady load and injected faults. The site shop.test has one task on each node.
 */

const internal = ["--label", "skein.http.tls=internal"];
let shop: LoadOptions;

beforeAll(async () => {
  await lab.down();
  const images = (await buildDemoImages(() => undefined)).filter(({ name }) => name.startsWith("busybox"));
  await lab.up({ managers: 3, workers: 2, agents: true, images });
  await docker("m1", "network", "create", "--driver", "overlay", "front");
  await createSite("shop", "--mode", "global", "--network", "front", ...internal);
  await waitForContainers("shop", 5);
  shop = { host: "shop.test", ca: `${await skein("m1", "ingress", "ca")}\n`, method: "POST" };
  await waitForSite(shop.host, shop.ca);
});
afterAll(() => lab.down());

const except = (node: string): string[] => nodeNames.filter((name) => name !== node);

async function waitUntilRestored(): Promise<void> {
  await waitUntilHealthy();
  await waitForContainers("shop", 5);
  await waitForSite(shop.host, shop.ca);
}

async function restartWith(node: string, skeind?: string): Promise<void> {
  await lab.stopAgent(node);
  if (skeind !== undefined) process.env["SKEIN_LAB_SKEIND"] = skeind;
  await lab.start(node).finally(() => delete process.env["SKEIN_LAB_SKEIND"]);
  await waitUntilHealthy();
}

test("renews a certificate on all nodes under load", async () => {
  const pebble = await startPebble("w1", 90);
  onTestFinished(pebble.stop);
  await createSite("short");
  const [first] = await waitForSite("short.test", pebble.ca);
  await expectNoFailedRequest({ host: "short.test", ca: pebble.ca, method: "POST" }, (getResults) =>
    eventually("the renewed certificate on every node", async () => {
      const renewed = getResults().filter(({ serial }) => serial !== undefined && serial !== first);
      return new Set(renewed.map(({ address }) => address)).size === nodeNames.length;
    }),
  );
  expect(pebble.countOrders()).toBe(2);
  await docker("m1", "service", "rm", "short");
});

test("drops no requests during a start-first update", () =>
  expectNoFailedRequest(shop, () => updateSite("shop", 2, "--update-order", "start-first")));

test("drops no requests while a node is drained and activated", () =>
  expectNoFailedRequest(shop, async () => {
    await docker("m1", "node", "update", "--availability", "drain", "w2");
    await waitForContainers("shop", 4);
    await docker("m1", "node", "update", "--availability", "active", "w2");
    await waitForContainers("shop", 5);
  }));

test("drops no requests while skeind restarts on every node, or is killed on the leader", () =>
  expectNoFailedRequest(shop, async () => {
    for (const node of nodeNames) await restartWith(node);
    const killed = await leader();
    await lab.killAgent(killed);
    await lab.start(killed);
    await waitUntilHealthy();
  }));

test.each(["a worker", "the leader"])("drops no GET requests on other nodes when %s loses power", async (role) => {
  const victim = role === "a worker" ? "w2" : await leader();
  const survivor = victim === "m1" ? "m2" : "m1";
  // Use many slow clients, so that the task on the failing node is certain to have requests in progress.
  await expectNoFailedRequest(
    { ...shop, method: "GET", nodes: except(victim), slowClients: 10 },
    async (getResults) => {
      const pids = findProxyProcesses(victim).map(({ pid }) => pid);
      await lab.cut(victim); // Disconnect first, so that the killed processes cannot close their connections.
      await lab.kill(victim);
      expect([pids.length, pids.filter((pid) => existsSync(`/proc/${pid}`))]).toEqual([2, []]);
      await leader([survivor]);
      await eventually(`${victim} to be down`, async () => {
        return (await docker(survivor, "node", "inspect", "--format", "{{.Status.State}}", victim)) === "down";
      });
      // Keep the node powered off for a while. If it restarted now, it would reset the hanging connections.
      const done = getResults().length;
      await eventually("500 more responses", async () => getResults().length > done + 500);
      await lab.start(victim);
      const before = getResults().length;
      await eventually(`a response from a task on ${victim}`, async () =>
        getResults()
          .slice(before)
          .some(({ body }) => body?.includes(victim)),
      );
    },
  );
  await waitUntilRestored();
});

test("queues requests while the only replica is replaced", async () => {
  await createSite("single", ...internal);
  await waitForSite("single.test", shop.ca);
  await expectNoFailedRequest({ ...shop, host: "single.test" }, () => updateSite("single", 2));
});

test("queues GET requests while the only replica restarts after a crash", async () => {
  await expectNoFailedRequest({ ...shop, host: "single.test", method: "GET" }, async () => {
    const [{ host, id }] = await waitForContainers("single", 1);
    await engine(host, "kill", id);
    await eventually("a new task", async () => (await runningContainers("single")).some((task) => task.id !== id));
  });
  await docker("m1", "service", "rm", "single");
});

test("drops no requests while a deploy renames the authentication service", async () => {
  const file = `${lab.host("client").stateDirectory}/wiki.json`;
  const createService = (http: object) => ({
    image: "busybox",
    command: ["sh", "-c", serverScript.split("$").join("$$")],
    deploy: { update_config: { monitor: "500ms" } },
    "x-skein": { http: { port: 3_000, tls: "internal", ...http } },
  });
  const deploy = (name: string, host = "sso.test"): Promise<string> => {
    const web = createService({ host: "wiki.test", "forward-auth": `${name}/cgi-bin/wait?0` });
    writeFileSync(file, JSON.stringify({ services: { web, [name]: createService({ host }) } }));
    return skein("m1", "stack", "deploy", "--resolve-image=never", "--prune", "-c", file, "wiki");
  };
  await deploy("sso");
  await waitForSite("wiki.test", shop.ca);
  await expectNoFailedRequest({ ...shop, host: "wiki.test" }, async () => {
    for (const name of ["login", "gate", "sso"]) expect(await deploy(name)).toContain("Removing service");
    expect(await deploy("id", "id.test")).toContain("Removing service");
  });
  await skein("m1", "stack", "rm", "--yes", "--detach=false", "wiki");
});

test("restarts a proxy that was killed", async () => {
  const processes = findProxyProcesses("w1");
  expect(processes).not.toEqual([]);
  // A worker exits when its master dies, so it may be gone before it gets its own signal.
  for (const { pid } of processes) sendSignal(pid, "SIGKILL");
  await waitForSite(shop.host, shop.ca, ["w1"]);
});

test("freezing a host also freezes its proxy", async () => {
  await lab.freeze("w1");
  try {
    await expect.poll(() => findProxyProcesses("w1").map(({ state }) => state)).toEqual(["T", "T"]);
  } finally {
    await lab.thaw("w1");
  }
  await waitUntilRestored();
});

test("keeps serving routes while a worker is downgraded, and after that worker is upgraded again", async () => {
  const previous = await previousSkeind();
  const containers = await runningContainers("shop");
  await expectNoFailedRequest(shop, async () => {
    await restartWith("w2", previous);
    expect(findHostProcesses(readProcesses(), lab.host("w2")).agent?.argv.join()).toContain(`skein-${previousCommit}`);
    expect(await runningContainers("shop")).toEqual(containers);
    await updateSite("shop", 3);
    await restartWith("w2");
  });
  await waitUntilRestored();
});

test("sends no request in plaintext between nodes when the routing mesh is encrypted", async () => {
  const capture = () =>
    capturePackets("w1", async () => {
      // The proxy balances requests across the five tasks in round-robin order.
      for (let count = 0; count < 5; count += 1) await waitForSite(shop.host, shop.ca, ["w1"]);
    });
  expect(await capture()).toContain("cgi-bin/wait");
  await skein("m1", "swarm", "update", "--encrypt");
  await eventually("encrypted traffic", async () => !(await capture()).includes("cgi-bin/wait"));
  await expectNoFailedRequest(shop, (getResults) =>
    eventually("a response from every task", async () => {
      return new Set(getResults().flatMap(({ body }) => body?.split(" ")[1] ?? [])).size === 5;
    }),
  );
});

test("stops the proxy and deletes its keys when the node leaves the swarm", async () => {
  await docker("w2", "swarm", "leave");
  await waitForNoProxy(["w2"]);
  expect(existsSync(`${lab.host("w2").runDirectory}/ingress`)).toBe(false);
});
