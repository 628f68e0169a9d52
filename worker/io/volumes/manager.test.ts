import { afterEach, beforeEach, expect, test, vi } from "vitest";
import type { Mount } from "../../../model/service/spec.ts";
import type { TaskItem } from "../../../model/task/assignment.ts";
import { MemoryEngine } from "../../engine/test/memory.ts";
import { label } from "../../naming.ts";
import { dataPlaneTimeoutMs } from "../../step.ts";
import { taskWith } from "../../test/sample.ts";
import { until, WorkerHarness } from "../test/harness.ts";
import { RecordingDataPlane } from "../test/recording-data-plane.ts";
import type { Worker } from "../worker.ts";
import { VolumeManager } from "./manager.ts";

/* Tests what happens when a volume already exists, but its options differ from the options that a task requests. */

let engine: MemoryEngine;
let harness: WorkerHarness;
let worker: Worker;

beforeEach(async () => {
  engine = new MemoryEngine();
  engine.images.add("busybox:latest");
  harness = await WorkerHarness.open(engine, new RecordingDataPlane(engine.calls));
  worker = await harness.start();
});

afterEach(() => harness.close());

const nfs = (server: string) => ({ type: "nfs", device: ":/data", o: `addr=${server}` });

function mounting(id: string, Options?: Record<string, string>, more: Partial<TaskItem> = {}): TaskItem {
  const requested = Options === undefined ? {} : { VolumeOptions: { DriverConfig: { Options } } };
  const Mounts: readonly Mount[] = [{ Type: "volume", Source: "data", Target: "/data", ...requested }];
  return { ...taskWith(id, { Mounts }), ...more };
}

const optionsNow = async () => (await engine.volume("data"))?.options;

test("applies a new NFS server address once the volume is unused", async () => {
  harness.leader.assign(mounting("t1", nfs("192.0.2.7")));
  await harness.untilState("t1", "running");
  harness.leader.change([mounting("t2", nfs("192.0.2.8"), { desiredState: "ready" })]);
  await harness.untilState("t2", "ready");
  expect(harness.leader.lastOf("t1")?.state).toBe("running");
  expect(await optionsNow()).toEqual(nfs("192.0.2.7"));
  harness.leader.change([mounting("t1", nfs("192.0.2.7"), { desiredState: "shutdown" })]);
  await harness.untilState("t1", "shutdown");
  harness.leader.change([mounting("t2", nfs("192.0.2.8"))]);
  await harness.untilState("t2", "running");
  expect(await optionsNow()).toEqual(nfs("192.0.2.8"));
});

test("continues recreating the volume after a worker restart", async () => {
  harness.leader.assign(mounting("t1", nfs("192.0.2.7")));
  await harness.untilState("t1", "running");
  const next = mounting("t2", nfs("192.0.2.8"), { desiredState: "ready" });
  harness.leader.change([next]);
  await harness.untilState("t2", "ready");
  await worker.stop();
  await harness.start();
  harness.leader.change([mounting("t1", nfs("192.0.2.7"), { desiredState: "shutdown" })]);
  await harness.untilState("t1", "shutdown");
  harness.leader.change([{ ...next, desiredState: "running" }]);
  await harness.untilState("t2", "running");
  expect(await optionsNow()).toEqual(nfs("192.0.2.8"));
});

test("recreates an unused volume with the requested options", async () => {
  harness.leader.assign(mounting("t1", nfs("192.0.2.7")));
  await harness.untilState("t1", "running");
  harness.leader.assign();
  await until("the removal", () => engine.containers.size === 0);
  harness.leader.assign(mounting("t2"));
  await harness.untilState("t2", "running");
  expect(await optionsNow()).toEqual(nfs("192.0.2.7"));
  harness.leader.assign();
  await until("the second removal", () => engine.containers.size === 0);
  harness.leader.assign(mounting("t3", nfs("192.0.2.8")));
  await harness.untilState("t3", "running");
  expect(await optionsNow()).toEqual(nfs("192.0.2.8"));
});

test("does not recreate a volume that other containers use", async () => {
  harness.leader.assign(mounting("t1", nfs("192.0.2.7")));
  await harness.untilState("t1", "running");
  harness.leader.change([mounting("t2", nfs("192.0.2.8"), { slot: 2, desiredState: "ready" })]);
  await harness.untilState("t2", "rejected");
  expect(harness.leader.lastOf("t2")?.error).toBe(
    "volume data on node alpha has driver local, device=:/data, o=addr=192.0.2.7, type=nfs, but the service requests " +
      "device=:/data, o=addr=192.0.2.8, type=nfs. The volume cannot be recreated while containers use it (web.1.t1): remove them " +
      "first, or use a different volume name in the service",
  );
  // With the start-first update order, the old task of the same replica also keeps running.
  harness.leader.change([mounting("t3", nfs("192.0.2.8"))]);
  await harness.untilState("t3", "rejected");
  expect(harness.leader.lastOf("t1")?.state).toBe("running");
});

