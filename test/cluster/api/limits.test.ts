import { readFileSync } from "node:fs";
import { request } from "node:http";
import { json } from "node:stream/consumers";
import { afterAll, beforeAll, expect, test } from "vitest";
import { FakeEngine } from "../../../manager/api/test/fake-engine.ts";
import { limits } from "../../../model/shared/limit.ts";
import { allocateNodeIndex, findFreeMeshHost } from "../../../overlay-net/ipam/node-index.ts";
import { dynamicPorts } from "../../../overlay-net/ipam/published-port.ts";
import { currentUser } from "../../runner/host.ts";
import { TestCluster, type TestNode } from "../harness/cluster.ts";

/*
 * Tests that a real manager enforces each limit in docs/reference/limits.md, by sending input that exceeds the limit.
 */

const page = readFileSync(new URL("../../../docs/reference/limits.md", import.meta.url), "utf8");
const cluster = new TestCluster();
const engine = new FakeEngine();
let manager: TestNode;

beforeAll(async () => {
  manager = await cluster.start("m1");
  await engine.listen(manager.engineSocket);
  expect((await manager.request("POST", "/swarm/init", {})).status).toBe(200);
});
afterAll(async () => {
  await engine.close();
  await cluster.close();
});

type Send = () => ReturnType<TestNode["request"]>;
/** A limit and a setup function. The function creates any objects that the request needs, and returns the request. */
type Case = readonly [limit: number, prepare: (beyond: number) => Send | Promise<Send>];

const many = <Item>(length: number, item: (at: number) => Item): Item[] => Array.from({ length }, (_, at) => item(at));
const post =
  (path: string, body: unknown): Send =>
  () =>
    manager.request("POST", path, body);
/** Returns labels with a total size of at least `bytes`. */
const createLabels = (bytes: number) =>
  Object.fromEntries(many(Math.ceil(bytes / 20_000), (at) => [`l${at}`, "x".repeat(20_000)]));
const createData = (bytes: number): string => Buffer.alloc(bytes).toString("base64");
const createPorts = (count: number) =>
  many(count, (at) => ({ TargetPort: 80, PublishedPort: 1_000 + at, PublishMode: "host" }));

function service(spec: object, task: object = {}, container: object = {}): Send {
  const TaskTemplate = { ContainerSpec: { Image: "busybox", ...container }, ...task };
  return post("/services/create", { Name: "web", Mode: { Replicated: { Replicas: 0 } }, TaskTemplate, ...spec });
}

async function create(path: string, body: object): Promise<string> {
  const reply = await manager.request("POST", path, body);
  expect(reply.status, reply.body.message).toBe(201);
  return reply.body.ID ?? reply.body.Id;
}

async function relabel(path: string, bytes: number): Promise<Send> {
  const { Version, Spec } = (await manager.request("GET", path)).body;
  return post(`${path}/update?version=${Version.Index}`, { ...Spec, Labels: createLabels(bytes) });
}

/**
 * Sends a request with these headers. Without `body`, only the headers are sent, so that the server's response cannot
 * race with an upload.
 */
function withHeaders(headers: Readonly<Record<string, string>>, body?: object): Send {
  return () =>
    new Promise((resolve, reject) => {
      const options = { socketPath: manager.socket, method: "POST", path: "/services/create", agent: false };
      const sent = request({ ...options, headers: { "content-type": "application/json", ...headers } }, (response) => {
        json(response).then((parsed) => resolve({ status: response.statusCode ?? 0, body: parsed }), reject);
      }).on("error", reject);
      if (body === undefined) sent.flushHeaders();
      else sent.end(JSON.stringify(body));
    });
}

