import { expect, test } from "vitest";
import { assertPresent } from "../../base/assert.ts";
import { stackLabel } from "../../model/labels/affinity.ts";
import { RouteScenario, route } from "../plan/scenario/routes.ts";
import { isStopping, planDrains } from "./drain.ts";

const protectedRoute = route("a.test", "tls=off", "forward-auth=login/");

test.each([
  ["another service has taken over its host and path", "", route("sso.test", "tls=off"), true],
  ["another service has only the same host", "", route("sso.test", "tls=off", "path=/a"), false],
  ["its stack uses forward-auth", "", protectedRoute, true],
  ["its stack uses forward-auth, but it has data", "volume=data:/data", protectedRoute, false],
])("decides on the proxy drain of a removed service if %s", (_, options, otherRoute, isDrained) => {
  const scenario = new RouteScenario();
  const { world } = scenario;
  const stack = `label=${stackLabel}:shop`;
  scenario.run(`create login ${route("login.test", "tls=off")}`);
  scenario.runAll(`create sso ${stack} ${route("sso.test", "tls=off")} ${options}`.trim(), "work");
  const { id } = assertPresent(world.state.serviceByName("sso"), "sso");
  scenario.runAll("rm sso", `create other ${stack} ${otherRoute}`);
  expect(world.state.serviceByName("other")).toBeDefined();
  const stopping = [...world.state.tasksOfService(id)].filter(isStopping);
  expect(stopping).toHaveLength(1);
  expect(planDrains(world.state, stopping)).toMatchObject(isDrained ? [{ isProxy: true, holdsRequests: false }] : []);
});
