import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { assertPresent } from "../../../base/assert.ts";
import type { Outage } from "../../../model/api/responses.ts";
import { SkeinError } from "../../../model/shared/error.ts";
import { asId } from "../../../model/shared/id.ts";
import { FakeEndpoint, type Reply } from "../test/fake-endpoint.ts";
import { sample } from "../test/fake-manager.ts";

let endpoint: FakeEndpoint;
beforeEach(async () => {
  endpoint = await FakeEndpoint.start();
});
afterEach(() => endpoint.stop());

/** Sends a list request with filters in the Go client's format or in the older array format. */
function list(path: string, filters: Record<string, readonly string[]>, old = false): Promise<Reply> {
  const modern = Object.entries(filters).map(([key, values]) => [
    key,
    Object.fromEntries(values.map((value) => [value, true])),
  ]);
  return endpoint.get(
    `${path}?filters=${encodeURIComponent(JSON.stringify(old ? filters : Object.fromEntries(modern)))}`,
  );
}

function pluck(reply: Reply, key: string): unknown[] {
  expect(reply.status).toBe(200);
  // The cast is safe because the status was checked.
  return (reply.value as readonly Record<string, unknown>[]).map((member) => member[key]);
}

const body = { Name: "web", TaskTemplate: { ContainerSpec: { Image: "busybox" } } };

