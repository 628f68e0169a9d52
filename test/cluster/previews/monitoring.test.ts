import { expect, test } from "vitest";
import { Metrics } from "../../../manager/api/metrics/registry.ts";
import { type TestCluster, type TestNode, until } from "../harness/cluster.ts";
import { useTestCluster } from "../harness/hooks.ts";
import { startSwarm } from "../harness/rotation.ts";
import { connect, listSavedLogs, writeFile } from "./preview-cluster.ts";

let cluster: TestCluster;
useTestCluster((fresh) => {
  cluster = fresh;
});

async function setUp() {
  const [manager] = (await startSwarm(cluster, 1, 0)) as [TestNode];
  manager.engine.images.add("busybox:latest");
  const route = `x-skein: { http: { host: "\${SKEIN_PREVIEW:-www}.preview.shop.test", port: 80, tls: internal } }`;
  const monitor = "deploy: { update_config: { monitor: 1ms } }";
  writeFile(cluster, "compose.yml", `services: { app: { image: busybox, ${monitor} } }`);
  writeFile(cluster, "route.yml", `services: { app: { image: busybox, ${route} } }`);
  return { manager, admin: await connect(cluster, manager, { name: "admin", role: "admin" }) };
}

test("exports no series about a preview's services, so that no alerting rule fires for them", async () => {
  const { manager, admin } = await setUp();
  for (const flags of ["shop", "--preview pr42 shop"]) {
    const { exitCode, stderr } = await admin.deploy(`--detach -c route.yml ${flags}`);
    expect(exitCode, stderr).toBe(0);
  }
  const text = await new Metrics(manager.node, "test").text(new URLSearchParams("usage=1"));
  for (const name of ["skein_service_tasks_desired", "skein_certificate_order_failed"])
    expect(text).toContain(`${name}{service="shop_app"`);
  expect(text).toContain("swarm_manager_services_total 2");
  expect(text).not.toContain("pr42");
});

test("hides the saved logs of a removed ordinary stack from a preview with the same name", async () => {
  const { manager, admin } = await setUp();
  const pipeline = await connect(cluster, manager, { name: "pr", role: "deploy", stacks: ["shop--*"] });
  expect(await admin.deploy("shop--old")).toMatchObject({ exitCode: 0 });
  for (const name of manager.engine.containers.keys())
    manager.engine.print(name, "stdout", "private", "2026-01-02T03:04:05.000000000Z");
  expect(await admin.run("stack rm --detach=false shop--old")).toMatchObject({ exitCode: 0 });
  await until("the saved log", async () => (await listSavedLogs([manager])).length === 1);
  expect((await admin.run("stack logs --all --raw shop--old")).stdout).toBe("private\n");
  const { exitCode, stderr } = await pipeline.deploy("--preview old shop");
  expect(exitCode, stderr).toBe(0);
  for (const line of ["stack logs --all shop--old", "service logs --all shop--old_app"])
    expect(await pipeline.run(line)).toMatchObject({ exitCode: 0, stdout: "" });
});
