import { afterEach, expect, test, vi } from "vitest";
import { BlobFetcher } from "../../../worker/features/images/store/fetcher.ts";
import { Replicator } from "../../../worker/features/images/store/replicator.ts";
import { type TestCluster, type TestNode, until } from "../harness/cluster.ts";
import { useTestCluster } from "../harness/hooks.ts";
import { startSwarm } from "../harness/rotation.ts";
import { hasLayer, PushClient } from "./push-client.ts";

/*
 * Tests failures during an image push. These tests are slow, because they wait for the real reconnect grace period and
 * the nodes' real retry delays.
 */

let cluster: TestCluster;
useTestCluster((made) => {
  cluster = made;
});
afterEach(() => void vi.restoreAllMocks());

const getTagged = async (client: PushClient): Promise<string | undefined> =>
  (await client.list()).find(({ Tags }) => Tags.includes("app:1"))?.Digest;

/** Keeps the nodes from noticing and reporting uploaded blobs until the returned function is called. */
function delayReports(): () => void {
  const { promise, resolve } = Promise.withResolvers<void>();
  const { check } = Replicator.prototype;
  vi.spyOn(Replicator.prototype, "check").mockImplementation(async function (this: Replicator) {
    await promise;
    await check.call(this);
  });
  return resolve;
}

test("keeps the old tag if the leader fails while it has the only copy of a layer, and needs only that layer in the next push", async () => {
  const [leader, follower, third] = (await startSwarm(cluster, 3, 0)) as [TestNode, TestNode, TestNode];
  await until("three managers", async () => {
    const { body } = await leader.request("GET", "/nodes");
    return body.every((node) => node.ManagerStatus?.Reachability === "reachable");
  });
  const client = new PushClient(follower.socket);
  const old = await client.push("app:1", ["base"]);
  await new PushClient(leader.socket).uploadMissing(["base", "new"]);
  const { promise: isResumed, resolve: resume } = Promise.withResolvers<void>();
  const { fetch } = BlobFetcher.prototype;
  const stalled = vi.spyOn(BlobFetcher.prototype, "fetch").mockImplementation(async function (
    this: BlobFetcher,
    ...values
  ) {
    await isResumed;
    return await fetch.apply(this, values);
  });
  const commit = () => client.commit("app:1", ["base", "new"]);
  const interrupted = commit();
  await until("the second copy to start", async () => stalled.mock.calls.length > 0);
  await until("the leader's complete copy", async () => {
    const images = [...(leader.node.presumedLeader()?.manager.view().images() ?? [])];
    return images.filter(({ holders }) => holders.length > 0).length === 2;
  });
  await leader.stop();
  resume();
  // The status is either 409 or 503, because the follower may retry the request. It retries if it detects that the old
  // leader did not complete the request.
  const { status, body } = await interrupted;
  expect([409, 503], body.message).toContain(status);

  const retried = await until("a response from the new leader", async () => {
    const reply = await commit();
    return reply.status !== 503 && reply;
  });
  expect(retried.status, retried.body.message).toBe(409);
  expect(await getTagged(client)).toBe(old);
  expect(await client.listMissing(["base", "new"])).toEqual(["new"]);

  // The next push begins while the leader still has the download errors of the interrupted push.
  const getImage = () =>
    [follower, third]
      .flatMap(({ node }) => [...(node.presumedLeader()?.manager.view().images() ?? [])])
      .find(({ id }) => id !== old);
  const stagedAt = getImage()?.owners[0]?.at;
  const sendReports = delayReports();
  await client.uploadMissing(["base", "new"]);
  const next = commit();
  await until("the old errors on the image that was staged again", async () => {
    const image = getImage();
    return image?.owners[0]?.at !== stagedAt && (image?.failures !== undefined || image?.seeds === undefined);
  });
  sendReports();
  expect(await next).toMatchObject({ status: 200, body: { Digest: getImage()?.id } });
  expect(await getTagged(client)).toBe(getImage()?.id);
  expect([hasLayer(follower, "new"), hasLayer(third, "new")]).toEqual([true, true]);
}, 120_000);

test("fails a push when the second node cannot store the image, reports the error from that node, and succeeds after the node recovers", async () => {
  const [manager] = (await startSwarm(cluster, 1, 1)) as [TestNode];
  const client = new PushClient(manager.socket);
  const failing = vi.spyOn(BlobFetcher.prototype, "fetch").mockRejectedValue(new Error("no space left on device"));
  await client.uploadMissing(["base"]);
  const { status, body } = await client.commit("app:1", ["base"]);
  expect([status, body.message]).toEqual([
    500,
    expect.stringMatching(/^failed to push image app:1: node .*no space left/),
  ]);
  expect(await getTagged(client)).toBeUndefined();
  failing.mockRestore();
  expect(await client.push("app:1", ["base"])).toBe(await getTagged(client));
}, 120_000);

test("acknowledges a push with a warning when the only other node is down", async () => {
  const [manager, worker] = (await startSwarm(cluster, 1, 1)) as [TestNode, TestNode];
  const client = new PushClient(manager.socket);
  await worker.stop();
  await client.uploadMissing(["base"]);
  expect((await client.commit("app:1", ["base"])).body.Warnings).toEqual([expect.stringContaining("only node")]);
}, 120_000);
