import { expect, test } from "vitest";
import { skein } from "../../../cli/test/session.ts";
import { type TestCluster, type TestNode, until } from "../harness/cluster.ts";
import { useTestCluster } from "../harness/hooks.ts";
import { joinManager, startPair, updateNode, waitForVotes } from "../harness/managers.ts";

/* Tests a manager without a vote. */

let cluster: TestCluster;
useTestCluster((fresh) => {
  cluster = fresh;
});

const getId = ({ node }: TestNode): string => node.state().nodeId ?? "";
const run = (via: TestNode, ...args: string[]) => skein(args, { host: `unix://${via.socket}` });
const createConfig = (via: TestNode, Name: string) => via.request("POST", "/configs/create", { Name, Data: "eA==" });

test("keeps quorum without the non-voter, which stays a non-voter after a restart and notices a failed leader", async () => {
  const [first, second] = await startPair(cluster);
  await waitForVotes(first, [first], [second]);
  expect(await run(second, "node", "ls")).toMatchObject({
    stdout: expect.stringContaining("Reachable (no vote)"),
    stderr: "",
  });
  expect((await first.request("GET", "/info")).body.Swarm.Warnings).toBeUndefined();
  const keepsQuorum = async (node: TestNode) =>
    (await first.request("GET", `/skein/v1/nodes/${getId(node)}/outage`)).body.KeepsMajority;
  expect([await keepsQuorum(first), await keepsQuorum(second)]).toEqual([false, true]);
  expect((await run(first, "node", "outage", getId(first))).stderr).toContain('run "skein swarm failover" on');
  await second.stop();
  expect((await createConfig(first, "alone")).status).toBe(201);
  const restarted = await cluster.start("m2");
  await until("the config", async () => (await restarted.request("GET", "/configs/alone")).status === 200);
  await waitForVotes(restarted, [first], [restarted]);
  await first.stop();
  await until("the loss of the leader", async () => !restarted.node.hasLeader);
});

test("gives all three managers a vote, and takes it again when a manager is demoted", async () => {
  const [first, second] = await startPair(cluster);
  const third = await joinManager(cluster, first, "m3");
  await waitForVotes(first, [first, second, third]);
  expect((await updateNode(first, getId(third), { Role: "worker" })).status).toBe(200);
  await waitForVotes(first, [first], [second]);
});

test("keeps one voter while the non-voter is down and a third manager joins", async () => {
  const [first, second] = await startPair(cluster);
  await second.stop();
  await until("m2 to be unreachable", async () => first.node.raftMembers.some(({ reachable }) => !reachable));
  const third = await joinManager(cluster, first, "m3");
  await waitForVotes(first, [first], [second, third]);
  await waitForVotes(first, [first, await cluster.start("m2"), third]);
});

test("moves the vote and the leadership with node promote --no-vote, and with the demotion of the voter", async () => {
  const [first, second] = await startPair(cluster);
  expect(await run(first, "node", "promote", "--no-vote", getId(first))).toMatchObject({ stderr: "" });
  await waitForVotes(second, [second], [first]);
  await until(
    "m1 to be ready",
    async () => (await second.request("GET", `/nodes/${getId(first)}`)).body.Status.State === "ready",
  );
  expect((await updateNode(second, getId(second), { Role: "worker" })).status).toBe(200);
  await waitForVotes(first, [first]);
  expect((await createConfig(first, "after")).status).toBe(201);
});

test("demotes and removes a non-voter that is down", async () => {
  const [first, second] = await startPair(cluster);
  const id = getId(second);
  expect((await first.request("POST", "/swarm/leave")).body.message).toContain("the only manager with a vote");
  expect((await second.request("POST", "/swarm/leave")).body.message).toContain("keeps its quorum");
  await second.stop();
  expect((await updateNode(first, id, { Role: "worker" })).status).toBe(200);
  await waitForVotes(first, [first]);
  expect((await first.request("DELETE", `/nodes/${id}?force=true`)).status).toBe(200);
});

test("rejects --no-vote with the worker token or for a third manager, and adds no node", async () => {
  const [first] = await startPair(cluster);
  const third = await cluster.start("m3");
  const { JoinTokens } = (await first.request("GET", "/swarm")).body;
  const join = async (token: string) =>
    (await run(third, "swarm", "join", "--no-vote", "--listen-addr", third.address, "--token", token, first.address))
      .stderr;
  expect(await join(JoinTokens.Worker)).toContain("needs the manager token");
  expect(await join(JoinTokens.Manager)).toContain("would have 3 managers");
  expect((await first.request("GET", "/nodes")).body).toHaveLength(2);
});

test("joins without a vote with swarm join --no-vote", async () => {
  const [first, second] = [await cluster.start("m1"), await cluster.start("m2")];
  await first.request("POST", "/swarm/init", {});
  const { Manager: token } = (await first.request("GET", "/swarm")).body.JoinTokens;
  const flags = ["--no-vote", "--listen-addr", second.address, "--token", token];
  expect(await run(second, "swarm", "join", ...flags, first.address)).toMatchObject({ exitCode: 0, stderr: "" });
  await waitForVotes(first, [first], [second]);
});
