import { expect, test } from "vitest";
import { realClock, realRandom } from "../../../base/io/real.ts";
import { createRoot, signNode } from "../../../manager/ca/io/certificate.ts";
import { getPublicKey } from "../../../manager/ca/io/key.ts";
import { getValidity } from "../../../manager/ca/io/validity.ts";
import { dayMs } from "../../../manager/ca/renewal.ts";
import { readIdentity, writeIdentity } from "../../../node/state/identity.ts";
import { type TestCluster, type TestNode, until } from "../harness/cluster.ts";
import { useTestCluster } from "../harness/hooks.ts";
import { joinSwarm, rotate } from "../harness/rotation.ts";

let cluster: TestCluster;
useTestCluster((fresh) => {
  cluster = fresh;
});

const root = createRoot(realClock.now() - 400 * dayMs, realRandom);

async function swarm(names: readonly string[]): Promise<TestNode[]> {
  const first = await cluster.start("m1");
  const CAConfig = { SigningCACert: root.certificate, SigningCAKey: root.key };
  expect((await first.request("POST", "/swarm/init", { Spec: { CAConfig } })).status).toBe(200);
  const { Worker, Manager } = (await first.request("GET", "/swarm")).body.JoinTokens;
  const testNodes = [first];
  for (const name of names) {
    const testNode = await cluster.start(name);
    await joinSwarm(testNode, first, name.startsWith("m") ? Manager : Worker);
    testNodes.push(testNode);
  }
  return testNodes;
}

/** Stops the node, and gives it a certificate that expired long ago. */
async function stopAndExpire(testNode: TestNode, days: number): Promise<void> {
  await testNode.stop();
  const identity = await readIdentity(testNode.stateDir);
  if (identity === undefined) throw new Error("expected the node to be in a swarm");
  const now = realClock.now();
  const validity = { notBefore: now - (days + 90) * dayMs, notAfter: now - days * dayMs };
  const certificate = signNode(root, { ...identity, publicKey: getPublicKey(identity.key), validity }, realRandom);
  await writeIdentity(testNode.stateDir, { ...identity, certificate });
}

async function hasValidCertificate(testNode: TestNode): Promise<boolean> {
  const identity = await readIdentity(testNode.stateDir);
  return identity !== undefined && getValidity(identity.certificate).notAfter > realClock.now();
}

const getNodeState = async (via: TestNode, id: string | undefined): Promise<string> =>
  (await via.request("GET", `/nodes/${id}`)).body.Status?.State;

test("renews a worker certificate that expired while the worker was down", async () => {
  const [manager, worker] = (await swarm(["w1"])) as [TestNode, TestNode];
  const { nodeId } = worker.node.state();
  await stopAndExpire(worker, 200);
  // The root CA is also rotated while the worker is down.
  expect((await rotate(manager)).status).toBe(200);
  const back = await cluster.start("w1");
  await until("a new certificate", () => hasValidCertificate(back));
  await until("its session", async () => (await getNodeState(manager, nodeId)) === "ready");
  expect(back.node.state()).toMatchObject({ local: "active", nodeId });
});

test("recovers when all managers' certificates expired while the managers were down", async () => {
  const testNodes = await swarm(["m2", "m3", "w1"]);
  const names = testNodes.map(({ name }) => name);
  for (const testNode of testNodes) await stopAndExpire(testNode, 100);
  const back = await Promise.all(names.map((name) => cluster.start(name)));
  for (const testNode of back)
    await until(`a new certificate of ${testNode.name}`, () => hasValidCertificate(testNode));
  const [via] = back as [TestNode];
  for (const { node } of back) {
    await until("its session", async () => (await getNodeState(via, node.state().nodeId)) === "ready");
  }
});

test("tells the user how to recover a node that was removed while it was down", async () => {
  const [manager, worker] = (await swarm(["w1"])) as [TestNode, TestNode];
  const { nodeId } = worker.node.state();
  await stopAndExpire(worker, 1);
  expect((await manager.request("DELETE", `/nodes/${nodeId}?force=1`)).status).toBe(200);
  const back = await cluster.start("w1");
  const error = await until("the reason", async () => {
    const { local, error: text = "" } = back.node.state();
    return local === "error" && text.includes("part of this swarm") && text;
  });
  expect(error).toContain("Leave the swarm and join again");
});
