import { beforeEach, expect, test } from "vitest";
import { assertPresent } from "../../../base/assert.ts";
import { ScenarioRunner } from "../../plan/scenario/runner.ts";
import { serviceSpec } from "../../plan/scenario/spec.ts";
import { findProblems } from "../../problems/problem.ts";
import { StackCluster } from "../stacks/test/cluster.ts";

let scenario: ScenarioRunner;
beforeEach(() => {
  scenario = new ScenarioRunner();
});

const refusal = "needs an explicit address";
const getService = () => assertPresent(scenario.world.state.serviceByName("db"), "db");
const listAlerts = (): readonly string[] =>
  findProblems(scenario.world.state, scenario.world.now)
    .filter(({ id }) => id.startsWith("database-port/"))
    .map(({ title }) => title);

test.each(["5432:5432", "16379:6379", "0:3306", "27017:27017:host", "6380:6380", "5672:5672"])(
  "rejects the new port %s",
  (port) => {
    expect(scenario.run(`create db port=${port}`)).toContain(refusal);
    expect(scenario.world.state.serviceByName("db")).toBeUndefined();
    scenario.run("create db port=8080:80");
    expect(scenario.run(`update db port=${port}`)).toContain(refusal);
    expect(getService().endpoint.ports).toHaveLength(1);
  },
);

test.each([
  ["postgres:17", "6543:6543"],
  ["clickhouse/clickhouse-server:25", "8123:8123"],
  ["registry.example.com:5000/bitnami/redis", "7000:7000"],
])("rejects a new port of the image %s, but not the same port of another image", (image, port) => {
  expect(scenario.run(`create db image=${image} port=${port}`)).toContain(refusal);
  scenario.run(`create db image=postgres-exporter port=${port}`);
  expect(getService().endpoint.ports).toHaveLength(1);
});

function createWithPorts(Protocol: "tcp" | "udp", ...numbers: readonly number[]): unknown {
  const Ports = numbers.map((port) => ({ TargetPort: port, PublishedPort: port, Protocol }));
  const spec = { ...serviceSpec("db", []), EndpointSpec: { Ports } };
  return scenario.world.turn([{ kind: "createService", spec }]).results[0];
}

test("names every database port of a service, because each port needs the address", () => {
  expect(`${createWithPorts("tcp", 5672, 8080, 15_672)}`).toContain("Each of the ports 5672, 15672 needs the address");
});

test("accepts UDP ports that have the numbers of databases, except the port of Memcached", () => {
  expect(`${createWithPorts("udp", 11_211)}`).toContain(refusal);
  createWithPorts("udp", 9042, 9092);
  expect(getService().endpoint.ports).toHaveLength(2);
});

test.each(["all", "127.0.0.1"])("publishes a database without an alert when the address is %s", (address) => {
  scenario.run(`create db port=5432:5432 skein.publish-on=${address}`);
  expect(getService().endpoint.ports).toMatchObject([{ PublishedPort: 5432 }]);
  expect(listAlerts()).toEqual([]);
});

function removeAddress(): unknown {
  const { id, meta, spec } = getService();
  const command = { id, version: meta.version, spec: { ...spec, Labels: {} }, rollback: false };
  return scenario.world.turn([{ kind: "updateService", registryAuthFrom: "spec", ...command }]).results[0];
}

test("rejects an update that drops the address of a private port", () => {
  scenario.run("create db port=5432:5432 skein.publish-on=127.0.0.1");
  expect(removeAddress()).toBeInstanceOf(Error);
  expect(getService().spec.Labels).toEqual({ "skein.publish-on": "127.0.0.1" });
});

test("keeps an open port open with an alert, but rejects another port", () => {
  scenario.run("create db port=5432:5432 skein.publish-on=all");
  removeAddress();
  scenario.run("update db image=db:2");
  expect(getService().spec.TaskTemplate.ContainerSpec.Image).toBe("db:2");
  expect(listAlerts()).toEqual(["db publishes port 5432 (PostgreSQL) on all addresses"]);
  expect(scenario.run("update db port=6379:6379")).toContain(`port 6379 (Redis) ${refusal}`);
});

test("keeps a removed port closed in a rollback", () => {
  scenario.run("create db port=5432:5432 skein.publish-on=all");
  removeAddress();
  scenario.run("update db image=db:2 port=none");
  scenario.run("rollback db");
  expect(getService().spec.TaskTemplate.ContainerSpec.Image).not.toBe("db:2");
  expect(getService().endpoint.ports).toEqual([]);
});

test("rejects a new port in a stack deploy, but restores a removed database in a stack rollback", async () => {
  const cluster = new StackCluster();
  await expect(cluster.deploy({ db: "port=5432:5432" })).rejects.toThrow(refusal);
  await cluster.deploy({ web: "", db: "port=5432:5432 skein.publish-on=all" });
  await cluster.deploy({ web: "", db: "port=5432:5432" });
  await cluster.deploy({ web: "" }, { Prune: true });
  expect(cluster.world.state.serviceByName("shop_db")).toBeUndefined();
  await cluster.admin.rollBack({ To: 2 });
  await cluster.finish();
  expect(cluster.getService("db").endpoint.ports).toMatchObject([{ PublishedPort: 5432 }]);
});
