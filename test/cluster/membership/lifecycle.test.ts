import { X509Certificate } from "node:crypto";
import { readdirSync } from "node:fs";
import { describe, expect, test } from "vitest";
import type { InitRequest } from "../../../manager/api/backend.ts";
import type { SwarmSpec } from "../../../model/cluster/cluster.ts";
import { defaultSwarmSpec } from "../../../model/parse/swarm-spec.ts";
import { readIdentity } from "../../../node/state/identity.ts";
import { type TestCluster, type TestNode, until } from "../harness/cluster.ts";
import { useTestCluster } from "../harness/hooks.ts";

let cluster: TestCluster;
useTestCluster((fresh) => {
  cluster = fresh;
});

const service = (name: string) => ({ Name: name, TaskTemplate: { ContainerSpec: { Image: "busybox" } } });

async function threeManagers(): Promise<TestNode[]> {
  const first = await cluster.start("m1");
  expect((await first.request("POST", "/swarm/init", {})).status).toBe(200);
  const { JoinTokens } = (await first.request("GET", "/swarm")).body;
  const testNodes = [first];
  for (const name of ["m2", "m3"]) {
    const testNode = await cluster.start(name);
    const joined = await testNode.request("POST", "/swarm/join", {
      RemoteAddrs: [first.address],
      JoinToken: JoinTokens.Manager,
    });
    expect(joined).toEqual({ status: 200, body: "" });
    testNodes.push(testNode);
  }
  return testNodes;
}

const waitForLeader = (testNodes: readonly TestNode[]): Promise<TestNode> =>
  until("a leader", async () => testNodes.find(({ node }) => node.isLeader));

describe("swarm lifecycle", () => {
  test("creates a swarm that survives a restart", async () => {
    const first = await cluster.start("m1");
    expect(first.node.state().local).toBe("inactive");
    const initResponse = await first.request("POST", "/swarm/init", {});
    expect(initResponse.status).toBe(200);
    expect(first.node.state()).toMatchObject({
      local: "active",
      role: "manager",
      nodeId: initResponse.body,
      controlAvailable: true,
    });
    expect((await first.request("POST", "/swarm/init", {})).status).toBe(503);
    expect((await first.request("POST", "/services/create", service("kept"))).status).toBe(201);
    await first.stop();
    const again = await cluster.start("m1");
    const services = await again.request("GET", "/services");
    expect(services.body.map(({ Spec }: { Spec: { Name: string } }) => Spec.Name)).toEqual(["kept"]);
  });

  test("keeps every acknowledged write when the leader of three managers stops", async () => {
    const testNodes = await threeManagers();
    const names = Array.from({ length: 20 }, (_, at) => `s${at}`);
    // Spread the requests across all managers. The followers forward their requests to the leader.
    const create = async (name: string, at: number) =>
      testNodes[at % 3]?.request("POST", "/services/create", service(name));
    const replies = await Promise.all(names.map(create));
    expect(replies.map((reply) => reply?.status)).toEqual(names.map(() => 201));
    const leader = await waitForLeader(testNodes);
    await leader.stop();
    const left = testNodes.filter((testNode) => testNode !== leader);
    const successor = await waitForLeader(left);
    // On each manager node, the worker gets the new leader's address from the local Raft member. The worker therefore
    // does not have to detect that the old leader is down.
    await until("both workers to receive the new leader", async () =>
      left.every(({ announcedLeaders }) => announcedLeaders.at(-1) === successor.address),
    );
    const listed = await Promise.all(left.map((testNode) => testNode.request("GET", "/services")));
    for (const { body } of listed) {
      expect(body.map(({ Spec }: { Spec: { Name: string } }) => Spec.Name).sort()).toEqual([...names].sort());
    }
    const follower = left.find((testNode) => testNode !== successor);
    expect((await follower?.request("POST", "/services/create", service("after")))?.status).toBe(201);
    // Restart the stopped manager, which must then catch up with the leader.
    const back = await cluster.start(leader.name);
    expect((await back.request("GET", "/services")).body).toHaveLength(21);
  });
});

