import { afterEach, beforeEach, expect, test } from "vitest";
import type { Mount } from "../../model/service/spec.ts";
import type { TaskItem } from "../../model/task/assignment.ts";
import { MemoryEngine } from "../engine/memory.ts";
import { label } from "../naming.ts";
import { taskWith } from "../sample.ts";
import { pathPatienceMs } from "../step.ts";
import { RecordingPath } from "./recording-path.ts";
import type { Worker } from "./worker.ts";
import { until, World } from "./world.ts";

/* Tests volumes that already exist with different options than a task requests. */

let engine: MemoryEngine;
let world: World;
let worker: Worker;

beforeEach(async () => {
  engine = new MemoryEngine();
  engine.images.add("busybox:latest");
  world = await World.open(engine, new RecordingPath(engine.calls));
  worker = await world.start();
});

afterEach(() => world.close());

const nfs = (server: string) => ({ type: "nfs", device: ":/data", o: `addr=${server}` });

function mounting(id: string, Options?: Record<string, string>, more: Partial<TaskItem> = {}): TaskItem {
  const asked = Options === undefined ? {} : { VolumeOptions: { DriverConfig: { Options } } };
  const Mounts: readonly Mount[] = [{ Type: "volume", Source: "data", Target: "/data", ...asked }];
  return { ...taskWith(id, { Mounts }), ...more };
}

const optionsNow = async () => (await engine.volume("data"))?.options;

test("applies a new server address after the old task has released the volume", async () => {
  world.leader.assign(mounting("t1", nfs("192.0.2.7")));
  await world.untilState("t1", "running");
  world.leader.change([mounting("t2", nfs("192.0.2.8"), { desiredState: "ready" })]);
  await world.untilState("t2", "ready");
  expect(world.leader.lastOf("t1")?.state).toBe("running");
  expect(await optionsNow()).toEqual(nfs("192.0.2.7"));
  world.leader.change([mounting("t1", nfs("192.0.2.7"), { desiredState: "shutdown" })]);
  await world.untilState("t1", "shutdown");
  world.leader.change([mounting("t2", nfs("192.0.2.8"))]);
  await world.untilState("t2", "running");
  expect(await optionsNow()).toEqual(nfs("192.0.2.8"));
});

test("continues recreating the volume after a worker restart", async () => {
  world.leader.assign(mounting("t1", nfs("192.0.2.7")));
  await world.untilState("t1", "running");
  const next = mounting("t2", nfs("192.0.2.8"), { desiredState: "ready" });
  world.leader.change([next]);
  await world.untilState("t2", "ready");
  await worker.stop();
  await world.start();
  world.leader.change([mounting("t1", nfs("192.0.2.7"), { desiredState: "shutdown" })]);
  await world.untilState("t1", "shutdown");
  world.leader.change([{ ...next, desiredState: "running" }]);
  await world.untilState("t2", "running");
  expect(await optionsNow()).toEqual(nfs("192.0.2.8"));
});

test("recreates an unused volume, and reuses it for a mount without options", async () => {
  world.leader.assign(mounting("t1", nfs("192.0.2.7")));
  await world.untilState("t1", "running");
  world.leader.assign();
  await until("it is gone", () => engine.containers.size === 0);
  world.leader.assign(mounting("t2"));
  await world.untilState("t2", "running");
  expect(await optionsNow()).toEqual(nfs("192.0.2.7"));
  world.leader.assign();
  await until("it is gone, too", () => engine.containers.size === 0);
  world.leader.assign(mounting("t3", nfs("192.0.2.8")));
  await world.untilState("t3", "running");
  expect(await optionsNow()).toEqual(nfs("192.0.2.8"));
});

test("keeps a volume that other containers use, and reports the fix in the task's error", async () => {
  world.leader.assign(mounting("t1", nfs("192.0.2.7")));
  await world.untilState("t1", "running");
  world.leader.change([mounting("t2", nfs("192.0.2.8"), { slot: 2, desiredState: "ready" })]);
  await world.untilState("t2", "rejected");
  expect(world.leader.lastOf("t2")?.error).toBe(
    "volume data on node alpha has driver local, device=:/data, o=addr=192.0.2.7, type=nfs, but the service requests " +
      "device=:/data, o=addr=192.0.2.8, type=nfs. The volume cannot be recreated while containers use it (web.1.t1): remove them " +
      "first, or use a different volume name in the service",
  );
  // With the start-first update order, the old task in the same slot also keeps running.
  world.leader.change([mounting("t3", nfs("192.0.2.8"))]);
  await world.untilState("t3", "rejected");
  expect(world.leader.lastOf("t1")?.state).toBe("running");
});

test("never recreates a volume that may hold data", async () => {
  world.leader.assign(mounting("t1"));
  await world.untilState("t1", "running");
  world.leader.assign();
  await until("it is gone", () => engine.containers.size === 0);
  world.leader.assign(mounting("t2", nfs("192.0.2.8")));
  await world.untilState("t2", "rejected");
  expect(world.leader.lastOf("t2")?.error).toBe(
    "volume data on node alpha has driver local, no options, but the service requests device=:/data, o=addr=192.0.2.8, " +
      'type=nfs. The volume may hold data, so it was not recreated: use a different volume name in the service, or remove this one with "docker ' +
      'volume rm data" on that node if the data is no longer needed',
  );
  expect(await optionsNow()).toEqual({});
});

test("does not remove a volume while its directory is still a mount point", async () => {
  world.leader.assign(mounting("t1", nfs("192.0.2.7")));
  await world.untilState("t1", "running");
  world.leader.assign();
  await until("it is gone", () => engine.containers.size === 0);
  engine.volumeFolder = "/proc";
  world.leader.assign(mounting("t2", nfs("192.0.2.8")));
  await world.untilState("t2", "preparing");
  world.clock.passedMs += pathPatienceMs;
  await world.untilState("t2", "rejected");
  expect(world.leader.lastOf("t2")?.error).toBe("failed to recreate volume data: /proc is still a mount point");
  expect(await optionsNow()).toEqual(nfs("192.0.2.7"));
});

test("rejects a task, and creates no volume, when the task was placed for another volume store", async () => {
  world.leader.assign(mounting("t1", undefined, { volumeStoreId: "the store of the original host" }));
  await world.untilState("t1", "rejected");
  expect(await engine.volume("data")).toBeUndefined();
  world.leader.change([mounting("t2", undefined, { volumeStoreId: await engine.volumeStore.id() })]);
  await world.untilState("t2", "running");
});

test("rejects a task while a container from the host's previous node ID is using its volume", async () => {
  const volumeStoreId = await engine.volumeStore.id();
  world.leader.assign(mounting("t1", undefined, { volumeStoreId }));
  await world.untilState("t1", "running");
  const inspectVolume = engine.volume.bind(engine);
  engine.volume = async (name) => {
    const found = await inspectVolume(name);
    const users = found?.users.map((user) => ({ ...user, labels: { ...user.labels, [label.nodeId]: "previous" } }));
    return found && { ...found, users: users ?? [] };
  };
  world.leader.change([mounting("t2", undefined, { volumeStoreId })]);
  await world.untilState("t2", "rejected");
});
