import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { createServer } from "node:http";
import { tmpdir } from "node:os";
import { expect, onTestFinished, test } from "vitest";
import { createApi } from "./client.ts";

const features = { "skein-features": "idempotency-key" };

async function connect(headers: Readonly<Record<string, string>>, version: string, pinnedVersion?: string) {
  const directory = mkdtempSync(`${tmpdir()}/skein-version-`);
  const [path, requests] = [`${directory}/sock`, [] as string[]];
  const server = createServer(({ method, url }, response) => {
    requests.push(`${method} ${url}`);
    response.writeHead(200, headers).end(JSON.stringify({ Components: [{ Name: "Skein", Version: version }] }));
  }).listen(path);
  onTestFinished(() => {
    server.close();
    rmSync(directory, { recursive: true });
  });
  await once(server, "listening");
  const options = { warn: () => undefined, signal: new AbortController().signal };
  return { api: createApi({ kind: "unix", path, text: path }, pinnedVersion, options), requests };
}

test.each([
  ["0.2.0", features, undefined],
  ["0.2.0", features, "1.41"],
  ["0.1.0", { server: "Docker/28.2.2 (linux)" }, undefined],
])("sends no change to a daemon with version %s, but reads its version (%j, %s)", async (version, headers, pinned) => {
  const { api, requests } = await connect(headers, version, pinned);
  await expect(api.post("/services/create")).rejects.toThrow(new RegExp(`runs Skein ${version}.*to 0.3 first`));
  expect(requests).toEqual(["HEAD /_ping", "GET /version"]);
  await api.get("/version");
});

test.each([
  ["0.3.0", features, ["GET /version"]],
  ["0.4.0", { ...features, "skein-version": "0.4.0" }, []],
])("accepts version %s, and requests it only if the ping response lacks it", async (version, headers, extra) => {
  const { api, requests } = await connect(headers, version);
  await api.post("/services/create");
  expect(requests).toEqual(["HEAD /_ping", ...extra, "POST /services/create"]);
});
