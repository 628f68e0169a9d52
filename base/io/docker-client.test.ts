import { mkdtempSync, rmSync } from "node:fs";
import { createServer, type Server, type ServerResponse } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, test, vi } from "vitest";
import type { EngineNetwork } from "../../model/network/container-networking.ts";
import type { ContainerSpec } from "../../model/service/spec.ts";
import { DockerEngine } from "../../worker/engine/docker/client.ts";
import { taskWith } from "../../worker/test/sample.ts";
import { retryableDriverError } from "../docker/error.ts";

/* A fake Docker Engine on a Unix socket. It reports `offered` as its API version, and records all requests. */

let directory: string;
let socketPath: string;
let server: Server;
let engine: DockerEngine;
let offered: string | undefined;
let requests: string[];
let body: unknown;
/**
 * The fake engine leaves a request unanswered if its URL contains this string. A test can send the response later
 * through `pendingResponse`.
 */
let ignored: string | undefined;
let pendingResponse: ServerResponse;
/** The open event stream. */
let stream: ServerResponse;

beforeEach(async () => {
  directory = mkdtempSync(join(tmpdir(), "skein-engine-"));
  requests = [];
  ignored = undefined;
  server = createServer(async (request, response) => {
    let text = "";
    for await (const chunk of request) text += String(chunk);
    requests.push(`${request.method} ${request.url}`);
    if (text !== "") body = JSON.parse(text);
    if (ignored !== undefined && request.url?.includes(ignored)) {
      pendingResponse = response;
      return;
    }
    if (request.url?.includes("/events")) {
      stream = response;
      response.flushHeaders();
      return;
    }
    if (offered !== undefined) response.setHeader("Api-Version", offered);
    response.end(request.url === "/_ping" ? "OK" : '{"Id":"c1","Plugins":{}}');
  });
  socketPath = join(directory, "docker.sock");
  await new Promise<void>((resolve) => server.listen(socketPath, resolve));
  engine = new DockerEngine(socketPath);
});

afterEach(async () => {
  engine.close();
  server.closeAllConnections();
  await new Promise((resolve) => server.close(resolve));
  rmSync(directory, { recursive: true });
});

const withStartInterval: Partial<ContainerSpec> = { Healthcheck: { Test: ["CMD", "true"], StartInterval: 5_000_000 } };

function create(container: Partial<ContainerSpec>): Promise<string> {
  const { spec } = taskWith("t1", container);
  return engine.create({ name: "web.1.t1", labels: {}, spec, networking: { attachments: [], dns: [] }, files: [] });
}

test("includes a field in the request if the engine supports that field", async () => {
  offered = "1.45";
  const bind = { Type: "bind", Source: "/a", Target: "/b", BindOptions: { CreateMountpoint: true } } as const;
  const volume = { Type: "volume", Source: "v", Target: "/v", VolumeOptions: { Subpath: "p" } } as const;
  await create({ ...withStartInterval, Mounts: [bind, volume] });
  expect(requests.at(-1)).toBe("POST /v1.45/containers/create?name=web.1.t1");
  expect(body).toMatchObject({
    Healthcheck: { StartInterval: 5_000_000 },
    HostConfig: { Mounts: [{ BindOptions: { CreateMountpoint: true } }, { VolumeOptions: { Subpath: "p" } }] },
  });
});

test("names the required API version in the error for an unsupported field", async () => {
  offered = "1.41";
  await expect(create(withStartInterval)).rejects.toThrow(
    "Healthcheck.StartInterval needs engine API 1.44 (Docker Engine 25); this node's engine supports 1.41",
  );
  expect(requests).toEqual(["GET /_ping"]);
});

test("caps the API version at the newest version that Skein implements", async () => {
  offered = "1.99";
  await create({});
  await create({});
  expect(requests.map((line) => line.replace(/\?.*/, ""))).toEqual([
    "GET /_ping",
    // Log rotation depends on the engine's default log driver, which is fetched only once.
    "GET /v1.52/events",
    "GET /v1.52/info",
    "GET /v1.52/plugins",
    "GET /v1.52/images/busybox:latest/json",
    "POST /v1.52/containers/create",
    "GET /v1.52/images/busybox:latest/json",
    "POST /v1.52/containers/create",
  ]);
});

