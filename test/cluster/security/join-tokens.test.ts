import { expect, test } from "vitest";
import { skein } from "../../../cli/test/session.ts";
import type { TestCluster, TestNode } from "../harness/cluster.ts";
import { useTestCluster } from "../harness/hooks.ts";
import { startSwarm } from "../harness/rotation.ts";

let cluster: TestCluster;
useTestCluster((created) => {
  cluster = created;
});

const runOn = ({ socket }: TestNode, ...args: string[]) => skein(args, { host: `unix://${socket}` });

test("applies a join token's labels to the nodes that join with it, until the token is rotated", async () => {
  const [m1] = (await startSwarm(cluster, 1, 0)) as [TestNode];
  const create = async (...args: string[]) => (await runOn(m1, "swarm", "join-token", "-q", ...args)).stdout.trim();
  const join = (node: TestNode, JoinToken: string) =>
    node.request("POST", "/swarm/join", { RemoteAddrs: [m1.address], JoinToken });
  const token = await create("--label", "zone=b=1", "--expires", "1h", "worker");
  const managerToken = await create("--label", "zone=a", "manager");
  const [w1, m2] = [await cluster.start("w1"), await cluster.start("m2")];
  expect(await join(w1, token)).toMatchObject({ status: 200 });
  await create("--rotate", "worker");
  expect((await join(m2, token)).body.message).toContain("A valid join token is necessary");
  expect(await join(m2, managerToken)).toMatchObject({ status: 200 });
  const specs = (await m1.request("GET", "/nodes")).body.map(({ Spec }) => [Spec.Role, Spec.Labels]);
  expect(specs).toContainEqual(["worker", { zone: "b=1" }]);
  expect(specs).toContainEqual(["manager", { zone: "a" }]);
  expect(m1.node.appliedRows()?.cluster()?.derivedTokens).toMatchObject([{ role: "manager" }]);
  const { stdout: audit } = await runOn(m1, "audit");
  expect(audit).toMatch(/swarm join-token worker.*expires in 3600s, label zone/);
  expect(audit + cluster.logs).not.toContain(token.slice(-25));
});

test("replaces the standard tokens when a node is removed, and keeps a token for automation until it is rotated", async () => {
  const [m1, w1] = (await startSwarm(cluster, 1, 1)) as [TestNode, TestNode];
  const read = async (...args: string[]) => (await runOn(m1, "swarm", "join-token", "-q", ...args)).stdout.trim();
  const join = async (name: string, JoinToken: string) =>
    (await (await cluster.start(name)).request("POST", "/swarm/join", { RemoteAddrs: [m1.address], JoinToken })).status;
  const [worker, manager, lasting] = [
    await read("worker"),
    await read("manager"),
    await read("--expires", "1h", "worker"),
  ];
  expect(await runOn(m1, "node", "rm", "--force", "--yes", w1.node.state().nodeId ?? "")).toMatchObject({
    exitCode: 0,
  });
  expect([await join("a", worker), await join("b", manager)]).toEqual([400, 400]);
  expect([await join("c", lasting), await join("d", await read("worker"))]).toEqual([200, 200]);
  await read("--rotate", "worker");
  expect([await join("e", lasting), await join("f", await read("--expires", "1h", "worker"))]).toEqual([400, 200]);
});

test("rejects invalid settings without storing a token", async () => {
  const [m1] = (await startSwarm(cluster, 1, 0)) as [TestNode];
  for (const [body, message] of [
    [{ Role: "admin" }, "Role:"],
    [{ ExpiresIn: 0 }, "ExpiresIn:"],
    [{ ExpiresIn: "1h" }, "ExpiresIn:"],
    [{ Expires: 60 }, 'unknown field "Expires"'],
    [{ Labels: { a: 1 } }, "Labels"],
    [{ Labels: { "skein.ingress": "maybe" } }, "skein.ingress"],
    [{ Labels: { a: "x".repeat(4096) } }, "Labels"],
  ] as const) {
    const reply = await m1.request("POST", "/skein/v1/join-tokens", { Role: "worker", ...body });
    expect(reply).toEqual({ status: 400, body: { message: expect.stringContaining(message) } });
  }
  expect(m1.node.appliedRows()?.cluster()).not.toHaveProperty("derivedTokens");
});
