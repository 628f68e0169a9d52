import { afterEach, beforeEach, expect, test } from "vitest";
import { getNetworkStatus } from "./network/status.ts";
import { FakeEndpoint } from "./test/fake-endpoint.ts";
import { sample } from "./test/fake-manager.ts";

/* Tests API 1.51 to 1.55 on top of an engine that supports only API 1.41. */

const images = [
  { Id: "used", Size: 70, SharedSize: 20, Containers: 2 },
  { Id: "unused", Size: 50, SharedSize: 20, Containers: 0 },
];
const containers = [
  { ImageID: "used", State: "running", SizeRw: 1 },
  { ImageID: "used", State: "exited", SizeRw: 2 },
];
const documents: Readonly<Record<string, unknown>> = {
  "/images/json": images.map(({ Id }) => ({ Id, Containers: -1 })),
  "/containers/json": containers,
  "/system/df": {
    LayersSize: 100,
    Images: images,
    Containers: containers,
    Volumes: [{ UsageData: { RefCount: 0, Size: 5 } }, { UsageData: { RefCount: 1, Size: -1 } }],
    BuildCache: null,
  },
};
let endpoint: FakeEndpoint;

beforeEach(async () => {
  endpoint = await FakeEndpoint.start();
  endpoint.engine.replyTo = (url) => {
    const value = documents[url.replace(/^\/v1\.\d+|\?.*/g, "")];
    return value === undefined ? undefined : { status: 200, value };
  };
});
afterEach(() => endpoint.stop());

test("computes the disk usage summaries of API 1.52", async () => {
  expect((await endpoint.get("/v1.52/system/df?verbose=1")).value).toEqual({
    ImageUsage: { TotalCount: 2, ActiveCount: 1, TotalSize: 100, Reclaimable: 30, Items: images },
    ContainerUsage: { TotalCount: 2, ActiveCount: 1, TotalSize: 3, Reclaimable: 2, Items: containers },
    VolumeUsage: { TotalCount: 2, ActiveCount: 1, TotalSize: 5, Reclaimable: 5, Items: expect.any(Array) },
  });
  expect((await endpoint.get("/system/df")).value).toMatchObject({ Images: images, ImageUsage: { TotalCount: 2 } });
  expect((await endpoint.get("/v1.51/system/df")).value).toEqual(documents["/system/df"]);
});

test("never reports more reclaimable bytes than the images use", async () => {
  endpoint.engine.replyTo = () => ({ status: 200, value: { LayersSize: 10, Images: images } });
  expect((await endpoint.get("/v1.52/system/df")).value).toMatchObject({ ImageUsage: { Reclaimable: 10 } });
});

test("hides other stacks' objects in disk usage summaries", async () => {
  endpoint.node.rows = endpoint.manager.view();
  endpoint.caller = { name: "joe", role: "deploy", stacks: ["shop"] };
  const usage = { Containers: containers, ContainerUsage: { TotalCount: 2, Items: containers } };
  endpoint.engine.replyTo = () => ({ status: 200, value: usage });
  for (const version of ["1.51", "1.55"]) {
    const { status, text } = await endpoint.get(`/v${version}/system/df?verbose=1`);
    expect([status, /SizeRw|"TotalCount":2/.test(text)]).toEqual([200, false]);
  }
});

test("reports the number of containers per image for API 1.51 and later", async () => {
  expect((await endpoint.get("/v1.51/images/json")).value).toMatchObject([{ Containers: 2 }, { Containers: 0 }]);
  expect((await endpoint.get("/v1.50/images/json")).value).toEqual(documents["/images/json"]);
});

test.each([
  ["GET", "/images/get?names=a&platform={}&platform={}", undefined, "platform needs"],
  ["GET", "/images/json?identity=1", undefined, "identity needs engine API 1.54"],
  ["GET", "/images/a/attestations", undefined, "attestations needs engine API 1.55"],
  ["GET", "/containers/a/logs?format=json", undefined, "format needs engine API 1.54"],
  ["POST", "/containers/a/update", { BlkioDeviceReadBps: [{ Path: "/dev/sda", Rate: 1 }] }, "BlkioDeviceReadBps needs"],
  ["POST", "/networks/a/connect", { EndpointConfig: { MacAddress: "02:00:00:00:00:01" } }, "MacAddress needs"],
])("rejects a feature that an older engine would silently ignore: %s %s", async (method, path, body, message) => {
  const reply = await endpoint.send(method, `/v1.55${path}`, body, { "content-type": "application/json" });
  expect(reply).toMatchObject({ status: 400, text: expect.stringContaining(message) });
});

test("forwards a compatible container update to an older engine", async () => {
  const body = { Memory: 1, BlkioDeviceReadBps: [] };
  const { value } = await endpoint.post("/v1.55/containers/a/update", body);
  expect(value).toMatchObject({ url: "/v1.41/containers/a/update", body: JSON.stringify(body) });
});

test.each([
  ["1.51", "*/*", "application/json", ""],
  ["1.52", "*/*", "application/jsonl", ""],
  ["1.52", "application/json-seq;q=0.5, application/x-ndjson;q=0.9", "application/x-ndjson", ""],
  ["1.52", "application/json-seq", "application/json-seq", "\u001e"],
])(
  "negotiates the event stream's content type (API %s, Accept %s, content type %s)",
  async (version, accept, type, separator) => {
    endpoint.engine.onEvents = (response) => response.end('{"a":1}\n{"a":2}\n');
    const reply = await endpoint.open("GET", `/v${version}/events`, { headers: { accept } });
    expect(reply.headers["content-type"]).toBe(type);
    expect(Buffer.concat(await reply.toArray()).toString()).toBe(`${separator}{"a":1}\n${separator}{"a":2}\n`);
  },
);

test("caps the API version in a URL that is forwarded to the leader", async () => {
  const leader = await FakeEndpoint.start();
  leader.manager.put("network", sample.network("n".repeat(25), "front"));
  const paths: string[] = [];
  endpoint.node.route = () => ({
    kind: "follower",
    rows: async () => undefined,
    forward: (request, signal) => {
      paths.push(request.path);
      return leader.api.handle(request, signal);
    },
  });
  const [current, older] = [await endpoint.get("/v1.55/networks/front"), await endpoint.get("/v1.51/networks/front")];
  await leader.stop();
  expect(paths.filter((path) => !path.startsWith("/v1.50/"))).toEqual([]);
  expect(current.value).toHaveProperty("Status.IPAM.Subnets");
  expect(older.value).not.toHaveProperty("Status");
});

test("counts reserved addresses and virtual IPs as used addresses of a network", () => {
  const plain = sample.network("n".repeat(25), "front");
  const Config = [{ Subnet: "10.1.0.0/24", IPRange: "10.1.0.128/25", AuxiliaryAddresses: { nas: "10.1.0.9" } }];
  const spec = { ...plain.spec, IPAM: { ...plain.spec.IPAM, Config } };
  const network = { ...plain, spec, subnet: "10.1.0.0/24", gateway: "10.1.0.1" };
  const endpointOfWeb = { ports: [], virtualIps: [{ networkId: network.id, address: "10.1.0.130/24" }] };
  endpoint.manager.put("service", { ...sample.service("s".repeat(25), sample.spec("web")), endpoint: endpointOfWeb });
  expect(getNetworkStatus(endpoint.manager.view(), network).IPAM.Subnets).toEqual({
    "10.1.0.0/24": { IPsInUse: 5, DynamicIPsAvailable: 126 },
  });
});
