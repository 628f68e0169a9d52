import { once } from "node:events";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { get } from "node:http";
import { text } from "node:stream/consumers";
import { connect } from "node:tls";
import { afterEach, beforeEach, expect, test } from "vitest";
import { WebSocket } from "ws";
import { openDashboard } from "../../dashboard/server/local.ts";
import { addDashboard } from "../../dashboard/server/remote.ts";
import { openTlsRequest, RemoteEndpoint, sha256 } from "./test/remote-endpoint.ts";

/*
 * Tests the dashboard when it is served on the API's address. A signed-in user has the permissions of their access
 * grant. All other users have no permissions.
 */

let endpoint: RemoteEndpoint;
let port: number;
beforeEach(async () => {
  endpoint = await RemoteEndpoint.start();
  port = await endpoint.listen({});
  const pages = `${endpoint.base.directory}/pages`;
  mkdirSync(pages);
  writeFileSync(`${pages}/index.html`, "<title>Skein</title>");
  for (const server of endpoint.servers) addDashboard(server, pages);
});
afterEach(() => endpoint.stop());

/** Sends a request without using fetch, because fetch sets some headers itself. */
function requestWithoutTls(url: string, headers: Record<string, string>): Promise<string> {
  return new Promise((resolve, reject) => {
    get(url, { headers, agent: false }, (reply) => text(reply).then(resolve, reject)).once("error", reject);
  });
}

const fromPage = { "sec-fetch-site": "same-origin" };
const signedIn = { authorization: "Bearer skein_1" };
const protocols = ["skein", "bearer.skein_1"];

async function sendRequest(path, headers = {}, { method = "GET", body = "", ...more } = {}) {
  const reply = await openTlsRequest({ ca: endpoint.root.certificate, port, path, method, headers, ...more }, body);
  let text = "";
  for await (const part of reply) text += part;
  return { status: reply.statusCode, text };
}

test("serves the dashboard and the API on the same address", async () => {
  endpoint.grant("ci", { kind: "token", digest: sha256("skein_1") });
  const page = await sendRequest("/services", { "sec-fetch-dest": "document", "sec-fetch-site": "none" });
  expect(page).toMatchObject({ status: 200, text: "<title>Skein</title>" });
  expect(await sendRequest("/services", { authorization: "Bearer skein_1" })).toMatchObject({
    status: 200,
    text: "[]\n",
  });
  expect((await sendRequest("/services")).status).toBe(401);
});

test("signs a user in with a token", async () => {
  const grant = endpoint.grant("alice", { kind: "token", digest: sha256("skein_1") }, { role: "view" });
  expect((await sendRequest("/api/services", fromPage)).status).toBe(401);
  expect((await sendRequest("/api/services", { ...fromPage, ...signedIn })).status).toBe(200);
  const changed = await sendRequest("/api/services/create", { ...fromPage, ...signedIn }, { method: "POST" });
  expect(changed).toMatchObject({ status: 403, text: expect.stringContaining("alice has the role view") });
  endpoint.revoke(grant);
  expect((await sendRequest("/api/services", { ...fromPage, ...signedIn })).status).toBe(401);
});

test("accepts a browser's client certificate only for requests from the dashboard's origin", async () => {
  const bob = endpoint.client("bob");
  endpoint.grant("bob", { kind: "key", digest: bob.digest });
  const clientTls = { cert: readFileSync(bob.cert), key: readFileSync(bob.key) };
  expect((await sendRequest("/api/services", fromPage, clientTls)).status).toBe(200);
  for (const site of ["cross-site", "same-site"]) {
    expect((await sendRequest("/api/services", { "sec-fetch-site": site }, clientTls)).status).not.toBe(200);
  }
});

test("`skein dashboard` shows a remote cluster to a user with a client certificate", async () => {
  const bob = endpoint.client("bob");
  endpoint.grant("bob", { kind: "key", digest: bob.digest });
  const clientTls = { ca: endpoint.root.certificate, cert: readFileSync(bob.cert), key: readFileSync(bob.key) };
  const api = { connect: () => connect({ host: "127.0.0.1", port, ...clientTls }), headers: {} };
  const local = await openDashboard({
    uiDirectory: `${endpoint.base.directory}/pages`,
    api,
    generateSecret: () => "secret",
  });
  const { origin } = new URL(local.link);
  const headers = { authorization: "Bearer secret", "sec-fetch-site": "same-origin", "sec-fetch-mode": "cors" };
  expect(await requestWithoutTls(`${origin}/api/services`, headers)).toBe("[]\n");
  await local.close();
});

test("opens a terminal only for a signed-in user on the dashboard's origin", async () => {
  endpoint.grant("ci", { kind: "token", digest: sha256("skein_1") });
  const open = (headers, said = protocols) => {
    const options = { ca: endpoint.root.certificate, headers };
    const shell = new WebSocket(`wss://127.0.0.1:${port}/terminal/abc`, said, options);
    return new Promise((resolve) => {
      shell.once("error", ({ message }) => resolve(message));
      shell.once("close", (code, reason) => resolve(`${code} ${reason}`));
      shell.once("message", (text) => {
        resolve(String(text));
        shell.close();
      });
    });
  };
  const origin = `https://127.0.0.1:${port}`;
  expect(await open({ origin }, ["skein"])).toMatch(/401/);
  expect(await open({ origin: "https://evil.example" })).toMatch(/hang up|closed/);
  expect(await open({ origin })).not.toMatch(/401|hang up/);
});

test("closes a terminal when its user's access is revoked", async () => {
  const grant = endpoint.grant("ci", { kind: "token", digest: sha256("skein_1") });
  const options = { ca: endpoint.root.certificate, headers: { origin: `https://127.0.0.1:${port}` } };
  const shell = new WebSocket(`wss://127.0.0.1:${port}/terminal/abc`, protocols, options);
  await once(shell, "message");
  expect(endpoint.base.engine.connections).toBe(1);
  const closed = once(shell, "close");
  endpoint.revoke(grant);
  await closed;
  await expect.poll(() => endpoint.base.engine.connections).toBe(0);
});
