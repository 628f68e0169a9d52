import { cpSync } from "node:fs";
import { hostname } from "node:os";
import { join } from "node:path";
import { expect, test } from "vitest";
import { type TestCluster, type TestNode, until } from "../harness/cluster.ts";
import { useTestCluster } from "../harness/hooks.ts";

/* Covers docker swarm init --force-new-cluster. */

let cluster: TestCluster;
useTestCluster((fresh) => {
  cluster = fresh;
});

/** The fields of a Docker API node that these tests read. */
interface Row {
  readonly ID: string;
  readonly Spec: { readonly Role: string };
  readonly Status: { readonly State: string };
  readonly ManagerStatus?: { readonly Leader?: boolean; readonly Addr: string };
}

const force = { ForceNewCluster: true };
const service = (name: string, Constraints: readonly string[] = []) => ({
  Name: name,
  TaskTemplate: { ContainerSpec: { Image: "busybox" }, Placement: { Constraints } },
});
const nodes = async (testNode: TestNode): Promise<readonly Row[]> => (await testNode.request("GET", "/nodes")).body;
const findNode = async (testNode: TestNode, of: TestNode): Promise<Row | undefined> =>
  (await nodes(testNode)).find(({ ID }) => ID === of.node.state().nodeId);

async function swarm(...names: readonly string[]): Promise<readonly TestNode[]> {
  const first = await cluster.start("m1");
  await first.request("POST", "/swarm/init", {});
  const { Manager, Worker } = (await first.request("GET", "/swarm")).body.JoinTokens;
  const testNodes = [first];
  for (const name of names) {
    const testNode = await cluster.start(name);
    const requestBody = { RemoteAddrs: [first.address], JoinToken: name.startsWith("m") ? Manager : Worker };
    expect((await testNode.request("POST", "/swarm/join", requestBody)).status).toBe(200);
    testNodes.push(testNode);
  }
  await until("all nodes to be ready", async () =>
    (await nodes(first)).every(({ Status }) => Status.State === "ready"),
  );
  return testNodes;
}

test("keeps services and workers after loss of quorum, and accepts new managers", async () => {
  const [first, second, third, worker] = await swarm("m2", "m3", "w1");
  if (first === undefined || second === undefined || third === undefined || worker === undefined) throw new Error();
  const onWorker = [`node.id==${worker.node.state().nodeId}`];
  expect((await first.request("POST", "/services/create", service("web", onWorker))).status).toBe(201);
  await until(
    "the task to run",
    async () => (await first.request("GET", "/tasks")).body[0]?.Status.State === "running",
  );
  const starts = (): readonly string[] => worker.engine.calls.filter((call) => call.startsWith("start"));
  const startsBefore = starts();
  await second.stop();
  await third.stop();
  await until("the loss to be noticed", async () => !first.node.isLeader);

  const forced = await first.request("POST", "/swarm/init", force);
  expect(forced).toEqual({ status: 200, body: first.node.state().nodeId });
  expect(await findNode(first, first)).toMatchObject({ ManagerStatus: { Leader: true, Addr: first.address } });
  expect((await first.request("GET", "/services")).body).toHaveLength(1);
  const here = [`node.id==${first.node.state().nodeId}`];
  expect((await first.request("POST", "/services/create", service("later", here))).status).toBe(201);
  await until("the worker to be back", async () => (await findNode(first, worker))?.Status.State === "ready");
  // The failed managers are no longer voters, so they can be removed.
  const lost = (await nodes(first)).filter(({ Status }) => Status.State !== "ready");
  expect(lost.map(({ Spec, ManagerStatus }) => [Spec.Role, ManagerStatus])).toEqual([
    ["worker", undefined],
    ["worker", undefined],
  ]);

  // Restart a failed manager. It must become a worker in the recovered swarm, instead of remaining a manager of the old
  // swarm.
  const back = await cluster.start("m2");
  await until("the node to become a worker", async () => back.node.state().role === "worker");
  await until("the node to be ready", async () => (await findNode(first, back))?.Status.State === "ready");
  expect((await back.request("GET", "/services")).body.message).toContain("Worker nodes can't be used");

  const { Manager } = (await first.request("GET", "/swarm")).body.JoinTokens;
  const fourth = await cluster.start("m4");
  const joined = await fourth.request("POST", "/swarm/join", { RemoteAddrs: [first.address], JoinToken: Manager });
  expect(joined.status).toBe(200);
  expect((await fourth.request("GET", "/services")).body).toHaveLength(2);
  expect(startsBefore).toHaveLength(1);
  expect(starts()).toEqual(startsBefore);
});

