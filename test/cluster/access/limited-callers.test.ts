import { request } from "node:http";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import fc from "fast-check";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { realClock } from "../../../base/io/real.ts";
import { type Api, createApi } from "../../../manager/api/api.ts";
import { dockerRoutes } from "../../../manager/api/test/docker-routes.ts";
import { FakeEngine } from "../../../manager/api/test/fake-engine.ts";
import type { Caller } from "../../../model/cluster/access.ts";
import { TestCluster, type TestNode, until } from "../harness/cluster.ts";
import { buildNetworkContainers, engineEvents, engineResponses } from "../harness/stack-containers.ts";

/*
 * Tests that callers with limited permissions cannot see other stacks. The callers send valid and invalid input to
 * every route, and make changes that conflict with other stacks. Each name and value that must stay hidden is a unique
 * word, so leaks are easy to detect.
 */

const walnutDeployer: Caller = { name: "ci", role: "deploy", stacks: ["walnut"] };
const globalViewer: Caller = { name: "dashboard", role: "view" };
const hiddenSubnet = "10.77.0.0/24";
const hidden = /[\w.-]*(?:granite|basalt)[\w.-]*|10\.77\.\d+\.\d+/gi;
const secretValue = new RegExp(`opal|${Buffer.from("opal").toString("base64")}`, "i");

let cluster: TestCluster;
let testNode: TestNode;
let engine: FakeEngine;
const apis: Api[] = [];
/** The tests call both the leader and a follower. The follower forwards writes to the leader. */
const managers = ["leader", "follower"] as const;
let caller: Caller;
let ids: { readonly hidden: readonly string[]; readonly own: readonly string[] };

beforeAll(async () => {
  cluster = new TestCluster();
  testNode = await cluster.start("m1");
  engine = new FakeEngine();
  await engine.listen(testNode.engineSocket);
  await testNode.request("POST", "/swarm/init", {});
  const objects = [...(await deploy("granite", 8443, hiddenSubnet)), ...(await deploy("walnut", 8080, "10.78.0.0/24"))];
  const tasks = await until("running tasks", async () => {
    const { body } = await testNode.request("GET", "/tasks");
    return body.length === 2 && body.every((task) => task.Status.State === "running") && body;
  });
  const services = (await testNode.request("GET", "/services")).body;
  engine.replyTo = engineResponses(services, tasks);
  engine.onEvents = (response) => response.end(engineEvents(services, tasks));
  const proxy = await testNode.request("POST", "/networks/create", { Name: "proxy", Driver: "overlay" });
  const proxyLabels = { "skein.network": proxy.body.Id };
  const Containers = buildNetworkContainers(services, tasks);
  engine.networks.push({ Name: "proxy", Id: "8".repeat(64), Labels: proxyLabels, Containers });
  engine.networks.push({ Name: "shared", Id: "7".repeat(64), Labels: {}, Containers });
  engine.networks.push({ Name: "granite_net", Id: "9".repeat(64), Labels: { "skein.network": objects[0]?.id } });
  const isHidden = (name: string): boolean => name.startsWith("granite");
  const taskIds = tasks.map(({ ID, ServiceID }) => ({
    id: ID,
    name: services.find((service) => service.ID === ServiceID).Spec.Name,
  }));
  const all = [...objects, ...taskIds];
  const idsOf = (desired: boolean) => all.filter(({ name }) => isHidden(name) === desired).map(({ id }) => id);
  ids = { hidden: idsOf(true), own: idsOf(false) };
  const follower = await cluster.start("m2");
  const { JoinTokens } = (await testNode.request("GET", "/swarm")).body;
  const joined = { RemoteAddrs: [testNode.address], JoinToken: JoinTokens.Manager };
  expect((await follower.request("POST", "/swarm/join", joined)).status).toBe(200);
  await until("a second manager", async () => (await follower.request("GET", "/services")).status === 200);
  for (const [name, { node }] of [["leader", testNode] as const, ["follower", follower] as const]) {
    const log = { warn: () => undefined, error: () => undefined };
    const api = createApi({ node, engineSocket: testNode.engineSocket, version: "test", log, clock: realClock });
    await api.listen(join(cluster.directory, name), () => caller);
    apis.push(api);
  }
});
afterAll(async () => {
  for (const api of apis) await api.close();
  await engine?.close();
  await cluster?.close();
});

