import { expect, test } from "vitest";
import { duplicateRouteReason } from "../../../../model/http/node-status.ts";
import { getRouteId } from "../../../../model/http/route.ts";
import { RouteScenario, route } from "../../../plan/scenario/routes.ts";
import { getRoutes } from "../../../store/routes.ts";
import { StackClient } from "../../stacks/test/client.ts";
import { ProxyReports } from "./proxies.ts";

test("ignores the reports of a duplicate route once the other service is removed", async () => {
  const scenario = new RouteScenario();
  const { world } = scenario;
  const client = new StackClient(world);
  await client.deploy({ old: route("a.test") });
  const [{ Spec: spec }] = client.toServices({ new: route("a.test") });
  world.mustRun({ kind: "createService", spec });
  const service = world.state.serviceByName("shop_new");
  const [own] = getRoutes(service);
  const rejections = [{ kind: "route", id: getRouteId(service.id, own), reason: duplicateRouteReason }];
  for (const name of ["m1", "w1", "w2"]) scenario.describe(name, { proxy: { rejections } });
  expect(new ProxyReports(world.state).isServed(service.id, own)).toBe(false);
  scenario.run("rm shop_old");
  expect(new ProxyReports(world.state).isServed(service.id, own)).toBe(true);
});
