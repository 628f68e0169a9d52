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

test("the surviving manager sends an alert about loss of quorum, and resolves the alert after a forced recovery", async () => {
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
