import { cpSync, existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { skein } from "../../../cli/test/session.ts";
import { getStatePaths } from "../../../node/state/identity.ts";
import { type TestCluster, type TestNode, until } from "../harness/cluster.ts";
import { useTestCluster } from "../harness/hooks.ts";
import { joinManager, startPair, waitForVotes } from "../harness/managers.ts";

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

test("keeps the manager without a vote when the user continues with the restored voter's state", async () => {
  const [first, second] = await startPair(cluster);
  await waitForVotes(first, [first], [second]);
  await restoreAfter(first, (restarted) => write(restarted, "newer", second));
  const restored = await cluster.start("m1");
  await until("the conflict", async () =>
    /older cluster state/.test((await restored.request("GET", "/configs")).body.message),
  );
  expect((await restored.request("POST", "/swarm/init", { ForceNewCluster: true })).status).toBe(200);
  await write(restored, "older", second);
  await waitForVotes(restored, [restored], [second]);
  expect(hasConfig(second, "newer")).toBe(false);
});

const getRaftId = (via: TestNode, { address }: TestNode) =>
  via.node.raftMembers.find((member) => member.address === address)?.id;

/** Overwrites the start of the oldest log segment of a stopped node. */
function corruptLog({ stateDir }: TestNode): void {
  const { raft } = getStatePaths(stateDir);
  const [name = ""] = readdirSync(raft)
    .filter((file) => file.endsWith(".seg"))
    .sort();
  writeFileSync(join(raft, name), "x".repeat(64), { flag: "r+" });
}

test("a restored voter rejoins under a new Raft ID, and keeps its old log", async () => {
  const [first, second] = await startPair(cluster);
  const third = await joinManager(cluster, first, "m3");
  await waitForVotes(first, [first, second, third]);
  const oldId = getRaftId(first, third);
  await restoreAfter(third, (restarted) => write(first, "newer", restarted));
  const restored = await cluster.start("m3");
  await until("the newer state", async () => hasConfig(restored, "newer"));
  await waitForVotes(first, [first, second, restored]);
  expect(getRaftId(first, restored)).not.toBe(oldId);
  expect(readdirSync(getStatePaths(restored.stateDir).oldRaft)).toContainEqual(expect.stringMatching(/\.seg$/));
  expect(cluster.logs).not.toContain("FATAL");
});

test("a restored non-voter with autolock rejoins without a vote after it is unlocked", async () => {
  const [first, second] = await startPair(cluster);
  expect(await skein(["swarm", "update", "--autolock"], { host: `unix://${first.socket}` })).toMatchObject({
    exitCode: 0,
  });
  const key = (await first.request("GET", "/swarm/unlockkey")).body;
  const unlock = async (node: TestNode) => expect((await node.request("POST", "/swarm/unlock", key)).status).toBe(200);
  await restoreAfter(second, async (restarted) => {
    await write(first, "while-locked", first);
    await unlock(restarted);
    await write(first, "newer", restarted);
  });
  const restored = await cluster.start("m2");
  await unlock(restored);
  await until("the newer state", async () => hasConfig(restored, "newer"));
  await waitForVotes(first, [first], [restored]);
  expect(JSON.parse(readFileSync(getStatePaths(restored.stateDir).identity, "utf8"))).toHaveProperty("locked");
});

test("a manager with a corrupt log leaves the log in place until the other managers have a quorum", async () => {
  const [first, second] = await startPair(cluster);
  await write(first, "kept", second);
  await first.stop();
  await second.stop();
  corruptLog(second);
  const corrupt = await cluster.start("m2");
  expect(await corrupt.request("GET", "/nodes")).toMatchObject({
    status: 503,
    body: { message: expect.stringContaining("its Raft log is corrupt") },
  });
  await until("an attempt to rejoin", async () => cluster.logs.includes("changing role"));
  const { oldRaft } = getStatePaths(corrupt.stateDir);
  expect(existsSync(oldRaft)).toBe(false);
  const leader = await cluster.start("m1");
  await until("the state", async () => hasConfig(corrupt, "kept"));
  await waitForVotes(leader, [leader], [corrupt]);
  expect(existsSync(oldRaft)).toBe(true);
});

test("a sole voter with a corrupt log rejoins after a failover", async () => {
  const [first, second] = await startPair(cluster);
  await write(first, "kept", second);
  await first.stop();
  corruptLog(first);
  const corrupt = await cluster.start("m1");
  await until("m2 to have no leader", async () => !second.node.hasLeader);
  expect(await skein(["swarm", "failover", "--yes"], { host: `unix://${second.socket}` })).toMatchObject({
    exitCode: 0,
  });
  await waitForVotes(second, [second], [corrupt]);
  await until("the state", async () => hasConfig(corrupt, "kept"));
});