/** Creates a stack with one object of each kind, as an admin. */
async function deploy(stack: string, port: number, subnet: string) {
  const Labels = { "com.docker.stack.namespace": stack, team: `${stack}-team` };
  const created: { id: string; name: string }[] = [];
  const create = async (noun: string, body: { readonly Name: string }): Promise<string> => {
    const reply = await testNode.request("POST", `/${noun}/create`, body);
    expect(reply.status, JSON.stringify(reply.body)).toBe(201);
    const id = reply.body.ID ?? reply.body.Id;
    created.push({ id, name: body.Name });
    return id;
  };
  const Data = Buffer.from("opal").toString("base64");
  const IPAM = { Config: [{ Subnet: subnet }] };
  await create("networks", { Name: `${stack}_net`, Driver: "overlay", Labels, IPAM } as { Name: string });
  await create("secrets", { Name: `${stack}_key`, Labels, Data } as { Name: string });
  await create("configs", { Name: `${stack}_conf`, Labels, Data } as { Name: string });
  const driver = { Name: "local", Options: { type: "cifs", o: "password=opal", device: "//nas/x" } };
  const ContainerSpec = {
    Image: `${stack}/api:1`,
    Env: ["TOKEN=opal"],
    Labels,
    Mounts: [{ Type: "volume", Source: `${stack}_data`, Target: "/data", VolumeOptions: { DriverConfig: driver } }],
  };
  const TaskTemplate = { ContainerSpec, LogDriver: { Name: "splunk", Options: { "splunk-token": "opal" } } };
  const EndpointSpec = { Ports: [{ TargetPort: 80, PublishedPort: port, Protocol: "tcp" }] };
  testNode.engine.images.add(`${stack}/api:1`);
  await create("services", { Name: `${stack}_api`, Labels, TaskTemplate, EndpointSpec } as { Name: string });
  return created;
}

const names = ["granite_api", "granite_net", "granite_key", "granite_conf", "granite_data", "granite/api:1", "basalt"];
const ownNames = [
  ...["proxy", "shared"],
  ...["walnut_api", "walnut_net", "walnut_key", "walnut_conf", "walnut_data", "walnut/api:1"],
];
const skeinRoutes = ["runs", "history", "explain", "rebalance", "usage"].map(
  (what) => `GET /skein/v1/services/{id}/${what}`,
);
const changes = ["stop", "start", "restart", "rebalance", "rollback?to=1"];
const routes = [
  // Excludes routes with streaming responses.
  ...dockerRoutes.filter((route) => !/^(?:GET \/events|POST \/exec\/\{id\}\/start)$/.test(route)),
  "GET /events?since=1&until=2",
  ...["status", "metrics", "usage/nodes", "usage/tasks", "usage/tasks?services={id}", "tasks/{id}/usage"].map(
    (what) => `GET /skein/v1/${what}`,
  ),
  ...skeinRoutes,
  ...changes.map((what) => `POST /skein/v1/services/{id}/${what}`),
];

/** Generates requests for arbitrary objects by ID or name. Some of the objects do not exist. */
function arbitraryRequest() {
  const keys = fc.constantFrom(...names, ...ownNames, ...ids.hidden, ...ids.own, "nothing", "%67ranite_api");
  const key = fc.oneof(keys, fc.constantFrom("granite", "walnut", "c-granite", "c-walnut", "s-granite", "s-walnut"));
  const filter = fc.constantFrom(
    "name",
    "label",
    "id",
    "service",
    "network",
    "volume",
    "ancestor",
    "before",
    "nothing",
  );
  const query = fc.oneof(
    fc.constant(""),
    fc.constant("status=true&verbose=true&all=1&stdout=1&version=9999"),
    fc.tuple(filter, key).map(([name, value]) => `filters=${encodeURIComponent(JSON.stringify({ [name]: [value] }))}`),
  );
  const affinity = fc.constantFrom(undefined, "service==granite_api", "service!=api");
  const manager = fc.constantFrom(...managers);
  return fc.record({ manager, route: fc.constantFrom(...routes), key, query, affinity, body: arbitraryBody(key) });
}

