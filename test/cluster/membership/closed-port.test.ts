import { expect, onTestFinished, test } from "vitest";
import type { Node } from "../../../model/api/responses.ts";
import type { MeshReachability } from "../../../model/node/reachability.ts";
import { TestCluster, until } from "../harness/cluster.ts";

/** Starts to join `new` to a server on a public address. Its probes fail until `openPort` is called. */
async function startJoin(role: "Worker" | "Manager") {
  let reach: MeshReachability = "none";
  let report = (_reach: MeshReachability): void => undefined;
  const onMeshReach = (listener: typeof report): void => {
    report = listener;
  };
  const cluster = new TestCluster(
    (hostname, description) => ({
      ...description,
      hostname,
      encryption: { problem: "" },
      meshReach: hostname === "new" ? reach : "managers",
    }),
    { dataPlane: (name) => (name === "new" ? { onMeshReach } : {}) },
  );
  onTestFinished(() => cluster.close());
  const [first, second] = [await cluster.start("m1"), await cluster.start("new")];
  // With the default period, skipping the join's timeout would also end the sessions.
  await first.request("POST", "/swarm/init", { Spec: { Dispatcher: { HeartbeatPeriod: 60e9 } } });
  const JoinToken = (await first.request("GET", "/swarm")).body.JoinTokens[role];
  const body = { RemoteAddrs: [first.address], JoinToken, DataPathAddr: "203.0.113.2" };
  const joined = second.request("POST", "/swarm/join", body);
  const inspect = async (): Promise<Node> => (await first.request("GET", "/nodes/new")).body;
  await until("the new node's session", async () => (await inspect()).Status?.State === "ready");
  const openPort = (): void => {
    reach = "managers";
    report(reach);
  };
  return { cluster, first, second, joined, inspect, openPort };
}

test.each(["Worker", "Manager"] as const)(
  "fails the join of a %s whose WireGuard port is closed, and keeps quorum if that node is then deleted",
  async (role) => {
    const { cluster, first, second, joined } = await startJoin(role);
    await until("the new node to be active", async () => second.node.state().local === "active");
    cluster.skipTime(30_000);
    const { status, body } = await joined;
    expect([status, body.message]).toEqual([503, expect.stringMatching(/^the join is incomplete: node new /)]);
    expect(body.message).toContain("open 4790/udp");
    await second.stop();
    expect(await first.request("POST", "/secrets/create", { Name: "a", Data: "YQ==" })).toMatchObject({ status: 201 });
  },
);

test("returns from a manager's join with its vote once its encrypted traffic passes", async () => {
  const { joined, inspect, openPort } = await startJoin("Manager");
  expect((await inspect()).ManagerStatus).toMatchObject({ NonVoter: true });
  openPort();
  expect(await joined).toMatchObject({ status: 200 });
  expect((await inspect()).ManagerStatus?.NonVoter).toBeUndefined();
});
