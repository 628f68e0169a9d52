import { beforeEach, expect, test } from "vitest";
import { assertPresent } from "../../../base/assert.ts";
import { StackClient } from "../../features/stacks/test/client.ts";
import { RouteScenario, route } from "../../plan/scenario/routes.ts";

const allow = "allow=192.0.2.0/24";
const [wildcard, www, tools] = [route("*.shop.test", allow), route("www.shop.test", allow), route("tools.shop.test")];

let scenario: RouteScenario;
let client: StackClient;
beforeEach(() => {
  scenario = new RouteScenario();
  client = new StackClient(scenario.world);
  client.query = "";
});

test("rejects a deploy that drops a protected wildcard from which an unchanged service inherits", async () => {
  await client.deploy({ web: wildcard, tools });
  await expect(client.deploy({ web: www, tools })).rejects.toThrow("opens tools.shop.test");
  await client.deploy({ web: www, tools: route("tools.shop.test", allow) });
});

test("reserves the wildcard of a removed service while another service inherits its protection", async () => {
  await client.deploy({ web: wildcard, tools });
  const { id } = assertPresent(scenario.world.state.serviceByName("shop_web"), "the service");
  scenario.world.mustRun({ kind: "removeService", id });
  expect(scenario.world.state.serviceByName("shop_web-skein-reserved")).toBeDefined();
});

test("accepts the same deploy when only a preview inherits from the wildcard", async () => {
  await client.deploy({ web: wildcard });
  const preview = new StackClient(scenario.world, undefined, "shop--pr1");
  await preview.deploy({ web: route("pr1-preview.shop.test") }, { Preview: {} });
  await client.deploy({ web: www });
  expect(scenario.world.state.serviceByName("shop_web")?.spec.Labels["skein.http.host"]).toBe("www.shop.test");
});
