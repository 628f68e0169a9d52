import { afterEach, beforeEach, expect, test } from "vitest";
import { runDoctor } from "../../../cli/machine/join.ts";
import { skein } from "../../../cli/test/session.ts";
import { FakeEndpoint } from "../test/fake-endpoint.ts";
import { sample } from "../test/fake-manager.ts";

/* Tests the doctor's checks of docs/production-checklist.md. */

const { meta } = sample.node("", "");
let endpoint: FakeEndpoint;

beforeEach(async () => {
  endpoint = await FakeEndpoint.start();
  endpoint.manager.tables.node.clear();
  for (const [name, Role] of Object.entries({ m1: "manager", w1: "worker" })) {
    const node = sample.node(name, name);
    endpoint.manager.put("node", { ...node, spec: { ...node.spec, Role } });
    endpoint.manager.queryClients.set(name, {
      supports: (topic) => topic === "clock" || topic === "doctor",
      sendQuery: async (topic) => (topic === "clock" ? { now: sample.at } : { results: [] }),
    });
  }
});
afterEach(() => endpoint.stop());

const doctor = (...args: readonly string[]) => skein(["doctor", ...args], { host: `unix://${endpoint.socketPath}` });

function putAlert(id: string, format: string, failure?: string): void {
  const url = "https://hooks.example.com/secret-path";
  endpoint.manager.put("alert", { id, meta, url, format, told: [], isGreeted: true, failure });
}

test("warns, without failing, until a backup target is the default", async () => {
  const target = { id: "nas", meta, url: "/mnt/nas", credentials: {}, key: "" };
  expect(await doctor()).toMatchObject({
    exitCode: 0,
    stdout: expect.stringMatching(/warning: m1: the cluster has no backup target; .*`skein backup target add/),
  });
  endpoint.manager.put("backupTarget", target);
  expect((await doctor()).stdout).toMatch(/warning: m1: .*`skein backup target update --default nas`/);
  endpoint.manager.put("backupTarget", { ...target, isDefault: true });
  expect((await doctor()).stdout).toMatch(/^backups +ok/m);
});

test("warns until the cluster has both a webhook and a heartbeat", async () => {
  const { stdout } = await doctor();
  expect(stdout).toMatch(/warning: m1: no webhook receives alerts; .*`skein alert add URL`/);
  expect(stdout).toMatch(/warning: m1: .*`skein alert add --heartbeat URL`/);
  putAlert("ping", "heartbeat");
  expect((await doctor()).stdout).toMatch(/^alerts +warning \(1 of 2\).*no webhook receives alerts/ms);
  putAlert("chat", "slack");
  expect((await doctor()).stdout).toMatch(/^alerts +ok/m);
});

test("warns about a failed delivery without printing the webhook's URL", async () => {
  putAlert("ping", "heartbeat");
  putAlert("chat", "slack", "HTTP 404");
  const { stdout } = await doctor();
  expect(stdout).toContain("warning: m1: the last delivery to chat failed (HTTP 404)");
  expect(stdout).not.toContain("secret-path");
});

test("`skein machine` reports only the findings about the servers", async () => {
  const report = JSON.parse((await doctor("--format", "json")).stdout);
  expect(report.Findings).toHaveLength(3);
  const clock = { Check: "clock", Severity: "warning", Node: "w1", Cause: "is ahead", Remedy: "enable NTP" };
  const cluster = { post: async () => ({ Findings: [...report.Findings, clock] }) };
  expect(await runDoctor(cluster)).toEqual([clock]);
});