test("connects a node directly to the leader after the node has joined through a follower", async () => {
  const testNodes = await threeManagers();
  const leader = await waitForLeader(testNodes);
  const follower = testNodes.find((testNode) => testNode !== leader);
  const { JoinTokens } = (await leader.request("GET", "/swarm")).body;
  const worker = await cluster.start("w1");
  const requestBody = { RemoteAddrs: [follower?.address], JoinToken: JoinTokens.Worker };
  expect((await worker.request("POST", "/swarm/join", requestBody)).status).toBe(200);
  await until("the node to be ready", async () => (await nodeNamed(leader, worker))?.Status.State === "ready");
  const sessions = cluster.logs
    .split("\n")
    .filter((line) => line.startsWith("w1 ") && line.includes("session with the leader"));
  expect(sessions).toHaveLength(1);
  expect(sessions[0]).toContain(leader.address);
});

describe("nodes and tasks", () => {
  test("runs tasks, reports their status, and keeps them running when skeind stops", async () => {
    const { manager, worker } = await pair();
    expect(
      (await manager.request("POST", "/services/create", { ...service("web"), Mode: { Replicated: { Replicas: 4 } } }))
        .status,
    ).toBe(201);
    const running = async () => (await listTasks(manager)).filter(({ Status }) => Status.State === "running");
    await until("four tasks to run", async () => (await running()).length === 4);
    const before = [...worker.engine.calls];
    expect(before.filter((call) => call.startsWith("start"))).toHaveLength(2);
    await worker.stop();
    const again = await cluster.start("w1");
    await until("the worker to be back", async () => (await nodeNamed(manager, worker))?.Status.State === "ready");
    expect(again.engine.calls).toEqual(before);
    expect(await running()).toHaveLength(4);
  });

  test("does not immediately mark a worker as down after a graceful stop", async () => {
    const { manager, worker } = await pair();
    await worker.stop();
    expect((await nodeNamed(manager, worker))?.Status).toMatchObject({
      State: "unknown",
      Message: "skeind is restarting",
    });
  });

  test("marks an unresponsive worker as down when its lease expires", async () => {
    const { manager, worker } = await pair();
    await manager.request("POST", "/services/create", { ...service("web"), Mode: { Replicated: { Replicas: 2 } } });
    await until("two tasks to run", async () =>
      (await listTasks(manager)).every(({ Status }) => Status.State === "running"),
    );
    // Simulate a host shutdown. The engine stops before skeind, so skeind cannot notify the managers that the node will
    // be back shortly.
    worker.engine.setUnavailable(true);
    await until("skeind to notice", async () => cluster.logs.includes("Docker Engine is unavailable"));
    await worker.stop();
    await until("the node to be marked down", async () => (await nodeNamed(manager, worker))?.Status.State === "down");
    expect((await nodeNamed(manager, worker))?.Status.Message).toBe("heartbeat failure");
    const self = manager.node.state().nodeId;
    await until("both tasks on the manager", async () => {
      const desired = (await listTasks(manager)).filter(({ DesiredState }) => DesiredState === "running");
      return (
        desired.length === 2 && desired.every(({ NodeID, Status }) => NodeID === self && Status.State === "running")
      );
    });
  });

  test("streams the logs of tasks on another node to the client", async () => {
    const { manager, worker } = await pair();
    await manager.request("POST", "/services/create", { ...service("web"), Mode: { Replicated: { Replicas: 2 } } });
    await until("two tasks to run", async () =>
      (await listTasks(manager)).every(({ Status }) => Status.State === "running"),
    );
    const nodeId = worker.node.state().nodeId;
    const task = (await listTasks(manager)).find(({ NodeID }) => NodeID === nodeId);
    worker.engine.print(`web.${task?.Slot}.${task?.ID}`, "stdout", "from afar\n", "2026-01-02T03:04:05.000000006Z");
    const logs = await manager.request("GET", "/services/web/logs?stdout=1&timestamps=1");
    expect(logs.body).toContain("2026-01-02T03:04:05.000000006Z from afar\n");
    const hostname = (await nodeNamed(manager, worker))?.Description.Hostname;
    await worker.stop();
    const partial = await manager.request("GET", "/services/web/logs?stdout=1");
    expect(partial.body).toContain(`incomplete log stream`);
    expect(partial.body).toContain(`node ${hostname} is not available`);
  });

  test("updates the certificate, Raft membership and node record on promotion and demotion", async () => {
    const { manager, worker } = await pair();
    await setRole(manager, worker, "manager");
    await until("a second manager", async () => worker.node.state().controlAvailable);
    expect(worker.node.state().role).toBe("manager");
    expect((await worker.request("GET", "/nodes")).body).toHaveLength(2);
    await until(
      "the manager to be reachable",
      async () => (await nodeNamed(manager, worker))?.ManagerStatus?.Reachability === "reachable",
    );
    await setRole(manager, worker, "worker");
    await until("a worker again", async () => worker.node.state().role === "worker");
    expect((await worker.request("GET", "/nodes")).body.message).toContain("Worker nodes can't be used");
    expect((await nodeNamed(manager, worker))?.ManagerStatus).toBeUndefined();
    // The remaining manager can still commit changes.
    expect((await manager.request("POST", "/services/create", service("alone"))).status).toBe(201);
  });

  test("refuses to demote the last manager, and lets that manager leave only with `--force`", async () => {
    const { manager, worker } = await pair();
    const self = await nodeNamed(manager, manager);
    const demoted = await manager.request("POST", `/nodes/${self?.ID}/update?version=${self?.Version.Index}`, {
      ...self?.Spec,
      Role: "worker",
    });
    expect(demoted.body.message).toContain("attempting to demote the last manager of the swarm");
    const left = await manager.request("POST", "/swarm/leave");
    expect(left.status).toBe(503);
    expect(left.body.message).toContain("Removing the last manager erases all current state of the swarm.");
    expect((await worker.request("POST", "/swarm/leave")).status).toBe(200);
    expect(readdirSync(worker.stateDir)).toEqual([]);
    expect((await worker.request("POST", "/swarm/leave")).body.message).toBe("This node is not part of a swarm");
  });

  test("renews certificates without a restart", async () => {
    const manager = await cluster.start("m1");
    const lifeMs = 8_000;
    await manager.node.init(initRequest(manager, lifeMs), AbortSignal.timeout(10_000));
    const certificate = async () => (await readIdentity(manager.stateDir))?.certificate;
    const first = await certificate();
    const second = await until("a second certificate", async () => {
      const now = await certificate();
      return now !== first && now;
    });
    await until("a third", async () => (await certificate()) !== second);
    // By now, the original certificate has expired or is about to expire. If the node still works, it has renewed its
    // certificate.
    await until(
      "the first certificate to expire",
      async () => Date.now() > Date.parse(new X509Certificate(first ?? "").validTo),
    );
    await until("a new session", async () => (await nodeNamed(manager, manager))?.Status.State === "ready");
    expect((await manager.request("POST", "/services/create", service("later"))).status).toBe(201);
    expect(manager.node.state().local).toBe("active");
  });

  test("rejects a node after it has been removed", async () => {
    const { manager, worker } = await pair();
    const row = await nodeNamed(manager, worker);
    expect((await manager.request("DELETE", `/nodes/${row?.ID}`)).body.message).toContain(
      "is not down and can't be removed",
    );
    expect((await manager.request("DELETE", `/nodes/${row?.ID}?force=1`)).status).toBe(200);
    await until("the certificate to be rejected", async () => cluster.logs.includes("was removed from this swarm"));
    expect((await manager.request("GET", "/nodes")).body).toHaveLength(1);
  });
});

