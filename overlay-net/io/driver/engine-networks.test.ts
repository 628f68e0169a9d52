import { mkdtempSync, rmSync } from "node:fs";
import { createServer } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, beforeEach, expect, test } from "vitest";
import { removeEngineNetworks } from "./engine-networks.ts";

const directory = mkdtempSync(join(tmpdir(), "skein-networks-"));
const socket = join(directory, "engine.sock");
let oldest = 24;
let newest: number | undefined = 41;
let requests: string[] = [];
let networks: readonly { readonly Id: string; readonly Driver: string; readonly labels: readonly string[] }[] = [];

type Filters = Readonly<Record<string, readonly string[]>>;

/** A mock Docker Engine. Like the real engine, it accepts only API versions from `oldest` to `newest`. */
const engine = createServer(({ method, url = "" }, response) => {
  if (newest !== undefined) response.setHeader("Api-Version", `1.${newest}`);
  if (url === "/_ping") return void response.end("OK");
  const [, minor, path = ""] = /^\/v1\.(\d+)([^?]*)/.exec(url) ?? [];
  requests.push(`${method} ${url.replace(/\?.*/, "")}`);
  if (Number(minor) < oldest || Number(minor) > (newest ?? 0)) {
    return void response.writeHead(400).end(`{"message":"client version 1.${minor} is not supported"}`);
  }
  if (method === "DELETE") networks = networks.filter(({ Id }) => path !== `/networks/${Id}`);
  if (method !== "GET") return void response.writeHead(204).end();
  const { driver = [], label = [] }: Filters = JSON.parse(
    new URLSearchParams(url.split("?")[1]).get("filters") ?? "{}",
  );
  const listed = networks.filter(
    ({ Driver, labels }) => driver.every((value) => value === Driver) && label.every((value) => labels.includes(value)),
  );
  const Containers = { c1: { EndpointID: "e1", IPv4Address: "10.0.1.2/24" } };
  response.end(JSON.stringify(path === "/networks" ? listed : { Containers }));
});

beforeAll(() => new Promise<void>((resolve) => engine.listen(socket, resolve)));
beforeEach(() => {
  requests = [];
  networks = [{ Id: "n1", Driver: "skein", labels: ["skein.managed", "skein.network"] }];
});
afterAll(() => {
  engine.close();
  rmSync(directory, { recursive: true });
});

test.each([
  [24, 41],
  [44, 52],
])("removes networks from an engine that supports API versions 1.%i to 1.%i", async (min, max) => {
  [oldest, newest] = [min, max];
  await removeEngineNetworks(socket);
  expect(requests).toEqual([
    `GET /v1.${max}/networks`,
    `GET /v1.${max}/networks/n1`,
    `POST /v1.${max}/networks/n1/disconnect`,
    `DELETE /v1.${max}/networks/n1`,
    `GET /v1.${max}/networks`,
  ]);
});

test("removes swarm networks that use built-in drivers, but keeps the user's own networks", async () => {
  networks = [
    { Id: "lan", Driver: "macvlan", labels: ["skein.managed", "skein.network"] },
    { Id: "near", Driver: "bridge", labels: ["skein.managed", "skein.network"] },
    { Id: "mine", Driver: "macvlan", labels: [] },
  ];
  await removeEngineNetworks(socket);
  expect(networks.map(({ Id }) => Id)).toEqual(["mine"]);
});

test("fails when the engine does not report its API version", async () => {
  newest = undefined;
  await expect(removeEngineNetworks(socket)).rejects.toThrow("is not ready");
  expect(requests).toEqual([]);
});
