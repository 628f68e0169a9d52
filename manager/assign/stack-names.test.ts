import { beforeEach, expect, test } from "vitest";
import { parseNetworkSpec } from "../../model/parse/network-spec.ts";
import { parseServiceSpec } from "../../model/parse/service-spec.ts";
import { asId } from "../../model/shared/id.ts";
import { stripPrefixLength } from "../../model/shared/ipv4.ts";
import { getContainerNetworking } from "../../overlay-net/container-networking.ts";
import { computeDesiredState } from "../../overlay-net/desired-state.ts";
import { buildZone, lookUpAddresses, type Zone } from "../../overlay-net/dns/zone.ts";
import { managerFeatures } from "../control/test/features.ts";
import { ScenarioRunner } from "../plan/scenario/runner.ts";
import { Assigner } from "./assigner.ts";

/* The client, prod_web, is the only task on m1. Its first network is shared with the stack "staging". */

let script: ScenarioRunner;
let assigner: Assigner;
let zone: Zone | undefined;

beforeEach(() => {
  script = new ScenarioRunner();
  assigner = new Assigner(() => script.world.state, managerFeatures);
  zone = undefined;
  script.world.onApplied = (changes) => {
    assigner.onCommit(changes);
    assigner.getAssignments(asId("m1"));
  };
  for (const line of ["nodes w1", "network shared", "network front", "network back"]) script.run(line);
  create("prod_web", ["shared", "front"]);
  create("staging_db", ["shared"]);
});

function create(
  Name: string,
  networks: string[],
  { composeFile = undefined, Hostname = "", Env = [], isLimited = false, ...rest } = {},
) {
  const [stack, key] = Name.split(/_(.*)/);
  const TaskTemplate = {
    ContainerSpec: { Image: "busybox", Hostname, Env },
    Networks: networks.map((Target) => ({ Target, Aliases: [key] })),
    Placement: { Constraints: [`node.hostname==${key === "web" ? "m1" : "w1"}`] },
  };
  const Labels = { "com.docker.stack.namespace": stack };
  const { results } = script.world.mustRun({
    kind: "createService",
    ...(isLimited && { caller: { name: "ci", role: "deploy", stacks: [stack] } }),
    by: "ann",
    accept: ["*"],
    composeFile,
    spec: parseServiceSpec({ Name, Labels, TaskTemplate, ...rest }),
  });
  script.run("work");
  return results[0].warnings;
}

function getAssignments() {
  const { own, shared } = assigner.getAssignments(asId("m1"));
  return new Map([...shared.flatMap((part) => [...part.keys()].map((key) => [key, part.get(key).item])), ...own]);
}

function resolve(name: string, assignments = getAssignments()) {
  const desired = computeDesiredState(assignments, 1500);
  zone = buildZone(desired, zone);
  return lookUpAddresses(zone, desired.tasks[0].gatewayAddress, name);
}

function getVirtualIp(name: string): string {
  return stripPrefixLength(script.world.state.serviceByName(name).endpoint.virtualIps[0].address);
}

test("resolves a name that only another stack defines", () => {
  expect(resolve("db")).toEqual([getVirtualIp("staging_db")]);
});

test.each(["shared", "front"])("resolves a name within the stack when the service is on network %s", (network) => {
  create("prod_db", [network]);
  for (const name of ["db", "DB.", `db.${network}`]) expect(resolve(name)).toEqual([getVirtualIp("prod_db")]);
  expect(resolve("tasks.db")).toEqual([resolve("tasks.prod_db")[0]]);
  expect(resolve("staging_db")).toEqual([getVirtualIp("staging_db")]);
});

test("does not fall back to another stack while the service has no task", () => {
  create("prod_db", ["front"], { EndpointSpec: { Mode: "dnsrr" }, Mode: { Replicated: { Replicas: 0 } } });
  expect([resolve("db"), resolve("tasks.db")]).toEqual([[], []]);
});

test("does not fall back to another stack when the service shares no network with the client", () => {
  create("prod_db", ["back"]);
  for (const name of ["db", "tasks.db", "db.shared", "tasks.db.shared"]) expect(resolve(name)).toBeUndefined();
});

test("reserves the name of a service that is in the file, but is not deployed", () => {
  create("prod_api", ["front"], { composeFile: { extensionLabels: [], names: ["api", "db"] } });
  expect(resolve("db")).toBeUndefined();
});