describe("services", () => {
  beforeEach(() => {
    const { manager } = endpoint;
    const web = sample.service("aaa1aaaaaaaaaaaaaaaaaaaaa", sample.spec("web", { Labels: { tier: "front" } }));
    manager.put("service", web);
    manager.put(
      "service",
      sample.service("aaa2aaaaaaaaaaaaaaaaaaaaa", sample.spec("web-api", { Mode: { Global: {} } })),
    );
    manager.put("service", sample.service("gone1aaaaaaaaaaaaaaaaaaaa", sample.spec("old"), { removedAt: sample.at }));
    manager.put("task", sample.task("taskonetaskonetaskonetask", web));
  });

  test.each([
    [{}, ["web", "web-api"]],
    [{ name: ["web-"] }, ["web-api"]],
    [{ name: ["we"] }, ["web", "web-api"]],
    [{ id: ["aaa2"] }, ["web-api"]],
    [{ id: ["aaa2", "aaa1"] }, ["web", "web-api"]],
    [{ label: ["tier=front"] }, ["web"]],
    [{ label: ["tier", "tier=back"] }, []],
    [{ label: ["tier="] }, ["web"]],
    [{ mode: ["global"] }, ["web-api"]],
    [{ runtime: ["plugin"] }, []],
  ] as [Record<string, string[]>, string[]][])("applies the filters %j", async (filters, names) => {
    for (const old of [false, true]) {
      const specs = pluck(await list("/services", filters, old), "Spec");
      expect(specs).toEqual(names.map((Name) => expect.objectContaining({ Name })));
    }
  });

  test.each([
    ['{"color":["red"]}', "invalid filter 'color'"],
    ["nonsense", "invalid filter: nonsense"],
    ["[]", "invalid filter: []"],
    ['{"name":[["a"]]}', 'invalid filter: {"name":[["a"]]}'],
    [
      JSON.stringify({ id: Array.from({ length: 1_001 }, (_, at) => `${at}`) }),
      "filter 'id' has 1001 values, and at most 1000 are allowed",
    ],
  ])("rejects the filter %s", async (filters, message) => {
    const reply = await endpoint.get(`/services?filters=${encodeURIComponent(filters)}`);
    expect(reply).toMatchObject({ status: 400, value: { message } });
  });

  test.each(["null", '{"name":null}', "{}"])("treats the `filters` value %s as no filter", async (filters) => {
    expect(pluck(await endpoint.get(`/services?filters=${filters}`), "ID")).toHaveLength(2);
  });

  test("finds a service by ID, name or ID prefix", async () => {
    for (const key of ["aaa1aaaaaaaaaaaaaaaaaaaaa", "web", "aaa1"]) {
      expect(await endpoint.get(`/services/${key}`)).toMatchObject({ status: 200, value: { Spec: { Name: "web" } } });
    }
  });

  test.each([
    ["aaa", 400, "service aaa is ambiguous (2 matches found)"],
    ["nobody", 404, "service nobody not found"],
    ["old", 404, "service old not found"],
    ["gone1aaaaaaaaaaaaaaaaaaaa", 404, "service gone1aaaaaaaaaaaaaaaaaaaa not found"],
  ])(
    "returns an error when a service reference is ambiguous or matches no service: %s",
    async (key, status, message) => {
      expect(await endpoint.get(`/services/${key}`)).toMatchObject({ status, value: { message } });
    },
  );

  test("the explain route reports whether each node can run the next task", async () => {
    expect(await endpoint.get("/v1.41/skein/v1/services/web/explain")).toEqual(
      expect.objectContaining({
        status: 200,
        value: {
          ServiceID: "aaa1aaaaaaaaaaaaaaaaaaaaa",
          ServiceName: "web",
          Nodes: [
            { NodeID: "n1", Hostname: "w1", Fits: true, Tasks: 1, Reasons: [] },
            { NodeID: "n2", Hostname: "w2", Fits: false, Tasks: 1, Reasons: ["needs 2 CPUs, 0.5 free"] },
          ],
        },
      }),
    );
    expect(await endpoint.get("/skein/v1/services/nobody/explain")).toMatchObject({ status: 404 });
  });

  test("includes task counts only when requested", async () => {
    const statuses = pluck(await endpoint.get("/v1.41/services?status=true"), "ServiceStatus");
    expect(statuses[0]).toEqual({ RunningTasks: 1, DesiredTasks: 2, CompletedTasks: 0 });
    for (const path of ["/v1.41/services", "/v1.40/services?status=true"]) {
      expect(pluck(await endpoint.get(path), "ServiceStatus")).toEqual([undefined, undefined]);
    }
  });

  test.each([
    [{}, "start-first"],
    [{ "skein.devices": "/dev/ttyUSB0" }, "stop-first"],
  ])("shows the planner's update order for a routed service with the container labels %j", async (Labels, Order) => {
    const TaskTemplate = { ...sample.spec("app").TaskTemplate, ContainerSpec: { Image: "app:1", Labels } };
    const route = { "skein.http.host": "app.test", "skein.http.port": "80" };
    endpoint.manager.put("service", sample.service("svcapp", sample.spec("app", { Labels: route, TaskTemplate })));
    const { value } = await endpoint.get("/services/app?insertDefaults=true");
    expect(value).toMatchObject({ Spec: { UpdateConfig: { Order }, RollbackConfig: { Order } } });
  });

  test("rejects an invalid value for a strict boolean parameter", async () => {
    const reply = await endpoint.get("/services/web?insertDefaults=maybe");
    expect(reply).toMatchObject({ status: 400, value: { message: expect.stringContaining("insertDefaults") } });
  });

  test("returns 201 with the ID when a service is created", async () => {
    const created = await endpoint.post("/v1.41/services/create", body, { "X-Registry-Auth": "eyJ1IjoiYSJ9" });
    expect(created).toMatchObject({ status: 201, value: { ID: "idofwhatwasmade0000000000", Warnings: null } });
    await endpoint.post("/v1.41/services/create", body, { "X-Registry-Auth": "e30=" });
    const [first, second] = endpoint.manager.commands;
    expect(first).toMatchObject({ kind: "createService", registryAuth: "eyJ1IjoiYSJ9" });
    expect(second).not.toHaveProperty("registryAuth");
  });

  test("generates a name for an unnamed service", async () => {
    await endpoint.post("/services/create", { ...body, Name: "" });
    expect(endpoint.manager.commands).toMatchObject([{ spec: { Name: expect.stringMatching(/^[a-z]+_[a-z]+\d+$/) } }]);
  });

  test("returns the cluster's warnings and errors to the client", async () => {
    endpoint.manager.nextResult = () => ({ id: "x", warnings: ["careful"] });
    expect(await endpoint.post("/services/create", body)).toMatchObject({ value: { Warnings: ["careful"] } });
    endpoint.manager.nextResult = () => {
      throw new SkeinError("EXISTS", { kind: "service", name: "web" });
    };
    expect(await endpoint.post("/services/create", body)).toMatchObject({
      status: 409,
      value: {
        message:
          "rpc error: code = AlreadyExists desc = name conflicts with an existing object: service web already exists",
      },
    });
    endpoint.manager.nextResult = () => {
      throw new SkeinError("OUT_OF_SEQUENCE", {});
    };
    expect(await endpoint.post("/services/web/update?version=6", body)).toMatchObject({
      status: 500,
      value: { message: "rpc error: code = Unknown desc = update out of sequence" },
    });
  });

  test("submits a service update", async () => {
    const query = "version=7&registryAuthFrom=previous-spec&rollback=previous";
    expect(await endpoint.post(`/services/web/update?${query}`, body)).toMatchObject({
      status: 200,
      value: { Warnings: null },
    });
    expect(endpoint.manager.commands).toMatchObject([
      {
        kind: "updateService",
        id: "aaa1aaaaaaaaaaaaaaaaaaaaa",
        version: 7,
        registryAuthFrom: "previous-spec",
        rollback: true,
      },
    ]);
  });

  test.each([
    ["", "invalid service version ''"],
    ["version=x", "invalid service version 'x'"],
    ["version=1&rollback=later", "unsupported rollback value: later"],
    ["version=1&registryAuthFrom=me", "unsupported registryAuthFrom value: me"],
  ])("rejects an update with the invalid query %j", async (query, message) => {
    expect(await endpoint.post(`/services/web/update?${query}`, body)).toMatchObject({
      status: 400,
      value: { message },
    });
  });

  test("rejects an invalid spec without submitting it", async () => {
    const reply = await endpoint.post("/services/create", { ...body, Name: "my.web" });
    expect(reply).toMatchObject({ status: 400, value: { message: expect.stringContaining("DNS name component") } });
    expect(endpoint.manager.commands).toEqual([]);
  });
});

