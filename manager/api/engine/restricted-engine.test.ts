import { connect } from "node:net";
import { text } from "node:stream/consumers";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import type { Caller } from "../../../model/cluster/access.ts";
import type { ContainerSpec } from "../../../model/service/spec.ts";
import { FakeEndpoint, type Reply } from "../test/fake-endpoint.ts";
import { sample } from "../test/fake-manager.ts";

const shopLabels = { "com.docker.stack.namespace": "shop" };
const shopDeployer: Caller = { name: "ci", role: "deploy", stacks: ["shop"] };
const viewer: Caller = { name: "dashboard", role: "view" };

let endpoint: FakeEndpoint;
/** Containers of this node's engine, by name. */
let containers: Map<string, { readonly Id: string; readonly Config: object }>;

beforeEach(async () => {
  endpoint = await FakeEndpoint.start();
  endpoint.node.rows = endpoint.manager.view();
  containers = new Map();
  addTask("web", shopLabels);
  addTask("db", { "com.docker.stack.namespace": "bank" });
  containers.set("hand", { Id: "a0".repeat(32), Config: { Labels: {}, Env: ["KEY=value"] } });
  endpoint.engine.replyTo = (url) => {
    const [, noun, key = "", verb] = /\/(containers|exec)\/([^/?]+)\/(\w+)/.exec(url) ?? [];
    const session = { ID: key, ContainerID: key.split("-")[0], ProcessConfig: { privileged: key.endsWith("-root") } };
    if (noun === "exec") return verb === "json" ? { status: 200, value: session } : undefined;
    const found = containers.get(key) ?? [...containers.values()].find(({ Id }) => Id === key);
    if (noun !== undefined && found === undefined) return { status: 404, value: { message: "No such container" } };
    if (verb === "json") return { status: 200, value: found };
    return verb === "exec" ? { status: 201, value: { Id: "made" } } : undefined;
  };
});
afterEach(() => endpoint.stop());

/**
 * Adds a service, its task and its container. The container's labels always name the stack "shop", because a service
 * can set arbitrary container labels.
 */
function addTask(name: string, Labels: Readonly<Record<string, string>>, more: Partial<ContainerSpec> = {}): void {
  const spec = sample.spec(name, { Labels });
  const { TaskTemplate } = spec;
  const ContainerSpec = { ...TaskTemplate.ContainerSpec, ...more };
  const service = sample.service(`${name}service`, { ...spec, TaskTemplate: { ...TaskTemplate, ContainerSpec } });
  endpoint.manager.put("service", service);
  endpoint.manager.put("task", sample.task(`${name}task`, service));
  const claimed = {
    ...shopLabels,
    "com.docker.swarm.task.id": `${name}task`,
    "com.docker.swarm.service.id": service.id,
  };
  containers.set(name, {
    Id: Buffer.from(name).toString("hex").padEnd(64, "0"),
    Config: { Labels: claimed, Env: ["KEY=value"] },
  });
}

function exec(container: string, body: object = { Cmd: ["sh"] }): Promise<Reply> {
  return endpoint.post(`/v1.41/containers/${container}/exec`, body);
}

describe("exec", () => {
  beforeEach(() => {
    endpoint.caller = shopDeployer;
  });

  test("denies exec in a container outside the stacks of the caller, whatever its labels say", async () => {
    expect(await exec("web")).toMatchObject({ status: 201, value: { Id: "made" } });
    for (const name of ["db", "hand", "nobody"]) {
      expect(await exec(name)).toMatchObject({ status: 404, value: { message: `container ${name} not found` } });
    }
  });

  test.each(["Privileged", "privileged", "PRIVILEGED"])(
    "denies an exec that would give root access to the node: %s",
    async (field) => {
      const reply = await exec("web", { Cmd: ["sh"], [field]: true });
      expect(reply).toMatchObject({
        status: 403,
        value: { message: expect.stringContaining("requires the admin role") },
      });
      expect(endpoint.engine.requests.filter((line) => line.startsWith("POST"))).toEqual([]);
    },
  );

  test.each(["exec", "archive?path=/", "export"])(
    "denies exec in a container with access to the host: %s",
    async (kind) => {
      addTask("agent", shopLabels, { Mounts: [{ Type: "bind", Source: "/", Target: "/host" }] });
      const method = kind === "exec" ? "POST" : "GET";
      const json = { "content-type": "application/json" };
      const request = () =>
        endpoint.send(method, `/v1.41/containers/agent/${kind}`, method === "POST" ? {} : undefined, json);
      expect(await request()).toMatchObject({
        status: 403,
        value: { message: expect.stringContaining("lacks permission to use a bind mount of / from the host") },
      });
      endpoint.caller = { ...shopDeployer, privileged: true };
      expect((await request()).status).toBeLessThan(300);
    },
  );

  test("denies exec in standalone containers", async () => {
    endpoint.caller = { name: "ci", role: "deploy" };
    expect(await exec("hand")).toMatchObject({ status: 403 });
    expect((await endpoint.get("/v1.41/containers/hand/logs?stdout=1")).status).toBe(200);
  });

  test("allows access to an exec session only for callers who may exec in its container", async () => {
    const idOf = (name: string) => containers.get(name)?.Id;
    expect((await endpoint.post(`/v1.41/exec/${idOf("web")}-1/resize?h=1&w=1`, {})).status).toBe(200);
    expect((await endpoint.post(`/v1.41/exec/${idOf("db")}-1/resize?h=1&w=1`, {})).status).toBe(404);
    expect((await endpoint.post(`/v1.41/exec/${idOf("web")}-root/resize?h=1&w=1`, {})).status).toBe(403);
  });

  test("streams input and output", async () => {
    const socket = connect(endpoint.socketPath);
    const head = `POST /v1.41/exec/${containers.get("web")?.Id}-1/start HTTP/1.1\r\nHost: docker\r\n`;
    socket.write(`${head}Connection: Upgrade\r\nUpgrade: tcp\r\nContent-Length: 2\r\n\r\n{}`);
    socket.end("echo this");
    expect(await text(socket)).toMatch(/^HTTP\/1\.1 101 [\s\S]*echo this/);
  });
});

