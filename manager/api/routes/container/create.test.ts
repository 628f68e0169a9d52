import { afterEach, beforeEach, expect, test } from "vitest";
import { SkeinError } from "../../../../model/shared/error.ts";
import { asId } from "../../../../model/shared/id.ts";
import { FakeEndpoint } from "../../test/fake-endpoint.ts";

/* Tests `docker run --network` with networks of the swarm. */

let endpoint: FakeEndpoint;
const place = {
  id: asId<"service">("idofwhatwasmade0000000000"),
  taskId: asId<"task">("taskonetaskonetaskonetask"),
  networking: {
    attachments: [
      { network: engineNetwork("shop"), address: "10.0.1.5" },
      { network: engineNetwork("skein_gateway"), address: "10.200.1.9" },
    ],
    dns: ["10.200.1.1"],
    dnsOptions: ["timeout:1"],
  },
};

function engineNetwork(name: string) {
  return {
    name,
    driver: "skein",
    ipamDriver: "skein",
    options: {},
    labels: {},
    subnet: "",
    gateway: "",
    internal: false,
  };
}

beforeEach(async () => {
  endpoint = await FakeEndpoint.start();
  endpoint.node.onAttach = () => place;
  endpoint.engine.networks.push({ Name: "mine", Id: "e".repeat(64) });
});
afterEach(() => endpoint.stop());

beforeEach(() => {
  endpoint.engine.replyTo = (path, body) => {
    if (!path.includes("/containers/create")) return undefined;
    if (body.includes("absent")) return { status: 404, value: { message: "No such image: absent" } };
    return { status: 201, value: { Id: "c".repeat(64), Warnings: [] } };
  };
});

const run = (body: object) => endpoint.post("/v1.41/containers/create?name=box", body);
const onShop = {
  Image: "busybox",
  Labels: { own: "1" },
  HostConfig: { NetworkMode: "shop", AutoRemove: true, PortBindings: { "80/tcp": [{ HostIp: "", HostPort: "8080" }] } },
  NetworkingConfig: { EndpointsConfig: { shop: { Aliases: ["db"] } } },
};

test.each(["default", "bridge"])("does not query the managers for the predefined network %s", async (network) => {
  const PortBindings = { "80/tcp": [{ HostIp: "127.0.0.1", HostPort: "8080" }] };
  const NetworkingConfig = { EndpointsConfig: { [network]: { MacAddress: "" } } };
  const reply = await run({ Image: "busybox", HostConfig: { NetworkMode: network, PortBindings }, NetworkingConfig });
  expect(reply.status).toBe(201);
  expect(endpoint.node.attached).toEqual([]);
});

test("configures a container's network in the same way as a task's network", async () => {
  const reply = await run(onShop);
  expect(reply).toMatchObject({ status: 201, value: { Id: "c".repeat(64) } });
  expect(endpoint.node.attached).toEqual([
    {
      Networks: [{ Target: "shop", Aliases: ["box", "db"], DriverOpts: { "skein.request": '{"Aliases":["db"]}' } }],
      Bindings: [{ Protocol: "tcp", TargetPort: 80, PublishedPort: 8080 }],
      Phase: "stopped",
    },
  ]);
  expect(endpoint.node.detached).toEqual([]);
  const [created = "", connected = ""] = endpoint.engine.bodies;
  expect(JSON.parse(created)).toEqual({
    Image: "busybox",
    Labels: {
      own: "1",
      "skein.managed": "",
      "skein.attachment": place.taskId,
      "skein.ports": expect.stringContaining("8080"),
      "skein.added-dns": expect.any(String),
    },
    HostConfig: {
      NetworkMode: "shop",
      AutoRemove: true,
      PortBindings: {},
      PublishAllPorts: false,
      Dns: ["10.200.1.1"],
      DnsOptions: ["timeout:1"],
    },
    NetworkingConfig: { EndpointsConfig: { shop: { IPAMConfig: { IPv4Address: "10.0.1.5" } } } },
  });
  expect(JSON.parse(connected)).toEqual({
    Container: "c".repeat(64),
    EndpointConfig: { IPAMConfig: { IPv4Address: "10.200.1.9" } },
  });
});

