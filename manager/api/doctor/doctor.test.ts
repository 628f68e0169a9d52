import { afterEach, beforeEach, expect, test } from "vitest";
import { skein } from "../../../cli/test/session.ts";
import type { DoctorReport, DoctorStep, ProbeResult } from "../../../model/network/doctor.ts";
import { resticCheckQuery } from "../../../model/parse/node-queries.ts";
import { FakeEndpoint } from "../test/fake-endpoint.ts";
import { sample } from "../test/fake-manager.ts";

/* Tests the doctor command against the leader. The nodes are fakes and send no packets. */

let endpoint: FakeEndpoint;
beforeEach(async () => {
  endpoint = await FakeEndpoint.start();
  endpoint.manager.tables.node.clear();
});
afterEach(() => endpoint.stop());

interface FakeNodeOptions {
  readonly aheadMs?: number;
  /** The failure that the node reports for its data port. */
  readonly failure?: string;
  readonly isFormer?: boolean;
  readonly reply?: unknown;
  /** Handles the restic check. If absent, the node does not support that check. */
  readonly checkRestic?: () => Promise<unknown>;
}

function addNode(
  name: string,
  { aheadMs = 0, failure, isFormer = false, reply, checkRestic }: FakeNodeOptions = {},
): void {
  let peers: readonly string[] = [];
  const resultsOf = (step: DoctorStep): readonly ProbeResult[] => {
    if (step.step === "prepare") return [];
    if (step.step === "probe") peers = step.nodes.filter((id) => id !== name);
    const rest =
      step.step === "probe"
        ? { kind: "sendData" as const }
        : { kind: "receiveData" as const, ...(failure && { failure }) };
    return peers.map((peer) => ({ peer, subject: "4789", ...rest }));
  };
  endpoint.manager.put("node", sample.node(name, name));
  endpoint.manager.queryClients.set(name, {
    supports: (topic) => (topic === resticCheckQuery.topic ? checkRestic !== undefined : !isFormer),
    sendQuery: async (topic, body) => {
      if (topic === resticCheckQuery.topic) return await checkRestic?.();
      return topic === "clock" ? { now: sample.at + aheadMs } : (reply ?? { results: resultsOf(body as DoctorStep) });
    },
  });
}

const doctor = (...args: readonly string[]) => skein(["doctor", ...args], { host: `unix://${endpoint.socketPath}` });

test("groups nodes with the same finding on one line", async () => {
  for (const name of ["a", "b"]) addNode(name);
  addNode("c", { failure: "filtered" });
  const { exitCode, stdout } = await doctor();
  expect(exitCode).toBe(2);
  expect(stdout).toMatch(/data-port +FAILED \(2 of 6\)/);
  expect(stdout).toContain("\nerror: a, b → c: UDP 4789 arrives, but c drops it; open the port in c's firewall\n");
  expect(await doctor("--format", "{{.Nodes}}", "a", "b")).toMatchObject({ exitCode: 0, stdout: "2\n" });
});

test("reports nodes that are outdated, are down, or send invalid responses", async () => {
  addNode("old\u001b[2J", { isFormer: true });
  expect(await doctor()).toMatchObject({
    exitCode: 0,
    stdout: expect.stringMatching(/warning: old.*does not support the checks/),
  });
  addNode("odd", { reply: { results: [{ kind: "constructor" }] } });
  endpoint.manager.put(
    "node",
    sample.node("off", "off", { status: { state: "down", message: "heartbeat failure", address: "" } }),
  );
  const { stdout } = await doctor();
  expect(stdout).toMatch(/error: odd: could not be tested.*error: off: is down \(heartbeat failure\)/s);
  expect(stdout).not.toContain("\u001b");
});

test("warns about a low neighbour table limit, and suggests the fix", async () => {
  addNode("a", { reply: { results: [{ kind: "neighbourTable", subject: "gc_thresh3", failure: "is 1024" }] } });
  const stdout = expect.stringMatching(
    /neighbour-table +warning.*warning: a.*: gc_thresh3 is 1024; .*sysctl --system/s,
  );
  expect(await doctor()).toMatchObject({ exitCode: 0, stdout });
});

test("gives no reason for a skipped check if no node could be tested", async () => {
  endpoint.manager.put("node", sample.node("a", "a", { status: { state: "down", message: "", address: "" } }));
  expect((await doctor()).stdout).toMatch(/restic +not tested\n/);
});

