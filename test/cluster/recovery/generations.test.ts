import { cpSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { skein } from "../../../cli/test/session.ts";
import { getStatePaths } from "../../../node/state/identity.ts";
import { removeExpiredLeftStates } from "../../../node/state/left-state.ts";
import { type TestCluster, type TestNode, until } from "../harness/cluster.ts";
import { useTestCluster } from "../harness/hooks.ts";
import { startPair, waitForVotes } from "../harness/managers.ts";

/* Covers managers that return after a recovery has replaced them, and skein swarm failover. */

let cluster: TestCluster;
useTestCluster((fresh) => {
  cluster = fresh;
});

const run = (node: TestNode, line: string) =>
  skein(line.split(" "), { host: `unix://${node.socket}`, directory: cluster.directory });
const idOf = ({ node }: TestNode) => node.state().nodeId;
const countStarts = ({ engine }: TestNode): number => engine.calls.filter((call) => call.startsWith("start")).length;
const untilReady = (leader: TestNode, node: TestNode) =>
  until(`${node.name} to be ready`, async () => {
    return (await leader.request("GET", `/nodes/${idOf(node)}`)).body.Status?.State === "ready";
  });
const untilStopped = ({ engine }: TestNode) =>
  until("the task to stop", async () => engine.calls.some((call) => /^(stop|kill|remove)/.test(call)));

async function startTask(leader: TestNode, Name: string, node: TestNode): Promise<void> {
  const before = countStarts(node);
  const Placement = { Constraints: [`node.id==${idOf(node)}`] };
  const spec = { Name, TaskTemplate: { ContainerSpec: { Image: "busybox" }, Placement } };
  expect((await leader.request("POST", "/services/create", spec)).status).toBe(201);
  await until("the task to start", async () => countStarts(node) > before);
}

/** Returns a single manager with a task that its backup lacks, and a restore of that backup at another address. */
async function restoreBeside(): Promise<readonly [TestNode, TestNode]> {
  const first = await cluster.start("m1");
  await first.request("POST", "/swarm/init", {});
  writeFileSync(join(cluster.directory, "key"), (await run(first, "swarm backup swarm.age")).stdout);
  await startTask(first, "late", first);
  const restored = await cluster.start("r1");
  expect((await run(restored, "swarm restore --key-file key swarm.age")).stdout).toContain("skein swarm resume");
  return [first, restored];
}

test("replaces the original manager only after `swarm resume`, even if the drill forces a new cluster", async () => {
  const [first, restored] = await restoreBeside();
  expect(await run(restored, "swarm init --force-new-cluster")).toMatchObject({ exitCode: 0 });
  expect(restored.node.appliedRows()?.cluster()?.generation).toBeUndefined();
  expect((await run(first, `swarm reconnect ${restored.address}`)).stderr).toContain('run "skein swarm resume"');
  await startTask(first, "during-drill", first);

  expect((await restored.request("GET", "/info")).body.Swarm.Warnings.join()).toContain("skein swarm resume");
  expect(await run(restored, "swarm resume")).toMatchObject({
    exitCode: 1,
    stderr: expect.stringContaining("add --yes"),
  });
  expect(restored.node.appliedRows()?.cluster()?.generation).toBeUndefined();
  expect((await run(restored, "swarm resume --yes")).stderr).toContain(`is still running at ${first.address}`);
  await until("the manager to become a worker", async () => first.node.state().role === "worker");
  await untilStopped(first);
  await untilReady(restored, first);

  await restored.stop();
  await first.stop();
  const { identity, raft, oldRaft } = getStatePaths(first.stateDir);
  renameSync(join(oldRaft, "identity.json"), identity);
  rmSync(raft, { recursive: true, force: true });
  renameSync(oldRaft, raft);
  const original = await cluster.start("m1");
  await until("the replaced state", async () => (await run(original, "service ls")).stdout.includes("during-drill"));
});

test("makes a replaced manager leave if the recovered cluster has removed it", async () => {
  const [first, restored] = await restoreBeside();
  expect(await run(restored, `node rm --force ${idOf(first)}`)).toMatchObject({ exitCode: 0 });
  await run(restored, "swarm resume --yes");
  const error = await until("the manager to leave", async () => first.node.state().error);
  expect(error).toMatch(/has replaced it as the manager.*was removed from this swarm/);
  expect(first.node.state().local).toBe("inactive");
  await untilStopped(first);
});

test("lets the later of two restores of one backup replace the earlier restore", async () => {
  const [first, earlier] = await restoreBeside();
  await first.stop();
  await run(earlier, "swarm resume");
  await earlier.stop();
  const later = await cluster.start("r2");
  // The address of the original manager is the only address that both restores have.
  await run(
    later,
    `swarm restore --key-file key --advertise-addr ${first.address} --listen-addr ${first.address} swarm.age`,
  );
  await run(later, "swarm resume");
  const back = await cluster.start("r1");
  await until("the earlier restore to leave", async () => back.node.state().local === "inactive");
  expect(later.node.isLeader).toBe(true);
});

test("fails over to the manager without a vote, and makes the returning leader the manager without a vote", async () => {
  const [first, joined] = await startPair(cluster);
  await waitForVotes(first, [first], [joined]);
  await startTask(first, "web", first);
  expect((await run(joined, "swarm failover --yes")).stderr).toContain("the cluster has a leader");
  expect((await run(joined, "swarm init --force-new-cluster")).stderr).toContain("has a leader. If the leader has");
  await first.stop();
  await joined.stop();
  const second = await cluster.start("m2");
  expect((await run(second, "node ls")).stderr).toContain('run "skein swarm failover"');
  expect((await run(second, "swarm failover")).stderr).toContain("add --yes");
  expect(second.node.isLeader).toBe(false);

  const { stdout, stderr, exitCode } = await run(second, "swarm failover --yes");
  expect({ exitCode, stdout }).toEqual({ exitCode: 0, stdout: expect.stringContaining("is now the leader") });
  expect(stderr).toContain("is running, so its containers may still accept writes");
  expect((await run(second, "swarm failover --yes")).stdout).toContain("already the leader");
  await run(second, "service rm web");

  const back = await cluster.start("m1");
  await waitForVotes(second, [second], [back]);
  await untilStopped(back);
  await untilReady(second, back);

  await second.stop();
  await until("the loss to be noticed", async () => !back.node.hasLeader);
  expect(await run(back, "swarm failover --yes")).toMatchObject({ exitCode: 0 });
  await waitForVotes(back, [back], [await cluster.start("m2")]);
});

test("fails over with autolock, and the returning leader stays locked under the same key", async () => {
  const [first, joined] = await startPair(cluster);
  await run(first, "swarm update --autolock");
  const key = (await first.request("GET", "/swarm/unlockkey")).body;
  const isLockedOnDisk = ({ stateDir }: TestNode): boolean =>
    "locked" in JSON.parse(readFileSync(getStatePaths(stateDir).identity, "utf8"));
  const boot = async (name: string): Promise<TestNode> => {
    const node = await cluster.start(name);
    expect(node.node.state().local).toBe("locked");
    expect((await run(node, "swarm failover --yes")).stderr).toContain("swarm unlock");
    expect((await node.request("POST", "/swarm/unlock", key)).status).toBe(200);
    return node;
  };
  await until("the lock of m2", async () => isLockedOnDisk(joined));
  await startTask(first, "web", first);
  await first.stop();
  await joined.stop();
  const second = await boot("m2");
  expect(await run(second, "swarm failover --yes")).toMatchObject({ exitCode: 0 });
  expect((await second.request("GET", "/swarm/unlockkey")).body).toEqual(key);
  await run(second, "service rm web");

  const back = await boot("m1");
  await waitForVotes(second, [second], [back]);
  await untilStopped(back);
  await until("the lock of m1", async () => isLockedOnDisk(back));
  await back.stop();
  await second.stop();
  await untilReady(await boot("m2"), await boot("m1"));
});

test("keeps a worker of the recovered cluster away from the replaced leader while the new leader is down", async () => {
  const [first, second] = await startPair(cluster);
  await waitForVotes(first, [first], [second]);
  const worker = await cluster.start("w1");
  const { JoinTokens } = (await first.request("GET", "/swarm")).body;
  await worker.request("POST", "/swarm/join", { RemoteAddrs: [first.address], JoinToken: JoinTokens.Worker });
  await untilReady(second, worker);
  await first.stop();
  await until("the loss to be noticed", async () => !second.node.hasLeader);
  expect(await run(second, "swarm failover --yes")).toMatchObject({ exitCode: 0 });
  await startTask(second, "newer", worker);
  await second.stop();
  await worker.stop();

  const back = await cluster.start("m1");
  const rebooted = await cluster.start("w1");
  await until("the old leader", async () => back.node.isLeader);
  const since = cluster.logs.length;
  const listDials = () => cluster.logs.slice(since).match(/^w1 .*session with the leader.*$/gm) ?? [];
  await until("several attempts of the worker", async () => listDials().length >= 3);
  expect(listDials().filter((line) => !line.includes(second.address))).toEqual([]);
  const leader = await cluster.start("m2");
  await waitForVotes(leader, [leader], [back]);
  await untilReady(leader, rebooted);
  expect(rebooted.engine.calls.filter((call) => /^(stop|kill|remove)/.test(call))).toEqual([]);
});

test("keeps a worker away from a listed manager whose disk is restored to an older generation, until it is reconnected", async () => {
  const original = await cluster.start("m1");
  await original.request("POST", "/swarm/init", {});
  const worker = await cluster.start("w1");
  const { JoinTokens } = (await original.request("GET", "/swarm")).body;
  await worker.request("POST", "/swarm/join", { RemoteAddrs: [original.address], JoinToken: JoinTokens.Worker });
  await untilReady(original, worker);
  await original.stop();
  const snapshot = join(cluster.directory, "snapshot");
  cpSync(original.stateDir, snapshot, { recursive: true });
  const recovered = await cluster.start("m1");
  await until("the leader", async () => recovered.node.isLeader);
  const second = await cluster.start("m2");
  await second.request("POST", "/swarm/join", {
    RemoteAddrs: [recovered.address],
    JoinToken: JoinTokens.Manager,
    NoVote: true,
  });
  await waitForVotes(recovered, [recovered], [second]);
  await recovered.stop();
  await until("the loss to be noticed", async () => !second.node.hasLeader);
  expect(await run(second, "swarm failover --yes")).toMatchObject({ exitCode: 0 });
  const follower = await cluster.start("m1");
  await waitForVotes(second, [second], [follower]);
  await startTask(second, "newer", worker);
  for (const node of [second, follower, worker]) await node.stop();

  rmSync(original.stateDir, { recursive: true });
  cpSync(snapshot, original.stateDir, { recursive: true });
  const [back, rebooted] = [await cluster.start("m1"), await cluster.start("w1")];
  await until("the rejection", async () =>
    /^w1 .*has followed a recovery that replaced this leader/m.test(cluster.logs),
  );
  expect(rebooted.engine.calls.filter((call) => /^(stop|kill|remove)/.test(call))).toEqual([]);
  expect(await run(rebooted, `swarm reconnect ${back.address}`)).toMatchObject({ exitCode: 0 });
  await untilStopped(rebooted);
});

test("keeps the cluster state when the last manager leaves, even if it creates and leaves another cluster", async () => {
  const first = await cluster.start("m1");
  for (const Name of ["original", "other"]) {
    await first.request("POST", "/swarm/init", {});
    await first.request("POST", "/secrets/create", { Name, Data: btoa("key") });
    expect((await first.request("POST", "/swarm/leave?force=1")).status).toBe(200);
  }
  await first.stop();
  const [{ identity, raft }, names] = [getStatePaths(first.stateDir), readdirSync(first.stateDir).sort()];
  expect(names).toEqual([expect.stringMatching(/^raft\.left-/), expect.stringMatching(/^raft\.left-/)]);
  renameSync(join(first.stateDir, names[0]), raft);
  renameSync(join(raft, "identity.json"), identity);
  const again = await cluster.start("m1");
  await until("the kept state", async () => (await run(again, "secret ls")).stdout.includes("original"));

  await removeExpiredLeftStates(first.stateDir, Date.now() + 6 * 24 * 3_600_000);
  expect(readdirSync(first.stateDir)).toContain(names[1]);
  await removeExpiredLeftStates(first.stateDir, Date.now() + 8 * 24 * 3_600_000);
  expect(readdirSync(first.stateDir)).not.toContain(names[1]);
});
