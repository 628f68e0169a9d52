import { beforeEach, expect, test, vi } from "vitest";
import { abortable } from "../../../../../base/io/abortable.ts";
import { parseNodeSpec } from "../../../../../model/parse/node-spec.ts";
import { asId } from "../../../../../model/shared/id.ts";
import { toPublicIngress } from "../../../../authz/rbac/redact-ingress.ts";
import { restoreOnNewManager } from "../../../../control/test/restore.ts";
import { VirtualLeader } from "../../../../io/controller/test/virtual-leader.ts";
import { type DnsProvider, RateLimitError } from "../../acme/io/dns-provider.ts";
import type { ProbeOutcome } from "../address-health.ts";
import { findDnsProblems } from "../problems.ts";
import { summarizeRecords } from "../summary.ts";
import { createPublicDnsController } from "./controller.ts";
import { PublicDnsJobs, type PublicDnsPort } from "./jobs.ts";
import { addresses, TestSite } from "./test/site.ts";

/* Runs the controller in virtual time. The probes and the provider are fakes, so no packet is sent. */

const { m1, w1, w2 } = addresses;
const [name, other, ipv6] = ["edge.corp.test", "127.0.1.9", "2001:db8::2"];
let site: TestSite;
let leader: VirtualLeader;
let provider: DnsProvider;
/** The TTL of each published address. */
let zone: Map<string, number>;
let writes: string[];
let outcomes: Record<string, ProbeOutcome | "https-blocked">;
let hasQuorum: boolean;

function elect(): void {
  leader?.stop();
  leader = new VirtualLeader(site.world, (base) => {
    const hang = (signal: AbortSignal): Promise<never> => abortable(new Promise<never>(() => undefined), signal);
    const port: PublicDnsPort = {
      ...base,
      submit: (command, signal) => (hasQuorum ? base.submit(command, signal) : hang(signal)),
      probe: async (address, signal, { https }) => {
        const outcome = outcomes[address] ?? "ok";
        if (outcome === "https-blocked") return https === undefined ? "ok" : hang(signal);
        return outcome === "failed" ? hang(signal) : outcome;
      },
      createProvider: () => provider,
    };
    return [{ ...createPublicDnsController(port), plan: new PublicDnsJobs(port).plan }];
  });
}

/** Advances the time, and returns the writes since the last call. */
async function watch(seconds: number): Promise<readonly string[]> {
  await leader.clock.advance(seconds * 1_000);
  return writes.splice(0);
}

function fail(node: keyof typeof addresses): void {
  outcomes[addresses[node]] = "failed";
  site.report(node, "down");
}

const drain = (node: string): void => site.updateNode(node, { Availability: "drain" });
const listProblems = (): readonly string[] => findDnsProblems(site.world.state).map(({ id }) => id);
const inspect = (address: string) => summarizeRecords(site.world.state).find(({ Address }) => Address === address);

beforeEach(async () => {
  [site, zone, writes, outcomes, hasQuorum] = [new TestSite(), new Map(), [], {}, true];
  provider = {
    listRecords: async () => ({
      records: [...zone].map(([address, ttl]) => ({ address, ttl })),
      hasCname: false,
      isProxied: false,
    }),
    addRecord: async ({ value, isProxied }) => {
      const isOwned = site.world.state.ingress()?.managedNames?.[0]?.owned.includes(value);
      writes.push(`+${value}${isOwned ? "" : " unowned"}${isProxied ? " proxied" : ""}`);
      zone.set(value, 60);
    },
    removeRecord: async ({ value }) => {
      writes.push(`-${value}`);
      zone.delete(value);
    },
  };
  site.configure({ DnsNamesAdd: ["Edge.corp.test."] });
  elect();
  expect([await watch(59), await watch(3)]).toEqual([[], [`+${m1}`, `+${w1}`, `+${w2}`]]);
});

test("only reads every five minutes, and commits nothing, while nothing changes", async () => {
  const [read, { index }] = [vi.spyOn(provider, "listRecords"), site.world.state];
  expect([await watch(610), read.mock.calls.length, site.world.state.index, listProblems()]).toEqual([
    [],
    2,
    index,
    [],
  ]);
  expect(inspect(w1)).toMatchObject({ Name: name, State: "published", Verified: true, Nodes: [{ Hostname: "w1" }] });
});

test.each<[string, () => unknown]>([
  ["is drained", () => drain("w1")],
  ["is removed", () => site.world.mustRun({ kind: "removeNode", id: asId("w1"), force: true })],
  [
    "is no ingress node",
    () => site.updateNode("w1", { Labels: { "skein.public-address": w1, "skein.ingress": "false" } }),
  ],
  ["responds with 503", () => Object.assign(outcomes, { [w1]: "out-of-service" })],
])("withdraws an address in the next round when its node %s", async (_, change) => {
  change();
  expect(await watch(6)).toEqual([`-${w1}`]);
});

