import { expect } from "vitest";
import type { Node } from "../../../model/api/responses.ts";
import type { NodeSpec } from "../../../model/node/node.ts";
import { type TestCluster, type TestNode, until } from "./cluster.ts";

/** Starts m1 as the only voter, and m2 as a manager without a vote. */
export async function startPair(cluster: TestCluster): Promise<readonly [TestNode, TestNode]> {
  const first = await cluster.start("m1");
  expect((await first.request("POST", "/swarm/init", {})).status).toBe(200);
  return [first, await joinManager(cluster, first, "m2", { NoVote: true })];
}

export async function joinManager(cluster: TestCluster, via: TestNode, name: string, fields = {}): Promise<TestNode> {
  const node = await cluster.start(name);
  const { JoinTokens } = (await via.request("GET", "/swarm")).body;
  const body = { RemoteAddrs: [via.address], JoinToken: JoinTokens.Manager, ...fields };
  expect(await node.request("POST", "/swarm/join", body)).toMatchObject({ status: 200 });
  return node;
}

/** Changes a node's spec. Repeats the request if a status report has changed the node's version in the meantime. */
export function updateNode(via: TestNode, id: string | undefined, change: Partial<NodeSpec>) {
  return until("an update without a version conflict", async () => {
    const { Version, Spec } = (await via.request("GET", `/nodes/${id}`)).body;
    const reply = await via.request("POST", `/nodes/${id}/update?version=${Version.Index}`, { ...Spec, ...change });
    return !/out of sequence/.test(reply.body.message ?? "") && reply;
  });
}

/** Waits until the API and Raft agree that exactly these managers exist, with these votes. */
export async function waitForVotes(via: TestNode, voters: readonly TestNode[], nonVoters: readonly TestNode[] = []) {
  const format = (members: readonly (readonly [string, boolean])[]): string => members.map(String).sort().join(" ");
  const expected = format([...voters, ...nonVoters].map((node) => [node.address, nonVoters.includes(node)]));
  await until(`the managers ${expected}`, async () => {
    const { status, body } = await via.request("GET", "/nodes");
    const stored = status === 200 ? (body as readonly Node[]).flatMap(({ ManagerStatus }) => ManagerStatus ?? []) : [];
    return (
      format(stored.map(({ Addr, NonVoter }) => [Addr, NonVoter === true])) === expected &&
      format(via.node.raftMembers.map(({ address, learner }) => [address, learner])) === expected
    );
  });
}
