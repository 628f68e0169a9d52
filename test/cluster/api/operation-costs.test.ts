import { TLSSocket } from "node:tls";
import { afterEach, expect, test, vi } from "vitest";
import { assertPresent } from "../../../base/assert.ts";
import { realFiles } from "../../../raft/io/files.ts";
import { type TestCluster, type TestNode, until } from "../harness/cluster.ts";
import { useTestCluster } from "../harness/hooks.ts";
import { startSwarm } from "../harness/rotation.ts";

/* Guards the results of docs/internals/benchmarks.md with counts that do not depend on the speed of the host. */

let cluster: TestCluster;
useTestCluster((fresh) => {
  cluster = fresh;
});
afterEach(() => {
  vi.restoreAllMocks();
});

/** Counts are averaged over this many operations and rounded, so that a few background writes do not change them. */
const operations = 40;

async function createService(via: TestNode, Name: string, Replicas: number): Promise<void> {
  const spec = { Name, TaskTemplate: { ContainerSpec: { Image: "busybox" } }, Mode: { Replicated: { Replicas } } };
  const { status } = await via.request("POST", "/services/create", spec);
  expect(status).toBe(201);
}

async function countPerOperation(leader: TestNode, operation: (index: number) => Promise<unknown>) {
  const getLastIndex = (): number => assertPresent(leader.node.state().lastLogEntry, "the last entry").index;
  const before = getLastIndex();
  const spies = [
    vi.spyOn(realFiles, "fdatasync"),
    vi.spyOn(TLSSocket.prototype, "getPeerCertificate"),
    vi.spyOn(AbortSignal, "timeout"),
  ];
  for (let index = 0; index < operations; index += 1) await operation(index);
  const counts = [getLastIndex() - before, ...spies.map((spy) => spy.mock.calls.length)];
  vi.restoreAllMocks();
  const [entries, fsyncs, decodedCertificates, lingeringTimers] = counts.map((count) => Math.round(count / operations));
  return { entries, fsyncs, decodedCertificates, lingeringTimers };
}

test("a write costs one Raft entry and one fsync per manager, and a read costs neither", async () => {
  const managers = await startSwarm(cluster, 3, 0);
  const leader = assertPresent(managers[0], "the first manager");
  const none = { entries: 0, fsyncs: 0, decodedCertificates: 0, lingeringTimers: 0 };
  for (const via of managers.slice(0, 2)) {
    const { fsyncs, ...write } = await countPerOperation(leader, (index) =>
      createService(via, `${via.name}-${index}`, 0),
    );
    expect(write).toEqual({ entries: 1, decodedCertificates: 0, lingeringTimers: 0 });
    // A follower that falls behind stores several entries with one fsync, but a quorum stores each entry first.
    expect([2, 3]).toContain(fsyncs);
    const read = async (): Promise<void> =>
      expect((await via.request("GET", `/services/${via.name}-0`)).status).toBe(200);
    expect(await countPerOperation(leader, read)).toEqual(none);
  }
});

test("starting a task changes the engine with two calls", async () => {
  const manager = assertPresent((await startSwarm(cluster, 1, 0))[0], "the manager");
  await createService(manager, "web", operations);
  await until("the tasks to run", async () => {
    const [service] = (await manager.request("GET", "/services?status=true")).body;
    return service.ServiceStatus.RunningTasks === operations;
  });
  const calls = Object.entries(Object.groupBy(manager.engine.calls, (call) => call.split(" ")[0] ?? ""));
  const perTask = calls.map(([name, all = []]) => [name, Math.round(all.length / operations)] as const);
  expect(Object.fromEntries(perTask.filter(([, count]) => count > 0))).toEqual({ create: 1, start: 1 });
});