describe("a read-only user", () => {
  beforeEach(() => {
    endpoint.caller = viewer;
  });

  test("redacts sensitive container values and preserves large numbers", async () => {
    const Ulimits = [{ Name: "nofile", Hard: 1 }];
    const found = { Id: "b0".repeat(32), Config: { Env: ["KEY=a=b\nc", "EMPTY="] }, HostConfig: { Ulimits } };
    containers.set("big", found);
    const { text: output } = await endpoint.get("/v1.41/containers/big/json");
    expect(JSON.parse(output)).toEqual({ ...found, Config: { Env: ["KEY=", "EMPTY="] } });
  });

  test.each([
    ["", 200],
    ["?ps_args=-ef", 200],
    ["?ps_args=aux", 200],
    ["?ps_args=auxe", 403],
    ["?ps_args=e", 403],
  ])("hides environment variables in the process list: %s", async (query, status) => {
    expect((await endpoint.get(`/v1.41/containers/web/top${query}`)).status).toBe(status);
  });

  test("does not let a protocol upgrade bypass filtering", async () => {
    const socket = connect(endpoint.socketPath);
    socket.end("GET /v1.41/volumes HTTP/1.1\r\nHost: docker\r\nConnection: Upgrade\r\nUpgrade: tcp\r\n\r\n");
    expect(await text(socket)).toMatch(/^HTTP\/1\.1 400 [\s\S]*does not support a protocol upgrade/);
    expect(endpoint.engine.requests.filter((line) => line.startsWith("UPGRADE"))).toEqual([]);
  });

  test("denies creating networks on the local engine", async () => {
    for (const caller of [shopDeployer, { name: "ci", role: "deploy" } as const]) {
      endpoint.caller = caller;
      const reply = await endpoint.post("/v1.41/networks/create", { Name: "shop_local", Driver: "bridge" });
      expect(reply).toMatchObject({
        status: 403,
        value: { message: expect.stringContaining("on a node's Docker Engine requires the admin role") },
      });
    }
  });
});

test.each([
  "/v01.41/containers/db/logs",
  "/v1.041/containers/db/logs",
  "/%63ontainers/db/logs",
  "/containers/%64b/logs",
  "/containers/db/%6cogs",
  "/v1.41/containers/db/json",
  "/v01.41/containers/%64b/json",
])("applies the same permissions to every equivalent encoding of a container path: %s", async (path) => {
  endpoint.caller = shopDeployer;
  expect(await endpoint.get(`${path}?stdout=1`)).toMatchObject({
    status: 404,
    value: { message: "container db not found" },
  });
  expect((await endpoint.get(`${path.replace(/db|%64b/, "web")}?stdout=1`)).status).toBe(200);
});

test("rejects path traversal", async () => {
  endpoint.caller = shopDeployer;
  for (const path of ["/distribution/a/../../containers/db/json", "/distribution/a%2f..%2f../containers/db/json"]) {
    expect((await endpoint.get(path)).status).toBe(403);
  }
  expect(endpoint.engine.requests.filter((line) => line.includes("db"))).toEqual([]);
});

test("applies the list limit after hiding other stacks' containers", async () => {
  endpoint.caller = shopDeployer;
  const listed = [...containers.values()].reverse().map(({ Id, Config }) => ({ Id, ...Config }));
  const requested: string[] = [];
  endpoint.engine.replyTo = (url) => {
    requested.push(url);
    return { status: 200, value: listed };
  };
  const { value } = await endpoint.get("/v1.41/containers/json?limit=1");
  expect(value).toEqual([expect.objectContaining({ Id: containers.get("web")?.Id })]);
  expect(requested).toEqual(["/v1.41/containers/json?all=1"]);
  const filters = encodeURIComponent('{"before":["db"]}');
  expect((await endpoint.get(`/v1.41/containers/json?filters=${filters}`)).status).toBe(403);
});

test("filters hidden objects out of a streamed response", async () => {
  endpoint.caller = shopDeployer;
  const event = (name: string, timeNano: number) => {
    const Attributes = { "com.docker.swarm.task.id": `${name}task`, name };
    return `${JSON.stringify({ Type: "container", Action: "start", Actor: { ID: name, Attributes }, timeNano })}\n`;
  };
  const lines = event("db", 1) + event("web", 2) + event("db", 3);
  endpoint.engine.onEvents = (response) => {
    response.write(lines.slice(0, 40));
    response.end(lines.slice(40));
  };
  expect((await endpoint.get("/v1.41/events?since=1&until=2")).text).toBe(event("web", 2));
});