test.each([
  ["down", {}],
  ["ready", { error: "port 80 is in use" }],
] as const)("withdraws after three failed probes when the node is %s and reports %j", async (state, proxy) => {
  site.report("w1", state, { proxy });
  expect(await watch(60)).toEqual([]);
  outcomes[w1] = "failed";
  expect([await watch(12), await watch(6)]).toEqual([[], [`-${w1}`]]);
});

test("only raises an alert when the probes of a healthy node fail, and does not publish a mistyped address", async () => {
  outcomes = { [w1]: "failed", [other]: "failed" };
  site.setAddress("w2", `${w2},${other}`);
  expect([await watch(120), listProblems()]).toEqual([[], [`dns-probe/${w1}`, `dns-probe/${other}`]]);
});

test("changes nothing for an unknown node after an election, and withdraws it once it is down", async () => {
  outcomes[w1] = "failed";
  site.report("w1", "unknown");
  elect();
  expect(await watch(120)).toEqual([]);
  site.report("w1", "down");
  expect(await watch(8)).toEqual([`-${w1}`]);
});

test("withdraws a down node that responds on its public address, but not on the routing mesh", async () => {
  site.report("m1", "ready", { unreachablePeers: ["w1"] });
  expect(await watch(60)).toEqual([]);
  site.report("w1", "down");
  expect(await watch(18)).toEqual([`-${w1}`]);
});

test("withdraws a ready node that has no data path", async () => {
  for (const node of ["m1", "w2"]) site.report(node, "ready", { unreachablePeers: ["w1"] });
  site.report("w1", "ready", { meshReach: "none" });
  site.script.run("wait 30000");
  expect(await watch(6)).toEqual([`-${w1}`]);
});

test("writes nothing without quorum", async () => {
  fail("w1");
  hasQuorum = false;
  expect(await watch(400)).toEqual([]);
});

test("does nothing in a restored cluster until it is resumed", async () => {
  leader.stop();
  restoreOnNewManager(site.world);
  fail("w1");
  site.report("w2", "ready");
  elect();
  expect([await watch(400), leader.clock.timerCount, inspect(w1)?.State]).toEqual([[], 0, "suspended"]);
  site.world.mustRun({ kind: "resumeSchedules" });
  expect(await watch(20)).toEqual([`-${w1}`]);
});

test("keeps and reports a foreign record, and keeps all records when every proxy fails", async () => {
  zone.set(other, 60);
  expect([await watch(301), listProblems()]).toEqual([[], [`dns-foreign/${name}/${other}`]]);
  for (const node of ["m1", "w1", "w2"] as const) fail(node);
  expect([await watch(400), inspect(w1)?.State]).toEqual([[], "retained"]);
});

test("adds a replacement before it removes the last record", async () => {
  for (const node of ["m1", "w2"]) drain(node);
  await watch(6);
  drain("w1");
  site.updateNode("w2", { Availability: "active" });
  expect([await watch(30), inspect(w1)?.State, await watch(40)]).toEqual([[], "withdrawing", [`+${w2}`, `-${w1}`]]);
});

test("keeps the A records when only an IPv6 address is healthy", async () => {
  site.setAddress("w2", ipv6);
  expect(await watch(70)).toEqual([`-${w2}`, `+${ipv6}`]);
  for (const node of ["m1", "w1"]) drain(node);
  expect(await watch(30)).toEqual([]);
});

test("adds a flapping node only after a healthy minute, even if the wall clock jumps", async () => {
  const seen: string[] = [];
  for (let flap = 0; flap < 4; flap += 1) {
    outcomes[w1] = "out-of-service";
    seen.push(...(await watch(5)));
    outcomes[w1] = "ok";
    seen.push(...(await watch(10)));
    site.world.now += 3_600_000;
    seen.push(...(await watch(45)));
  }
  expect([seen, await watch(15)]).toEqual([[`-${w1}`], [`+${w1}`]]);
});

test("follows a node's IPv4 probes when the leader has no IPv6", async () => {
  outcomes[ipv6] = "failed";
  site.setAddress("w1", `${w1}, 2001:DB8:0::2`);
  expect([await watch(70), inspect(ipv6)?.Verified, listProblems()]).toEqual([[`+${ipv6}`], false, []]);
  site.report("w1", "down");
  expect(await watch(60)).toEqual([]);
  fail("w1");
  expect(await watch(18)).toEqual([`-${w1}`, `-${ipv6}`]);
});

test("uses the proxy reports, and tolerates a restart of skeind, when the leader can probe no address", async () => {
  outcomes = { [m1]: "failed", [w1]: "failed", [w2]: "failed" };
  zone.delete(w1);
  elect();
  expect([await watch(80), inspect(w1)?.Verified, listProblems()]).toEqual([[`+${w1}`], false, []]);
  site.report("w1", "down");
  expect([await watch(9), await watch(9)]).toEqual([[], [`-${w1}`]]);
});

test("keeps an address that a healthy node shares with a drained node", async () => {
  site.setAddress("w2", `${w1},${w2}`);
  drain("w1");
  expect(await watch(30)).toEqual([]);
});

