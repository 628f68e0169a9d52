import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { gunzipSync } from "node:zlib";
import { expect, onTestFinished, test } from "vitest";
import { WebSocket, WebSocketServer } from "ws";
import { startTask } from "./test/harness.ts";
import { echo, OptionSite, protocols } from "./test/option-site.ts";

/* Serves one route for each pair of options. Each option must have its effect there, and no other option may. */

const cacheForever = "public, max-age=31536000, immutable";
const values = {
  "response-headers": `Cache-Control: ${cacheForever}\nX-Frame-Options: DENY`,
  "request-headers": "X-Stage: test",
  cors: "https://a.test",
  compress: "true",
  "rate-limit": "8/h",
  "max-body": "1k",
  timeout: "2s",
  "error-page": "config:page",
  "forward-auth": "sso/",
  auth: "secret:users",
  sticky: "true",
  maintenance: "true",
};
type Key = keyof typeof values;
const allKeys = Object.keys(values) as Key[];
const combinations = [
  ...allKeys.flatMap((first, index) => allKeys.slice(index + 1).map((second) => [first, second])),
  allKeys.filter((key) => key !== "maintenance"),
];
const credentials = { authorization: `Basic ${btoa("ann:secret")}`, cookie: "session=valid" };

async function deployCombinations(site: OptionSite): Promise<void> {
  const web = await startTask("web", (incoming, response) => {
    if (incoming.url === "/crash") incoming.socket.destroy();
    else if (incoming.url === "/missing") response.writeHead(404).end();
    else if (incoming.url !== "/hang") echo(incoming, response.setHeader("content-type", "application/json"));
  });
  new WebSocketServer({ server: web.server }).on("connection", (socket) =>
    socket.on("message", (data) => socket.send(data)),
  );
  const sso = await startTask("sso", ({ headers }, response) => response.writeHead(headers.cookie ? 204 : 302).end());
  const services = combinations.map((keys, index) => [
    `r${index}`,
    { keys: Object.fromEntries(keys.map((key) => [key, values[key]])), tasks: [web] },
  ]);
  const files = {
    "config/page": "Sorry",
    "secret/users": `ann:${execFileSync("openssl", ["passwd", "-6", "secret"])}`,
  };
  expect(await site.deploy({ ...Object.fromEntries(services), sso: { tasks: [sso] } }, files)).toEqual([]);
}

/** Returns a function that sends a request, and checks the status and the headers that apply to every response. */
function createSender(site: OptionSite, keys: readonly Key[]) {
  return async (status: number, path: string, { headers = credentials, ...request }: Record<string, unknown> = {}) => {
    const response = await site.send(`r${combinations.indexOf(keys)}${path}`, {
      ...request,
      headers: { origin: values.cors, ...headers },
    });
    expect(
      {
        status: response.status,
        isCacheable: response.headers["cache-control"]?.includes(cacheForever) === true,
        hasHeader: "x-frame-options" in response.headers,
        hasCors: "access-control-allow-origin" in response.headers,
        hasErrorPage: response.text === "Sorry",
      },
      `${keys.join(" + ")}: ${path}`,
    ).toEqual({
      status,
      isCacheable: keys.includes("response-headers") && status === 200,
      hasHeader: keys.includes("response-headers"),
      hasCors: keys.includes("cors"),
      hasErrorPage: keys.includes("error-page") && (status === 502 || status === 504),
    });
    return response;
  };
}

async function checkRequests(site: OptionSite, keys: readonly Key[]): Promise<void> {
  const has = (key: Key): boolean => keys.includes(key);
  const send = createSender(site, keys);
  const ok = has("maintenance") ? 503 : 200;
  const upload = { method: "POST", body: Buffer.alloc(1_025) };
  await send(has("auth") ? 401 : has("forward-auth") ? 302 : ok, "/anonymous", { headers: {} });
  await send(has("max-body") ? 413 : ok, "/sized", { ...upload, headers: { ...credentials, "content-length": 1_025 } });
  const { body, headers } = await send(ok, "/", { headers: { ...credentials, "accept-encoding": "gzip" } });
  if (has("maintenance")) return;
  expect("x-stage" in JSON.parse(String(has("compress") ? gunzipSync(body) : body)).headers).toBe(
    has("request-headers"),
  );
  expect("set-cookie" in headers).toBe(has("sticky"));
  // A shared cache must not store the cookie.
  if (has("response-headers")) expect(/private/.test(headers["cache-control"] ?? "")).toBe(has("sticky"));
  await send(has("max-body") ? 413 : 200, "/unsized", upload);
  await send(404, "/missing");
  await send(502, "/crash", { method: "POST", body: Buffer.alloc(10) });
}

async function openWebSocket(site: OptionSite, keys: readonly Key[]): Promise<WebSocket> {
  const headers = { ...credentials, host: `r${combinations.indexOf(keys)}.site.test` };
  const socket = new WebSocket(`wss://${site.harness.address}:${site.harness.options.httpsPort}`, {
    headers,
    servername: headers.host,
    rejectUnauthorized: false,
  });
  onTestFinished(() => socket.terminate());
  await once(socket, "open");
  return socket;
}

/** Keeps the WebSocket idle until a later request has timed out. */
async function checkTimeout(site: OptionSite, keys: readonly Key[], socket: WebSocket): Promise<void> {
  const send = createSender(site, keys);
  await (keys.includes("timeout") ? send(504, "/hang") : send(200, "/"));
  expect(socket.readyState, keys.join(" + ")).toBe(WebSocket.OPEN);
  const reply = Promise.race([once(socket, "message"), once(socket, "close")]);
  socket.send(Buffer.alloc(2_000));
  expect((await reply)[0].length, `${keys.join(" + ")}: WebSocket`).toBe(2_000);
  if (keys.includes("rate-limit")) await send(429, "/limited");
}

test.each(protocols)(
  "applies every pair of options, and all options together, over %s",
  async (protocol) => {
    const site = new OptionSite(protocol);
    await deployCombinations(site);
    for (const keys of combinations) await checkRequests(site, keys);
    const sockets = new Map<readonly Key[], WebSocket>();
    for (const keys of combinations)
      if (!keys.includes("maintenance")) sockets.set(keys, await openWebSocket(site, keys));
    await Promise.all([...sockets].map(([keys, socket]) => checkTimeout(site, keys, socket)));
  },
  120_000,
);