function arbitraryBody(key: fc.Arbitrary<string>) {
  const label = fc.constantFrom("walnut", "granite", undefined);
  return fc
    .record({
      key,
      stack: label,
      name: fc.constantFrom("walnut_new", "walnut_api", "walnut_net", "other", "granite_api"),
      port: fc.constantFrom(0, 8443, 8080, 2377),
      subnet: fc.constantFrom("", hiddenSubnet, "10.77.0.0/16", "10.79.0.0/24"),
    })
    .map(({ key: other, stack, name, port, subnet }) => ({
      Name: name,
      Driver: "overlay",
      Labels: { "com.docker.stack.namespace": stack },
      Data: "YQ==",
      IPAM: { Config: subnet === "" ? [] : [{ Subnet: subnet }] },
      TaskTemplate: {
        ContainerSpec: { Image: "busybox", Mounts: [{ Type: "volume", Source: "walnut_data", Target: "/x" }] },
        Networks: [{ Target: other }],
      },
      EndpointSpec: { Ports: port === 0 ? [] : [{ TargetPort: 80, PublishedPort: port, Protocol: "tcp" }] },
      Cmd: ["true"],
    }));
}

describe("a caller limited to one stack", () => {
  test.each([
    ["/services/create", { EndpointSpec: { Ports: [{ TargetPort: 80, PublishedPort: 8443, Protocol: "tcp" }] } }],
    ["/networks/create", { Driver: "overlay", IPAM: { Config: [{ Subnet: "10.77.0.0/16" }] } }],
  ])("gets a conflict error that does not reveal the conflicting object's name (%s)", async (path, more) => {
    caller = walnutDeployer;
    const TaskTemplate = { ContainerSpec: { Image: "busybox" } };
    const Labels = { "com.docker.stack.namespace": "walnut" };
    const { status, said: responseText } = await sendRequest("POST", path, {
      Name: "walnut_more",
      Labels,
      TaskTemplate,
      ...more,
    });
    expect(status).toBe(400);
    expect(responseText).toContain("(of another stack)");
    expect(responseText).not.toMatch(/granite|10\.77\.0\.0\/24/);
  });

  test.each([
    ["/services", "walnut_api"],
    ["/tasks", "walnut/api"],
    ["/secrets", "walnut_key"],
    ["/configs", "walnut_conf"],
    ["/networks", "walnut_net"],
    ["/networks/proxy", "c-walnut"],
    ["/networks/shared", "c-walnut"],
    ["/containers/json?all=1", "c-walnut"],
    ["/containers/c-walnut/json", "c-walnut"],
    ["/containers/c-walnut/top", "walnut"],
    ["/images/json", "walnut/api:1"],
    ["/volumes", "walnut_data"],
    ["/system/df", "c-walnut"],
    ["/info", '"ContainersRunning":1'],
    ["/events?since=1&until=2", "c-walnut"],
  ])("sees only its own objects in %s", async (path, desired) => {
    caller = { ...walnutDeployer, role: "view" };
    for (const manager of managers) {
      const reply = await sendRequest("GET", path, undefined, manager);
      expect(reply).toEqual({ status: 200, said: expect.stringContaining(desired) });
      expect(reply.said).not.toMatch(/granite|basalt/);
    }
  });
});

test("hides a conflicting IPv6 subnet from a caller limited to one stack", async () => {
  caller = walnutDeployer;
  const network = (stack: string, Subnet: string) => {
    const Labels = { "com.docker.stack.namespace": stack };
    return { Name: `${stack}_six`, Driver: "overlay", Labels, EnableIPv6: true, IPAM: { Config: [{ Subnet }] } };
  };
  expect(await testNode.request("POST", "/networks/create", network("granite", "fd77:0:0:7::/64"))).toMatchObject({
    status: 201,
  });
  const { status, said: responseText } = await sendRequest("POST", "/networks/create", network("walnut", "fd77::/32"));
  expect(status).toBe(400);
  expect(responseText).toContain("fd77::/32 and (of another stack)");
});

