import { expect, test } from "vitest";
import { type TestCluster, type TestNode, until } from "../harness/cluster.ts";
import { useTestCluster } from "../harness/hooks.ts";

let cluster: TestCluster;
useTestCluster((fresh) => {
  cluster = fresh;
});

interface Row {
  readonly NodeID: string;
  readonly DesiredState: string;
  readonly Status: { readonly State: string };
}

const web = (replicas: number, Env: readonly string[] = []) => ({
  Name: "web",
  TaskTemplate: { ContainerSpec: { Image: "busybox", Env } },
  Mode: { Replicated: { Replicas: replicas } },
});

async function startSwarm(): Promise<TestNode> {
  const manager = await cluster.start("m1");
  expect((await manager.request("POST", "/swarm/init", {})).status).toBe(200);
  return manager;
}

/**
 * Waits until exactly `count` tasks are running, and no other task has the desired state "running". Returns the nodes
 * of the running tasks.
 */
function waitForRunningTasks(manager: TestNode, count: number): Promise<readonly string[]> {
  return until(`${count} tasks to run`, async () => {
    const tasks: readonly Row[] = (await manager.request("GET", "/tasks")).body;
    const desired = tasks.filter(({ DesiredState }) => DesiredState === "running");
    const alive = tasks.filter(({ Status }) => Status.State === "running");
    return desired.length === count && alive.length === count && alive.map(({ NodeID }) => NodeID);
  });
}

async function act(manager: TestNode, path: string): Promise<void> {
  expect(await manager.request("POST", `/skein/v1/services/web/${path}`)).toEqual({
    status: 200,
    body: { Warnings: null },
  });
}

test("keeps a stopped service's spec across a leader restart", async () => {
  const manager = await startSwarm();
  await manager.request("POST", "/services/create", web(3));
  await waitForRunningTasks(manager, 3);
  await act(manager, "stop");
  await waitForRunningTasks(manager, 0);
  await manager.stop();
  const again = await cluster.start("m1");
  const [service] = (await again.request("GET", "/services?status=true")).body;
  expect(service).toMatchObject({
    Spec: { Labels: { "skein.stopped": "true" }, Mode: { Replicated: { Replicas: 3 } } },
    ServiceStatus: { RunningTasks: 0, DesiredTasks: 3 },
  });
  await act(again, "start");
  await waitForRunningTasks(again, 3);
});

test("rolls back to the revision with the given number", async () => {
  const manager = await startSwarm();
  await manager.request("POST", "/services/create", web(1));
  await waitForRunningTasks(manager, 1);
  const service = (await manager.request("GET", "/services/web")).body;
  const update = `/services/web/update?version=${service.Version.Index}`;
  expect((await manager.request("POST", update, web(2, ["A=1"]))).status).toBe(200);
  await waitForRunningTasks(manager, 2);
  await act(manager, "rollback?to=1");
  await waitForRunningTasks(manager, 1);
  const history = (await manager.request("GET", "/skein/v1/services/web/history")).body;
  expect(history).toMatchObject([
    { Revision: 2, Running: false, Changes: ["env A", "replicas 1 → 2"] },
    { Revision: 1, Running: true, Changes: ["created"] },
  ]);
});

test("rebalances tasks onto a new node on request", async () => {
  const manager = await startSwarm();
  await manager.request("POST", "/services/create", web(4));
  await waitForRunningTasks(manager, 4);
  const { Worker } = (await manager.request("GET", "/swarm")).body.JoinTokens;
  const worker = await cluster.start("w1");
  await worker.request("POST", "/swarm/join", { RemoteAddrs: [manager.address], JoinToken: Worker });
  const moves = await until("moves to be seen", async () => {
    const { Moves } = (await manager.request("GET", "/skein/v1/services/web/rebalance")).body;
    return Moves.length > 0 && Moves;
  });
  expect(moves).toHaveLength(2);
  await act(manager, "rebalance");
  await until("the moves to be made", async () => {
    const { Status } = (await manager.request("GET", "/skein/v1/services/web/rebalance")).body;
    return Status.State === "completed";
  });
  const nodes = await waitForRunningTasks(manager, 4);
  expect(nodes.filter((id) => id === worker.node.state().nodeId)).toHaveLength(2);
});
