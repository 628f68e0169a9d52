import { afterAll, beforeAll, expect, test } from "vitest";
import {
  composeFile,
  docker,
  eventually,
  fetchFromClient,
  lab,
  nodeNames,
  removeAllServices,
  runningContainers,
  skein,
  splitLines,
  startLoad,
  waitForContainers,
  waitUntilHealthy,
} from "../harness/cluster.ts";

/* Tests a CA rotation under load while one node is powered off. */

let offlineNode = "w2";
let onlineNodes: readonly string[] = [];
const getPageUrl = (host: string): string => `http://${lab.host(host).address}:8080/`;

beforeAll(async () => {
  await waitUntilHealthy();
  await skein("m1", "stack", "deploy", "-c", composeFile, "counter");
  const [redis] = await waitForContainers("counter_redis", 1);
  // Power off a node that does not run Redis. The demo page needs Redis, and Redis is pinned to the node that has its
  // data.
  offlineNode = redis?.host === "w2" ? "w1" : "w2";
  onlineNodes = nodeNames.filter((host) => host !== offlineNode);
  await docker("m1", "node", "update", "--availability", "drain", offlineNode);
  await eventually("the drain", async () => (await runningContainers()).every(({ host }) => host !== offlineNode));
  await waitForContainers("counter_agent", onlineNodes.length);
  await waitForContainers("counter_web", 3);
  await eventually("pages", () => fetchFromClient(getPageUrl("m1")));
});

afterAll(async () => {
  await lab.start(offlineNode); // A failed test may have left the host powered off.
  await docker("m1", "node", "update", "--availability", "active", offlineNode);
  await docker("m1", "stack", "rm", "counter");
  await removeAllServices();
  await waitUntilHealthy();
});

async function nodes(): Promise<readonly string[]> {
  return splitLines(await docker("m2", "node", "ls", "--format", "{{.Hostname}} {{.Status}} {{.TLSStatus}}")).sort();
}

test("rotates the root CA without losing a request, a container or a node", async () => {
  const root = await docker("m1", "swarm", "ca");
  const before = await runningContainers();
  await lab.kill(offlineNode);
  await eventually("the node to be down", async () => (await nodes()).includes(`${offlineNode} Down Ready`));
  const load = startLoad(onlineNodes.map(getPageUrl));
  await load.waitForResponses(20);
  const printed = await docker("m2", "swarm", "ca", "--rotate");
  await load.waitForResponses(20);
  const report = await load.stop();
  expect(report.failures).toEqual([]);
  expect(report.uncounted).toEqual([]);
  expect(await runningContainers()).toEqual(before);
  const next = await docker("m1", "swarm", "ca");
  expect(next).not.toBe(root);
  expect(printed).toContain(next);
  await lab.start(offlineNode);
  await eventually("all nodes to be ready", async () => (await nodes()).every((line) => line.endsWith(" Ready Ready")));
  expect(await nodes()).toHaveLength(nodeNames.length);
  await docker("m1", "node", "update", "--availability", "active", offlineNode);
  await waitForContainers("counter_agent", nodeNames.length);
});