const cases: Readonly<Record<string, Case>> = {
  "Request body": [limits.requestBytesMax, (bytes) => withHeaders({ "content-length": `${bytes}` })],
  "Nesting depth of a request": [
    limits.jsonDepthMax,
    (depth) => post("/services/create", JSON.parse("[".repeat(depth) + "]".repeat(depth))),
  ],
  "Characters of a string": [limits.stringLengthMax, (length) => service({}, {}, { Args: ["x".repeat(length)] })],
  "Items of a list (mounts, secrets, configs, environment variables)": [
    limits.collectionSizeMax,
    (count) => service({}, {}, { Mounts: many(count, (at) => ({ Type: "tmpfs", Target: `/${at}` })) }),
  ],
  "Labels of an object": [
    limits.collectionSizeMax,
    (count) => service({ Labels: Object.fromEntries(many(count, (at) => [at, ""])) }),
  ],
  "Values of a filter": [
    limits.filterValuesMax,
    (count) => () =>
      manager.request("GET", `/tasks?filters=${encodeURIComponent(JSON.stringify({ id: many(count, String) }))}`),
  ],
  "Raft entry of one change": [
    limits.proposalBytesMax,
    (bytes) => post("/configs/create", { Name: "c", Data: "eA==", Labels: createLabels(bytes) }),
  ],
  "Data of a secret, in bytes": [
    limits.secretBytesMax - 1,
    (bytes) => post("/secrets/create", { Name: "s", Data: createData(bytes) }),
  ],
  "Data of a config, in bytes": [
    limits.configBytesMax - 1,
    (bytes) => post("/configs/create", { Name: "c", Data: createData(bytes) }),
  ],
  "Characters of a service name": [limits.nameLengthMax, (length) => service({ Name: "x".repeat(length) })],
  "Service spec": [limits.serviceSpecBytesMax, (bytes) => service({ Labels: createLabels(bytes) })],
  "Registry credentials of a service": [
    limits.specBytesMax,
    (bytes) =>
      withHeaders({ "x-registry-auth": "A".repeat(bytes) }, { TaskTemplate: { ContainerSpec: { Image: "busybox" } } }),
  ],
  "Replicas of a service, or completions of a job": [
    limits.serviceTasksMax,
    (Replicas) => service({ Mode: { Replicated: { Replicas } } }),
  ],
  "Data of all secrets and configs of a service": [
    limits.serviceSecretBytesMax,
    async (bytes) => {
      const reference = {
        ConfigID: await create("/configs/create", { Name: "large", Data: createData(100_000) }),
        ConfigName: "large",
      };
      const Configs = many(Math.ceil(bytes / 100_000), (at) => ({
        ...reference,
        File: { Name: `/f${at}`, ...currentUser, Mode: 0o444 },
      }));
      return service({}, {}, { Configs });
    },
  ],
  "Networks of a service": [
    limits.networksMax,
    (count) => service({}, { Networks: many(count, (at) => ({ Target: `n${at}` })) }),
  ],
  "Size of all networks of a service": [
    limits.serviceNetworkBytesMax,
    async (bytes) => {
      const names = many(Math.ceil(bytes / 60_000), (at) => `n${at}`);
      await Promise.all(
        names.map((Name) => create("/networks/create", { Name, Driver: "overlay", Labels: createLabels(60_000) })),
      );
      return service({}, { Networks: names.map((Target) => ({ Target })) });
    },
  ],
  "Size of a service's ports and network attachments, multiplied by its number of tasks": [
    limits.serviceEndpointBytesMax,
    (bytes) => {
      const Ports = createPorts(1_000);
      return service({
        EndpointSpec: { Ports },
        Mode: { Replicated: { Replicas: Math.ceil(bytes / JSON.stringify(Ports).length) } },
      });
    },
  ],
  "Placement constraints of a service": [
    limits.placementRulesMax,
    (count) => service({}, { Placement: { Constraints: many(count, (at) => `node.id!=${at}`) } }),
  ],
  "Placement preferences of a service": [
    limits.preferencesMax,
    (count) =>
      service(
        {},
        { Placement: { Preferences: many(count, (at) => ({ Spread: { SpreadDescriptor: `node.labels.l${at}` } })) } },
      ),
  ],
  "Port number": [65_535, (PublishedPort) => service({ EndpointSpec: { Ports: [{ TargetPort: 80, PublishedPort }] } })],
  "Automatically chosen ports in the cluster, per protocol": [
    dynamicPorts.last - dynamicPorts.first + 1,
    (count) => service({ EndpointSpec: { Ports: many(count, (at) => ({ TargetPort: 40_000 + at })) } }),
  ],
  "Network spec": [
    limits.specBytesMax,
    (bytes) => post("/networks/create", { Name: "net", Driver: "overlay", Labels: createLabels(bytes) }),
  ],
  "VXLAN ID": [
    2 ** 24 - 1,
    (id) =>
      post("/networks/create", {
        Name: "net",
        Driver: "overlay",
        Options: { "com.docker.network.driver.overlay.vxlanid_list": `${id}` },
      }),
  ],
  "Node spec (labels)": [limits.specBytesMax, (bytes) => relabel(`/nodes/${manager.node.state().nodeId}`, bytes)],
  "Swarm spec": [limits.specBytesMax, (bytes) => relabel("/swarm", bytes)],
  "Alert webhooks": [
    limits.alertsMax,
    async (count) => {
      // Point the webhook URL at the manager's own port. That port expects TLS, so no alert is ever delivered.
      const alert = (at: number) => ({ URL: `http://${manager.address}/${at}` });
      await Promise.all(many(count - 1, (at) => create("/skein/v1/alerts", alert(at))));
      return post("/skein/v1/alerts", alert(count));
    },
  ],
};

