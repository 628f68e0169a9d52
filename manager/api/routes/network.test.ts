import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { SkeinError } from "../../../model/shared/error.ts";
import { FakeEndpoint } from "../test/fake-endpoint.ts";
import { sample } from "../test/fake-manager.ts";

let endpoint: FakeEndpoint;
const shopId = "netonenetonenetonenetonen";
const engineNetwork = {
  Name: "shop",
  Id: "e".repeat(64),
  Scope: "local",
  Driver: "skein",
  Labels: { stack: "s", "skein.network": shopId },
  Containers: { c1: { Name: "shop_web.1" } },
};

beforeEach(async () => {
  endpoint = await FakeEndpoint.start();
  const { manager } = endpoint;
  manager.put(
    "network",
    sample.network("ingressingressingressingr", "ingress", { kind: "ingress", vni: 4096, spec: { Ingress: true } }),
  );
  manager.put("network", sample.network(shopId, "shop", { spec: { Labels: { stack: "s" } } }));
  manager.put("network", sample.network("goneaaaaaaaaaaaaaaaaaaaaa", "old", { removedAt: sample.at }));
  const predefined = { kind: "predefined", vni: 0, subnet: "", gateway: "" } as const;
  manager.put(
    "network",
    sample.network("hosthosthosthosthosthosth", "host", { ...predefined, spec: { Driver: "host" } }),
  );
  endpoint.engine.networks.push(engineNetwork);
});
afterEach(() => endpoint.stop());

async function getNames(path: string): Promise<unknown[]> {
  const { value } = await endpoint.get(path);
  return (value as readonly { readonly Name: string }[]).map(({ Name }) => Name); // The cast is safe because the request was for a list.
}

describe("network list", () => {
  test("lists each engine network and each swarm network exactly once", async () => {
    expect(await getNames("/networks")).toEqual(["bridge", "host", "ingress", "shop"]);
    expect(await getNames("/v1.41/networks/?x=1")).toEqual(["bridge", "host", "ingress", "shop"]);
  });

  test.each([
    [{ scope: { swarm: true } }, ["ingress", "shop"]],
    [{ scope: ["local"] }, ["bridge", "host"]],
    [{ scope: ["swarm"], label: ["stack=s"] }, ["shop"]],
    [{ scope: ["swarm"], name: ["ho"] }, ["shop"]],
    [{ scope: ["swarm"], name: ["^shop$"] }, ["shop"]],
    [{ scope: ["swarm"], name: ["^ho", "("] }, []],
    [{ scope: ["swarm"], type: ["builtin"] }, []],
    [{ scope: ["swarm"], type: ["custom"] }, ["ingress", "shop"]],
    [{ scope: ["swarm"], id: ["onenetone"] }, ["shop"]],
    [{ scope: ["swarm"], driver: ["bridge"] }, []],
    [{ scope: ["swarm"], dangling: ["true"] }, ["ingress"]],
  ])("applies the filters %j", async (filters, names) => {
    const service = sample.service("aaa1aaaaaaaaaaaaaaaaaaaaa", sample.spec("web"));
    const attachments = [{ networkId: sample.network(shopId, "shop").id, address: "10.0.1.3/24", aliases: [] }];
    endpoint.manager.put("task", sample.task("taskonetaskonetaskonetask", service, { attachments }));
    expect(await getNames(`/networks?filters=${encodeURIComponent(JSON.stringify(filters))}`)).toEqual(names);
  });
});

