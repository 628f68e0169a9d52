import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createServer, request } from "node:http";
import { type AddressInfo, connect } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, beforeEach, expect, test } from "vitest";
import { WebSocket } from "ws";
import { type Dashboard, openDashboard } from "./local.ts";

const pages = mkdtempSync(join(tmpdir(), "skein-pages-"));
const apiRequests: string[] = [];
/** A fake API that echoes requests and provides an echo shell. */
const api = createServer((incoming, response) => {
  apiRequests.push(`${incoming.method} ${incoming.url} ${incoming.headers.authorization ?? "nobody"}`);
  response.end(JSON.stringify({ url: incoming.url }));
}).on("upgrade", (_incoming, socket) => {
  socket.write("HTTP/1.1 101 UPGRADED\r\nConnection: Upgrade\r\nUpgrade: tcp\r\n\r\n$ ");
  socket.on("data", (bytes) => socket.write(bytes));
  socket.on("error", () => undefined);
});
let dashboard: Dashboard;
let port: number;

beforeAll(async () => {
  writeFileSync(join(pages, "index.html"), "<title>Skein</title>");
  await new Promise<void>((resolve) => api.listen(0, "127.0.0.1", resolve));
});
beforeEach(async () => {
  await dashboard?.close();
  const secrets = ["session", "ticket", "second-ticket"];
  const { port: apiPort } = api.address() as AddressInfo;
  const secret = () => secrets.shift() ?? "";
  dashboard = await openDashboard({
    uiDirectory: pages,
    api: { connect: () => connect(apiPort, "127.0.0.1"), headers: {} },
    generateSecret: secret,
  });
  port = Number(new URL(dashboard.link).port);
});
afterAll(async () => {
  await dashboard.close();
  api.close();
  rmSync(pages, { recursive: true });
});

/** Avoids fetch, which cannot send the headers that a browser sends. */
function sendRequest(path, headers = {}, { method = "GET", body = "" } = {}) {
  return new Promise<{ status?: number; text: string; policy: string }>((resolve, reject) => {
    const sent = request({ host: "127.0.0.1", port, path, method, headers: { host: `127.0.0.1:${port}`, ...headers } });
    sent.on("error", reject).on("response", async (response) => {
      let text = "";
      for await (const part of response) text += part;
      resolve({ status: response.statusCode, text, policy: String(response.headers["content-security-policy"] ?? "") });
    });
    sent.end(body);
  });
}

function open(link = dashboard.link) {
  return sendRequest("/open", {}, { method: "POST", body: new URL(link).hash.replace("#open=", "") });
}

test("grants API access only to the first browser that opens the link", async () => {
  const page = await sendRequest("/services/abc");
  expect(page).toMatchObject({ status: 200, text: "<title>Skein</title>" });
  expect(page.policy).toContain("default-src 'none'; script-src 'self'");
  const { text: session } = await open();
  expect(await open()).toMatchObject({ status: 401, text: "" });
  expect((await sendRequest("/api/services")).status).toBe(401);
  expect((await sendRequest("/api/services", { authorization: "Bearer guess" })).status).toBe(401);
  expect((await sendRequest("/api/services", { authorization: `Bearer ${session}` })).status).toBe(200);
});

test("signs in one more browser with each new link, and keeps the first browser signed in", async () => {
  const first = await open();
  const link = dashboard.createLink();
  const second = await open(link);
  expect((await open(link)).status).toBe(401);
  for (const { text } of [first, second])
    expect((await sendRequest("/api/services", { authorization: `Bearer ${text}` })).status).toBe(200);
});

test("rejects requests with an unexpected Host header", async () => {
  const { text: session } = await open();
  const headers = { host: `evil.example:${port}`, authorization: `Bearer ${session}` };
  for (const path of ["/", "/api/services"]) expect((await sendRequest(path, headers)).status).toBe(421);
});

test("names its address to a browser that opens localhost", async () => {
  const { status, text } = await sendRequest("/", { host: `localhost:${port}` });
  expect(status).toBe(421);
  expect(text).toContain(`http://127.0.0.1:${port}/`);
});

test("proxies requests unchanged, without the session token", async () => {
  const { text: session } = await open();
  apiRequests.length = 0;
  const { text } = await sendRequest("/api/services?status=1", { authorization: `Bearer ${session}` });
  expect(text).toBe('{"url":"/services?status=1"}');
  expect(apiRequests).toEqual(["GET /services?status=1 nobody"]);
});

test("connects a terminal to its exec session only with a valid session token", async () => {
  const { text: session } = await open();
  const shell = new WebSocket(`ws://127.0.0.1:${port}/terminal/abc`, ["skein", `bearer.${session}`]);
  let screen = "";
  shell.on("message", (bytes) => {
    screen += String(bytes);
  });
  await new Promise((resolve) => shell.once("open", resolve));
  expect(shell.protocol).toBe("skein");
  shell.send("ls\n");
  await expect.poll(() => screen).toBe("$ ls\n");
  shell.close();
  const other = new WebSocket(`ws://127.0.0.1:${port}/terminal/abc`, ["skein", "bearer.guess"]);
  expect(await new Promise((resolve) => other.once("error", ({ message }) => resolve(message)))).toMatch(
    /hang up|closed/,
  );
});
