import { open } from "node:fs/promises";
import { TLSSocket } from "node:tls";
import { afterEach, expect, test, vi } from "vitest";
import { assertPresent } from "../../../base/assert.ts";
import { realFiles } from "../../../raft/io/files.ts";
import { MemoryEngine } from "../../../worker/engine/test/memory.ts";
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
/** Clients pin an image to its digest by default. A task with only a tag also checks the tag. */
const image = `busybox@sha256:${"0".repeat(64)}`;

async function createService(via: TestNode, Name: string, Replicas: number): Promise<void> {
  const spec = { Name, TaskTemplate: { ContainerSpec: { Image: image } }, Mode: { Replicated: { Replicas } } };
  const { status } = await via.request("POST", "/services/create", spec);
  expect(status).toBe(201);
}

async function countPerOperation(leader: TestNode, operation: (index: number) => Promise<unknown>) {
  const getLastIndex = (): number => assertPresent(leader.node.state().lastLogEntry, "the last entry").index;
  await using file = await open(import.meta.filename);
  const fileHandle: typeof file = Object.getPrototypeOf(file);
  const before = getLastIndex();
  const spies = {
    fsyncs: [vi.spyOn(realFiles, "fdatasync")],
    // Counted separately, because one more fsync of another kind could hide in the range that the log's fsyncs have.
    otherFsyncs: [
      vi.spyOn(realFiles, "fsync"),
      vi.spyOn(realFiles, "syncDirectory"),
      vi.spyOn(fileHandle, "sync"),
      vi.spyOn(fileHandle, "datasync"),
    ],
    decodedCertificates: [vi.spyOn(TLSSocket.prototype, "getPeerCertificate")],
    lingeringTimers: [vi.spyOn(AbortSignal, "timeout")],
  };
  for (let index = 0; index < operations; index += 1) await operation(index);
  const counts = Object.entries(spies).map(([name, group]) => {
    const calls = group.reduce((sum, spy) => sum + spy.mock.calls.length, 0);
    return [name, Math.round(calls / operations)] as const;
  });
  vi.restoreAllMocks();
  return Object.fromEntries([["entries", Math.round((getLastIndex() - before) / operations)], ...counts]);
}

test("a write costs one Raft entry and one fsync per manager, and a read costs neither", async () => {
  const managers = await startSwarm(cluster, 3, 0);
  const leader = assertPresent(managers[0], "the first manager");
  const none = { entries: 0, fsyncs: 0, otherFsyncs: 0, decodedCertificates: 0, lingeringTimers: 0 };
  for (const via of managers.slice(0, 2)) {
    const { fsyncs, ...write } = await countPerOperation(leader, (index) =>
      createService(via, `${via.name}-${index}`, 0),
    );
    expect(write).toEqual({ entries: 1, otherFsyncs: 0, decodedCertificates: 0, lingeringTimers: 0 });
    // A follower that falls behind stores several entries with one fsync, but a quorum stores each entry first.
    expect([2, 3]).toContain(fsyncs);
    const read = async (): Promise<void> =>
      expect((await via.request("GET", `/services/${via.name}-0`)).status).toBe(200);
    expect(await countPerOperation(leader, read)).toEqual(none);
  }
});

test("starting a task costs one create, one start and one inspect request to the engine", async () => {
  const manager = assertPresent((await startSwarm(cluster, 1, 0))[0], "the manager");
  manager.engine.images.add(image);
  // The real engine client answers these calls from a cache.
  const cached = ["info", "imageVolumes"];
  // `engine.calls` lists only the calls that change something.
  const spies = Object.entries(Object.getOwnPropertyDescriptors(MemoryEngine.prototype))
    .filter(([name, { value }]) => name !== "constructor" && !cached.includes(name) && typeof value === "function")
    .map(([name]) => [name, vi.spyOn(manager.engine, name as "ping")] as const); // Any method's name fits here.
  await createService(manager, "web", operations);
  await until("the tasks to run", async () => {
    const [service] = (await manager.request("GET", "/services?status=true")).body;
    return service.ServiceStatus.RunningTasks === operations;
  });
  const perTask = spies.map(([name, spy]) => [name, Math.round(spy.mock.calls.length / operations)] as const);
  expect(Object.fromEntries(perTask.filter(([, count]) => count > 0))).toEqual({ create: 1, start: 1, inspect: 1 });
});
