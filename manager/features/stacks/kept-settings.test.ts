import { beforeEach, expect, test } from "vitest";
import { listLabeledRoutes } from "../../../model/http/serving-route.ts";
import type { StackRollbackRequest } from "../../../model/stack/api.ts";
import { StackClient } from "./test/client.ts";
import { StackCluster } from "./test/cluster.ts";

/* Tests that a manual rollback of a stack returns the code, and keeps data and protection. */

let cluster: StackCluster;
beforeEach(() => {
  cluster = new StackCluster();
});

const route = "skein.http.host=a.test skein.http.port=80";
const getContainer = (key: string) => cluster.getService(key).spec.TaskTemplate.ContainerSpec;

async function rollBack(request: StackRollbackRequest = {}) {
  cluster.admin.query = "";
  const response = await cluster.admin.rollBack(request);
  await cluster.finish();
  expect(cluster.states.at(-1)).toBe("succeeded");
  if (request.Exact !== true) expect(response.Confirmations, "the losses").toBeUndefined();
  return response;
}

test("keeps an upgraded database running, until an exact rollback", async () => {
  for (const tag of [1, 2])
    await cluster.deploy({ db: `image=db:${tag} volume=shop_data:/data`, web: `image=web:${tag}` });
  const task = cluster.runningTasks.find(({ serviceName }) => serviceName === "shop_db");
  const { KeptDetails, IsIncomplete } = await rollBack();
  expect([KeptDetails, IsIncomplete]).toEqual([[expect.stringContaining("shop_db keeps its image db:2")], undefined]);
  expect([cluster.runningImages, cluster.runningTasks.includes(task)]).toEqual([["db:2", "web:1"], true]);
  await rollBack({ To: 1, Exact: true });
  expect(cluster.runningImages).toEqual(["db:1", "web:1"]);
});

test("keeps the image of an upgraded database that is stopped", async () => {
  for (const tag of [1, 2])
    await cluster.deploy({ db: `image=db:${tag} volume=shop_data:/data`, web: `image=web:${tag}` });
  cluster.world.mustRun({ kind: "stopService", id: cluster.getService("db").id, stopped: true });
  await cluster.wait(2);
  await rollBack();
  expect(getContainer("db").Image).toBe("db:2");
});

test("returns the code of a service with uploads, and keeps its volume and standby copies", async () => {
  await cluster.deploy({ web: "volume=shop_old:/files" });
  await cluster.deploy({ web: "image=web:2 volume=shop_new:/files skein.standby=1h" });
  await rollBack();
  expect(getContainer("web")).toMatchObject({ Image: "web:1", Mounts: [{ Source: "shop_new" }] });
  expect(cluster.getService("web").spec.Labels["skein.standby"]).toBe("1h");
});

test("keeps a database that was added, or renamed together with its volume", async () => {
  await cluster.deploy({ db: "volume=shop_a:/data", web: "" });
  const file = { postgres: "volume=shop_b:/data", mongo: "volume=shop_c:/mongo", web: "image=web:2" };
  await cluster.deploy(file, { Prune: true });
  await rollBack();
  expect(cluster.runningImages).toEqual(["mongo:1", "postgres:1", "web:1"]);
});

test("gives the newer secret to every service, including a service that it creates again", async () => {
  const deploy = (content: string, file: Record<string, string>) =>
    cluster.deploy(file, { Secrets: [cluster.admin.toFile("shop_key", content)], Prune: true });
  await deploy("leaked", { web: "secret=shop_key", old: "secret=shop_key" });
  await deploy("fresh", { web: "secret=shop_key image=web:2" });
  await rollBack();
  for (const key of ["old", "web"])
    expect(getContainer(key)).toMatchObject({ Image: `${key}:1`, Secrets: [{ SecretName: "shop_key.2" }] });
});

test("keeps a path protected when it removes the service that served the path", async () => {
  await cluster.deploy({ web: route });
  await cluster.deploy({ web: route, admin: `${route} skein.http.path=/admin skein.http.allow=10.0.0.0/8` });
  await rollBack();
  const routes = listLabeledRoutes(cluster.getService("web").spec.Labels).map(({ route: { path, allow } }) => [
    path,
    allow,
  ]);
  expect([cluster.runningImages, routes]).toEqual([
    ["web:1"],
    [
      ["/", undefined],
      ["/admin", ["10.0.0.0/8"]],
    ],
  ]);
});

test("keeps the authentication service that a kept restriction needs, with its dependencies", async () => {
  await cluster.deploy({ web: route });
  const sso = "after=cache skein.http.host=sso.test skein.http.port=80";
  await cluster.deploy({
    web: `image=web:2 ${route} skein.http.forward-auth=shop_sso/verify`,
    sso,
    cache: "",
    other: "",
  });
  await rollBack();
  expect(cluster.runningImages).toEqual(["cache:1", "sso:1", "web:1"]);
});

test("keeps the port of a database closed that was published on all addresses", async () => {
  await cluster.deploy({ db: "port=5432:5432 skein.publish-on=all", web: "port=81:80" });
  await cluster.deploy({ db: "", web: "image=web:2" });
  expect((await rollBack()).KeptDetails).toEqual(["service shop_db keeps port 5432 (PostgreSQL) closed"]);
  const ports = ["db", "web"].map((key) => cluster.getService(key).endpoint.ports.map(({ TargetPort }) => TargetPort));
  expect(ports).toEqual([[], [80]]);
});

test("keeps a replica count that a user has set since the deploy", async () => {
  for (const tag of [1, 2]) await cluster.deploy({ web: `image=web:${tag}` });
  cluster.updateService("web", "replicas=3");
  expect((await rollBack()).KeptDetails).toEqual(["service shop_web keeps its replica count of 3"]);
  expect(cluster.runningImages).toEqual(Array(3).fill("web:1"));
});

test("restores the other services if one service cannot be restored", async () => {
  await cluster.deploy({ api: "port=81:80", web: "" });
  await cluster.deploy({ api: "image=api:2", web: "image=web:2" });
  await new StackClient(cluster.world, undefined, "blog").deploy({ site: "port=81:80" });
  expect(await rollBack()).toMatchObject({
    IsIncomplete: true,
    KeptDetails: [expect.stringMatching(/shop_api is not restored: .*81/)],
  });
  expect(cluster.runningImages).toEqual(["api:2", "site:1", "web:1"]);
});

test("returns to a version that has recovered after its deploy had failed", async () => {
  await cluster.deploy({ api: "", web: "" });
  await cluster.deploy({ api: "", web: "image=web:2" }, { TimeoutMs: 1_000 });
  await cluster.wait(20);
  await cluster.deploy({ api: "image=api:bad", web: "image=web:2" });
  await rollBack();
  expect(cluster.runningImages).toEqual(["api:1", "web:2"]);
});

test("changes nothing when it is repeated", async () => {
  for (const tag of [1, 2, 3]) await cluster.deploy({ web: `image=web:${tag}` });
  await rollBack();
  expect(await rollBack()).toMatchObject({
    Unchanged: true,
    Notes: [expect.stringMatching(/already rolled back.*--to 1 shop/)],
  });
  expect(cluster.runningImages).toEqual(["web:2"]);
});
