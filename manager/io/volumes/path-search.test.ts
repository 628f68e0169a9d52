import { expect, test } from "vitest";
import { ScenarioRunner } from "../../plan/scenario/runner.ts";
import { VirtualLeader } from "../controller/test/virtual-leader.ts";
import { createPathSearchController } from "./path-search.ts";

test.each([
  ["web:1", { m1: [], w1: [], w2: ["/srv/db"] }, "assigned on w2"],
  ["web:1", { m1: "hangs", w1: ["/srv/db"], w2: [] }, "assigned on w1"],
  ["web:1", { m1: [], w1: [], w2: [] }, "assigned on"],
  ["web:1", { m1: ["/srv/db"], w1: ["/srv/db"], w2: ["/srv/db"] }, "assigned on"],
  ["redis:7", { m1: [], w1: ["/srv/db"], w2: ["/srv/db"] }, "has data on several nodes (w1, w2)"],
])("places a new service of %s by the files that the nodes have: %j", async (image, replies, expected) => {
  const scenario = new ScenarioRunner();
  const { world } = scenario;
  scenario.run("nodes w1 w2");
  const leader = new VirtualLeader(world, (port) => [createPathSearchController(port)]);
  for (const [nodeId, found] of Object.entries(replies)) {
    scenario.run(`store ${nodeId}`);
    world.mustRun({ kind: "reportVolumes", nodeId, inventory: { storeId: nodeId, volumes: [], hasHostPaths: true } });
    const sendQuery = (_: string, __: unknown, signal: AbortSignal) =>
      new Promise((resolve, reject) => (found === "hangs" ? signal.addEventListener("abort", reject) : resolve(found)));
    leader.setSession(nodeId, { supports: () => true, sendQuery });
  }
  expect(scenario.run(`create db image=${image} volume=/srv/db:/data`)).toContain("searching the nodes for /srv/db");
  await leader.clock.advance(11_000);
  expect(scenario.run("tasks db")).toContain(expected);
  leader.stop();
});