async function pair(): Promise<{ readonly manager: TestNode; readonly worker: TestNode }> {
  const manager = await cluster.start("m1");
  await manager.request("POST", "/swarm/init", {});
  const { Worker } = (await manager.request("GET", "/swarm")).body.JoinTokens;
  const worker = await cluster.start("w1");
  expect(
    (await worker.request("POST", "/swarm/join", { RemoteAddrs: [manager.address], JoinToken: Worker })).status,
  ).toBe(200);
  await until("two ready nodes", async () => {
    const { body } = await manager.request("GET", "/nodes");
    return body.length === 2 && body.every(({ Status }: Row) => Status.State === "ready");
  });
  return { manager, worker };
}

/**
 * Builds a `swarm init` request directly, so that the certificate lifetime can be shorter than the API's minimum of one
 * hour.
 */
function initRequest({ address }: TestNode, lifeMs: number): InitRequest {
  const spec: SwarmSpec = {
    ...defaultSwarmSpec,
    Dispatcher: { HeartbeatPeriod: 0 },
    CAConfig: { NodeCertExpiry: lifeMs * 1_000_000 },
  };
  return {
    listenAddress: address,
    advertiseAddress: address,
    dataPathAddress: "",
    dataPathPort: 4_789,
    defaultAddressPool: ["10.0.0.0/8"],
    subnetSize: 24,
    forceNewCluster: false,
    availability: "active",
    spec,
  };
}