test("hides other stacks' image tags from a caller limited to one stack", async () => {
  caller = walnutDeployer;
  const { said: responseText } = await sendRequest("GET", "/images/walnut/api:1/history");
  expect(JSON.parse(responseText)).toEqual([{ Id: "sha256:walnut", Tags: ["walnut/api:1"] }]);
});

test("hides the sensitive values of every stack from a read-only caller", async () => {
  caller = globalViewer;
  const keys = [...names, ...ownNames, "c-granite", "c-walnut"];
  for (const route of routes.filter((one) => one.startsWith("GET "))) {
    for (const key of route.includes("{") ? keys : [""]) {
      const url = route.slice(4).replace(/\{\w+\}/g, key);
      const { said: responseText } = await sendRequest("GET", url.includes("?") ? url : `${url}?stdout=1`);
      expect(responseText, url).not.toMatch(secretValue);
    }
  }
});

/* This test runs last, because the caller also removes its own objects. */
test("never lets a caller limited to one stack see or change another stack", async () => {
  caller = walnutDeployer;
  const before = await getStackSpecs("granite");
  await fc.assert(
    fc.asyncProperty(arbitraryRequest(), async ({ manager, route, key, query, affinity, ...rest }) => {
      // Set the affinity label only on services. Other objects would store the label unchanged and include it in later
      // responses. This test would mistake such a response for a leak.
      const isService = route.includes("/services/") && affinity !== undefined;
      const Labels = { ...rest.body.Labels, ...(isService && { "skein.affinity": affinity }) };
      const body = { ...rest.body, Labels };
      const [method = "", pattern = ""] = route.split(" ");
      const path = pattern.replace(/\{\w+\}/g, key);
      const url = query === "" || path.includes("?") ? path : `${path}?${query}`;
      const { said: responseText } = await sendRequest(
        method,
        url,
        /^(?:GET|HEAD|DELETE)$/.test(method) ? undefined : body,
        manager,
      );
      const requestText = `${decodeURIComponent(url)} ${JSON.stringify(body)}`;
      const leaks = [...(responseText.match(hidden) ?? []), ...ids.hidden.filter((id) => responseText.includes(id))];
      // Ignore words that occur in the request, because an "access denied" error may repeat the requested name when it
      // suggests adding the caller's stack as a prefix.
      expect(leaks.filter((word) => !requestText.includes(word.replace(/^walnut_/, "")))).toEqual([]);
    }),
    { numRuns: 300 },
  );
  expect(await getStackSpecs("granite")).toEqual(before);
});

async function getStackSpecs(stack: string): Promise<unknown> {
  const found = ["services", "secrets", "configs", "networks"].map(async (noun) => {
    const filters = encodeURIComponent(JSON.stringify({ label: [`com.docker.stack.namespace=${stack}`] }));
    const { body } = await testNode.request("GET", `/${noun}?filters=${filters}`);
    return body.map((row) => row.Spec ?? row.Name);
  });
  return await Promise.all(found);
}

async function sendRequest(
  method: string,
  path: string,
  body?: unknown,
  manager: (typeof managers)[number] = "leader",
): Promise<{ status: number; said: string }> {
  const socket = join(cluster.directory, manager);
  const headers = { "content-type": "application/json" };
  const { promise, resolve, reject } = Promise.withResolvers<{ status: number; said: string }>();
  const sent = request({ socketPath: socket, method, path, headers, agent: false }, (reply) => {
    text(reply).then((responseText) => resolve({ status: reply.statusCode ?? 0, said: responseText }), reject);
  });
  sent.once("error", reject).end(body === undefined ? undefined : JSON.stringify(body));
  return await promise;
}
