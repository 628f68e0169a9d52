import { expect, test } from "vitest";
import { parseSubnet } from "./addresses.ts";
import { areVersionsCompatible } from "./checks.ts";
import { applyJoin } from "./join.ts";
import { type JoinRequest, planJoin } from "./join-plan.ts";
import { createNodeApi } from "./node-api.ts";
import { FakeFleet, interruptAfter, sourceOf } from "./test/fake-fleet.ts";

async function join(fleet: FakeFleet, names: string, options: Partial<JoinRequest> = {}): Promise<readonly string[]> {
  const hosts = names.split(" ").map((host) => fleet.createHost({ host }));
  const defaults = { managerCount: 1, cluster: undefined, subnet: undefined, encrypt: undefined, problems: [] };
  const plan = await planJoin({ hosts, packages: sourceOf("new"), ...defaults, ...options });
  await applyJoin(fleet.session, plan, { disk: "ssd" });
  return plan.notes;
}

function listJoins(fleet: FakeFleet): readonly string[] {
  return fleet.events.filter((event) => /^(init|join)/.test(event));
}

test("reports the problems of all hosts at once, and changes nothing", async () => {
  const fleet = new FakeFleet("a b c d e f");
  fleet.server("a").facts = { port: "2377/tcp", kernel: "5.4.0", firewall: "ufw" };
  fleet.server("b").facts = { swarm: "active", port: "4789/udp", engine: "29.0.1" };
  fleet.server("c").facts = { architecture: "arm64", hostname: "a" };
  fleet.server("d").facts = { systemd: "", freeKb: "1024", time: "0" };
  fleet.server("e").facts = { nodeId: "other" };
  fleet.blocked.add("f 10.0.0.1");
  const message = await join(fleet, "a b c d e f g").catch(String);
  const expected = [
    "Found 12 problems",
    "failed to connect over SSH to g",
    "a: the kernel is 5.4.0",
    "a: port 2377/tcp is in use",
    "b: Docker Engine 29.0.1 crashes",
    "run `skein takeover plan`",
    "c: found no Skein package for arm64",
    "c: a also has the hostname a",
    "d: systemd is not running",
    "d: only 1 MB",
    "d: the clock is",
    "e: the host is already a node",
    "f: failed to connect to the manager at 10.0.0.1:2377",
    "ufw allow",
  ];
  for (const text of expected) expect(message).toContain(text);
  expect(fleet.events).toEqual([]);
});

test.each([1, 2, 3, 4, 5, 6, 7, 8, 9])(
  "finishes creating the cluster when rerun after being interrupted at step %i",
  async (count) => {
    const fleet = new FakeFleet("a b c");
    expect(await interruptAfter(fleet, count, () => join(fleet, "a b c", { managerCount: 2 }))).toBe(true);
    await join(fleet, "a b c", { managerCount: 2 });
    expect(listJoins(fleet)).toEqual([
      "init a manager 10.0.0.1:2377",
      "join b manager 10.0.0.2:2377",
      "join c worker 10.0.0.3:2377",
    ]);
    for (const { name, labels } of fleet.servers) expect(labels).toEqual({ disk: "ssd", "skein.ssh": name });
    expect([...fleet.arguments, ...fleet.output].join()).not.toContain("SWMTKN");
  },
);

function createCloud(): FakeFleet {
  const fleet = new FakeFleet("a b");
  fleet.server("a").addresses = ["203.0.113.1", "10.0.0.1"];
  fleet.server("b").addresses = ["203.0.113.2", "10.0.0.2"];
  return fleet;
}

test("prefers a private network, and does not enable encryption for that network", async () => {
  const fleet = createCloud();
  await join(fleet, "a b");
  expect([listJoins(fleet), fleet.swarmLabels]).toEqual([
    ["init a manager 10.0.0.1:2377", "join b worker 10.0.0.2:2377"],
    null,
  ]);
});

test.each(["blocked", "not selected"])(
  "uses public addresses and installs WireGuard when the private network is %s",
  async (reason) => {
    const fleet = createCloud();
    if (reason === "blocked") fleet.blocked.add("b 10.0.0.1");
    await join(fleet, "a b", reason === "blocked" ? {} : { subnet: parseSubnet("203.0.113.0/24") });
    expect(listJoins(fleet)).toEqual(["init a manager 203.0.113.1:2377", "join b worker 203.0.113.2:2377"]);
    expect([fleet.swarmLabels, fleet.arguments]).toEqual([null, expect.arrayContaining(["wireguard-tools"])]);
  },
);

test("stores --encrypt=false before it adds a host with a public address", async () => {
  const fleet = new FakeFleet("m1 a");
  fleet.server("m1").addresses = ["203.0.113.1"];
  fleet.server("a").addresses = ["203.0.113.2"];
  const options = { cluster: fleet.maintenance().api, managerCount: 1 };
  const notes = await join(fleet, "a", { ...options, encrypt: false });
  expect(notes).toEqual([expect.stringContaining("without encryption"), expect.stringContaining("odd number")]);
  expect(fleet.swarmLabels).toEqual({ "skein.encrypt": "false" });
});

