import { afterEach, beforeEach, expect, test } from "vitest";
import { bytes, eventually, TestCluster } from "../../test/cluster.ts";
import { TcpProxy } from "../../test/tcp-proxy.ts";

let cluster: TestCluster;
let proxies: Map<number, TcpProxy>;

beforeEach(async () => {
  proxies = new Map();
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

test("replaces a leader that receives no messages", async () => {
  for (const start of [() => cluster.bootstrap(), () => cluster.join(), () => cluster.join()]) await start();
  const isolated = await cluster.leader();
  await isolated.running.propose(bytes("before"));
  proxies.get(isolated.id)?.freeze();
  await eventually(() => isolated.running.status().role !== "leader", "the isolated leader to step down");
  const others = cluster.members.filter((member) => member !== isolated);
  await eventually(() => others.some((member) => member.running.status().role === "leader"), "another leader");
  const next = others.find((member) => member.running.status().role === "leader");
  await next?.running.propose(bytes("during"));
  proxies.get(isolated.id)?.thaw();
  await eventually(() => isolated.recorder.values.length === 2, "the old leader to catch up");
  expect(isolated.recorder.values).toEqual(["before", "during"]);
  expect(isolated.running.status().role).toBe("follower");
});

test("acknowledges no writes while all members are partitioned, and recovers afterwards", async () => {
  for (const start of [() => cluster.bootstrap(), () => cluster.join(), () => cluster.join()]) await start();
  const leader = await cluster.leader();
  for (const proxy of proxies.values()) proxy.freeze();
  const outcome = leader.running.propose(bytes("lost?")).then(
    () => "acknowledged",
    (error: { code?: string }) => error.code,
  );
  await expect(outcome).resolves.toBe("OUTCOME_UNKNOWN");
  for (const proxy of proxies.values()) proxy.thaw();
  const next = await cluster.leader(15_000);
  await next.running.propose(bytes("on"));
  expect(next.recorder.values.at(-1)).toBe("on");
});

test("serves lease reads without contacting peers while the lease is valid", async () => {
  const options = { tickMs: 2_000, leaseReads: true };
  for (const start of [() => cluster.bootstrap(options), () => cluster.join(options), () => cluster.join(options)]) {
    await start();
  }
  const leader = await cluster.leader();
  const written = await leader.running.propose(bytes("before"));
  // No lease exists yet, so the first read contacts a quorum. The responses establish the lease.
  await leader.running.readIndex({ consistency: "lease" });
  for (const proxy of proxies.values()) proxy.freeze();
  await expect(leader.running.readIndex({ consistency: "lease" })).resolves.toBe(written);
  const pendingRead = new AbortController();
  const quorum = leader.running.readIndex({ signal: pendingRead.signal });
  await leader.running.readIndex({ consistency: "lease" });
  pendingRead.abort(new Error("still waiting"));
  await expect(quorum).rejects.toThrow("still waiting");
});
