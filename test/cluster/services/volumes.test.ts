import { expect, test } from "vitest";
import type { VolumeCopy } from "../../../model/api/volume-responses.ts";
import { type TestCluster, type TestNode, until } from "../harness/cluster.ts";
import { useTestCluster } from "../harness/hooks.ts";

/* Tests the volume reports that workers send to the leader. The workers, the sessions and the leader are real. */

let cluster: TestCluster;
useTestCluster((fresh) => {
  cluster = fresh;
});

async function startCluster(): Promise<{ manager: TestNode; worker: TestNode; workerId: string }> {
  const manager = await cluster.start("m1");
  await manager.request("POST", "/swarm/init", {});
  const JoinTokens = await until("join tokens", async () => (await manager.request("GET", "/swarm")).body.JoinTokens);
  const worker = await cluster.start("w1");
  await worker.request("POST", "/swarm/join", { RemoteAddrs: [manager.address], JoinToken: JoinTokens.Worker });
  const nodes = (await manager.request("GET", `/nodes?filters=${encodeURIComponent('{"role":["worker"]}')}`)).body;
  return { manager, worker, workerId: nodes[0].ID };
}

function untilCopies(manager: TestNode, count: number): Promise<readonly VolumeCopy[]> {
  return until(`${count} copies`, async () => {
    const { body } = await manager.request("GET", "/skein/v1/volumes?size=true");
    return body.length === count && body;
  });
}

const db = {
  Name: "db",
  TaskTemplate: { ContainerSpec: { Image: "busybox", Mounts: [{ Type: "volume", Source: "data", Target: "/data" }] } },
};

test("waits for the user to choose a node when two nodes have data for the same volume", async () => {
  const { manager, worker, workerId } = await startCluster();
  for (const { engine } of [manager, worker]) engine.volumeStore.set("data", "data");
  expect(await untilCopies(manager, 2)).toMatchObject([{ Size: 1_024 }, { Size: 1_024 }]);
  const created = await manager.request("POST", "/services/create", db);
  expect(created.body.Warnings).toEqual([expect.stringContaining("has data on several nodes")]);
  const decided = await manager.request("POST", `/skein/v1/volumes/data/use?node=${workerId}`);
  expect(decided.body.Warnings).toEqual([expect.stringContaining("has been abandoned")]);
  const task = await until("the task to run", async () => {
    const [first] = (await manager.request("GET", "/tasks")).body;
    return first?.Status.State === "running" && first;
  });
  expect(task.NodeID).toBe(workerId);
  const { body } = await manager.request("GET", "/skein/v1/audit");
  expect(JSON.stringify(body)).toContain("volume use data");
});

test("detects volumes that were created or removed while there was no leader", async () => {
  const { manager, worker } = await startCluster();
  worker.engine.volumeStore.set("first", "data");
  await untilCopies(manager, 1);
  await manager.stop();
  worker.engine.volumeStore.set("first", undefined);
  for (const name of ["second", "third"]) worker.engine.volumeStore.set(name, "empty");
  const copies = await untilCopies(await cluster.start("m1"), 2);
  expect(copies.map(({ Name }) => Name).sort()).toEqual(["second", "third"]);
});

test("omits empty volumes from the report first when a node has more volumes than the report can hold", async () => {
  const { manager, worker } = await startCluster();
  for (let index = 0; index < 5_100; index += 1)
    worker.engine.volumeStore.set(`empty-${index}`.padEnd(200, "x"), "empty");
  worker.engine.volumeStore.set("precious", "data");
  expect((await untilCopies(manager, 5_000)).map(({ Name }) => Name)).toContain("precious");
});

test("rejects volume requests that name an unknown volume or node", async () => {
  const { manager, worker } = await startCluster();
  worker.engine.volumeStore.set("data", "data");
  await untilCopies(manager, 1);
  expect((await manager.request("GET", "/skein/v1/volumes/other")).status).toBe(404);
  expect((await manager.request("POST", "/skein/v1/volumes/data/forget")).status).toBe(400);
  expect((await manager.request("POST", "/skein/v1/volumes/data/forget?node=nobody")).status).toBe(404);
});
