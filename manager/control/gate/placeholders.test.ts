import { beforeEach, expect, onTestFinished, test } from "vitest";
import { assertPresent } from "../../../base/assert.ts";
import { summarizeRoutes } from "../../features/ingress/api/summary.ts";
import { createPlaceholderController } from "../../features/ingress/io/placeholder-controller.ts";
import { StackClient } from "../../features/stacks/test/client.ts";
import { VirtualLeader } from "../../io/controller/test/virtual-leader.ts";
import { RouteScenario, route } from "../../plan/scenario/routes.ts";

const [web, reports] = [route("a.test", "tls=off"), route("a.test", "tls=off", "path=/admin/reports")];
const publicAdmin = route("a.test", "tls=off", "path=/admin");
const admin = `${publicAdmin} skein.http.allow=192.0.2.0/24`;
const placeholder = "shop_admin-skein-reserved";

let scenario: RouteScenario;
let client: StackClient;
beforeEach(() => {
  scenario = new RouteScenario();
  client = new StackClient(scenario.world);
  client.query = "";
});

const getService = (name: string) => assertPresent(scenario.world.state.serviceByName(name), name);
const isClosed = (): boolean => scenario.world.state.serviceByName(placeholder) !== undefined;
const remove = (name: string) => scenario.world.mustRun({ kind: "removeService", id: getService(name).id });

async function removeAdmin(file = { web, admin, reports }): Promise<void> {
  await client.deploy(file);
  remove("shop_admin");
  expect(isClosed()).toBe(true);
}

test("keeps the placeholder in a deploy without the protected service", async () => {
  await removeAdmin();
  await client.deploy({ web: `${web} image=web:2`, reports }, { Prune: true });
  expect([getService("shop_web").spec.TaskTemplate.ContainerSpec.Image, isClosed()]).toEqual(["web:2", true]);
});

test("removes the placeholder in a deploy that restores the protected route", async () => {
  await removeAdmin();
  await client.deploy({ web, admin, reports });
  expect(isClosed()).toBe(false);
});

test.each([
  ["the same service", { web, admin: publicAdmin, reports }],
  ["another service", { web: `${web} ${publicAdmin.replaceAll("http.", "http.admin.")}`, reports }],
])("asks before a deploy gives the closed URL to a public route of %s", async (_, file) => {
  await removeAdmin();
  await expect(client.deploy(file)).rejects.toThrow(
    `opens a.test/admin, which the placeholder ${placeholder} has blocked`,
  );
  expect(isClosed()).toBe(true);
  client.query = "accept=access:a.test/admin";
  await client.deploy(file);
  expect(isClosed()).toBe(false);
});

test("asks before a deploy restores only one of two protected paths", async () => {
  const metrics = admin.replaceAll("http.", "http.metrics.").replace("/admin", "/metrics");
  await removeAdmin({ web, admin: `${admin} ${metrics}`, reports });
  await expect(client.deploy({ web, admin, reports })).rejects.toThrow("opens a.test/metrics");
});

test("asks before a single new service opens the closed URL", async () => {
  await removeAdmin();
  const create = (options: string) => {
    const [{ Spec: spec }] = client.toServices({ admin: options });
    return scenario.world.mustRun({ kind: "createService", spec, by: "ci" });
  };
  expect(() => create(publicAdmin)).toThrow("service shop_admin opens a.test/admin");
  create(admin);
  expect(isClosed()).toBe(false);
});

test.each([
  ["shop_admin", "shop_web"],
  ["shop_web", "shop_admin"],
])(
  "closes the path if `docker stack deploy --prune` removes %s and %s, and adds a public service",
  async (...names) => {
    await client.deploy({ web, admin });
    for (const name of names) remove(name);
    const [{ Spec: spec }] = client.toServices({ site: web });
    scenario.world.mustRun({ kind: "createService", spec, by: "ci" });
    expect(isClosed()).toBe(true);
  },
);

const protectedHost = `${web} skein.http.allow=192.0.2.0/24`;
const create = (options: string, stack = "shop", key = "site") => {
  const [{ Spec: spec }] = new StackClient(scenario.world, undefined, stack).toServices({ [key]: options });
  const TaskTemplate = { ...spec.TaskTemplate, Networks: [] };
  return scenario.world.mustRun({ kind: "createService", spec: { ...spec, TaskTemplate }, by: "ci" });
};

test("closes the protected path of a service that `docker stack deploy --prune` renames and makes public", async () => {
  await removeAdmin({ admin: `${web} ${admin.replaceAll("http.", "http.admin.")}` });
  create(web);
  expect(isClosed()).toBe(true);
});

test("asks before `docker stack deploy --prune` renames a protected host's service and makes it public", async () => {
  await removeAdmin({ admin: protectedHost });
  expect(() => create(web)).toThrow("service shop_site opens a.test");
  create(protectedHost);
  expect(isClosed()).toBe(false);
});

test("removes the placeholder when an update restores the protected route", async () => {
  await removeAdmin({ web, admin });
  scenario.run(`update shop_web ${admin.replaceAll("http.", "http.admin.")}`);
  expect(isClosed()).toBe(false);
});

test("closes the path in a stack that has no network of its own", () => {
  create(admin);
  remove("shop_site");
  create(web);
  expect(scenario.world.state.serviceByName("shop_site-skein-reserved")).toBeDefined();
});

test("gives the host of an unused placeholder to another stack, but not the host of a used one", () => {
  create(web, "shop", "web");
  create(admin, "shop", "admin");
  remove("shop_admin");
  expect(() => create(web, "blog")).toThrow("host a.test is in use");
  remove("shop_web");
  create(web, "blog");
  expect(isClosed()).toBe(false);
});

test("removes a placeholder after five minutes, unless a route would serve its URL", async () => {
  const leader = new VirtualLeader(scenario.world, (port) => [createPlaceholderController(port)]);
  onTestFinished(() => leader.stop());
  const isClosedAfter = async (seconds: number): Promise<boolean> => {
    await leader.clock.advance(seconds * 1_000);
    return isClosed();
  };
  create(admin, "shop", "admin");
  remove("shop_admin");
  expect([await isClosedAfter(299), await isClosedAfter(1)]).toEqual([true, false]);
  create(admin, "shop", "admin");
  remove("shop_admin");
  create(web);
  expect(await isClosedAfter(3_600)).toBe(true);
  remove("shop_site");
  expect(await isClosedAfter(300)).toBe(false);
});

test("removes the placeholder with the stack's network", async () => {
  await removeAdmin({ web: `${web} replicas=0`, admin: `${admin} replicas=0` });
  remove("shop_web");
  const { id } = assertPresent(scenario.world.state.networkByName("shop_default"), "the network");
  scenario.world.mustRun({ kind: "removeNetwork", id });
  expect(isClosed()).toBe(false);
});

test("lists a route below the placeholder as in maintenance", async () => {
  await removeAdmin();
  const { state, now } = scenario.world;
  const [summary] = summarizeRoutes(state, [getService("shop_reports")], now);
  expect(summary?.Status).toBe("maintenance");
});