test("never recreates a volume that may hold data", async () => {
  harness.leader.assign(mounting("t1"));
  await harness.untilState("t1", "running");
  harness.leader.assign();
  await until("the removal", () => engine.containers.size === 0);
  harness.leader.assign(mounting("t2", nfs("192.0.2.8")));
  await harness.untilState("t2", "rejected");
  expect(harness.leader.lastOf("t2")?.error).toBe(
    "volume data on node alpha has driver local, no options, but the service requests device=:/data, o=addr=192.0.2.8, " +
      "type=nfs. The volume may hold data, so it was not recreated: use a different volume name in the service, or, if the data " +
      'is no longer needed, stop the service, and run "skein volume forget data --node alpha" and "skein volume rm data --node alpha"',
  );
  expect(await optionsNow()).toEqual({});
});

test("does not remove a volume while its directory is still a mount point", async () => {
  harness.leader.assign(mounting("t1", nfs("192.0.2.7")));
  await harness.untilState("t1", "running");
  harness.leader.assign();
  await until("the removal", () => engine.containers.size === 0);
  engine.volumeDirectory = "/proc";
  harness.leader.assign(mounting("t2", nfs("192.0.2.8")));
  await harness.untilState("t2", "preparing");
  harness.clock.passedMs += dataPlaneTimeoutMs;
  await harness.untilState("t2", "rejected");
  expect(harness.leader.lastOf("t2")?.error).toBe("failed to recreate volume data: /proc is still a mount point");
  expect(await optionsNow()).toEqual(nfs("192.0.2.7"));
});

test("rejects a task if the engine's data directory has changed since the task was scheduled", async () => {
  harness.leader.assign(mounting("t1", undefined, { volumeStoreId: "the store of the original host" }));
  await harness.untilState("t1", "rejected");
  expect(await engine.volume("data")).toBeUndefined();
  harness.leader.change([mounting("t2", undefined, { volumeStoreId: await engine.volumeStore.id() })]);
  await harness.untilState("t2", "running");
});

test("starts a task only after it has stopped the volume's task from before the host rejoined", async () => {
  const labels = { [label.managed]: "", [label.taskId]: "t0", [label.nodeId]: "previous" };
  const task = mounting("t1", undefined, { volumeStoreId: await engine.volumeStore.id() });
  const networking = { attachments: [], dns: [] };
  const id = await engine.create({ name: "orphan", labels, spec: task.spec, networking, files: [] });
  await engine.start(id);
  const signal = vi.spyOn(engine, "signal").mockResolvedValueOnce();
  harness.leader.assign(task);
  await until("the stop signal", () => signal.mock.calls.length > 0);
  const inspect = vi.spyOn(engine, "volume");
  await until("the retry", () => inspect.mock.calls.length > 0);
  expect([signal.mock.calls, [...engine.containers.keys()]]).toEqual([[[id, "SIGTERM"]], ["orphan"]]);
  await engine.signal(id, "SIGTERM");
  await harness.untilState("t1", "running");
  expect((await engine.inspect(id))?.state).toBe("exited");
});

test("rejects a task whose volume was deleted or superseded before the leader received the report", async () => {
  const volumeStoreId = await engine.volumeStore.id();
  const expecting = (id: string, decidedAt: number): TaskItem =>
    mounting(id, undefined, { volumeStoreId, expectedVolumes: [{ name: "data", hasData: true, decidedAt }] });
  harness.leader.assign(expecting("t1", 0));
  await harness.untilState("t1", "rejected");
  expect(await engine.volume("data")).toBeUndefined();
  await engine.createVolume("data", {});
  await engine.volumeStore.writeMark("data", { at: 5, isSuperseded: true });
  harness.leader.change([expecting("t2", 4)]);
  await harness.untilState("t2", "rejected");
  expect(harness.leader.lastOf("t2")?.error).toContain("is an old copy");
  harness.leader.change([expecting("t3", 6)]);
  await harness.untilState("t3", "running");
});

