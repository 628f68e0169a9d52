import { expect, test } from "vitest";
import { assertPresent } from "../../../../base/assert.ts";
import { asId } from "../../../../base/id.ts";
import { Assigner } from "../../../assign/assigner.ts";
import { managerFeatures } from "../../../control/test/features.ts";
import { RouteScenario, route } from "../../../plan/scenario/routes.ts";
import { summarizeRoutes } from "../api/summary.ts";

const withOption = route("a.test", "tls=off", "max-body=1m");

test.each(["m1", "w1"])("rejects a route option while %s runs an older version", (node) => {
  const scenario = new RouteScenario();
  scenario.describe(node, { hasRouteOptions: false });
  expect(scenario.run(`create web ${withOption}`)).toContain(
    `label skein.http.max-body: node ${node} runs an older version`,
  );
  scenario.run(`label ${node} skein.ingress=false`);
  expect(scenario.run(`create web ${withOption}`).includes("older version")).toBe(node === "m1");
});

test("closes a route with options on a node that is downgraded, reports it, and keeps the node a worker", () => {
  const scenario = new RouteScenario();
  scenario.runAll(`create web ${withOption}`, "work");
  scenario.describe("w1", { hasRouteOptions: false });
  const { state, now } = scenario.world;
  const service = assertPresent(state.serviceByName("web"), "web");
  const item = new Assigner(() => state, managerFeatures)
    .getAssignments(asId("w1"))
    ?.proxy?.get(`routes/${service.id}`)?.item;
  expect(item).toMatchObject({ routes: [{ allow: [] }] });
  expect(summarizeRoutes(state, [service], now)).toMatchObject([
    { Status: "degraded", Problems: [expect.stringMatching(/proxy on w1 .* older version/)] },
  ]);
  expect(scenario.run("update web skein.http.sticky=true")).not.toContain("older version");
  const { id, meta, spec } = assertPresent(state.node(asId("w1")), "w1");
  expect(() =>
    scenario.world.mustRun({ kind: "updateNode", id, version: meta.version, spec: { ...spec, Role: "manager" } }),
  ).toThrow("does not support route options");
});
