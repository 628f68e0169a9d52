import { mkdtempSync, rmSync } from "node:fs";
import { createServer, type Server } from "node:http";
import { connect } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, expect, test } from "vitest";
import { createEngine, type Engine } from "./engine.ts";

let directory: string;
let server: Server;

afterEach(async () => {
  await new Promise((resolve) => server.close(resolve));
  rmSync(directory, { recursive: true });
});

/** Starts a fake engine that supports API versions from `MinAPIVersion` to `ApiVersion`. */
async function startEngine(versions: {
  readonly ApiVersion: string;
  readonly MinAPIVersion?: string;
}): Promise<Engine> {
  server = createServer((_, response) => response.end(JSON.stringify(versions)));
  directory = mkdtempSync(join(tmpdir(), "skein-versions-"));
  const socket = join(directory, "engine.sock");
  await new Promise<void>((resolve) => server.listen(socket, resolve));
  return createEngine(() => connect(socket));
}

test.each([
  ["/v1.50/images/json", "/v1.50/images/json"],
  ["/v1.44/containers/json?all=1", "/v1.44/containers/json?all=1"],
  ["/v1.24/containers/json?all=1", "/v1.44/containers/json?all=1"],
  ["/v1.55/images/json", "/v1.52/images/json"],
])("rewrites the path %s to %s for an engine that supports API 1.44 to 1.52", async (url, requested) => {
  const engine = await startEngine({ ApiVersion: "1.52", MinAPIVersion: "1.44" });
  expect(await engine.translatePath(url)).toBe(requested);
});

test.each([
  ["/v1.50/images/json", "/v1.41/images/json"],
  ["/v1.24/volumes/prune", "/v1.24/volumes/prune"],
  ["/images/json", "/images/json"],
])("rewrites the path %s to %s for an engine that supports API 1.12 to 1.41", async (url, requested) => {
  const engine = await startEngine({ ApiVersion: "1.41", MinAPIVersion: "1.12" });
  expect(await engine.translatePath(url)).toBe(requested);
});

test("uses Skein's newest API version for an unversioned request to a newer engine", async () => {
  const engine = await startEngine({ ApiVersion: "1.60", MinAPIVersion: "1.44" });
  expect(await engine.translatePath("/images/json")).toBe("/v1.55/images/json");
});