describe("tasks", () => {
  beforeEach(() => {
    const { manager } = endpoint;
    const web = sample.service("aaa1aaaaaaaaaaaaaaaaaaaaa", sample.spec("web", { Labels: { stack: "s" } }), {
      specVersion: 2,
    });
    manager.put("service", web);
    manager.put("node", sample.node("nodeonenodeonenodeonenode", "one"));
    manager.put("node", sample.node("nodetwonodetwonodetwonode", "two"));
    manager.put("task", sample.task("t1aaaaaaaaaaaaaaaaaaaaaaa", web));
    manager.put(
      "task",
      sample.task("t2aaaaaaaaaaaaaaaaaaaaaaa", web, {
        slot: 2,
        nodeId: asId("nodetwonodetwonodetwonode"),
        specVersion: 1,
        desiredState: "shutdown",
      }),
    );
    const gone = sample.service("goneaaaaaaaaaaaaaaaaaaaaa", sample.spec("old"), { removedAt: sample.at });
    manager.put("service", gone);
    manager.put("task", sample.task("t3aaaaaaaaaaaaaaaaaaaaaaa", gone, { nodeId: asId("nodetwonodetwonodetwonode") }));
  });

  test.each([
    [{}, ["t1", "t2", "t3"]],
    [{ service: ["web"] }, ["t1", "t2"]],
    [{ service: ["aaa1"], "desired-state": ["Running"] }, ["t1"]],
    [{ "desired-state": ["remove"] }, []],
    [{ "desired-state": ["ready", "shutdown"] }, ["t2"]],
    [{ "desired-state": [""] }, ["t1", "t2", "t3"]],
    [{ node: ["two"] }, ["t2", "t3"]],
    [{ name: ["web.2"] }, ["t2"]],
    [{ id: ["t1", "t3"] }, ["t1", "t3"]],
    [{ label: ["stack=s"] }, ["t1", "t2"]],
    [{ service: ["web", "aaa1"] }, ["t1", "t2"]],
    [{ service: [], node: [] }, ["t1", "t2", "t3"]],
    [{ service: ["web"], "_up-to-date": ["true"] }, ["t1"]],
    [{ service: ["web"], "_up-to-date": ["false"] }, ["t2"]],
    [{ runtime: ["container"] }, ["t1", "t2", "t3"]],
  ] as [Record<string, string[]>, string[]][])("applies the filters %j", async (filters, ids) => {
    const found = pluck(await list("/tasks", filters), "ID");
    expect(found.map((id) => String(id).slice(0, 2))).toEqual(ids);
  });

  test.each([
    [{ service: ["nobody"] }, 404, "service nobody not found"],
    [{ service: ["old"] }, 404, "service old not found"],
    [{ node: ["nobody"] }, 404, "node nobody not found"],
    [{ "desired-state": ["maybe"] }, 400, "invalid filter 'desired-state=[maybe]'"],
  ] as [Record<string, string[]>, number, string][])("rejects the filter %j", async (filters, status, message) => {
    expect(await list("/tasks", filters)).toMatchObject({ status, value: { message } });
  });

  test("excludes a replaced task on a down node when the filter is desired-state=running", async () => {
    const { manager } = endpoint;
    const [task] = [...manager.view().tasks()].filter(({ id }) => id.startsWith("t1"));
    manager.put("task", { ...assertPresent(task, "t1"), away: sample.at });
    const ids = async (state: string) =>
      pluck(await list("/tasks", { service: ["web"], "desired-state": [state] }), "ID");
    expect(await ids("running")).toEqual([]);
    expect(await ids("shutdown")).toHaveLength(2);
    const Status = { Err: expect.stringMatching(/^still receives traffic; node has been down/) };
    expect(await endpoint.get("/tasks/t1")).toMatchObject({ value: { Status } });
  });

  test("finds a task by ID prefix", async () => {
    expect(await endpoint.get("/tasks/t2")).toMatchObject({
      status: 200,
      value: { Slot: 2, DesiredState: "shutdown" },
    });
    expect(await endpoint.get("/tasks/t")).toMatchObject({
      status: 400,
      value: { message: "task t is ambiguous (3 matches found)" },
    });
  });
});

