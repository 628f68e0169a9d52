import { connect } from "node:net";
import { expect, onTestFinished, test } from "vitest";
import { skein } from "../../../../cli/test/session.ts";
import { TestCluster } from "../../../../test/cluster/harness/cluster.ts";
import { joinManager, waitForVotes } from "../../../../test/cluster/harness/managers.ts";
import { openDashboard } from "../../../server/local.ts";
import { page, pages, setUpDashboardTests, user } from "../harness.ts";

/* Stops the managers of a cluster one after another, with real Raft members, and checks the dashboard of the last. */

setUpDashboardTests();

test("never looks healthy from the first manager failure until the managers have returned", async () => {
  const managers = new TestCluster((hostname, description) => ({ ...description, hostname }));
  onTestFinished(() => managers.close());
  const m1 = await managers.start("m1");
  await m1.request("POST", "/swarm/init", {});
  const [m2, m3] = [await joinManager(managers, m1, "m2"), await joinManager(managers, m1, "m3")];
  await waitForVotes(m1, [m1, m2, m3]);
  const api = { connect: () => connect(m3.socket), headers: {} };
  const dashboard = await openDashboard({ uiDirectory: pages, api, generateSecret: () => crypto.randomUUID() });
  onTestFinished(() => dashboard.close());
  const listNodes = () => skein(["node", "ls"], { host: `unix://${m3.socket}`, directory: m3.stateDir });
  await page.goto(dashboard.link);
  await user.waitForText("No problems detected");

  await m1.stop();
  await user.waitForText("One more manager failure will cause loss of quorum");
  await user.waitForText("Node m1 is down");
  expect((await listNodes()).stdout).toMatch(/m1 +Down/);

  await m2.stop();
  await user.waitForText("The cluster has no leader");
  expect(await page.locator(".tiles .good").count()).toBe(0);
  for (const path of ["/", "/alerts", "/nodes", "/services"]) {
    await user.visit(path);
    expect(await page.locator("body").textContent(), path).not.toMatch(/Healthy|No problems detected|No alerts/);
    await user.waitForText("No leader");
  }

  await Promise.all([managers.start("m1"), managers.start("m2")]);
  await user.visit("/");
  await user.waitForText("No problems detected");
  expect((await listNodes()).stdout.match(/ Ready /g)).toHaveLength(3);
}, 240_000);