describe("network inspect", () => {
  test("includes this node's containers when it returns a swarm network", async () => {
    for (const key of [shopId, "shop", "netone", engineNetwork.Id]) {
      expect(await endpoint.get(`/networks/${key}`)).toMatchObject({
        status: 200,
        value: { Id: shopId, Scope: "swarm", Driver: "overlay", Containers: engineNetwork.Containers },
      });
    }
  });

  test("includes the network's services when verbose is set", async () => {
    const { manager } = endpoint;
    const { id } = sample.network(shopId, "shop");
    const web = sample.service("aaa1aaaaaaaaaaaaaaaaaaaaa", sample.spec("web"));
    const endpointOfWeb = { ports: [], virtualIps: [{ networkId: id, address: "10.0.1.2/24" }] };
    const node = sample.node("n1", "one");
    const attachments = [{ networkId: id, address: "10.0.1.3/24", aliases: [] }];
    manager.put("node", node);
    manager.put("service", { ...web, endpoint: endpointOfWeb });
    manager.put("task", sample.task("taskonetaskonetaskonetask", web, { nodeId: node.id, attachments }));
    expect((await endpoint.get("/networks/shop")).value).not.toHaveProperty("Services");
    expect((await endpoint.get("/networks/shop?verbose=true")).value).toMatchObject({
      Peers: [{ Name: "one", IP: node.status.address }],
      Services: {
        web: { VIP: "10.0.1.2", Tasks: [{ EndpointIP: "10.0.1.3", Info: { "Host IP": node.status.address } }] },
      },
    });
  });

  test("returns an engine network", async () => {
    expect(await endpoint.get("/networks/bridge")).toMatchObject({ status: 200, value: { Scope: "local" } });
    expect(await endpoint.get("/networks/bbbb")).toMatchObject({ status: 200, value: { Name: "bridge" } });
  });

  test("prefers the engine network when a swarm network has the same name", async () => {
    expect(await endpoint.get("/networks/host")).toMatchObject({ value: { Scope: "local" } });
    expect(await endpoint.get("/networks/host?scope=swarm")).toMatchObject({
      value: { Id: "hosthosthosthosthosthosth", Scope: "swarm" },
    });
  });

  test.each([
    ["nobody", 404, "network nobody not found"],
    ["old", 404, "network old not found"],
    ["nobody?scope=swarm", 404, "network nobody not found"],
    ["shop?scope=local", 404, "network shop not found"],
    ["bridge?scope=local", 200, undefined],
    ["bridge?scope=global", 404, "network bridge not found"],
  ])("%s", async (key, status, message) => {
    const reply = await endpoint.get(`/networks/${key}`);
    expect(reply.status).toBe(status);
    expect(reply.value).toMatchObject(message === undefined ? {} : { message });
  });

  test("resolves a reused network name to the new network", async () => {
    const side = {
      ...engineNetwork,
      Name: "old",
      Id: "d".repeat(64),
      Labels: { "skein.network": "goneaaaaaaaaaaaaaaaaaaaaa" },
    };
    endpoint.engine.networks.push(side);
    expect((await endpoint.get("/networks/old")).status).toBe(404);
    const again = "againagainagainagainagain";
    endpoint.manager.put("network", sample.network(again, "old"));
    expect(await endpoint.get("/networks/old")).toMatchObject({ status: 200, value: { Id: again } });
  });

  test("rejects an ID prefix that matches two networks", async () => {
    endpoint.engine.networks.push({ Name: "x", Id: `neto${"0".repeat(60)}`, Labels: {} });
    expect(await endpoint.get("/networks/neto")).toMatchObject({
      status: 400,
      value: { message: "network neto is ambiguous (2 matches found)" },
    });
  });

  test("does not report a network as missing while the cluster is unreachable", async () => {
    endpoint.node.route = () => {
      throw new SkeinError("NO_LEADER", {});
    };
    expect((await endpoint.get("/networks/shop2")).status).toBe(503);
    expect((await endpoint.get("/networks/bridge")).status).toBe(200);
  });
});

describe("networks on a worker", () => {
  beforeEach(() => {
    endpoint.node.route = () => {
      throw new SkeinError("NOT_MANAGER", {});
    };
  });
  const shown = { Id: shopId, Name: "shop", Scope: "swarm", Driver: "overlay", Labels: { stack: "s" } };

  test.each([shopId, "shop", "netone", engineNetwork.Id, "shop?scope=swarm"])(
    "resolves %s to the swarm network",
    async (key) => {
      const { status, value } = await endpoint.get(`/networks/${key}`);
      expect({ status, value }).toMatchObject({
        status: 200,
        value: { ...shown, Containers: engineNetwork.Containers },
      });
    },
  );

  test("lists the swarm networks that exist on the local engine", async () => {
    const { value } = await endpoint.get("/networks");
    expect(value).toMatchObject([{ Name: "bridge" }, { Name: "host" }, shown]);
    expect((await endpoint.get("/networks/nobody")).status).toBe(404);
  });

  test("rejects removing a swarm network", async () => {
    expect((await endpoint.send("DELETE", "/networks/shop", undefined, {})).status).toBe(503);
    expect(endpoint.engine.requests.filter((request) => request.startsWith("DELETE"))).toEqual([]);
  });
});