test("lists the configured data path ports in the error when a manager is unreachable", async () => {
  const fleet = new FakeFleet("m1 a");
  fleet.dataPathPort = 4791;
  fleet.blocked.add("a 10.0.0.1");
  await expect(join(fleet, "a", { cluster: fleet.maintenance().api })).rejects.toThrow("4791/udp and 4792/udp");
});

test("rejects a host behind NAT, and a new manager that another host cannot reach", async () => {
  const fleet = new FakeFleet("a b c");
  fleet.blocked.add("c 10.0.0.2");
  await expect(join(fleet, "a b c", { managerCount: 3 })).rejects.toThrow(
    "c: failed to connect to the manager at 10.0.0.2",
  );
  fleet.server("a").addresses = ["203.0.113.1"];
  await expect(join(fleet, "a b")).rejects.toThrow("behind NAT");
});

test.each([
  ["0.1.0", "0.2.3", true],
  ["0.3.0", "0.1.0", false],
  ["0.3.0", "0.4.1", true],
  ["0.4.0", "0.2.0", false],
  ["0.9.0", "1.0.0", true],
  ["0.9.0", "1.1.0", false],
])("checks whether versions %s and %s are compatible (expected: %s)", (left, right, expected) => {
  expect(areVersionsCompatible(left, right)).toBe(expected);
});

test("recommends --no-vote for two servers, and makes the second server a non-voter with that flag", async () => {
  const fleet = new FakeFleet("a b c");
  for (const server of fleet.servers) server.facts = { version: "0.4.0" };
  const packages = sourceOf("new", "0.4.0");
  expect(await join(fleet, "a b", { packages })).toEqual([expect.stringContaining("--no-vote is recommended")]);
  expect(fleet.server("b").role).toBe("worker");
  expect(await join(fleet, "a b", { packages, managerCount: 2, noVote: true })).toEqual([]);
  expect(fleet.server("b")).toMatchObject({ role: "manager", labels: { "skein.voter": "false" } });
  const cluster = createNodeApi(fleet.createHost({ host: "a" }));
  await expect(join(fleet, "c", { packages, cluster, noVote: true })).rejects.toThrow("would have 3 managers");
  expect(fleet.server("c").role).toBeUndefined();
});

test("adds a second server as a non-voter, and warns if it would get a vote", async () => {
  const fleet = new FakeFleet("a b");
  for (const server of fleet.servers) server.facts = { version: "0.4.0" };
  const packages = sourceOf("new", "0.4.0");
  await join(fleet, "a", { packages });
  const cluster = createNodeApi(fleet.createHost({ host: "a" }));
  const request = { hosts: [fleet.createHost({ host: "b" })], packages, cluster, problems: [] };
  const plan = (managerCount: number) => planJoin({ ...request, managerCount, subnet: undefined, encrypt: undefined });
  expect((await plan(0)).notes).toEqual([expect.stringContaining("--no-vote is recommended")]);
  expect((await plan(1)).notes).toContainEqual(expect.stringContaining("--no-vote"));
  expect(await join(fleet, "b", { packages, cluster, noVote: true })).toEqual([]);
  expect(fleet.server("b")).toMatchObject({ role: "manager", labels: { "skein.voter": "false" } });
});

const rebuild = {
  target: { URL: "/mnt/backups", Key: "AGE-SECRET-KEY-1", Credentials: {} },
  backupId: undefined,
  resumes: false,
};

test("restores the state on the first host instead of creating a cluster, and joins the other hosts", async () => {
  const fleet = new FakeFleet("a b");
  await join(fleet, "a b", { rebuild });
  expect(fleet.events.filter((event) => /^(init|join|rebuild)/.test(event))).toEqual([
    "rebuild a",
    "join b worker 10.0.0.2:2377",
  ]);
  expect(fleet.arguments.join()).not.toContain("AGE-SECRET-KEY");
});

test("never restores over a running cluster", async () => {
  const fleet = new FakeFleet("m1");
  fleet.respond = (route) => (route === "GET /skein/v1/rebuild" ? { InProgress: false } : undefined);
  await expect(join(fleet, "m1", { rebuild })).rejects.toThrow("already has a cluster");
  expect(fleet.events).toEqual([]);
});

test("continues a restore with a host that has the hostname of a lost node", async () => {
  const fleet = new FakeFleet("m1 w1 b");
  fleet.server("w1").isOff = true;
  fleet.server("b").facts = { hostname: "w1" };
  const status = { InProgress: true, PreviousNodes: ["w1"] };
  fleet.respond = (route) => (route === "GET /skein/v1/rebuild" ? status : undefined);
  await join(fleet, "m1 b", { rebuild });
  expect(listJoins(fleet)).toEqual(["join b worker 10.0.0.3:2377"]);
});