describe("nodes", () => {
  beforeEach(() => {
    const { manager } = endpoint;
    const spec = { Labels: { zone: "a" }, Role: "manager", Availability: "active" } as const;
    manager.put(
      "node",
      sample.node("n1aaaaaaaaaaaaaaaaaaaaaaa", "one", { spec, manager: { raftId: 1, address: "10.0.0.1:2377" } }),
    );
    manager.put("node", sample.node("n2aaaaaaaaaaaaaaaaaaaaaaa", "same"));
    manager.put("node", sample.node("n3aaaaaaaaaaaaaaaaaaaaaaa", "same"));
  });

  test.each([
    ["on several nodes", "n2aaaaaaaaaaaaaaaaaaaaaaa", {}, true],
    ["on one node", "n1aaaaaaaaaaaaaaaaaaaaaaa", {}, undefined],
    ["with a label", "n2aaaaaaaaaaaaaaaaaaaaaaa", { "skein.min-available": "0" }, undefined],
  ])("the outage route reports whether members %s keep a default majority", async (_, nodeId, Labels, expected) => {
    const { manager } = endpoint;
    const Mounts = [{ Type: "volume", Source: "pg", Target: "/data" }] as const;
    const ContainerSpec = { Image: "pg", Hostname: "pg-{{.Task.Slot}}", Mounts };
    const TaskTemplate = { ...sample.spec("pg").TaskTemplate, ContainerSpec };
    const spec = sample.spec("pg", { Labels, TaskTemplate, Mode: { Replicated: { Replicas: 3 } } });
    const service = sample.service("pg1aaaaaaaaaaaaaaaaaaaaaa", spec);
    manager.put("service", service);
    manager.put("task", sample.task("task1aaaaaaaaaaaaaaaaaaaa", service, { nodeId: asId(nodeId) }));
    manager.outage = () => [{ serviceId: service.id, tasks: 1, moves: new Map(), reasons: [] }];
    const { value } = await endpoint.get("/skein/v1/nodes/one/outage?drain=true");
    expect((value as Outage).Services.map(({ KeepsMemberMajority }) => KeepsMemberMajority)).toEqual([expected]);
  });

  test("the outage route predicts the effects of a node failure", async () => {
    const { manager } = endpoint;
    manager.put("service", sample.service("web1aaaaaaaaaaaaaaaaaaaaa", sample.spec("web")));
    const moves = new Map([[asId<"node">("n2aaaaaaaaaaaaaaaaaaaaaaa"), 2]]);
    const lost = { serviceId: asId<"service">("web1aaaaaaaaaaaaaaaaaaaaa"), tasks: 3, moves, reasons: ["no room"] };
    manager.outage = () => [lost];
    const otherManagers = [true, false].map(
      (reachable, at) => [asId<"node">(`m${at}`), { leader: false, reachable }] as const,
    );
    const self = [asId<"node">("n1aaaaaaaaaaaaaaaaaaaaaaa"), { leader: true, reachable: true }] as const;
    for (const [id, state] of [self, ...otherManagers]) manager.states.set(id, state);
    expect(await endpoint.get("/skein/v1/nodes/one/outage")).toMatchObject({
      status: 200,
      value: {
        Hostname: "one",
        KeepsMajority: false,
        Services: [
          {
            ServiceName: "web",
            Tasks: 3,
            Moves: [{ NodeID: "n2aaaaaaaaaaaaaaaaaaaaaaa", Hostname: "same", Tasks: 2 }],
            Reasons: ["no room"],
          },
        ],
      },
    });
    manager.states.set(asId("m1"), { leader: false, reachable: true });
    expect(await endpoint.get("/skein/v1/nodes/one/outage")).toMatchObject({ value: { KeepsMajority: true } });
    expect(await endpoint.get("/skein/v1/nodes/nobody/outage")).toMatchObject({ status: 404 });
  });

  test.each([
    [{ name: ["on"] }, 1],
    [{ role: ["manager"] }, 1],
    [{ role: ["worker"] }, 2],
    [{ "node.label": ["zone=a"] }, 1],
    [{ label: ["disk=ssd"] }, 3],
    [{ membership: ["pending"] }, 0],
    [{ role: [""], membership: ["", "Accepted"] }, 3],
  ] as [Record<string, string[]>, number][])("applies the filters %j", async (filters, count) => {
    expect(pluck(await list("/nodes", filters), "ID")).toHaveLength(count);
  });

  test("rejects an unknown role in a filter", async () => {
    const message = "invalid filter 'role=[managr]'";
    expect(await list("/nodes", { role: ["managr"] })).toMatchObject({ status: 400, value: { message } });
  });

  test("rejects a hostname as ambiguous when two nodes share it", async () => {
    expect(await endpoint.get("/nodes/same")).toMatchObject({
      status: 400,
      value: { message: "node same is ambiguous (2 matches found)" },
    });
  });

  test("updates and removes a node", async () => {
    expect((await endpoint.post("/nodes/one/update?version=7", { Role: "worker", Availability: "pause" })).status).toBe(
      200,
    );
    expect((await endpoint.send("DELETE", "/nodes/n2?force=1", undefined, {})).status).toBe(200);
    expect(endpoint.manager.commands).toEqual([
      {
        kind: "updateNode",
        id: "n1aaaaaaaaaaaaaaaaaaaaaaa",
        version: 7,
        spec: { Labels: {}, Role: "worker", Availability: "pause" },
      },
      { kind: "removeNode", id: "n2aaaaaaaaaaaaaaaaaaaaaaa", force: true },
    ]);
  });
});

