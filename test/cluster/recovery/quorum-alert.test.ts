import { once } from "node:events";
import { createServer } from "node:http";
import { json } from "node:stream/consumers";
import { expect, onTestFinished, test } from "vitest";
import { assertPresent } from "../../../base/assert.ts";
import { skein } from "../../../cli/test/session.ts";
import { freePort, type TestCluster, until } from "../harness/cluster.ts";
import { useTestCluster } from "../harness/hooks.ts";
import { startSwarm } from "../harness/rotation.ts";

let cluster: TestCluster;
useTestCluster((fresh) => {
  cluster = fresh;
});

/** Starts three managers and a webhook. */
async function setUp() {
  const texts: string[] = [];
  const webhook = createServer((request, response) => {
    void json(request).then((body) => {
      texts.push((body as { text: string }).text);
      response.end();
    });
  });
  const port = await freePort();
  await once(webhook.listen(port, "127.0.0.1"), "listening");
  onTestFinished(() => void webhook.close());
  const listQuorumMessages = () => texts.filter((text) => text.includes("has lost quorum"));

  const [first, ...others] = await startSwarm(cluster, 3, 0);
  const survivor = assertPresent(first, "the first manager");
  const options = { host: `unix://${survivor.socket}`, directory: cluster.directory };
  expect((await skein(["alert", "add", `http://127.0.0.1:${port}/`], options)).exitCode).toBe(0);
  return { survivor, others, options, listQuorumMessages };
}

test("the surviving manager sends an alert about loss of quorum, and resolves the alert after a forced recovery", async () => {
  const { survivor, others, listQuorumMessages } = await setUp();
  for (const manager of others) await manager.stop();
  await until("the loss of the leader", async () => !survivor.node.state().hasLeader);
  cluster.skipTime(30_000);
  const alert = await until("the alert", async () => listQuorumMessages()[0]);
  expect(alert).toContain("It can reach 1 of 3 managers, including itself, and quorum requires 2.");

  const recovery = await survivor.request("POST", "/swarm/init", { ForceNewCluster: true });
  expect(recovery.status).toBe(200);
  await until("the resolution", async () => listQuorumMessages()[1]);
  expect(listQuorumMessages()).toEqual([alert, expect.stringMatching(/^Resolved after \d+ min: /)]);
});

test("a manager that boots without quorum sends the alert, and its metrics show the end of its log", async () => {
  const { survivor, others, options, listQuorumMessages } = await setUp();
  // A manager saves its commit index together with the next entry.
  expect((await skein(["swarm", "update", "--task-history-limit=3"], options)).exitCode).toBe(0);
  const before = assertPresent(survivor.node.state().lastLogEntry, "the last entry");
  for (const manager of [survivor, ...others]) await manager.stop();
  const booted = await cluster.start(survivor.name);
  cluster.skipTime(120_000);
  expect(await until("the alert", async () => listQuorumMessages()[0])).toContain("It can reach 1 of 3 managers");
  const metrics = String((await booted.request("GET", "/skein/v1/metrics")).body);
  const read = (name: string) => Number(new RegExp(`^skein_manager_raft_last_${name} (\\d+)$`, "m").exec(metrics)?.[1]);
  expect(before.term).toBeGreaterThan(0);
  expect(read("term")).toBeGreaterThanOrEqual(before.term);
  expect(read("index")).toBeGreaterThanOrEqual(before.index);
});