test.each([
  { isRecreated: true, directory: "/nonexistent", state: "rejected" },
  { isRecreated: false, directory: "/nonexistent", state: "running" },
  { isRecreated: true, directory: import.meta.dirname, state: "running" },
])("rejects a volume only if it is both new and empty (case %#: $state)", async ({ isRecreated, directory, state }) => {
  await engine.createVolume("data", {});
  const volume = await engine.volume("data");
  vi.spyOn(engine, "volume").mockResolvedValue({ ...volume, directory });
  const directoryId = isRecreated ? "earlier" : (await engine.volumeStore.find("data")).directoryId;
  const expectedVolumes = [{ name: "data", hasData: true, decidedAt: 0, directoryId }];
  harness.leader.assign(mounting("t1", undefined, { volumeStoreId: await engine.volumeStore.id(), expectedVolumes }));
  await until("the result", () => ["rejected", "running"].includes(harness.leader.lastOf("t1")?.state));
  expect(harness.leader.lastOf("t1")?.state).toBe(state);
});

const count = { name: "data", decidedAt: 1, number: 2, at: 1 };

test.each([
  { item: { refreshCounts: [{ ...count, number: 3 }] }, error: "older than its standby copy" },
  { item: { refreshCounts: [count], awaitsStandbyNode: true }, error: "has not connected yet" },
])("lets a task wait before a start or a resume while its volume may be outdated: $error", async ({ item, error }) => {
  await engine.createVolume("data", {});
  await engine.volumeStore.writeRefreshCount(count);
  const volumes = new VolumeManager(engine, () => undefined);
  const failure = { kind: "away", message: expect.stringContaining(error) };
  await expect(volumes.requireDisks(mounting("t1", undefined, item))).rejects.toMatchObject(failure);
  await expect(volumes.requireDisks(mounting("t1", undefined, { refreshCounts: [count] }))).resolves.toBeUndefined();
});

test("rejects a task if the volume has an earlier mark than the node has reported", async () => {
  await engine.createVolume("data", {});
  await engine.volumeStore.writeMark("data", { at: 1 });
  const expectedVolumes = [{ name: "data", hasData: true, decidedAt: 2, markedAt: 2 }];
  harness.leader.assign(mounting("t1", undefined, { volumeStoreId: await engine.volumeStore.id(), expectedVolumes }));
  await harness.untilState("t1", "rejected");
  expect(harness.leader.lastOf("t1")?.error).toContain("older than the node has last reported");
});

test("rejects a task whose volume is deleted between the check and the creation of the container", async () => {
  await engine.createVolume("data", {});
  const create = engine.create.bind(engine);
  vi.spyOn(engine, "create").mockImplementation(async (plan) => {
    await engine.removeVolume("data");
    return await create(plan);
  });
  const expectedVolumes = [{ name: "data", hasData: true, decidedAt: 0 }];
  harness.leader.assign(mounting("t1", undefined, { volumeStoreId: await engine.volumeStore.id(), expectedVolumes }));
  await harness.untilState("t1", "rejected");
  expect(harness.leader.lastOf("t1")?.error).toContain("volume data was deleted");
  expect([await engine.volume("data"), await engine.list(label.managed)]).toEqual([undefined, []]);
});

test("rejects both tasks that share a volume which is deleted while their containers are created", async () => {
  await engine.createVolume("data", {});
  const create = engine.create.bind(engine);
  const find = vi.spyOn(engine.volumeStore, "find");
  const deletion = until("the check of both tasks", () => find.mock.settledResults.length >= 2).then(() =>
    engine.removeVolume("data"),
  );
  vi.spyOn(engine, "create").mockImplementation(async (plan) => {
    await deletion;
    return await create(plan);
  });
  const expectedVolumes = [{ name: "data", hasData: true, decidedAt: 0 }];
  const pinned = { volumeStoreId: await engine.volumeStore.id(), expectedVolumes };
  harness.leader.assign(mounting("t1", undefined, pinned), mounting("t2", undefined, pinned));
  const readStates = () => ["t1", "t2"].map((id) => harness.leader.lastOf(id)?.state);
  await until("both results", () => readStates().every((state) => state === "rejected" || state === "running"));
  expect(readStates()).toEqual(["rejected", "rejected"]);
  expect([await engine.volume("data"), await engine.list(label.managed)]).toEqual([undefined, []]);
});

test("starts a task only after an unassigned task has released the volume, as after --force-new-cluster", async () => {
  const Mounts: readonly Mount[] = [{ Type: "volume", Source: "data", Target: "/data" }];
  harness.leader.assign(taskWith("t1", { Mounts, Command: ["stubborn"], StopGracePeriod: 3_600e9 }));
  await harness.untilState("t1", "running");
  harness.leader.assign(mounting("t2"));
  const isWaiting = () => harness.warnings.some((text) => text.includes("still used by container web.1.t1"));
  await until("t2 starts or waits", () => isWaiting() || harness.leader.lastOf("t2")?.state === "running");
  expect(engine.calls).not.toContain("start web.1.t2");
  engine.exit("web.1.t1", 0);
  await harness.untilState("t2", "running");
});
