import { expect, test, vi } from "vitest";
import type { TestCluster } from "../harness/cluster.ts";
import { useTestCluster } from "../harness/hooks.ts";
import {
  countSessions,
  createConfigs,
  createService,
  encodedBytes,
  eventually,
  hasIntactFiles,
  linkTo,
  managerBehindLink,
  untilRunning,
  workerBehindLink,
} from "../harness/slow-link.ts";

/* Tests transfers that take longer than the RPC and task timeouts. */

let cluster: TestCluster;
useTestCluster((fresh) => {
  cluster = fresh;
});

vi.setConfig({ testTimeout: 300_000 });

test("a manager joins and forwards large requests over a 1 Mbit/s link", async () => {
  const { manager, link: toLeader } = await managerBehindLink(cluster);
  const configs = await createConfigs(manager, { count: 3, bytes: 600_000 });
  const { JoinTokens } = (await manager.request("GET", "/swarm")).body;
  const second = await cluster.start("m2");
  const toSecond = await linkTo(second);
  for (const link of [toLeader, toSecond]) link.speed = { megabitsPerSecond: 1, rttMs: 100 };
  const addresses = { RemoteAddrs: [toLeader.address], AdvertiseAddr: toSecond.address, ListenAddr: second.address };
  await second.request("POST", "/swarm/join", { ...addresses, JoinToken: JoinTokens.Manager });
  await eventually(() => expect(second.node.state()).toMatchObject({ local: "active", controlAvailable: true }));
  expect(toSecond.inward.deliveredBytes).toBeLessThan(encodedBytes(configs) * 1.5);
  await createConfigs(second, { count: 1, bytes: 400_000 });
  expect((await second.request("GET", "/configs")).body).toHaveLength(4);
});

test("a task does not time out while large configs are still arriving", async () => {
  const { manager, worker, link } = await workerBehindLink(cluster);
  const configs = await createConfigs(manager, { count: 2, bytes: 1_000_000 });
  const sessions = countSessions(cluster, worker);
  link.speed = { megabitsPerSecond: 0.512, rttMs: 100 };
  await createService(manager, "large", configs);
  await untilRunning(worker, "large");
  expect(hasIntactFiles(worker, "large", configs)).toBe(true);
  expect(countSessions(cluster, worker)).toBe(sessions);
  expect((await manager.request("GET", "/tasks")).body).toHaveLength(1);
});
