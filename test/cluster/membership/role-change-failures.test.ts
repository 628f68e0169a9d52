import { mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:net";
import { join } from "node:path";
import { expect, test } from "vitest";
import { getStatePaths } from "../../../node/state/identity.ts";
import { type TestCluster, type TestNode, until } from "../harness/cluster.ts";
import { useTestCluster } from "../harness/hooks.ts";

/* Tests disk and port failures on a manager during a role change. */

let cluster: TestCluster;
useTestCluster((fresh) => {
  cluster = fresh;
});

interface Row {
  readonly ManagerStatus?: { readonly Reachability: string };
}

const service = (name: string) => ({ Name: name, TaskTemplate: { ContainerSpec: { Image: "busybox" } } });

async function startFirstManager(): Promise<TestNode> {
  const first = await cluster.start("m1");
  expect((await first.request("POST", "/swarm/init", {})).status).toBe(200);
  return first;
}

async function joinNode(first: TestNode, name: string, as: "Manager" | "Worker"): Promise<TestNode> {
  const testNode = await cluster.start(name);
  expect((await requestRole(first, testNode, as)).status).toBe(200);
  return testNode;
}

async function requestRole(first: TestNode, testNode: TestNode, as: "Manager" | "Worker") {
  const { JoinTokens } = (await first.request("GET", "/swarm")).body;
  return await testNode.request("POST", "/swarm/join", { RemoteAddrs: [first.address], JoinToken: JoinTokens[as] });
}

async function setRole(first: TestNode, testNode: TestNode, Role: "manager" | "worker"): Promise<void> {
  const { ID, Version, Spec } = (await first.request("GET", `/nodes/${testNode.node.state().nodeId}`)).body;
  const requestBody = { ...Spec, Role };
  expect((await first.request("POST", `/nodes/${ID}/update?version=${Version.Index}`, requestBody)).status).toBe(200);
}

/** Replaces the identity file with a directory, so that it cannot be written. */
function blockIdentity({ stateDir }: TestNode): () => void {
  const { identity } = getStatePaths(stateDir);
  rmSync(identity, { force: true });
  mkdirSync(join(identity, "in the way"), { recursive: true });
  return () => rmSync(identity, { recursive: true });
}

test("does not make a node a Raft voter if the node cannot save its identity file", async () => {
  const first = await startFirstManager();
  const second = await cluster.start("m2");
  blockIdentity(second);
  expect((await requestRole(first, second, "Manager")).status).toBe(500);
  expect((await first.request("POST", "/services/create", service("web"))).status).toBe(201);
});

test("resumes a promotion when the disk becomes writable again", async () => {
  const first = await startFirstManager();
  const worker = await joinNode(first, "w1", "Worker");
  const free = blockIdentity(worker);
  await setRole(first, worker, "manager");
  await until("the failure", async () => cluster.logs.includes("failed to change role; retrying"));
  expect(worker.node.state().role).toBe("worker");
  free();
  await until("a second manager", async () => worker.node.state().controlAvailable);
});

test("resumes a promotion when the manager port becomes free", async () => {
  const first = await startFirstManager();
  const worker = await joinNode(first, "w1", "Worker");
  const other = createServer().listen(Number(worker.address.split(":")[1]), "127.0.0.1");
  await setRole(first, worker, "manager");
  await until("the failure", async () => cluster.logs.includes("failed to change role; retrying"));
  other.close();
  await until("a second manager", async () => worker.node.state().controlAvailable);
});

test("resumes an interrupted demotion after a restart", async () => {
  const first = await startFirstManager();
  const second = await joinNode(first, "m2", "Manager");
  const { identity } = getStatePaths(first.stateDir);
  const before = readFileSync(identity);
  const free = blockIdentity(first);
  await setRole(second, first, "worker");
  await until("the failure", async () => cluster.logs.includes("failed to change role; retrying"));
  await first.stop();
  free();
  writeFileSync(identity, before);
  const back = await cluster.start("m1");
  await until("a worker", async () => back.node.state().role === "worker");
});

test("rejoins with a new Raft ID when a manager has lost its Raft log", async () => {
  const first = await startFirstManager();
  const lost = await joinNode(first, "m2", "Manager");
  await joinNode(first, "m3", "Manager");
  await lost.stop();
  rmSync(getStatePaths(lost.stateDir).raft, { recursive: true });
  const back = await cluster.start("m2");
  await until("the manager to receive the cluster state", async () => back.node.state().controlAvailable);
  expect((await back.request("POST", "/services/create", service("web"))).status).toBe(201);
  await until("three managers again", async () => {
    const { body }: { body: readonly Row[] } = await first.request("GET", "/nodes");
    return body.every(({ ManagerStatus }) => ManagerStatus?.Reachability === "reachable");
  });
});