test("keeps the name reserved for a running task after the service is removed", () => {
  create("prod_db", ["front"]);
  expect(resolve("db")).toEqual([getVirtualIp("prod_db")]);
  const { id } = script.world.state.serviceByName("prod_db");
  script.world.mustRun({ kind: "removeService", id });
  script.run("work");
  expect(script.world.state.service(id)).toBeUndefined();
  expect(resolve("db")).toBeUndefined();
});

test("keeps the engine from resolving the stack's names on a shared network", () => {
  create("prod_db", ["front"], { Hostname: "pg{{.Task.Slot}}", Mode: { Replicated: { Replicas: 2 } } });
  const assignments = getAssignments();
  const task = [...assignments.values()].find(({ kind }) => kind === "task");
  const [{ links }] = getContainerNetworking(task, assignments).attachments;
  expect(links.map((link) => link.split(":")[1])).toEqual(expect.arrayContaining(["db", "tasks.db", "pg1", "pg2"]));
});

test("also does so for the spelling in the file, and for the usual capitals", () => {
  create("prod_db", ["front"], { Hostname: "MainDB" });
  const assignments = getAssignments();
  const task = [...assignments.values()].find(({ kind }) => kind === "task");
  const [{ links }] = getContainerNetworking(task, assignments).attachments;
  expect(links.map((link) => link.split(":")[1])).toEqual(expect.arrayContaining(["MainDB", "maindb", "DB", "Db"]));
});

test.each(["shared", "front"])("a limited user does not take a name from a later service on network %s", (network) => {
  create("staging_redis", ["shared"], { isLimited: true });
  expect(resolve("redis")).toEqual([getVirtualIp("staging_redis")]);
  create("infra_redis", [network]);
  expect(resolve("redis")).toEqual([getVirtualIp("infra_redis")]);
  expect(resolve("tasks.redis")).toEqual(resolve("tasks.infra_redis"));
  expect(resolve("staging_redis")).toEqual([getVirtualIp("staging_redis")]);
});

test("a limited user does not take a name that another limited user added first", () => {
  create("infra_redis", ["shared"], { isLimited: true });
  script.run("wait 1000");
  create("staging_redis", ["shared"], { isLimited: true });
  create("staging_cache", ["shared"], { isLimited: true, Hostname: "redis" });
  expect(resolve("redis")).toEqual([getVirtualIp("infra_redis")]);
});

test("a limited user does not take the full name of a later service", () => {
  create("staging_infra_cache", ["shared"], { isLimited: true });
  create("infra_cache", ["shared"], { isLimited: true });
  expect(resolve("infra_cache")).toEqual([getVirtualIp("infra_cache")]);
});

test.each([
  ["URL=postgres://app:secret@db/shop", 1],
  ["PGHOST=db", 1],
  ["SERVERS=a:1,db:5432", 1],
  ["DRIVER=db", 0],
  ["URL=db://db:secret@staging_db:5432/db", 0],
])(
  "%s causes %i losses because of another stack's short name, for the client and for a new server",
  (variable, count) => {
    const composeFile = { extensionLabels: [], names: ["api"] };
    const expected = (text) => Array(count).fill(expect.stringContaining(text));
    expect(create("prod_api", ["shared"], { Env: [variable], composeFile })).toEqual(
      expected('prod_api connects to "db"'),
    );
    expect(create("test_db", ["shared"])).toEqual(
      expected('test_db would get the connections of another stack to "db"'),
    );
  },
);

test("does not warn about a name that the client's file defines", () => {
  const composeFile = { extensionLabels: [], names: ["api", "db"] };
  expect(create("prod_api", ["shared"], { Env: ["PGHOST=db"], composeFile })).toEqual([]);
});

test("sends a container_name that is added to a running service", () => {
  const Labels = { "com.docker.stack.namespace": "shop" };
  script.world.mustRun({ kind: "createNetwork", spec: parseNetworkSpec({ Name: "own", Driver: "overlay", Labels }) });
  create("shop_web", ["own"]);
  const { id, meta, spec } = script.world.state.serviceByName("shop_web");
  const named = { ...spec, Labels: { ...Labels, "compose.container-name": "site" } };
  script.world.mustRun({ kind: "updateService", id, version: meta.version, spec: named });
  const item = [...getAssignments().values()].find(({ kind, serviceId }) => kind === "service" && serviceId === id);
  expect(item.names).toEqual(["shop_web", "web", "site"]);
});
