import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import {
  eventually,
  lab,
  leader,
  nodeNames,
  removeAllServices,
  waitForContainers,
  waitUntilHealthy,
} from "../harness/cluster.ts";
import { allowSlowRestarts } from "../harness/restarts.ts";
import {
  createSite,
  expectNoFailedRequest,
  type Pebble,
  startPebble,
  updateSite,
  waitForNoProxy,
  waitForSite,
} from "./harness.ts";
import { findProxyProcesses, startOnClient } from "./processes.ts";

/*
 * Tests the lifecycle of one HTTPS site. Each test continues from the previous test's state. ingress.long.ts covers
 * more failure cases.
 */

const host = "shop.test";
let pebble: Pebble;

beforeAll(async () => {
  await waitUntilHealthy();
  await removeAllServices();
  pebble = await startPebble("client");
});
afterAll(async () => {
  for (const node of nodeNames) await lab.start(node);
  await waitUntilHealthy();
  await removeAllServices();
  await pebble.stop();
});

test("runs no proxy while the cluster has no routes", () => waitForNoProxy());

test("delivers a single ACME certificate to all five nodes, even if the leader is killed while it orders the certificate", async () => {
  const gate = startOnClient([process.execPath, `${import.meta.dirname}/validation-gate.ts`, lab.host("w1").address]);
  onTestFinished(gate.stop);
  await eventually("the gate", async () => gate.getOutput().includes("listening"));
  const killed = await leader();
  await createSite("shop", "--replicas", "2");
  await eventually("the validation", async () => gate.getOutput().includes("holding"));
  await lab.killAgent(killed);
  gate.input.write("release\n");
  await waitForSite(host, pebble.ca, ["w1"]);
  await lab.start(killed);
  expect(new Set(await waitForSite(host, pebble.ca)).size).toBe(1);
  expect(pebble.countOrders()).toBe(1);
  await waitUntilHealthy();
  await waitForContainers("shop", 2);
});

test("drops no requests during a rolling update, and forwards the client's address", async () => {
  const results = await expectNoFailedRequest({ host, ca: pebble.ca, method: "POST" }, () => updateSite("shop", 2));
  expect(results.at(-1).body.split(" ")).toEqual(["2", expect.any(String), lab.host("client").address]);
});

test("keeps the same proxy running while skeind restarts", async () => {
  await allowSlowRestarts();
  const listPids = () => findProxyProcesses("w1").map(({ pid }) => pid);
  const before = listPids();
  await expectNoFailedRequest({ host, ca: pebble.ca, method: "POST" }, async () => {
    await lab.stopAgent("w1");
    await lab.start("w1");
    await waitUntilHealthy();
  });
  expect([before.length, listPids()]).toEqual([2, before]);
});

test("frees ports 80 and 443 when the last route is removed", async () => {
  await removeAllServices();
  await waitForNoProxy();
});