test("inspects an image that is pinned to a digest only once, however many containers use the image", async () => {
  offered = "1.44";
  const Image = `busybox@sha256:${"0".repeat(64)}`;
  await Promise.all([engine.imageVolumes(Image), engine.imageVolumes(Image)]);
  await create({ Image });
  await create({ Image });
  expect(requests.filter((line) => line.includes("/images/"))).toEqual([`GET /v1.44/images/${Image}/json`]);
});

test("negotiates the API version again after the engine was replaced", async () => {
  offered = "1.41";
  await create({});
  offered = "1.44";
  await engine.events("skein.managed", AbortSignal.timeout(5_000));
  await create(withStartInterval);
  expect(requests.at(-1)).toContain("/v1.44/containers/create");
});

test.each([
  ["1.40", "refused", "the engine supports API 1.40, but 1.41 (Docker 20.10) or later is required"],
  [undefined, "away", "the engine is not ready"],
])(
  "returns an error when the engine's API version is too old or missing (version %s, error kind %s)",
  async (version, kind, message) => {
    offered = version;
    await expect(create({})).rejects.toMatchObject({ kind, message });
    offered = "1.41";
    expect(await create({})).toBe("c1");
  },
);

describe("an unresponsive engine", () => {
  let shortTimeoutEngine: DockerEngine;
  const timeoutError = { kind: "away", message: "the engine did not respond" };
  const events = () => shortTimeoutEngine.events("skein.managed", AbortSignal.timeout(20_000));

  beforeEach(() => {
    offered = "1.45";
    shortTimeoutEngine = new DockerEngine(socketPath, { pingMs: 300, callMs: 300 });
  });
  afterEach(() => shortTimeoutEngine.close());

  test.each(["/_ping", "/events"])("reports the engine as unavailable when %s times out", async (path) => {
    ignored = path;
    await expect(events()).rejects.toMatchObject(timeoutError);
  });

  test("does not time out on an idle event stream", async () => {
    // The stream has to open within these timeouts, even on a busy host.
    shortTimeoutEngine.close();
    shortTimeoutEngine = new DockerEngine(socketPath, { callMs: 2_000 });
    const eventIterator = (await events())[Symbol.asyncIterator]();
    const eventStream = stream;
    ignored = "/info";
    await expect(shortTimeoutEngine.info()).rejects.toMatchObject(timeoutError); // By now, callMs has elapsed.
    eventStream.write('{"Type":"container","Action":"die","Actor":{"ID":"c1"}}\n');
    expect((await eventIterator.next()).value).toMatchObject({ containerId: "c1", action: "die" });
  });
});

test("caches the engine's info until the engine reloads its configuration", async () => {
  offered = "1.41";
  const countInfoRequests = (): number => requests.filter((line) => line.endsWith("/info")).length;
  await Promise.all([engine.info(), engine.info()]);
  await engine.info();
  expect(countInfoRequests()).toBe(1);
  stream.write('{"Type":"daemon","Action":"reload","Actor":{"ID":"e1"}}\n');
  await vi.waitFor(async () => {
    await engine.info();
    expect(countInfoRequests()).toBe(2);
  }, 60_000);
});

test("treats a broken network driver connection as a retryable error", async () => {
  offered = "1.41";
  ignored = "/start";
  const start = engine.start("c1");
  await vi.waitFor(() => expect(requests).toContain("POST /v1.41/containers/c1/start"), 60_000);
  pendingResponse.writeHead(500).end(JSON.stringify({ message: `NetworkDriver.Join: ${retryableDriverError}` }));
  await expect(start).rejects.toMatchObject({ kind: "away", message: expect.stringContaining("try again") });
});

test("does not apply the request timeout to a stalled image pull", async () => {
  offered = "1.45";
  ignored = "/images/create";
  const shortTimeoutEngine = new DockerEngine(socketPath, { callMs: 20 });
  const pull = shortTimeoutEngine.pull("large:1", {
    registryAuth: undefined,
    signal: AbortSignal.timeout(20_000),
  });
  pull.catch(() => undefined); // The promise is awaited below.
  await vi.waitFor(() => expect(requests.at(-1)).toContain(ignored), 60_000);
  const pulling = pendingResponse;
  ignored = "/info";
  await expect(shortTimeoutEngine.info()).rejects.toMatchObject({ kind: "away" }); // By now, callMs has elapsed.
  pulling.end('{"status":"Pull complete"}');
  await pull;
  shortTimeoutEngine.close();
});

