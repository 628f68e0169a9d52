import { expect, test } from "vitest";
import { type TestCluster, type TestNode, until } from "../harness/cluster.ts";
import { useTestCluster } from "../harness/hooks.ts";

/* Tests role changes that start before the previous role change has finished. */

let cluster: TestCluster;
useTestCluster((fresh) => {
  cluster = fresh;
});

async function startFirstManager(): Promise<TestNode> {
  const first = await cluster.start("m1");
  expect((await first.request("POST", "/swarm/init", {})).status).toBe(200);
  return first;
}

async function joinNode(first: TestNode, name: string, requestBody: object = {}): Promise<TestNode> {
  const { Manager, Worker } = (await first.request("GET", "/swarm")).body.JoinTokens;
  const testNode = await cluster.start(name);
  const JoinToken = name.startsWith("m") ? Manager : Worker;
  const request = { RemoteAddrs: [first.address], JoinToken, ListenAddr: testNode.address, ...requestBody };
  expect((await testNode.request("POST", "/swarm/join", request)).status).toBe(200);
  return testNode;
}

async function setRole(via: TestNode, id: string | undefined, Role: "manager" | "worker"): Promise<void> {
  expect(await requestRole(via, id, Role)).toBe(200);
}

async function requestRole(via: TestNode, id: string | undefined, Role: "manager" | "worker"): Promise<number> {
  const { Version, Spec } = (await via.request("GET", `/nodes/${id}`)).body;
  return (await via.request("POST", `/nodes/${id}/update?version=${Version.Index}`, { ...Spec, Role })).status;
}

test("reverts a promotion that cannot succeed", async () => {
  const first = await startFirstManager();
  const worker = await joinNode(first, "w1", { AdvertiseAddr: "127.0.0.1:9" });
  const id = worker.node.state().nodeId;
  await setRole(first, id, "manager");
  await until("the attempt to join", async () => cluster.logs.includes("failed to join the managers; retrying"));
  await setRole(first, id, "worker");
  await until("a worker again", async () => worker.node.state().role === "worker");
});

test("uses a new Raft ID for a manager that was demoted and promoted while offline", async () => {
  const first = await startFirstManager();
  await joinNode(first, "m2");
  const offline = await joinNode(first, "m3");
  const id = offline.node.state().nodeId;
  const before = first.node.raftMembers.map((member) => member.id);
  await offline.stop();
  await setRole(first, id, "worker");
  await until("the node to be demoted", async () => {
    return (await first.request("GET", `/nodes/${id}`)).body.ManagerStatus === undefined;
  });
  expect(first.node.raftMembers).toHaveLength(2);
  await setRole(first, id, "manager");
  await cluster.start("m3");
  await until("a third member", async () => first.node.raftMembers.length === 3);
  expect(first.node.raftMembers.filter((member) => before.includes(member.id))).toHaveLength(2);
});

test("lets a manager rejoin after it was demoted and promoted while offline, even if all its saved peer addresses are outdated", async () => {
  const first = await startFirstManager();
  const [second, offline] = [await joinNode(first, "m2"), await joinNode(first, "m3")];
  const id = offline.node.state().nodeId;
  await offline.stop();
  await setRole(first, id, "worker");
  for (const [testNode, via] of [
    [second, first],
    [first, second],
  ] as const) {
    // Demote and promote the manager, so that it rejoins with a new Raft ID.
    await setRole(via, testNode.node.state().nodeId, "worker");
    await until("a worker", async () => testNode.node.state().role === "worker");
    await setRole(via, testNode.node.state().nodeId, "manager");
    await until("a manager", async () => testNode.node.state().controlAvailable);
  }
  await setRole(first, id, "manager");
  const back = await cluster.start("m3");
  await until("the manager to receive the cluster state", async () => back.node.state().controlAvailable);
});

/** Checks that the swarm is back to one manager, which can commit changes. */
async function expectSingleManager(first: TestNode): Promise<void> {
  await until("one member of Raft", async () => first.node.raftMembers.length === 1);
  expect((await first.request("GET", "/nodes")).status).toBe(200);
}

test.each(["changing role", "changed role", "connected to a peer"])(
  "keeps quorum when a node leaves during its promotion (%s)",
  async (moment) => {
    const first = await startFirstManager();
    const worker = await joinNode(first, "w1");
    await setRole(first, worker.node.state().nodeId, "manager");
    await until("the moment", async () => cluster.logs.includes(moment));
    expect((await worker.request("POST", "/swarm/leave?force=1")).status).toBe(200);
    await expectSingleManager(first);
  },
);

test("keeps quorum when a manager aborts its join", async () => {
  const first = await startFirstManager();
  const second = await cluster.start("m2");
  const JoinToken = (await first.request("GET", "/swarm")).body.JoinTokens.Manager;
  const joining = second.request("POST", "/swarm/join", { RemoteAddrs: [first.address], JoinToken });
  await until("the manager's first Raft message", async () => cluster.logs.includes("connected to a peer"));
  expect((await second.request("POST", "/swarm/leave?force=1")).status).toBe(200);
  await joining;
  await expectSingleManager(first);
});

/**
 * Creates a swarm with one manager, for a test in which `w2` replaces that manager. `w1` is not involved in the
 * replacement.
 */
async function prepareReplacement(): Promise<{
  readonly first: TestNode;
  readonly idle: TestNode;
  readonly successor: TestNode;
}> {
  const first = await startFirstManager();
  const [idle, successor] = [await joinNode(first, "w1"), await joinNode(first, "w2")];
  await until("three ready nodes", async () => {
    const { body }: { body: readonly { readonly Status: { readonly State: string } }[] } = await first.request(
      "GET",
      "/nodes",
    );
    return body.every(({ Status }) => Status.State === "ready");
  });
  await setRole(first, successor.node.state().nodeId, "manager");
  return { first, idle, successor };
}

test("sends new manager addresses to an idle worker", async () => {
  const { idle } = await prepareReplacement();
  await until("the new manager addresses", async () => idle.node.state().remoteManagers.length === 2);
});

test("lets a worker find the new manager when the only manager is replaced quickly", async () => {
  const { first, successor } = await prepareReplacement();
  await until(
    "quorum to no longer depend on the manager",
    async () => (await requestRole(first, first.node.state().nodeId, "worker")) === 200,
  );
  const session = `"established session with the leader","manager":"${successor.address}"`;
  await until("its session", async () =>
    cluster.logs.split("\n").some((line) => line.startsWith("w1 ") && line.includes(session)),
  );
});
