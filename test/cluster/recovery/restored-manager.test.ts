import { cpSync, rmSync } from "node:fs";
import { expect, test } from "vitest";
import { skein } from "../../../cli/test/session.ts";
import { type TestCluster, type TestNode, until } from "../harness/cluster.ts";
import { useTestCluster } from "../harness/hooks.ts";
import { startPair, waitForVotes } from "../harness/managers.ts";

/* Tests managers whose state directory is restored from a snapshot, or is corrupt. */

let cluster: TestCluster;
useTestCluster((fresh) => {
  cluster = fresh;
});

const hasConfig = (node: TestNode, name: string): boolean =>
  [...(node.node.appliedRows()?.configs() ?? [])].some(({ spec }) => spec.Name === name);

/** Creates a config, and waits until `node` has applied it. */
async function write(via: TestNode, Name: string, node: TestNode): Promise<void> {
  await until("a leader", async () => (await via.request("GET", "/configs")).status === 200);
  expect((await via.request("POST", "/configs/create", { Name, Data: "eA==" })).status).toBe(201);
  await until(`the config ${Name}`, async () => hasConfig(node, Name));
}

/** Takes a snapshot of the stopped node, and runs `act`. Then restores the snapshot, and leaves the node stopped. */
async function restoreAfter(node: TestNode, act: (restarted: TestNode) => Promise<void>): Promise<void> {
  const { stateDir, name } = node;
  await node.stop();
  cpSync(stateDir, `${stateDir}.snapshot`, { recursive: true });
  const restarted = await cluster.start(name);
  await act(restarted);
  await restarted.stop();
  rmSync(stateDir, { recursive: true });
  cpSync(`${stateDir}.snapshot`, stateDir, { recursive: true });
}

test("a restored sole voter stops leading, and a failover continues with the non-voter's newer state", async () => {
  const [first, second] = await startPair(cluster);
  await restoreAfter(first, (restarted) => write(restarted, "newer", second));
  const restored = await cluster.start("m1");
  const create = (node: TestNode) => node.request("POST", "/configs/create", { Name: "older", Data: "eA==" });
  const refusal = { status: 503, body: { message: expect.stringContaining('run "skein swarm failover" on') } };
  expect(await create(restored)).toMatchObject(refusal);
  await until("m2 to have no leader", async () => !second.node.hasLeader);
  expect(await create(second)).toMatchObject(refusal);
  expect(await skein(["swarm", "failover", "--yes"], { host: `unix://${second.socket}` })).toMatchObject({
    exitCode: 0,
  });
  await waitForVotes(second, [second], [restored]);
  await until("the newer state on m1", async () => hasConfig(restored, "newer"));
  expect(hasConfig(second, "older")).toBe(false);
});
