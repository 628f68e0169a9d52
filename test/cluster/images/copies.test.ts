import { rmSync } from "node:fs";
import { gzipSync } from "node:zlib";
import { expect, onTestFinished, test, vi } from "vitest";
import { backoffDelay } from "../../../base/backoff.ts";
import { BlobFetcher } from "../../../worker/features/images/store/fetcher.ts";
import { type TestCluster, type TestNode, until } from "../harness/cluster.ts";
import { useTestCluster } from "../harness/hooks.ts";
import { joinSwarm, startSwarm } from "../harness/rotation.ts";
import { getBlobDirectory, hasLayer, PushClient, sha256 } from "./push-client.ts";

/* Tests image pushes while real nodes fail. Also tests that the image store replaces lost copies of an image. */

vi.mock("../../../base/backoff.ts", { spy: true });

let cluster: TestCluster;
useTestCluster((made) => {
  cluster = made;
});

async function listHolders(client: PushClient): Promise<string> {
  const [image] = await client.list().then((images) => (Array.isArray(images) ? images : []));
  const available = image?.Nodes.filter(({ Available }) => Available) ?? [];
  return available
    .map(({ ID }) => ID)
    .sort()
    .join();
}

const idsOf = (...nodes: readonly TestNode[]): string =>
  nodes
    .map(({ node }) => node.state().nodeId)
    .sort()
    .join();

async function addWorker(name: string, manager: TestNode): Promise<TestNode> {
  const worker = await cluster.start(name);
  await joinSwarm(worker, manager, (await manager.request("GET", "/swarm")).body.JoinTokens.Worker);
  return worker;
}

test("stores a pushed image on a single node, copies the image to a new node, and replaces the copy on a node that fails", async () => {
  const [manager] = (await startSwarm(cluster, 1, 0)) as [TestNode];
  const client = new PushClient(manager.socket);
  await client.uploadMissing(["base"]);
  expect((await client.commit("app:1", ["base"])).body).toMatchObject({ Nodes: [expect.any(String)], Warnings: [] });
  const first = await addWorker("w1", manager);
  await until("a second copy", async () => (await listHolders(client)) === idsOf(manager, first));

  const firstId = idsOf(first);
  await first.stop();
  await manager.request("DELETE", `/nodes/${firstId}?force=true`);
  const second = await addWorker("w2", manager);
  await until("a new second copy", async () => (await listHolders(client)) === idsOf(manager, second));
  expect(hasLayer(second, "base")).toBe(true);

  const late = await addWorker("w3", manager);
  const Placement = { Constraints: [`node.id==${idsOf(late)}`] };
  await manager.request("POST", "/services/create", {
    Name: "app",
    TaskTemplate: { ContainerSpec: { Image: "app:1" }, Placement },
  });
  await until("the task", async () => (await manager.request("GET", "/tasks")).body[0]?.Status.State === "running");
  expect([...late.engine.layers]).toEqual([sha256(gzipSync("base"))]);
});

test("asks the client for the layers again if the only copy of an image is lost, and keeps the same digest", async () => {
  const [manager] = (await startSwarm(cluster, 1, 0)) as [TestNode];
  const client = new PushClient(manager.socket);
  const digest = await client.push("app:1", ["base"]);
  await manager.stop();
  rmSync(getBlobDirectory(manager), { recursive: true });
  const restarted = await cluster.start("m1");
  await until("the report of the loss", async () => (await client.list())[0]?.Nodes.length === 0);
  expect(await client.listMissing(["base"])).toEqual(["base"]);
  expect(await client.push("app:1", ["base"])).toBe(digest);
  expect(hasLayer(restarted, "base")).toBe(true);
});

test("completes a repeated push without waiting for the retry delay of a node whose copy has failed", async () => {
  const [manager] = (await startSwarm(cluster, 1, 0)) as [TestNode];
  const client = new PushClient(manager.socket);
  const digest = await client.push("app:1", ["base"]);
  const delay = vi.mocked(backoffDelay);
  onTestFinished(() => void delay.mockReset());
  const failing = vi.spyOn(BlobFetcher.prototype, "fetch").mockImplementation(async () => {
    delay.mockReturnValue(3_600_000);
    throw new Error("no node has an intact copy");
  });
  const worker = await addWorker("w1", manager);
  await until("the failure", async () => manager.node.presumedLeader()?.manager.view().image(digest)?.failures);
  failing.mockRestore();
  delay.mockReset();
  expect(await client.commit("app:1", ["base"])).toMatchObject({ status: 200, body: { Digest: digest } });
  expect(hasLayer(worker, "base")).toBe(true);
});

test("does not store the image when the client disconnects during an upload", async () => {
  const [manager] = (await startSwarm(cluster, 1, 0)) as [TestNode];
  const client = new PushClient(manager.socket);
  const { call, reply } = client.openUpload("base");
  await new Promise((resolve) => call.write("ba", resolve));
  call.destroy();
  await expect(reply).rejects.toThrow();
  expect(await client.listMissing(["base"])).toEqual(["base"]);
  await client.push("app:1", ["base"]);
});
