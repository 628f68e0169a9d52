import { afterAll, beforeAll, expect, test } from "vitest";
import {
  composeFile,
  converged,
  docker,
  emptied,
  eventually,
  fetchFromClient,
  healthy,
  lab,
  linesOf,
  nodeNames,
  runningContainers,
  skein,
  startLoad,
} from "./world.ts";

/* Tests a CA rotation under load while one node is powered off. */

let away = "w2";
let others: readonly string[] = [];
const pageOf = (host: string): string => `http://${lab.host(host).address}:8080/`;

beforeAll(async () => {
  await healthy();
  await skein("m1", "stack", "deploy", "-c", composeFile, "counter");
  const [redis] = await converged("counter_redis", 1);
  away = redis?.host === "w2" ? "w1" : "w2"; // The page needs redis, which is pinned to the node with its data.
  others = nodeNames.filter((host) => host !== away);
  await docker("m1", "node", "update", "--availability", "drain", away);
  await converged("counter_agent", others.length);
  await converged("counter_web", 3);
  await eventually("pages", () => fetchFromClient(pageOf("m1")));
});

afterAll(async () => {
  await lab.start(away); // A failed test may have left the host powered off.
  await docker("m1", "node", "update", "--availability", "active", away);
  await docker("m1", "stack", "rm", "counter");
  await emptied();
  await healthy();
});

async function nodes(): Promise<readonly string[]> {
  return linesOf(await docker("m2", "node", "ls", "--format", "{{.Hostname}} {{.Status}} {{.TLSStatus}}")).sort();
}

test("rotates the root CA without losing a request, a container or a node", async () => {
  const root = await docker("m1", "swarm", "ca");
  const before = await runningContainers();
  await lab.kill(away);
  await eventually("the node to be down", async () => (await nodes()).includes(`${away} Down Ready`));
  const load = startLoad(others.map(pageOf));
  await load.answers(20);
  const printed = await docker("m2", "swarm", "ca", "--rotate");
  await load.answers(20);
  const report = await load.stop();
  expect(report.failures).toEqual([]);
  expect(report.uncounted).toBe(0);
  expect(await runningContainers()).toEqual(before);
  const next = await docker("m1", "swarm", "ca");
  expect(next).not.toBe(root);
  expect(printed).toContain(next);
  await lab.start(away);
  await eventually("all to be ready", async () => (await nodes()).every((line) => line.endsWith(" Ready Ready")));
  expect(await nodes()).toHaveLength(nodeNames.length);
  await docker("m1", "node", "update", "--availability", "active", away);
  await converged("counter_agent", nodeNames.length);
});