test("repairs a deposed leader's late write, and later releases the address", async () => {
  site.world.mustRun({ kind: "removeNode", id: asId("w1"), force: true });
  await watch(6);
  zone.set(w1, 60);
  expect(await watch(301)).toEqual([`-${w1}`]);
  zone.set(w1, 60);
  expect([await watch(301), inspect(w1)?.State]).toEqual([[], "foreign"]);
});

test("leaves the records of a removed name, and adopts them with a short TTL when it is added again", async () => {
  site.configure({ DnsNamesRemove: [name] });
  drain("w1");
  expect([await watch(30), leader.clock.timerCount, site.world.state.ingress()?.managedNames]).toEqual([
    [],
    0,
    undefined,
  ]);
  zone.set(w2, 3_600);
  site.configure({ DnsNamesAdd: [name] });
  expect(await watch(70)).toEqual([`-${w1}`, `+${w2}`]);
});

test.each([
  [new Error("timeout"), 5],
  [new RateLimitError("status 429", 100_000), 2],
])("backs off and reports the failure after %s", async (error, attempts) => {
  const read = vi.spyOn(provider, "listRecords").mockRejectedValue(error);
  drain("w1");
  expect([await watch(120), read.mock.calls.length, listProblems()]).toEqual([[], attempts, [`dns-update/${name}`]]);
  read.mockRestore();
  expect([await watch(100), listProblems()]).toEqual([[`-${w1}`], []]);
});

test("reports a write that the provider accepts without effect", async () => {
  vi.spyOn(provider, "removeRecord").mockResolvedValue();
  drain("w1");
  await watch(6);
  expect(inspect(w1)).toMatchObject({ State: "withdrawing", Message: expect.stringContaining("did not keep") });
});

test("reports no error if the provider serves a change only shortly after it has accepted it", async () => {
  const stale = await provider.listRecords(name, new AbortController().signal);
  vi.spyOn(provider, "listRecords").mockResolvedValueOnce(stale).mockResolvedValueOnce(stale);
  drain("w1");
  for (let second = 0; second < 6; second += 1) {
    await watch(1);
    expect(inspect(w1).Message ?? "").not.toContain("did not keep");
  }
  expect(inspect(w1).State).toBe("withdrawn");
});

test("reports a CNAME conflict, and writes nothing", async () => {
  vi.spyOn(provider, "listRecords").mockResolvedValue({ records: [], hasCname: true, isProxied: false });
  expect([await watch(310), inspect(w1)?.Message]).toEqual([[], expect.stringContaining("CNAME")]);
});

test("recreates proxied records as proxied after another client has deleted them", async () => {
  const records = [...zone.keys()].map((address) => ({ address, ttl: 0 }));
  vi.spyOn(provider, "listRecords").mockResolvedValueOnce({ records, hasCname: false, isProxied: true });
  await watch(301);
  zone.clear();
  elect();
  expect(await watch(62)).toEqual([m1, w1, w2].map((address) => `+${address} proxied`));
});

test("names a node without a public address, and defaults to a public advertised address", () => {
  site.updateNode("w1", { Labels: {} });
  expect(JSON.stringify(site.configure({ DnsNamesAdd: [name] }))).toContain("no public address is known for w1");
  expect(listProblems()).toEqual(["dns-addresses"]);
  site.world.observe({
    kind: "nodeStatus",
    nodeId: asId("w1"),
    state: "ready",
    message: "",
    dataPathAddress: "203.0.113.2",
  });
  expect([inspect("203.0.113.2")?.State, listProblems()]).toEqual(["pending", []]);
});

test("hides the names and addresses from roles other than admin", () => {
  const row = site.world.state.ingress();
  expect(JSON.stringify(row && toPublicIngress(row))).not.toMatch(/edge|127/);
});

test("rejects invalid names and addresses", () => {
  for (const text of ["", "edge", "*.corp.test", "_acme-challenge.corp.test", "a&b.test", "192.0.2.1"])
    expect(() => site.configure({ DnsNamesAdd: [text] })).toThrow("is not a DNS name");
  expect(() => site.configure({ DnsNamesRemove: ["corp.test"] })).toThrow("not a listed DNS name");
  expect(() => site.configure({ DnsProvider: "" })).toThrow("--dns-provider");
  for (const text of ["", "w1.test", "0.0.0.0", "192.0.2.1/24", "192.0.2.1,", "fe80::1"])
    expect(() => parseNodeSpec({ Labels: { "skein.public-address": text } })).toThrow("routable IP addresses");
});

test("alerts about a blocked HTTPS port once a route uses HTTPS", async () => {
  outcomes[w1] = "https-blocked";
  expect([await watch(30), listProblems()]).toEqual([[], []]);
  site.script.run("create secure skein.http.host=secure.corp.test skein.http.port=80 skein.http.tls=internal");
  expect([await watch(30), listProblems()]).toEqual([[], [`dns-probe/${w1}`]]);
});