test.each(["lan", "idoflan"])(
  "keeps a container's MAC address and driver options on a macvlan network (%s)",
  async (name) => {
    const network = { ...engineNetwork("lan"), driver: "macvlan", labels: { "skein.network": "idoflan000" } };
    const attachments = [{ network, address: "192.168.1.53" }, ...place.networking.attachments];
    endpoint.node.onAttach = () => ({ ...place, networking: { ...place.networking, attachments } });
    const sysctl = { "com.docker.network.endpoint.sysctls": "net.ipv4.conf.IFNAME.arp_notify=1" };
    // Tools that recreate a container send the settings of the previous container.
    const copied = { MacAddress: "02:42:0a:00:01:04", DriverOpts: { ...sysctl, "skein.mesh-address": "10.200.1.8" } };
    const EndpointsConfig = { shop: copied, [name]: { MacAddress: "02:00:00:00:00:53", DriverOpts: sysctl } };
    expect((await run({ Image: "busybox", NetworkingConfig: { EndpointsConfig } })).value).toMatchObject({
      Warnings: ["MacAddress has no effect on shop: on an overlay network it is derived from the IP address"],
    });
    expect(endpoint.node.attached[0]?.Networks.map(({ DriverOpts }) => DriverOpts)).toMatchObject([sysctl, sysctl]);
    const [created = "", connected = ""] = endpoint.engine.bodies;
    expect(JSON.parse(created).NetworkingConfig.EndpointsConfig).toEqual({
      lan: { IPAMConfig: { IPv4Address: "192.168.1.53" }, MacAddress: "02:00:00:00:00:53" },
    });
    expect(JSON.parse(connected).EndpointConfig).toEqual({ IPAMConfig: { IPv4Address: "10.0.1.5" } });
  },
);

test("releases the network attachment when the container cannot be created", async () => {
  expect(await run({ ...onShop, Image: "absent" })).toMatchObject({
    status: 404,
    value: { message: "No such image: absent" },
  });
  expect(endpoint.node.detached).toEqual([place.id]);
});

const publishing = (PortBindings: object) => ({ HostConfig: { NetworkMode: "shop", PortBindings } });

test("passes the port range and the HostIp of a binding", async () => {
  await run(publishing({ "80/tcp": [{ HostIp: "127.0.0.1", HostPort: "8000-8010" }] }));
  expect(endpoint.node.attached).toMatchObject([
    { Bindings: [{ PublishedPort: 8000, LastPublishedPort: 8010, HostIps: ["127.0.0.1"] }] },
  ]);
});

test.each([
  [publishing({ "80/tcp": [{ HostIp: "localhost", HostPort: "80" }] }), 'invalid HostIp "localhost"'],
  [publishing({ "80/tcp": [{ HostPort: "http" }] }), "invalid HostPort for port 80"],
  [publishing({ "80/tcp": [{ HostPort: "90-80" }] }), "invalid HostPort for port 80"],
  [publishing({ "0/tcp": [{ HostPort: "80" }] }), "invalid container port"],
  [publishing({ "80/icmp": [{ HostPort: "80" }] }), "use tcp, udp or sctp"],
])("rejects an invalid request without contacting the managers or the engine: %j", async (body, message) => {
  expect(await run(body)).toMatchObject({ status: 400, value: { message: expect.stringContaining(message) } });
  expect(endpoint.node.attached).toEqual([]);
  expect(endpoint.engine.bodies).toEqual([]);
});

test("uses an engine network for the default route and published ports when the container has one", async () => {
  const EndpointsConfig = { mine: { Aliases: ["own"] }, shop: {} };
  await run({
    ...onShop,
    HostConfig: { ...onShop.HostConfig, NetworkMode: "mine" },
    NetworkingConfig: { EndpointsConfig },
  });
  expect(endpoint.node.attached).toMatchObject([{ Networks: [{ Target: "shop", Aliases: ["box"] }], Bindings: [] }]);
  const [created, onSwarm, gateway] = endpoint.engine.bodies.map((text): unknown => JSON.parse(text));
  expect(created).toMatchObject({
    HostConfig: { NetworkMode: "mine", PortBindings: onShop.HostConfig.PortBindings, Dns: ["10.200.1.1"] },
    NetworkingConfig: { EndpointsConfig: { mine: { Aliases: ["own"] } } },
  });
  expect(onSwarm).toMatchObject({ EndpointConfig: { IPAMConfig: { IPv4Address: "10.0.1.5" } } });
  expect(gateway).toMatchObject({
    EndpointConfig: { IPAMConfig: { IPv4Address: "10.200.1.9" }, DriverOpts: { "skein.default-route": "false" } },
  });
});