test("records `--force-new-cluster` and each join in the audit log", async () => {
  const [first, second] = await swarm("m2", "w1");
  if (first === undefined || second === undefined) throw new Error();
  await second.stop();
  await until("the loss to be noticed", async () => !first.node.isLeader);
  await first.request("POST", "/swarm/init", force);
  expect((await first.request("GET", "/skein/v1/audit")).body).toMatchObject([
    {
      By: "an admin of that node",
      Asked: `swarm init --force-new-cluster ${hostname()}`,
      Details: "failed managers demoted: 1",
    },
    { By: "the worker token", From: "127.0.0.1", Asked: `swarm join ${hostname()}` },
    { By: "the manager token", From: "127.0.0.1", Asked: `swarm join ${hostname()}` },
  ]);
});

test("converges on a single swarm when all failed managers return at the same time", async () => {
  const [first, second, third] = await swarm("m2", "m3");
  if (first === undefined || second === undefined || third === undefined) throw new Error();
  await second.stop();
  await third.stop();
  await until("the loss to be noticed", async () => !first.node.isLeader);
  expect((await first.request("POST", "/swarm/init", force)).status).toBe(200);
  const back = await Promise.all([cluster.start("m2"), cluster.start("m3")]);
  await until("both to be workers", async () => back.every(({ node }) => node.state().role === "worker"));
  await until("all nodes to be ready", async () =>
    (await nodes(first)).every(({ Status }) => Status.State === "ready"),
  );
  expect(back.map(({ node }) => node.isLeader)).toEqual([false, false]);
});

test("lets a failed manager rejoin after it has been promoted again", async () => {
  const [first, second] = await swarm("m2");
  if (first === undefined || second === undefined) throw new Error();
  const id = second.node.state().nodeId;
  await second.stop();
  await until("the loss to be noticed", async () => !first.node.isLeader);
  expect((await first.request("POST", "/swarm/init", force)).status).toBe(200);
  const { Version, Spec } = (await first.request("GET", `/nodes/${id}`)).body;
  const promoted = await first.request("POST", `/nodes/${id}/update?version=${Version.Index}`, {
    ...Spec,
    Role: "manager",
  });
  expect(promoted.status).toBe(200);
  const back = await cluster.start("m2");
  await until("the node to become a manager", async () => {
    const row = (await nodes(first)).find(({ ID }) => ID === id);
    return row?.ManagerStatus !== undefined && back.node.state().controlAvailable;
  });
  expect((await back.request("POST", "/services/create", service("through-it"))).status).toBe(201);
});

test("keeps the surviving manager as the only manager after it restarts", async () => {
  const [first, second] = await swarm("m2");
  if (first === undefined || second === undefined) throw new Error();
  await second.stop();
  await until("the loss to be noticed", async () => !first.node.isLeader);
  expect((await first.request("POST", "/swarm/init", force)).status).toBe(200);
  await first.stop();
  const again = await cluster.start("m1");
  await until("the node to become the leader", async () => (await again.request("GET", "/services")).status === 200);
  expect((await findNode(again, again))?.ManagerStatus?.Leader).toBe(true);
});

test("recovers the swarm on another host from a copied state directory", async () => {
  const [first, second] = await swarm("m2");
  if (first === undefined || second === undefined) throw new Error();
  expect((await first.request("POST", "/services/create", service("kept"))).status).toBe(201);
  const copied = join(cluster.directory, "copy");
  await first.stop();
  cpSync(first.stateDir, copied, { recursive: true });
  await second.stop();
  const elsewhere = await cluster.start("copy");
  const here = { ...force, AdvertiseAddr: elsewhere.address, ListenAddr: elsewhere.address };
  expect((await elsewhere.request("POST", "/swarm/init", here)).status).toBe(200);
  const { body } = await elsewhere.request("GET", "/services");
  expect(body.map(({ Spec }: { Spec: { Name: string } }) => Spec.Name)).toEqual(["kept"]);
  expect(await findNode(elsewhere, elsewhere)).toMatchObject({
    ManagerStatus: { Leader: true, Addr: elsewhere.address },
  });
});

test("changes the address of a single manager", async () => {
  const [first] = await swarm();
  if (first === undefined) throw new Error();
  const port = first.address.split(":")[1];
  const moved = { ...force, AdvertiseAddr: `127.0.0.2:${port}`, ListenAddr: `0.0.0.0:${port}` };
  expect((await first.request("POST", "/swarm/init", moved)).status).toBe(200);
  expect((await findNode(first, first))?.ManagerStatus?.Addr).toBe(`127.0.0.2:${port}`);
});

test("rejects `--force-new-cluster` on a worker or while the swarm has a leader", async () => {
  const [first, second, third, worker] = await swarm("m2", "m3", "w1");
  for (const testNode of [first, second, third]) {
    const rejected = await testNode?.request("POST", "/swarm/init", force);
    expect(rejected?.status).toBe(400);
    expect(rejected?.body.message).toContain("cannot force a new cluster while the swarm has a leader");
  }
  expect((await worker?.request("POST", "/swarm/init", force))?.body.message).toContain("Worker nodes can't be used");
  expect((await first?.request("POST", "/services/create", service("web")))?.status).toBe(201);
});
