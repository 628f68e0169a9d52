import { afterEach, beforeEach, expect, test } from "vitest";
import { FakeEndpoint } from "../test/fake-endpoint.ts";

let endpoint: FakeEndpoint;
const containers = [
  { Id: "exposing", Ports: [{ PrivatePort: 80, Type: "tcp" }] },
  { Id: "overlay", Ports: [] },
  { Id: "bridge", Ports: [{ IP: "0.0.0.0", PrivatePort: 53, PublicPort: 8053, Type: "udp" }] },
];

beforeEach(async () => {
  endpoint = await FakeEndpoint.start();
  endpoint.node.hostPorts = () =>
    new Map([["overlay", [{ Protocol: "tcp", TargetPort: 80, PublishedPort: 8080, PublishMode: "host" }]]]);
  // Docker Engine does not know the ports of the overlay container and would filter it out, so neither the filter nor
  // the limit may be passed to the engine.
  endpoint.engine.replyTo = (path) =>
    /publish|expose|limit/.test(path)
      ? { status: 400, value: { message: "from the engine" } }
      : { status: 200, value: containers };
});
afterEach(() => endpoint.stop());

const list = (filters: object, query = "") =>
  endpoint.get(`/v1.41/containers/json?filters=${encodeURIComponent(JSON.stringify(filters))}${query}`);

test.each([
  [{ publish: ["8080"] }, ["overlay"]],
  [{ publish: ["80"] }, []],
  [{ publish: ["8000-8100/udp"] }, ["bridge"]],
  [{ expose: ["80/tcp"] }, ["exposing", "overlay"]],
  [{ publish: ["8080"], expose: ["53/udp"] }, ["overlay", "bridge"]],
])("applies the filter %j to ports published by Skein and by Docker Engine", async (filters, ids) => {
  expect((await list(filters)).value).toMatchObject(ids.map((Id) => ({ Id })));
});

test("applies the limit after the port filter", async () => {
  expect((await list({ publish: ["8080", "8053/udp"] }, "&limit=1")).value).toMatchObject([{ Id: "overlay" }]);
});

test.each(["8080:80", "http", "90-80", "70000"])(
  "passes the invalid port %s to Docker Engine, which reports the error",
  async (port) => {
    expect(await list({ publish: [port] })).toMatchObject({ status: 400, value: { message: "from the engine" } });
  },
);
