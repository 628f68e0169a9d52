import { readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { expect, test, vi } from "vitest";
import { limits } from "../../../model/shared/limit.ts";
import { getStatePaths } from "../../../node/state/identity.ts";
import type { TestCluster } from "../harness/cluster.ts";
import { useTestCluster } from "../harness/hooks.ts";
import {
  countSessions,
  createConfigs,
  createService,
  encodedBytes,
  eventually,
  findRunningContainer,
  hasIntactFiles,
  untilRunning,
  workerBehindLink,
} from "../harness/slow-link.ts";

/* A real manager and a real worker, with a slow link between them. */

let cluster: TestCluster;
useTestCluster((fresh) => {
  cluster = fresh;
});

vi.setConfig({ testTimeout: 300_000 });

test("a worker on a slow link starts other tasks while large configs are arriving", async () => {
  const { manager, worker, link } = await workerBehindLink(cluster);
  // Create three configs for the large service. Each config takes longer than three heartbeat periods to transfer. The
  // small service's task is sent together with the second config. The large service must also wait for the third
  // config, so it starts after the small service.
  const configs = await createConfigs(manager, { count: 3, bytes: 420_000 });
  const sessions = countSessions(cluster, worker);
  link.speed = { megabitsPerSecond: 1, rttMs: 100 };
  await createService(manager, "large", configs);
  await createService(manager, "small");
  await untilRunning(worker, "small");
  expect(findRunningContainer(worker, "large")).toBeUndefined();
  await untilRunning(worker, "large");
  expect(hasIntactFiles(worker, "large", configs)).toBe(true);
  expect(countSessions(cluster, worker)).toBe(sessions);
  expect((await manager.request("GET", "/tasks")).body).toHaveLength(2);
  // A task that tried to start without its configs would be rejected after 20 seconds.
  expect(cluster.logs).not.toContain("create operation failed; retrying");
  expect(link.outward.peakBytes).toBeLessThan(200_000);
});

test("resumes the transfer of large assignments after disconnects and restarts", async () => {
  const { manager, worker, link } = await workerBehindLink(cluster);
  const configs = await createConfigs(manager, { count: 50, bytes: limits.configBytesMax - 1 });
  expect(encodedBytes(configs)).toBeGreaterThan(2 * limits.grpcMessageBytesMax);
  const cuts = [7_000_001, 23_456_789, 50_000_000];
  link.outward.onDelivered = () => {
    if (link.outward.deliveredBytes < (cuts[0] ?? Number.POSITIVE_INFINITY)) return;
    cuts.shift();
    link.cut();
  };
  await createService(manager, "large", configs);
  await untilRunning(worker, "large");
  expect(cuts).toEqual([]);
  expect(hasIntactFiles(worker, "large", configs)).toBe(true);
  expect(link.outward.deliveredBytes).toBeLessThan(encodedBytes(configs) * 1.15);

  const before = link.outward.deliveredBytes;
  await worker.stop();
  await manager.stop();
  const [leader, restarted] = [await cluster.start("m1"), await cluster.start("w1")];
  await createService(leader, "small");
  await untilRunning(restarted, "small");
  expect(link.outward.deliveredBytes - before).toBeLessThan(500_000);
});

test("the HTTP/2 window grows on a fast link with 100 ms of latency", async () => {
  const { manager, worker, link } = await workerBehindLink(cluster);
  const configs = await createConfigs(manager, { count: 6, bytes: 1_000_000 });
  link.speed = { megabitsPerSecond: 100, rttMs: 100 };
  await createService(manager, "large", configs);
  await untilRunning(worker, "large");
  expect(link.outward.peakBytes).toBeGreaterThan(3 * 65_535);
});

test("does not transfer or store a task's configs again when the task restarts", async () => {
  const { manager, worker, link } = await workerBehindLink(cluster);
  await createService(manager, "large", await createConfigs(manager, { count: 2, bytes: 1_000_000 }));
  const journal = join(getStatePaths(worker.stateDir).worker, "worker.journal");
  const untilSaved = async (): Promise<string> => {
    await untilRunning(worker, "large");
    const container = findRunningContainer(worker, "large") ?? "";
    await eventually(() => expect(readFileSync(journal).includes(`report:${container.split(".")[2]}`)).toBe(true));
    return container;
  };
  await untilSaved();
  await eventually(() => expect(statSync(journal).size).toBeGreaterThan(2_600_000));
  const before = { file: statSync(journal), sent: link.outward.deliveredBytes };
  for (let restart = 0; restart < 3; restart += 1) worker.engine.exit(await untilSaved(), 1);
  await untilSaved();
  expect(link.outward.deliveredBytes - before.sent).toBeLessThan(100_000);
  expect(statSync(journal).ino).toBe(before.file.ino);
  expect(statSync(journal).size - before.file.size).toBeLessThan(100_000);
});