test("connects networks one at a time on an older engine", async () => {
  endpoint.engine.networks.push({ Name: "other", Id: "f".repeat(64) });
  const EndpointsConfig = { mine: {}, other: { Aliases: ["b"] } };
  await run({ Image: "busybox", HostConfig: { NetworkMode: "other" }, NetworkingConfig: { EndpointsConfig } });
  expect(endpoint.engine.requests.slice(-2)).toEqual([
    ...["POST /v1.41/containers/create?name=box", "POST /networks/mine/connect"],
  ]);
  expect(JSON.parse(endpoint.engine.bodies[0] ?? "")).toMatchObject({
    NetworkingConfig: { EndpointsConfig: { other: { Aliases: ["b"] } } },
  });
});

test("removes the container when connecting its second network fails", async () => {
  endpoint.engine.replyTo = (path) => {
    if (path.includes("/containers/create")) return { status: 201, value: { Id: "c1" } };
    return path.includes("/connect") ? { status: 404, value: { message: "network shop not found" } } : undefined;
  };
  expect(await run(onShop)).toMatchObject({ status: 500, value: { message: "network shop not found" } });
  expect(endpoint.engine.requests.at(-1)).toBe("DELETE /containers/c1?force=1");
  expect(endpoint.node.detached).toEqual([place.id]);
});

test("passes the request straight to the engine when the container uses only engine networks", async () => {
  const body = { Image: "busybox", HostConfig: { NetworkMode: "bridge" } };
  expect(await run(body)).toMatchObject({ status: 201 });
  expect(JSON.parse(endpoint.engine.bodies[0] ?? "")).toEqual(body);
});

test("lets the engine report an unknown network", async () => {
  endpoint.node.onAttach = () => {
    throw new SkeinError("NOT_FOUND", { kind: "network", name: "shop" });
  };
  expect(await run(onShop)).toMatchObject({ status: 201 });
  expect(JSON.parse(endpoint.engine.bodies[0] ?? "")).toEqual(onShop);
});

test("resolves an engine network's ID prefix locally", async () => {
  const PortBindings = { "80/tcp": [{ HostIp: "127.0.0.1", HostPort: "8080" }] };
  const reply = await run({ Image: "busybox", HostConfig: { NetworkMode: "eeeee", PortBindings } });
  expect(reply.status).toBe(201);
  expect(endpoint.node.attached).toEqual([]);
});

test("returns an error with a hint when there is no leader", async () => {
  endpoint.engine.replyTo = (path) =>
    path.endsWith("/json") ? { status: 200, value: { Id: "c1", Name: "/box" } } : undefined;
  endpoint.node.onAttach = () => {
    throw new SkeinError("UNAVAILABLE", { reason: "Deadline exceeded" });
  };
  expect(await endpoint.post("/v1.41/networks/shop/connect", { Container: "box" })).toMatchObject({
    status: 503,
    value: { message: expect.stringContaining("networks of box; check that the swarm has a leader") },
  });
  expect(endpoint.engine.requests.filter((request) => request.startsWith("POST"))).toEqual([]);
});

test.each([
  ["Docker Swarm has a network of the same name", { Name: "shop", Scope: "swarm" }, "shop"],
  ["it is given by its name on the engine", { Name: "shop_abc", Labels: { "skein.network": "abc" } }, "abc"],
])("joins Skein's network during a takeover when %s", async (_, network, Target) => {
  endpoint.engine.networks.push({ Id: "f".repeat(64), ...network });
  const requests: unknown[] = [];
  endpoint.node.onAttach = (request) => {
    requests.push(request);
    return place;
  };
  await run({ Image: "busybox", HostConfig: { NetworkMode: network.Name } });
  expect(requests).toMatchObject([{ Networks: [{ Target }] }]);
});

test("shows the requested DNS settings and labels when the container is inspected", async () => {
  const requested = { ...onShop.HostConfig, Dns: ["127.0.1.1"], DnsOptions: ["timeout:1"] };
  await run({ ...onShop, HostConfig: requested });
  const { Labels, HostConfig } = JSON.parse(endpoint.engine.bodies[0]);
  endpoint.engine.replyTo = () => ({ status: 200, value: { Config: { Labels }, HostConfig } });
  const { value } = await endpoint.get("/containers/box/json");
  expect(value).toEqual({ Config: { Labels: onShop.Labels }, HostConfig: { ...requested, PublishAllPorts: false } });
});
