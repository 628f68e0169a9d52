import { afterEach, beforeEach, expect, test } from "vitest";
import { findProblems } from "../../../manager/problems/problem.ts";
import { readIdentity, writeIdentity } from "../../../node/state/identity.ts";
import { TestCluster, type TestNode, until } from "../harness/cluster.ts";

/* Covers a node whose address has left its host. Each host has one address in 127.0.0.0/8. */

let cluster: TestCluster;
let hosts: Map<string, string>;

beforeEach(() => {
  hosts = new Map();
  cluster = new TestCluster(undefined, {
    hostAddresses: (name) => [{ name: "eth0", address: hosts.get(name) ?? "127.0.0.1" }],
  });
});

afterEach(async ({ task }) => {
  if (task.result?.state === "fail") process.stderr.write(cluster.logs);
  await cluster.close();
});

const getPort = ({ address }: TestNode): string => address.split(":")[1] ?? "";

async function createSwarm(): Promise<TestNode> {
  const m1 = await cluster.start("m1");
  expect((await m1.request("POST", "/swarm/init", {})).status).toBe(200);
  return m1;
}

/** Joins through the address that `join-token` prints. */
async function join(manager: TestNode, name: string): Promise<TestNode> {
  const { Manager, Worker } = (await manager.request("GET", "/swarm")).body.JoinTokens;
  const { Addr } = (await inspect(manager, manager)).ManagerStatus;
  const node = await cluster.start(name);
  const body = { RemoteAddrs: [Addr], JoinToken: name.startsWith("m") ? Manager : Worker };
  expect((await node.request("POST", "/swarm/join", body)).status).toBe(200);
  await until(`${name} to be ready`, async () => (await inspect(manager, node)).Status?.State === "ready");
  return node;
}

async function inspect(manager: TestNode, { node }: TestNode) {
  return (await manager.request("GET", `/nodes/${node.state().nodeId}`)).body;
}

async function runService(manager: TestNode, on: TestNode): Promise<void> {
  const Placement = { Constraints: [`node.id==${on.node.state().nodeId}`] };
  const spec = { Name: "web", TaskTemplate: { ContainerSpec: { Image: "busybox" }, Placement } };
  await until("the service", async () => (await manager.request("POST", "/services/create", spec)).status === 201);
  await until("the task", async () => (await manager.request("GET", "/tasks")).body[0]?.Status.State === "running");
}

async function rebootAt(node: TestNode, address: string): Promise<TestNode> {
  await node.stop();
  hosts.set(node.name, address);
  return await cluster.start(node.name);
}

function findAddressProblem({ node }: TestNode) {
  const view = node.appliedRows();
  return view && findProblems(view, Date.now()).find(({ id }) => id.startsWith("node-address/"));
}

test("runs tasks although the manager can neither listen on its address nor connect to it", async () => {
  const before = await createSwarm();
  await before.stop();
  const identity = await readIdentity(before.stateDir);
  if (identity === undefined || "locked" in identity) throw new Error("the manager has no identity");
  // No host has this address, and no packet is sent to it.
  const absent = `192.0.2.1:${getPort(before)}`;
  const advertiseAddress = `127.0.0.9:${getPort(before)}`;
  await writeIdentity(before.stateDir, { ...identity, advertiseAddress, listenAddress: absent, addressOrigins: {} });
  const m1 = await cluster.start("m1");
  await runService(m1, m1);
  expect((await inspect(m1, m1)).Status.Addr).toBe("127.0.0.9");
});

test("moves a single server to its new address at boot, where another server then joins", async () => {
  const m1 = await rebootAt(await createSwarm(), "127.0.0.2");
  await runService(m1, m1);
  await until("the new address", async () => (await inspect(m1, m1)).ManagerStatus.Addr === `127.0.0.2:${getPort(m1)}`);
  expect([...(m1.node.appliedRows()?.nodes() ?? [])]).toMatchObject([{ dataPathAddress: "127.0.0.2" }]);
  await join(m1, "m2");
  expect(m1.node.raftMembers.map(({ address }) => address)).toContain(`127.0.0.2:${getPort(m1)}`);
  expect(findAddressProblem(m1)).toBeUndefined();
});

test("moves a running single server without restarting its containers", async () => {
  const m1 = await createSwarm();
  await runService(m1, m1);
  hosts.set("m1", "127.0.0.2");
  await until("the new address", async () => (await inspect(m1, m1)).Status?.Addr === "127.0.0.2");
  expect(m1.engine.calls.filter((call) => /^(start|stop|kill)/.test(call))).toHaveLength(1);
});

test.each(["w1", "m2"])("names the repair when %s of several nodes has a new address", async (name) => {
  const m1 = await createSwarm();
  const moved = await rebootAt(await join(m1, name), "127.0.0.2");
  expect(await until("the problem", async () => findAddressProblem(m1))).toMatchObject({
    level: "error",
    title: expect.stringContaining("no longer has the address 127.0.0.1"),
    command: "skein swarm reconnect --advertise-addr 127.0.0.2",
  });
  expect(cluster.logs).toContain("skein swarm reconnect --advertise-addr 127.0.0.2");
  const { Findings } = (await m1.request("POST", "/skein/v1/doctor", {})).body;
  expect(JSON.stringify(Findings)).toContain("`skein swarm reconnect --advertise-addr 127.0.0.2` on that node");

  expect((await moved.request("POST", "/skein/v1/reconnect", { AdvertiseAddr: "127.0.0.2" })).status).toBe(200);
  await until("the problem to end", async () => findAddressProblem(m1) === undefined);
  await runService(m1, moved);
  const expected = name === "m2" ? `127.0.0.2:${getPort(moved)}` : undefined;
  await until("the manager's address", async () => (await inspect(m1, moved)).ManagerStatus?.Addr === expected);
});

test("adds the workers' step when the only manager of several nodes has a new address", async () => {
  const before = await createSwarm();
  const w1 = await join(before, "w1");
  const m1 = await rebootAt(before, "127.0.0.2");
  const { cause } = await until("the problem", async () => findAddressProblem(m1));
  expect(cause).toContain("`skein swarm reconnect 127.0.0.2` on each worker");
  expect((await m1.request("POST", "/skein/v1/reconnect", { AdvertiseAddr: "eth0" })).status).toBe(200);
  const RemoteAddr = `127.0.0.2:${getPort(m1)}`;
  await until("the new address", async () => (await inspect(m1, m1)).ManagerStatus?.Addr === RemoteAddr);
  expect((await w1.request("POST", "/skein/v1/reconnect", { RemoteAddr })).status).toBe(200);
  await runService(m1, w1);
});
