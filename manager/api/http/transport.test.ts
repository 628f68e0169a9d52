import { readFile, rename, stat, writeFile } from "node:fs/promises";
import { createServer } from "node:net";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { createApi } from "../api.ts";
import { FakeEndpoint } from "../test/fake-endpoint.ts";
import { sample } from "../test/fake-manager.ts";

let endpoint: FakeEndpoint;
beforeEach(async () => {
  endpoint = await FakeEndpoint.start();
});
afterEach(() => endpoint.stop());

test("removes the socket and disconnects clients on close", async () => {
  const reply = await endpoint.open("GET", "/slow");
  const cut = new Promise((resolve) => reply.once("close", resolve).on("error", () => undefined));
  await endpoint.api.close();
  await cut;
  await expect(stat(endpoint.socketPath)).rejects.toThrow("ENOENT");
});

test("adds the server headers to every response and a trailing newline to JSON bodies", async () => {
  const reply = await endpoint.get("/v1.41/services");
  expect(reply.status).toBe(200);
  expect(reply.headers).toMatchObject({
    "api-version": "1.55",
    ostype: "linux",
    server: "Docker/28.2.2 (linux)",
    "docker-experimental": "false",
    "content-type": "application/json",
  });
  expect(reply.text).toBe("[]\n");
});

describe("API versions", () => {
  test.each(["/services", "/v1.24/services", "/v1.50/services"])("accepts the path %s", async (path) => {
    expect((await endpoint.get(path)).status).toBe(200);
  });

  test.each([
    ["/v1.56/services", "client version 1.56 is too new. Maximum supported API version is 1.55"],
    ["/v2.0/images/json", "client version 2.0 is too new. Maximum supported API version is 1.55"],
    [
      "/v1.23/nodes",
      "client version 1.23 is too old. Minimum supported API version is 1.24, please upgrade your client to a newer version",
    ],
  ])("rejects %s", async (path, message) => {
    expect(await endpoint.get(path)).toMatchObject({ status: 400, value: { message } });
  });
});

test.each([
  ["GET", "/services/x/unknown"],
  ["PATCH", "/services"],
  ["GET", "/v1.41/swarm/nonsense"],
])("returns 404 for an unknown swarm route: %s %s", async (method, path) => {
  expect(await endpoint.send(method, path, undefined, {})).toMatchObject({
    status: 404,
    value: { message: "page not found" },
  });
  expect(endpoint.engine.requests).toEqual([]);
});

test.each(["/services", "/images/json"])("serves a request whose URL is nearly 1 MiB long: %s", async (path) => {
  expect((await endpoint.get(`${path}?options=${"x".repeat(1_000_000)}`)).status).toBe(200);
});

describe("request bodies", () => {
  const path = "/secrets/create";
  test.each([
    [
      "an unsupported content type",
      "x",
      "text/plain",
      "unsupported Content-Type header (text/plain): must be 'application/json'",
    ],
    [
      "a malformed content type",
      "x",
      "nonsense",
      "unsupported Content-Type header (nonsense): must be 'application/json'",
    ],
    ["junk after the value", '{"Name":"a"} x', "application/json", "unexpected content after JSON"],
    ["no JSON", "{", "application/json", "invalid JSON: "],
    [
      "deeply nested arrays",
      "[".repeat(100_000),
      "application/json",
      "invalid JSON: arrays and objects are nested more than 200 levels deep",
    ],
    [
      "a field of the wrong type",
      '{"name":5}',
      "application/json; charset=utf-8",
      "invalid JSON: Name must be a string",
    ],
  ])("rejects %s", async (_, body, type, message) => {
    const reply = await endpoint.post(path, body, { "content-type": type });
    expect(reply.status).toBe(400);
    expect(reply.headers["content-type"]).toBe("application/json");
    expect(reply.value).toEqual({ message: expect.stringContaining(message) });
  });

  test("matches keys case-insensitively, treats null as unset and ignores unknown keys", async () => {
    const reply = await endpoint.post(path, { NAME: "a", labels: null, dAtA: "eA==", Whatever: [1] });
    expect(reply.status).toBe(201);
    expect(endpoint.manager.commands).toEqual([
      { kind: "createSecret", spec: { Name: "a", Labels: {}, Data: "eA==" } },
    ]);
  });

  test("treats an empty body as an empty object", async () => {
    const reply = await endpoint.send("POST", path, undefined, {});
    expect(reply).toMatchObject({ status: 400, value: { message: expect.stringContaining("name must be provided") } });
  });

  test("rejects a body over the size limit", async () => {
    const reply = await endpoint.post(path, "x".repeat(16 * 1024 * 1024 + 1));
    expect(reply.status).toBe(413);
  });
});

test("logs an unexpected error and returns 500 with the error's message", async () => {
  endpoint.manager.nextResult = () => {
    throw new Error("surprise");
  };
  expect(await endpoint.post("/secrets/create", { Name: "a", Data: "eA==" })).toMatchObject({
    status: 500,
    value: { message: "surprise" },
  });
  expect(endpoint.logged).toEqual([expect.stringContaining("surprise")]);
});

describe("the API socket", () => {
  test("makes the socket accessible only to its owner and group", async () => {
    expect((await stat(endpoint.socketPath)).mode & 0o777).toBe(0o660);
  });

  const apiOn = async (path: string): Promise<void> => {
    const options = { node: endpoint.node, engineSocket: endpoint.engineSocket, version: "1", log: console };
    const api = createApi({ ...options, clock: { now: () => sample.at, monotonic: () => 0 } });
    await api.listen(path).finally(() => api.close());
  };

  test("replaces a stale socket left by a dead process", async () => {
    const stale = `${endpoint.directory}/stale.sock`;
    const dead = createServer();
    await new Promise<void>((resolve) => dead.listen(`${stale}.first`, resolve));
    // Move the socket file to simulate a stale socket. When the server closes, Node.js removes only the original path,
    // so the moved file stays behind.
    await rename(`${stale}.first`, stale);
    await new Promise((resolve) => dead.close(resolve));
    expect((await stat(stale)).isSocket()).toBe(true);
    await apiOn(stale);
  });

  test("does not replace a socket that is in use", async () => {
    await expect(apiOn(endpoint.socketPath)).rejects.toThrow("another process is listening on");
  });

  test("does not replace a regular file", async () => {
    const path = `${endpoint.directory}/notes`;
    await writeFile(path, "mine");
    await expect(apiOn(path)).rejects.toThrow("is not a socket");
    expect(await readFile(path, "utf8")).toBe("mine");
  });
});
