import { readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { gzipSync } from "node:zlib";
import { afterEach, expect, test, vi } from "vitest";
import { BlobFetcher } from "../../../worker/io/image-store/fetcher.ts";
import { type TestCluster, type TestNode, until } from "../harness/cluster.ts";
import { useTestCluster } from "../harness/hooks.ts";
import { joinSwarm, startSwarm } from "../harness/rotation.ts";
import { PushClient, sha256 } from "./push-client.ts";

/* Pushes and repairs with real nodes that fail. */

let cluster: TestCluster;
useTestCluster((made) => {
  cluster = made;
});
afterEach(() => void vi.restoreAllMocks());

const getBlobDirectory = ({ stateDir }: TestNode): string => join(stateDir, "images/blobs/sha256");
const hasLayer = (node: TestNode, layer: string): boolean =>
  readdirSync(getBlobDirectory(node)).includes(sha256(gzipSync(layer)).slice("sha256:".length));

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

test("acknowledges a push on a single node, copies the image to a node that joins, and replaces a lost holder", async () => {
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

test("requests the layers again when the only holder has lost its files, and restores the same digest", async () => {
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

test("records nothing when the client disconnects during an upload", async () => {
  const [manager] = (await startSwarm(cluster, 1, 0)) as [TestNode];
  const client = new PushClient(manager.socket);
  const { call, reply } = client.openUpload("base");
  await new Promise((resolve) => call.write("ba", resolve));
  call.destroy();
  await expect(reply).rejects.toThrow();
  expect(await client.listMissing(["base"])).toEqual(["base"]);
  await client.push("app:1", ["base"]);
});

test("keeps the old tag until two nodes have the image, and completes the push after a leader change", async () => {
  const [leader, follower, third] = (await startSwarm(cluster, 3, 0)) as [TestNode, TestNode, TestNode];
  await until("three managers", async () => {
    const { body } = await leader.request("GET", "/nodes");
    return body.every((node) => node.ManagerStatus?.Reachability === "reachable");
  });
  const client = new PushClient(follower.socket);
  const old = await client.push("app:1", ["base"]);
  await client.uploadMissing(["base", "new"]);
  const { promise: isResumed, resolve: resume } = Promise.withResolvers<void>();
  const { fetch } = BlobFetcher.prototype;
  const stalled = vi.spyOn(BlobFetcher.prototype, "fetch").mockImplementation(async function (
    this: BlobFetcher,
    ...values
  ) {
    await isResumed;
    return await fetch.apply(this, values);
  });
  const pushed = client.commit("app:1", ["base", "new"], { "idempotency-key": "0123456789abcdef" });
  await until("the second copy to start", async () => stalled.mock.calls.length > 0);
  expect((await client.list()).find(({ Tags }) => Tags.includes("app:1"))?.Digest).toBe(old);

  // The only node with the new layer is gone, so the client must upload that layer again.
  await leader.stop();
  resume();
  await until("the old leader to be down", async () => {
    const { body } = await follower.request("GET", "/nodes");
    return Array.isArray(body) && body.some(({ Status }) => Status.State === "down");
  });
  expect(await client.listMissing(["base", "new"])).toEqual(["new"]);
  const digest = await client.push("app:1", ["base", "new"]);
  expect(digest).not.toBe(old);
  expect([hasLayer(follower, "new"), hasLayer(third, "new")]).toEqual([true, true]);
  expect([200, 409, 503]).toContain((await pushed).status);
}, 60_000);
