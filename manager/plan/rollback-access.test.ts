import { expect, test } from "vitest";
import { assertPresent } from "../../base/assert.ts";
import { asId } from "../../model/shared/id.ts";
import { isLive } from "../../model/task/task.ts";
import { summarizeRoutes } from "../features/ingress/api/summary.ts";
import { findRollbackProblems } from "../problems/update-problem.ts";
import { passwordFile, RouteScenario, route } from "./scenario/routes.ts";

const restrictions = {
  "skein.http.allow": "10.0.0.0/8",
  "skein.http.auth": "secret:users",
  "skein.http.forward-auth": "sso/",
};
const notice = Object.keys(restrictions).join(", ");

function failUpdate(
  createOptions: string,
  updateOptions: string,
  routes = route("a.test", "tls=off"),
  ...during: string[]
) {
  const scenario = new RouteScenario();
  const { world } = scenario;
  const getService = () => assertPresent(world.state.serviceByName("web"), "web");
  scenario.createFile("createSecret", "users", passwordFile);
  scenario.run(`create sso ${route("sso.test", "tls=off")}`);
  scenario.runAll(`create web onfail=rollback ${routes} ${createOptions}`.trim(), "work");
  const { spec: original } = getService();
  scenario.run(`update web image=web:2 ${updateOptions}`);
  for (const command of during) scenario.run(command);
  const task = [...world.state.tasks()].findLast(({ spec }) => spec.ContainerSpec.Image === "web:2");
  const { id: taskId, nodeId = asId<"node">("m1") } = assertPresent(task, "a task of the update");
  world.observe({
    kind: "reports",
    nodeId,
    reports: [{ taskId, state: "failed", timestamp: 0, message: "exited" }],
  });
  scenario.runAll("work", "wait 60000", "work", "wait 60000");
  return { scenario, original, getService };
}

test.each([
  ["task", ""],
  ["release command", "skein.release=migrate"],
  ["canary", "skein.canary=1 skein.canary.max-restarts=0"],
])("keeps a route's new restrictions when a failed %s rolls the update back", (_, options) => {
  const added = Object.entries(restrictions).map((entry) => entry.join("="));
  const { scenario, original, getService } = failUpdate(
    "",
    `${added.join(" ")} skein.http.compress=true ${options}`.trim(),
  );
  const { world } = scenario;
  const service = getService();
  expect(service.spec).toEqual({ ...original, Labels: { ...original.Labels, ...restrictions } });
  expect([...world.state.tasksOfService(service.id)].filter(isLive)).toMatchObject([
    { spec: original.TaskTemplate, status: { state: "running" } },
  ]);
  expect(service.updateStatus).toMatchObject({ state: "rollback_completed", message: expect.stringContaining(notice) });
  expect(findRollbackProblems(service)).toMatchObject([{ cause: expect.stringContaining(notice) }]);
  expect(summarizeRoutes(world.state, [service], world.now)).toMatchObject([
    { Status: "ready", Problems: [expect.stringContaining(notice)] },
  ]);
});

test("pauses the update if the rollback would need more routes than a service can have", () => {
  const routes = Array.from({ length: 31 }, (_, index) =>
    ["host=a.test,b.test", "port=3000", "tls=off", `path=/${index}`].map((key) => `skein.http.r${index}.${key}`),
  );
  const { getService } = failUpdate(routes.flat().join(" "), "skein.http.r0.path=/admin skein.http.r0.allow=::1");
  expect(getService().updateStatus).toMatchObject({
    state: "paused",
    message: expect.stringContaining("failed to roll back: a service can have at most 32 routes"),
  });
  expect(getService().spec.Labels["skein.http.r0.allow"]).toBe("::1");
});

const adminRoute = ["host=sso.test", "path=/admin", "port=81", "tls=off", "allow=::1"]
  .map((key) => `skein.http.admin.${key}`)
  .join(" ");

test("keeps a protected path that another service's public route would get after the rollback", () => {
  const { scenario, getService } = failUpdate("", adminRoute);
  expect(getService().updateStatus?.state).toBe("rollback_completed");
  expect(summarizeRoutes(scenario.world.state, [getService()], scenario.world.now)).toMatchObject([
    { URLs: ["http://a.test"], Status: "ready" },
    { URLs: ["http://sso.test/admin"], Status: "maintenance", Options: { allow: "::1" } },
  ]);
});

test("keeps the routes if the previous version has no route port with which to keep a protected path", () => {
  const { getService } = failUpdate("", adminRoute, "");
  expect(getService().updateStatus).toMatchObject({
    state: "rollback_completed",
    message: expect.stringContaining("keeps its routes, because they protect sso.test/admin"),
  });
});

test.each([
  ["a path", "skein.http.admin.host=a.test", "host=a.test path=/admin", ["http://a.test"]],
  [
    "one of a route's hosts",
    "skein.http.admin.host=a.test,b.test",
    "host=b.test path=/admin",
    ["http://a.test", "http://a.test/admin"],
  ],
])("rolls back without %s that the failed update gave to another service", (_, hosts, taken, urls) => {
  const { scenario, original, getService } = failUpdate(
    `label=com.docker.stack.namespace:shop ${adminRoute} ${hosts}`,
    "skein.http.admin.host=c.test",
    undefined,
    `create office label=com.docker.stack.namespace:shop ${`${taken} port=80 tls=off`.replaceAll(/\S+/g, "skein.http.$&")}`,
  );
  expect(getService().updateStatus).toMatchObject({
    state: "rollback_completed",
    message: expect.stringContaining(".test/admin stays with the service that took it over"),
  });
  expect(getService().spec.TaskTemplate).toEqual(original.TaskTemplate);
  const routes = summarizeRoutes(scenario.world.state, [getService()], scenario.world.now);
  expect(routes.flatMap(({ URLs }) => URLs)).toEqual(urls);
  expect(routes.map(({ Status }) => Status)).toEqual(urls.map(() => "ready"));
});

test("does not restore a public path within a prefix that another service of the stack now protects", () => {
  const { scenario, getService } = failUpdate(
    `label=com.docker.stack.namespace:shop ${adminRoute.replace("=/admin", "=/admin/status")} skein.http.admin.host=a.test`,
    "skein.http.admin.host=c.test",
    undefined,
    `create office label=com.docker.stack.namespace:shop ${route("a.test", "path=/admin", "tls=off", "allow=10.0.0.0/8")}`,
  );
  const routes = summarizeRoutes(scenario.world.state, [getService()], scenario.world.now);
  expect(getService().updateStatus?.state).toBe("rollback_completed");
  expect(routes.flatMap(({ URLs }) => URLs)).toEqual(["http://a.test"]);
});