async function setRole(manager: TestNode, testNode: TestNode, Role: string): Promise<void> {
  const row = await nodeNamed(manager, testNode);
  const reply = await manager.request("POST", `/nodes/${row?.ID}/update?version=${row?.Version.Index}`, {
    ...row?.Spec,
    Role,
  });
  expect(reply).toEqual({ status: 200, body: "" });
}

/** The fields of Docker API nodes and tasks that these tests read. */
interface Row {
  readonly ID: string;
  readonly Version: { readonly Index: number };
  readonly Spec: object;
  readonly Slot: number;
  readonly NodeID: string;
  readonly DesiredState: string;
  readonly Status: { readonly State: string; readonly Message: string };
  readonly ManagerStatus?: { readonly Reachability: string };
}

async function listTasks(manager: TestNode): Promise<readonly Row[]> {
  return (await manager.request("GET", "/tasks")).body;
}

async function nodeNamed(manager: TestNode, testNode: TestNode): Promise<Row | undefined> {
  const nodes: readonly Row[] = (await manager.request("GET", "/nodes")).body;
  return nodes.find(({ ID }) => ID === testNode.node.state().nodeId);
}

describe("rejects a join and leaves no state on disk", () => {
  test.each([
    ["a malformed token", () => "SWMTKN-1-no", 500, "invalid join token"],
    [
      "a wrong secret",
      (token: string) => `${token.slice(0, -25)}${"0".repeat(25)}`,
      400,
      "A valid join token is necessary",
    ],
    [
      "the digest of another root CA",
      (token: string) => token.replace(/-[0-9a-z]{50}-/, `-${"1".repeat(50)}-`),
      500,
      "remote CA does not match",
    ],
  ])("with %s", async (_, forge, status, reason) => {
    const first = await cluster.start("m1");
    await first.request("POST", "/swarm/init", {});
    const { Worker } = (await first.request("GET", "/swarm")).body.JoinTokens;
    const second = await cluster.start("w1");
    const reply = await second.request("POST", "/swarm/join", {
      RemoteAddrs: [first.address],
      JoinToken: forge(Worker),
    });
    expect(reply.status).toBe(status);
    expect(reply.body.message).toContain(reason);
    expect(second.node.state().local).toBe("inactive");
    expect(() => readdirSync(second.stateDir)).toThrow("ENOENT");
    expect((await first.request("GET", "/nodes")).body).toHaveLength(1);
  });

  test("when a joining manager is unreachable at its advertised address", async () => {
    const first = await cluster.start("m1");
    await first.request("POST", "/swarm/init", {});
    const { Manager } = (await first.request("GET", "/swarm")).body.JoinTokens;
    const second = await cluster.start("m2");
    const reply = await second.request("POST", "/swarm/join", {
      RemoteAddrs: [first.address],
      JoinToken: Manager,
      AdvertiseAddr: "127.0.0.1:9",
      ListenAddr: second.address,
    });
    expect(reply.status).toBe(400);
    expect(reply.body.message).toContain("could not connect to prospective new cluster member");
    expect(readdirSync(second.stateDir)).toEqual([]);
    expect((await first.request("POST", "/services/create", service("alone"))).status).toBe(201);
  });
});
