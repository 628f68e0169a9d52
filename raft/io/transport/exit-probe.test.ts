import { createServer } from "node:net";
import { afterEach, beforeEach, expect, test } from "vitest";
import { bytes, eventually, TestCluster, type TestMember } from "../../test/cluster.ts";
import { freePort } from "../../test/free-port.ts";
import { TcpProxy } from "../../test/tcp-proxy.ts";
import { isConnectionRefused } from "./exit-probe.ts";

test("concludes that a process has exited only if the connection is refused", async () => {
  const server = createServer();
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  const bound = server.address();
  const port = typeof bound === "object" && bound !== null ? bound.port : 0;
  expect(await isConnectionRefused(`127.0.0.1:${port}`)).toBe(false);
  expect(await isConnectionRefused("unix:/nowhere")).toBe(false);
  server.close();
  expect(await isConnectionRefused(`127.0.0.1:${await freePort()}`)).toBe(true);
});

let cluster: TestCluster;
let proxies: Map<number, TcpProxy>;
/** The log messages of all members. */
let logged: { readonly member: number; readonly message: string }[];

beforeEach(async () => {
  proxies = new Map();
  logged = [];
  cluster = await TestCluster.create(async (id, address) => {
    const { proxy, address: proxyAddress } = await TcpProxy.to(address);
    proxies.set(id, proxy);
    return proxyAddress;
  });
});

afterEach(async () => {
  for (const proxy of proxies.values()) proxy.thaw();
  await cluster.close();
  for (const proxy of proxies.values()) proxy.close();
});

// These options set the election timeout to two minutes, so a leader change in these tests cannot be caused by that
// timeout.
const slow = { tickMs: 200, electionTicks: 600 } as const;

async function threeMembers(): Promise<{ readonly leader: TestMember; readonly others: readonly TestMember[] }> {
  const options = (id: number): object => ({
    ...slow,
    log: (_level: string, message: string) => logged.push({ member: id, message }),
  });
  const leader = await cluster.bootstrap(options(1));
  const others = [await cluster.join(options(2)), await cluster.join(options(3))];
  await leader.running.propose(bytes("before"));
  for (const other of others) await eventually(() => other.running.status().leaderId === 1, "the leader to be known");
  return { leader, others };
}

function listExitReports(): readonly number[] {
  const found = logged.filter(({ message }) => message === "the leader's process has exited");
  return found.map(({ member }) => member);
}

async function waitForNewLeader(others: readonly TestMember[]): Promise<void> {
  await eventually(
    () => others.some((other) => other.running.status().role === "leader"),
    "another leader, long before the election timeout",
  );
  expect(listExitReports().length).toBeGreaterThan(0);
  const next = others.find((other) => other.running.status().role === "leader");
  await next?.running.propose(bytes("after"));
  expect(next?.recorder.values).toEqual(["before", "after"]);
}

test("elects a new leader immediately when the leader's process exits", async () => {
  const { leader, others } = await threeMembers();
  // Close connections and ports without a final message, as the kernel does for a killed process.
  proxies.get(leader.id)?.close();
  await leader.stop();
  await waitForNewLeader(others);
});

test("elects a new leader immediately when the leader shuts down its Raft node without exiting the process", async () => {
  const { leader, others } = await threeMembers();
  await leader.stop();
  await waitForNewLeader(others);
});

test("does not mistake a network failure for a process exit", async () => {
  const { leader, others } = await threeMembers();
  const { term } = leader.running.status();
  const losses = (): number => logged.filter(({ message }) => message === "lost the connection to a peer").length;
  const before = losses();
  proxies.get(leader.id)?.cut();
  await eventually(() => losses() >= before + 2, "both to lose the leader");
  await leader.running.propose(bytes("on"));
  proxies.get(leader.id)?.freeze();
  proxies.get(leader.id)?.cut();
  await eventually(() => losses() >= before + 4, "both to lose the leader again");
  proxies.get(leader.id)?.thaw();
  await leader.running.propose(bytes("and on"));
  for (const other of others) await eventually(() => other.recorder.values.length === 3, "the entries on all members");
  expect(listExitReports()).toEqual([]);
  expect(leader.running.status()).toMatchObject({ role: "leader", term });
});