test("times out a pull when the registry does not respond", async () => {
  ignored = "/images/create";
  const request = { registryAuth: undefined, signal: new AbortController().signal };
  const shortTimeoutEngine = new DockerEngine(socketPath, { pullMs: 1 });
  await expect(shortTimeoutEngine.pull("app:1", request)).rejects.toMatchObject({ kind: "away" });
  shortTimeoutEngine.close();
});

describe("a slow container start", () => {
  let shortTimeoutEngine: DockerEngine;
  let controller: AbortController;
  let start: Promise<void>;

  beforeEach(async () => {
    offered = "1.45";
    ignored = "/start";
    shortTimeoutEngine = new DockerEngine(socketPath, { pingMs: 20_000, callMs: 20 });
    controller = new AbortController();
    start = shortTimeoutEngine.start("c1", controller.signal);
    start.catch(() => undefined); // The tests await this promise.
    await vi.waitFor(() => expect(requests.filter((line) => line === "GET /_ping").length).toBeGreaterThan(3), 60_000);
  });
  afterEach(() => shortTimeoutEngine.close());

  test("waits for the start to finish as long as the engine responds to pings", async () => {
    pendingResponse.writeHead(500).end('{"message":"failed to mount local volume: connection timed out"}');
    await expect(start).rejects.toMatchObject({
      kind: "refused",
      message: expect.stringContaining("connection timed out"),
    });
  });

  test("cancels the request when its signal aborts", async () => {
    controller.abort();
    await expect(start).rejects.toMatchObject({ kind: "away" });
  });

  test("fails when the engine stops responding to pings", async () => {
    ignored = "/";
    server.closeAllConnections();
    await expect(start).rejects.toMatchObject({ kind: "away" });
  });
});

test.each(['{"errorDetail":{"message":"no space left"}}', '{"error":"no space left"}'])(
  "reports a failed image pull when the last line of the response is %s",
  async (line) => {
    offered = "1.52";
    ignored = "/images/create";
    const request = { registryAuth: undefined, signal: AbortSignal.timeout(20_000) };
    const pull = engine.pull("app:1", request);
    pull.catch(() => undefined); // The promise is awaited below.
    await vi.waitFor(() => expect(requests.at(-1)).toContain(ignored), 60_000);
    pendingResponse.end(`{"status":"Pulling"}\n${line}\n`);
    await expect(pull).rejects.toMatchObject({ kind: "refused", message: "no space left" });
  },
);

test.each([
  ["1.47", { "net.ipv4.conf.eth0.rp_filter": "2", "net.core.somaxconn": "99" }, { a: "b" }],
  [
    "1.48",
    { "net.core.somaxconn": "99" },
    { a: "b", "com.docker.network.endpoint.sysctls": "net.ipv4.conf.IFNAME.rp_filter=2" },
  ],
])(
  "sends sysctls in the form that the engine's API version expects (API %s, container sysctls %j, network options %j)",
  async (version, Sysctls, DriverOpts) => {
    offered = version;
    const network: EngineNetwork = {
      ...{ name: "app", driver: "skein", ipamDriver: "default", subnet: "", gateway: "" },
      ...{ internal: false, options: {}, labels: {} },
    };
    const { spec } = taskWith("t1", { Sysctls: { "net.ipv4.conf.eth0.rp_filter": "2", "net.core.somaxconn": "99" } });
    const attachments = [{ network, address: "", driverOptions: { a: "b" } }];
    await engine.create({ name: "web.1.t1", labels: {}, spec, networking: { attachments, dns: [] }, files: [] });
    expect(body).toMatchObject({ NetworkingConfig: { EndpointsConfig: { app: { DriverOpts } } } });
    expect((body as { HostConfig: object }).HostConfig).toHaveProperty("Sysctls", Sysctls);
  },
);