describe.each(["secret", "config"] as const)("%ss", (noun) => {
  const base = `/${noun}s`;
  beforeEach(() => {
    endpoint.manager.put("secret", sample.secret("p1aaaaaaaaaaaaaaaaaaaaaaa", "one"));
    endpoint.manager.put("config", sample.config("p1aaaaaaaaaaaaaaaaaaaaaaa", "one"));
  });

  test("lists and inspects secrets and configs", async () => {
    expect(pluck(await list(base, { name: ["on"] }), "ID")).toEqual(["p1aaaaaaaaaaaaaaaaaaaaaaa"]);
    expect(pluck(await list(base, { name: ["two"] }), "ID")).toEqual([]);
    expect(await endpoint.get(`${base}/one`)).toMatchObject({
      status: 200,
      value: { Spec: { Name: "one", Labels: {} } },
    });
    expect(await endpoint.get(`${base}/two`)).toMatchObject({
      status: 404,
      value: { message: `${noun} two not found` },
    });
  });

  test("creates, updates and removes secrets and configs", async () => {
    expect(await endpoint.post(`${base}/create`, { Name: "a", Data: "eA==" })).toMatchObject({ status: 201 });
    expect(await endpoint.post(`${base}/one/update?version=7`, { Name: "one", Labels: { a: "b" } })).toMatchObject({
      status: 200,
    });
    expect(await endpoint.send("DELETE", `${base}/one`, undefined, {})).toMatchObject({ status: 204, text: "" });
    const Noun = noun === "secret" ? "Secret" : "Config";
    expect(endpoint.manager.commands.map(({ kind }) => kind)).toEqual([
      `create${Noun}`,
      `update${Noun}`,
      `remove${Noun}`,
    ]);
  });
});

test("lists a secret when it matches any one of the requested names or IDs", async () => {
  const add = (id: string, name: string) => endpoint.manager.put("secret", sample.secret(id, name));
  add("p1aaaaaaaaaaaaaaaaaaaaaaa", "one");
  add("p2aaaaaaaaaaaaaaaaaaaaaaa", "two");
  add("p3aaaaaaaaaaaaaaaaaaaaaaa", "three");
  expect(pluck(await list("/secrets", { id: ["p1"], name: ["th"] }), "ID")).toHaveLength(2);
  expect(pluck(await list("/secrets", { names: ["two", "th"] }), "ID")).toHaveLength(1);
});

test("returns data only for configs, never for secrets", async () => {
  endpoint.manager.put("secret", sample.secret("p1aaaaaaaaaaaaaaaaaaaaaaa", "one"));
  endpoint.manager.put("config", sample.config("p1aaaaaaaaaaaaaaaaaaaaaaa", "one"));
  for (const path of ["/secrets", "/secrets/one"]) expect((await endpoint.get(path)).text).not.toContain("c2VjcmV0");
  expect((await endpoint.get("/configs/one")).text).toContain("Y29uZmln");
});
