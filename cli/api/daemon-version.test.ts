import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { createServer } from "node:http";
import { tmpdir } from "node:os";
import { expect, onTestFinished, test } from "vitest";
import { version } from "../../base/version.ts";
import { formatResultTable } from "../../client/stack/result-table.ts";
import { createApi } from "./client.ts";

const features = { "skein-features": "idempotency-key" };

async function connect(headers: Readonly<Record<string, string>>, pinnedVersion?: string) {
  const directory = mkdtempSync(`${tmpdir()}/skein-version-`);
  const [path, requests] = [`${directory}/sock`, [] as string[]];
  const userAgents = new Set();
  const server = createServer(({ method, url, headers: received }, response) => {
    userAgents.add(received["user-agent"]);
    requests.push(`${method} ${url}`);
    response
      .writeHead(url === "/new" || url?.includes("/status") ? 404 : 200, headers)
      .end(JSON.stringify({ message: "page not found" }));
  }).listen(path);
  onTestFinished(() => {
    server.close();
    rmSync(directory, { recursive: true });
  });
  await once(server, "listening");
  const options = { warn: () => undefined, signal: new AbortController().signal };
  return { api: createApi({ kind: "unix", path, text: path }, pinnedVersion, options), requests, userAgents };
}

test.each([
  [features, undefined, "runs a version of Skein before 0.4, .* to 0.4 first"],
  [features, "1.41", "runs a version of Skein before 0.4, .* to 0.4 first"],
  [{ ...features, "skein-version": "0.7.0" }, undefined, "runs Skein 0.7.0, .* to 0.6 first"],
])("sends no change to an unsupported daemon, but reads its version (%j, %s)", async (headers, pinned, message) => {
  const { api, requests } = await connect(headers, pinned);
  await expect(api.post("/services/create")).rejects.toThrow(new RegExp(message));
  expect(requests).toEqual(["HEAD /_ping"]);
  await api.get("/version");
});

test.each([{}, { ...features, "skein-version": "0.4.0" }, { ...features, "skein-version": "0.6.1" }])(
  "accepts a Docker Engine and the adjacent versions (%j)",
  async (headers) => {
    const { api, requests } = await connect(headers);
    await api.post("/services/create");
    expect(requests).toEqual(["HEAD /_ping", "POST /services/create"]);
  },
);

test("sends its version with every request", async () => {
  const { api, userAgents } = await connect({});
  await api.post("/services/create");
  expect([...userAgents]).toEqual([`Skein/${version}`]);
});

test("names the upgrade if an older daemon lacks the route", async () => {
  const { api } = await connect({ ...features, "skein-version": "0.4.0" });
  await expect(api.post("/new")).rejects.toThrow("runs Skein 0.4.0, which lacks this command");
});

test("names the upgrade if the leader behind an upgraded daemon lacks the route", async () => {
  const { api } = await connect({ ...features, "skein-version": "0.5.0" });
  await expect(api.post("/new")).rejects.toThrow(/If the leader runs an older version.*skein machine upgrade/);
});

test.each(["0.4.0", "0.5.0"])("ends a deploy without a table if the leader has none (daemon %s)", async (daemon) => {
  const { api } = await connect({ ...features, "skein-version": daemon });
  const subject = { stack: "shop", deployed: ["shop_web"], describeOther: () => "" };
  expect(await formatResultTable(api, subject)).toEqual({ text: "", down: [] });
});