describe("containers on swarm networks", () => {
  const settings = (NetworkID: string) => ({ NetworkSettings: { Networks: { shop: { NetworkID } } } });

  test.each(["/containers/json?all=1", "/containers/c1/json"])("%s reports the swarm network's ID", async (path) => {
    const [own, other] = [settings(engineNetwork.Id), settings("b".repeat(64))];
    endpoint.engine.replyTo = () => ({ status: 200, value: [own, other] });
    expect(await endpoint.get(path)).toMatchObject({ status: 200, value: [settings(shopId), other] });
  });

  test.each([shopId, shopId.slice(0, 12)])("filters containers by the swarm network's ID: %s", async (id) => {
    await endpoint.get(`/v1.41/containers/json?all=1&filters=${encodeURIComponent(JSON.stringify({ network: [id] }))}`);
    const { searchParams } = new URL(endpoint.engine.requests.at(-1)?.slice(4) ?? "", "http://engine");
    expect(searchParams.get("all")).toBe("1");
    expect(JSON.parse(searchParams.get("filters") ?? "")).toEqual({ network: [id, engineNetwork.Id] });
  });

  test("filters containers with `is-task`", async () => {
    const [task, other, last] = [{ Labels: { "com.docker.swarm.task.id": "t" } }, { Labels: {} }, { Labels: null }];
    endpoint.engine.replyTo = () => ({ status: 200, value: [task, other, last] });
    const list = (query: string) => endpoint.get(`/v1.41/containers/json?${query}`);
    expect((await list("filters=%7B%22is-task%22:%5B%22false%22%5D%7D")).value).toEqual([other, last]);
    expect((await list("limit=1&filters=%7B%22is-task%22:%5B%22false%22%5D%7D")).value).toEqual([other]);
    expect(endpoint.engine.requests.at(-1)).toBe("GET /v1.41/containers/json?filters=%7B%7D&all=1");
    await list("filters=%7B%22is-task%22:%5B%22true%22%5D,%22label%22:%5B%22a%22%5D%7D");
    const { searchParams } = new URL(endpoint.engine.requests.at(-1)?.slice(4) ?? "", "http://engine");
    expect(JSON.parse(searchParams.get("filters") ?? "")).toEqual({ label: ["a", "com.docker.swarm.task.id"] });
  });

  test("disconnects a container using the swarm network's ID", async () => {
    await endpoint.post(`/v1.41/networks/${shopId}/disconnect`, { Container: "c1" });
    expect(endpoint.engine.requests.at(-1)).toBe(`POST /v1.41/networks/${engineNetwork.Id}/disconnect`);
    await endpoint.post("/v1.41/networks/bridge/connect", { Container: "c1" });
    expect(endpoint.engine.requests.at(-1)).toBe("POST /v1.41/networks/bridge/connect");
  });
});

describe("network create", () => {
  test("creates an overlay network in the swarm", async () => {
    const reply = await endpoint.post("/networks/create", { Driver: "overlay", Name: "a", Attachable: true });
    expect(reply).toMatchObject({ status: 201, value: { Id: "idofwhatwasmade0000000000", Warning: "" } });
    expect(endpoint.manager.commands).toMatchObject([{ kind: "createNetwork", spec: { Name: "a", Attachable: true } }]);
  });

  test("creates non-overlay networks on the engine with the duplicate name check enabled", async () => {
    await endpoint.post("/v1.50/networks/create", { Name: "a", Driver: "bridge" });
    await endpoint.post("/v1.41/networks/create", { Name: "b" });
    expect(endpoint.engine.bodies).toEqual(['{"CheckDuplicate":true,"Name":"a","Driver":"bridge"}', '{"Name":"b"}']);
    expect(endpoint.manager.commands).toEqual([]);
  });

  test.each([
    [{ Driver: "overlay", Scope: "local" }, "cannot downgrade network scope for overlay networks"],
    [{ Driver: "bridge", Ingress: true }, "Ingress network can only be global scope network"],
  ])("rejects invalid network options with Docker's error message: %j", async (settings, message) => {
    const reply = await endpoint.post("/networks/create", { Name: "a", ...settings });
    expect(reply).toMatchObject({ status: 403, value: { message } });
    expect(endpoint.manager.commands).toEqual([]);
  });

  test("rejects a name that a swarm or local network already uses", async () => {
    endpoint.engine.networks.push({ Name: "own", Id: "4".repeat(64), Labels: {} });
    for (const settings of [{ Name: "shop" }, { Name: "own", Driver: "overlay" }]) {
      const reply = await endpoint.post("/networks/create", settings);
      const message = `network with name ${settings.Name} already exists`;
      expect(reply).toMatchObject({ status: 409, value: { message } });
    }
    expect(endpoint.manager.commands).toEqual([]);
    expect(endpoint.engine.bodies).toEqual([]);
    // A network name may be a prefix of another network's ID.
    expect((await endpoint.post("/networks/create", { Name: "neto" })).status).toBe(200);
  });

  test("returns the swarm's error unchanged", async () => {
    endpoint.manager.nextResult = () => {
      throw new SkeinError("NETWORK_EXISTS", { name: "a" });
    };
    const reply = await endpoint.post("/networks/create", { Driver: "overlay", Name: "a" });
    expect(reply).toMatchObject({ status: 409, value: { message: "network with name a already exists" } });
  });
});

describe("network remove", () => {
  test.each([shopId, "shop", engineNetwork.Id])("resolves %s to the swarm network", async (key) => {
    expect(await endpoint.send("DELETE", `/networks/${key}`, undefined, {})).toMatchObject({ status: 204, text: "" });
    expect(endpoint.manager.commands).toEqual([{ kind: "removeNetwork", id: shopId }]);
  });

  test("passes the removal of an engine network to the engine", async () => {
    await endpoint.send("DELETE", "/v1.50/networks/bridge", undefined, {});
    expect(endpoint.engine.requests).toContain("DELETE /v1.41/networks/bridge");
    expect(endpoint.manager.commands).toEqual([]);
  });
});