function readLimitsTable(
  heading: string,
): { readonly input: string; readonly limit: number; readonly error: string }[] {
  const section = page.split("\n## ").find((part) => part.startsWith(heading)) ?? "";
  const rows = section.split("\n").filter((line) => line.startsWith("|"));
  return rows.slice(2).map((row) => {
    const [, input = "", limit = "", error = ""] = row.split("|").map((cell) => cell.trim());
    const unit = limit.endsWith("MiB") ? 2 ** 20 : limit.endsWith("KiB") ? 2 ** 10 : 1;
    return { input, limit: Number(limit.replace(/\D/g, "")) * unit, error: /`([^`]+)`$/.exec(error)?.[1] ?? "" };
  });
}

/** Returns the IDs and specs of all objects. */
async function objects(): Promise<unknown> {
  const paths = [
    "/services",
    "/tasks",
    "/secrets",
    "/configs",
    "/nodes",
    "/swarm",
    "/skein/v1/alerts",
    `/networks?filters={"scope":["swarm"]}`,
  ];
  const bodies = await Promise.all(paths.map(async (path) => (await manager.request("GET", encodeURI(path))).body));
  return bodies.flat().map(({ ID, Id, Spec }) => ({ id: ID ?? Id, Spec }));
}

test("documents every tested hard limit, and tests every documented hard limit", () => {
  const documented = readLimitsTable("Hard limits").map(({ input, limit }) => [input, limit]);
  expect(documented).toEqual(Object.entries(cases).map(([input, [limit]]) => [input, limit]));
});

test.each(readLimitsTable("Hard limits"))(
  "rejects input that exceeds the limit, and changes nothing: $input",
  async ({ input, limit, error }) => {
    const send = await cases[input]?.[1](limit + 1);
    const before = await objects();
    const reply = await send?.();
    expect(error).not.toBe("");
    expect(reply?.body.message).toContain(error);
    expect([400, 413]).toContain(reply?.status);
    expect(await objects()).toEqual(before);
  },
);

test("documents the actual capacities of the allocators", () => {
  const [nodes, tasks] = readLimitsTable("Capacity");
  const isTakenUpTo = (last: number) => (number: number) => number <= last;
  expect(allocateNodeIndex(isTakenUpTo((nodes?.limit ?? 0) - 1))).toBe(nodes?.limit);
  expect(() => allocateNodeIndex(isTakenUpTo(nodes?.limit ?? 0))).toThrow(nodes?.error);
  const hosts = new Set<number>();
  for (
    let host = findFreeMeshHost(() => false, 2);
    host !== undefined;
    host = findFreeMeshHost((one) => hosts.has(one), 2)
  )
    hosts.add(host);
  expect(hosts.size).toBe(tasks?.limit);
});

test("manages a service that has the maximum number of ports", async () => {
  const spec = (Env: readonly string[]) => ({
    Name: "ports",
    TaskTemplate: { ContainerSpec: { Image: "busybox", Env }, Placement: { Constraints: ["node.id==none"] } },
    Mode: { Replicated: { Replicas: 2 } },
    EndpointSpec: {
      Ports: many(12_000, (at) => ({ Protocol: "udp", TargetPort: 40_000 + at, PublishedPort: 10_000 + at })),
    },
  });
  const id = await create("/services/create", spec([]));
  for (const query of ["", "&rollback=previous"]) {
    const { Version } = (await manager.request("GET", `/services/${id}`)).body;
    expect(
      await manager.request("POST", `/services/${id}/update?version=${Version.Index}${query}`, spec(["A=1"])),
    ).toMatchObject({ status: 200 });
  }
  expect((await manager.request("DELETE", `/services/${id}`)).status).toBe(200);
  expect(cluster.logs).not.toMatch(/set aside|FATAL/);
});