test("warns about two managers, and names a command that works", async () => {
  for (const name of ["a", "b"]) {
    addNode(name);
    const node = [...endpoint.manager.view().nodes()].at(-1);
    endpoint.manager.put("node", { ...node, spec: { ...node.spec, Role: "manager" } });
  }
  const stdout = expect.stringMatching(/warning: a, b: with two managers.*`skein node promote --no-vote b`/);
  expect(await doctor()).toMatchObject({ exitCode: 0, stdout });
});

test("checks restic on every node only if a backup target exists", async () => {
  addNode("current", { checkRestic: async () => 18 });
  addNode("jammy", { checkRestic: () => Promise.reject(new Error("this node has restic 0.12: install restic 0.14")) });
  addNode("former");
  expect(await doctor()).toMatchObject({
    exitCode: 0,
    stdout: expect.stringMatching(/restic +not tested: the cluster has no backup target/),
  });
  const { meta } = sample.node("", "");
  endpoint.manager.put("backupTarget", { id: "nas", meta, url: "/mnt/nas", credentials: {}, key: "" });
  const { exitCode, stdout } = await doctor();
  expect(exitCode).toBe(2);
  expect(stdout).toMatch(/restic +FAILED \(1 of 3\)/);
  expect(stdout).toContain("error: jammy: cannot run backups or restores; this node has restic 0.12: install");
});

test.each([
  ["29.0.0", 2],
  ["29.0.2+dfsg1", 2],
  ["29.0.3", 0],
  ["29.0.10", 0],
  ["29.1.0", 0],
])("reports an error only for an engine that crashes with Skein's networks: %s", async (engineVersion, exitCode) => {
  addNode("a");
  const node = sample.node("a", "a");
  endpoint.manager.put("node", {
    ...node,
    ...(node.description && { description: { ...node.description, engineVersion } }),
  });
  const result = await doctor();
  expect(result.exitCode).toBe(exitCode);
  expect(result.stdout.includes("upgrade Docker Engine to 29.0.3")).toBe(exitCode === 2);
});

test("detects a wrong clock on the leader", async () => {
  addNode("leader");
  for (const name of ["a", "b"]) addNode(name, { aheadMs: 630_000 });
  expect((await doctor()).stdout.match(/^error: .*/gm)).toEqual([
    expect.stringMatching(/leader: its clock is 10m\d+s behind/),
  ]);
});

test("keeps the report short for a cluster of 1,024 nodes", async () => {
  for (let at = 0; at < 1_024; at += 1) addNode(`n${at}`, { failure: "no answer" });
  const report = JSON.parse((await doctor("--format", "json")).stdout) as DoctorReport;
  expect(report).toMatchObject({ Nodes: 1_024, Groups: 32, Omitted: 1_024 * 31 - 200 });
  expect(report.Findings).toHaveLength(200);
});

test("warns when a target is reachable only over IPv6", async () => {
  addNode("a", { reply: { results: [{ kind: "ipv6Egress", subject: "[fd00::5]:443", failure: "no IPv4" }] } });
  expect(await doctor("--egress", "[fd00::5]:443")).toMatchObject({
    exitCode: 0,
    stdout: expect.stringMatching(/warning: a.*: the node can reach \[fd00::5\]:443 only over IPv6.*--ipv6/),
  });
});

test.each([
  [["--egress", "localhost"], "use HOST:PORT"],
  [["--egress", "fd00::5:443"], "use HOST:PORT"],
  [["--egress", "[fd00::x]:443"], "use HOST:PORT"],
  [["--egress", "localhost:70000"], "use HOST:PORT"],
  [["nobody"], "node nobody not found"],
])("rejects invalid arguments: %j", async (args, error) => {
  expect(await doctor(...args)).toMatchObject({ exitCode: 1, stderr: expect.stringContaining(error) });
});

test("warns about a node whose HAProxy is too old for the retry rules", async () => {
  addNode("a");
  const node = sample.node("a", "a");
  const description = { ...node.description, proxy: { outdatedVersion: "2.4" } };
  endpoint.manager.put("node", { ...node, description });
  expect(await doctor()).toMatchObject({
    exitCode: 0,
    stdout: expect.stringMatching(/warning: a: runs HAProxy 2\.4.*install HAProxy 2\.6 or later/),
  });
});

test("warns about a nearly full disk", async () => {
  addNode("a");
  const node = sample.node("a", "a");
  endpoint.manager.put("node", { ...node, description: { ...node.description, fullDisks: ["/var/lib/docker"] } });
  expect((await doctor()).stdout).toMatch(
    /warning: a: has a nearly full disk, which holds \/var\/lib\/docker.*skein top/,
  );
});