describe("network prune", () => {
  const web = sample.service("aaa1aaaaaaaaaaaaaaaaaaaaa", sample.spec("web"));
  const ofEngine = (name: string, id: string, more: Readonly<Record<string, unknown>> = {}) => ({
    ...{
      Name: name,
      Id: id.repeat(64),
      Created: "2026-01-01T00:00:00.123456789Z",
      Driver: "bridge",
      Labels: {},
      ...more,
    },
  });
  const prune = (filters?: unknown) => {
    const query = filters === undefined ? "" : `?filters=${encodeURIComponent(JSON.stringify(filters))}`;
    return endpoint.post(`/v1.50/networks/prune${query}`, undefined);
  };

  beforeEach(() => {
    const { engine, manager } = endpoint;
    engine.networks.push(
      ofEngine("skein_gateway", "1", { Labels: { "skein.slice": "3" } }),
      ofEngine("skein_gateway_t", "2", { Labels: { "skein.slice": "3", "skein.attachment": "t" } }),
      ofEngine("kept_settings", "3", { ConfigOnly: true }),
      ofEngine("own", "4", { Labels: { stage: "test" } }),
    );
    engine.replyTo = () => ({ status: 204, value: undefined });
    const used = sample.network("usedusedusedusedusedusedu", "used");
    manager.put("network", used);
    const Networks = [{ Target: used.id }];
    manager.put("service", { ...web, spec: { ...web.spec, TaskTemplate: { ...web.spec.TaskTemplate, Networks } } });
  });

  test("removes unused swarm and engine networks", async () => {
    expect(await prune()).toMatchObject({ status: 200, value: { NetworksDeleted: ["shop", "own"] } });
    expect(endpoint.manager.commands).toEqual([{ kind: "removeNetwork", id: shopId }]);
    const removals = endpoint.engine.requests.filter((request) => request.startsWith("DELETE"));
    expect(removals).toEqual([`DELETE /v1.41/networks/${"4".repeat(64)}`]);
  });

  test("keeps a network that a container starts using during the prune", async () => {
    endpoint.engine.replyTo = () => ({ status: 403, value: { message: "network own has active endpoints" } });
    endpoint.manager.nextResult = () => {
      throw new SkeinError("BAD_REQUEST", { reason: `network ${shopId} is in use by service x` });
    };
    expect(await prune()).toMatchObject({ status: 200, value: { NetworksDeleted: null } });
  });

  test("removes only engine networks on a worker", async () => {
    endpoint.node.route = () => {
      throw new SkeinError("NOT_MANAGER", {});
    };
    expect((await prune()).value).toEqual({ NetworksDeleted: ["own"] });
  });

  test.each([
    [{ label: ["stack=s"] }, ["shop"]],
    [{ label: { "stage=test": true } }, ["own"]],
    [{ "label!": ["stack", "stage"] }, null],
    [{ until: ["2026-01-02T00:00"] }, ["own"]],
    [{ until: ["2026-01-02T00:00+23:00"] }, ["own"]],
    [{ until: ["2026-01-01"] }, null],
    [{ until: ["1767312000.5"] }, ["own"]],
    [{ until: ["10h"] }, ["own"]],
    [{ until: ["100h"] }, null],
    [{ until: ["0s"] }, ["shop", "own"]],
  ])("applies the filters %j", async (filters, names) => {
    expect(await prune(filters)).toMatchObject({ status: 200, value: { NetworksDeleted: names } });
  });

  test.each([
    [{ dangling: ["true"] }, "invalid filter 'dangling'"],
    [{ until: ["yesterday"] }, "invalid filter 'until=yesterday': expected a timestamp or a duration"],
    [{ until: ["1h", "2h"] }, "more than one until filter specified"],
  ])("rejects the filters %j", async (filters, message) => {
    expect(await prune(filters)).toMatchObject({ status: 400, value: { message } });
    expect(endpoint.manager.commands).toEqual([]);
  });
});

test.each(["create", "web/update?version=1"])(
  "accepts the listed ID of the host network in /services/%s",
  async (path) => {
    endpoint.manager.put("service", sample.service("web", sample.spec("web")));
    const TaskTemplate = { ContainerSpec: { Image: "nginx" }, Networks: [{ Target: "d".repeat(64) }] };
    await endpoint.post(`/services/${path}`, { Name: "web", TaskTemplate });
    expect(endpoint.manager.commands).toMatchObject([{ spec: { TaskTemplate: { Networks: [{ Target: "host" }] } } }]);
  },
);
