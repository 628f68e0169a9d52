import { afterEach, beforeEach, expect, test } from "vitest";
import { FakeEndpoint } from "../../manager/api/test/fake-endpoint.ts";
import { sample } from "../../manager/api/test/fake-manager.ts";
import { stackLabel } from "../../model/labels/affinity.ts";
import { asId } from "../../model/shared/id.ts";
import { skein } from "../test/session.ts";

const meta = { version: 1, createdAt: sample.at, updatedAt: sample.at };
let endpoint: FakeEndpoint;
beforeEach(async () => {
  endpoint = await FakeEndpoint.start();
  endpoint.node.presumed = { manager: endpoint.manager, confirm: async () => true };
  putNode({});
});
afterEach(() => endpoint.stop());

function putNode(proxy: object): void {
  const node = sample.node("n1", "w1");
  endpoint.manager.put("node", {
    ...node,
    ...(node.description && { description: { ...node.description, proxy } }),
  });
}

function putService(name: string, keys: Readonly<Record<string, string>>, task: object = {}) {
  const labels = Object.entries({ port: "3000", ...keys }).map(([key, value]) => [`skein.http.${key}`, value]);
  const Labels = { [stackLabel]: name.split("_")[0], ...Object.fromEntries(labels) };
  const service = sample.service(name, sample.spec(name, { Labels }));
  endpoint.manager.put("service", service);
  endpoint.manager.put(
    "task",
    sample.task(name, service, { nodeId: asId("n1"), gatewayAddress: "10.255.0.2", ...task }),
  );
  return service;
}

function putCertificate(host: string, notAfter = Date.parse("2036-01-02")): void {
  const issued = { chain: "chain", key: "PRIVATE", notBefore: sample.at, notAfter };
  endpoint.manager.put("certificate", { id: `acme/${host}`, meta, host, issuer: "acme", issued });
}

const run = (...args: string[]) => skein(["route", "inspect", ...args], { host: `unix://${endpoint.socketPath}` });
const inspect = async (url: string) => JSON.parse((await run("--format=json", url)).stdout);

test("prints the route, certificate, options and ready tasks of a URL", async () => {
  putService("shop_web", { host: "shop.test" });
  const options = { "strip-path": "true", allow: "10.0.0.0/8", "response-headers": "A: 1\nB: 2\n" };
  const service = putService("shop_api", { host: "shop.test", path: "/api", ...options });
  const stopping = { slot: 2, gatewayAddress: "10.255.0.3", desiredState: "shutdown" } as const;
  endpoint.manager.put("task", sample.task("stopping", service, stopping));
  putCertificate("shop.test");
  expect(await run("ann:hunter2@Shop.test./x/../API/users?page=2#top")).toEqual({
    exitCode: 0,
    stderr: "",
    stdout: `URL:         https://shop.test/API/users?page=2
Result:      The proxy forwards the request to shop_api as "/users?page=2", if the client passes these checks: allow.
Route:       https://shop.test/api
Service:     shop_api, port 3000
Status:      ready
Certificate: shop.test, valid until 2036-01-02
Options:     strip-path: true
             allow: 10.0.0.0/8
             response-headers: A: 1
             response-headers: B: 2
Tasks:       shop_api.1 on w1 (10.255.0.2:3000)
`,
  });
});

test("names the route that redirects, and the wildcard certificate of another service", async () => {
  putService("shop_web", { host: "shop.test", "redirect-from": "www.shop.test", tls: "off" });
  putService("shop_any", { host: "*.shop.test" });
  putCertificate("*.shop.test");
  expect(await inspect("https://www.shop.test/a")).toMatchObject({
    Location: "https://shop.test/a",
    Route: { ServiceName: "shop_web" },
    Certificate: { Name: "*.shop.test" },
    Tasks: [],
  });
  expect((await run("http://shop.test")).stdout).toContain("Options:     redirect-from: www.shop.test\n");
  expect(await inspect("http://eu.shop.test")).toMatchObject({
    Location: "https://eu.shop.test/",
    Route: { ServiceName: "shop_any" },
  });
});

test.each([
  ["http://other.test", "No route that you can view has the host other.test"],
  ["http://plain.test/apiary", "status 404, because the routes of plain.test serve only these paths: /api"],
  ["https://plain.test/api", "the routes of plain.test have tls=off"],
  ["http://plain.test/api/%zz", "status 400"],
  ["https://new.test", "no certificate has been issued for new.test"],
  ["http://idle.test", "status 503, because shop_idle has no ready task"],
])("explains why %s is not served, and exits with status 1", async (url, reason) => {
  putService("shop_plain", { host: "plain.test", path: "/api", tls: "off" });
  putService("shop_new", { host: "new.test" });
  putService("shop_idle", { host: "idle.test", tls: "off" }, { desiredState: "shutdown" });
  expect(await run(url)).toMatchObject({ exitCode: 1, stdout: expect.stringContaining(reason) });
});

test.each([
  ["http://shop.test", "Problems:    The HTTP proxy on w1 is not running: port 80 is in use"],
  ["http://www.shop.test", "matches, but no node serves the route"],
])("does not report %s as served when no proxy runs", async (url, text) => {
  putService("shop_web", { host: "shop.test", "redirect-from": "www.shop.test", tls: "off" });
  putNode({ error: "port 80 is in use" });
  expect(await run(url)).toMatchObject({ exitCode: 1, stdout: expect.stringContaining(text) });
});

test.each([
  ["", "with a host name"],
  ["/cart", "with a host name"],
  ["https://*.shop.test", "without a wildcard"],
  ["ftp://shop.test", "http or https"],
  ["shop.test:8443", "remove the port"],
])("rejects the URL %j", async (url, fix) => {
  const { status, value } = await endpoint.get(`/skein/v1/routes/inspect?url=${encodeURIComponent(url)}`);
  expect([status, value.message]).toEqual([400, expect.stringContaining(fix)]);
});

test("reports an expired certificate only for its own host", async () => {
  putService("shop_web", { host: "shop.test,old.test" });
  putCertificate("shop.test");
  putCertificate("old.test", sample.at - 1);
  expect(await inspect("old.test")).toMatchObject({ Result: "failed", Message: expect.stringContaining("expired") });
  expect(await inspect("shop.test")).toMatchObject({ Result: "forward" });
});

test("gives a restricted user the same response whether or not another stack uses the host", async () => {
  endpoint.caller = { name: "ann", role: "deploy", stacks: ["shop"] };
  const urls = [
    "https://bank.test",
    "http://bank.test/%zz",
    "http://a.bank.test",
    "http://bank.test/.well-known/acme-challenge/a",
  ];
  const unused = await Promise.all(urls.map((url) => inspect(url)));
  putService("bank_web", { host: "bank.test,*.bank.test" });
  putCertificate("bank.test");
  expect(await Promise.all(urls.map((url) => inspect(url)))).toEqual(unused);
  endpoint.caller = { name: "bob", role: "view", stacks: ["bank"] };
  expect(await inspect("https://bank.test")).toMatchObject({ Result: "forward", Tasks: [{ Name: "bank_web.1" }] });
});

test("shows secrets only by name, even to an admin", async () => {
  putService("shop_web", { host: "shop.test", auth: "secret:users" });
  const Data = btoa("ann:$6$salt$HASH");
  endpoint.manager.put("secret", { id: asId("users"), meta, spec: { Name: "users", Labels: {}, Data } });
  putCertificate("shop.test");
  const { stdout } = await run("--format=json", "shop.test");
  expect(JSON.parse(stdout).Route.Options).toEqual({ auth: "secret:users" });
  for (const secret of ["PRIVATE", "HASH", Data]) expect(stdout).not.toContain(secret);
});

test.each([
  ["has no ready task", {}, { desiredState: "shutdown" }],
  ["is in maintenance mode", { maintenance: "true" }, {}],
  ["has no route without forward-auth", { path: "/other" }, {}],
])("reports a route as failed if its authentication service %s", async (cause, keys, task) => {
  putService("shop_web", { host: "shop.test", tls: "off", "forward-auth": "auth_sso/" });
  putService("auth_sso", { host: "sso.test", tls: "off" });
  expect(await inspect("http://shop.test")).toMatchObject({ Result: "forward", Route: { Status: "ready" } });
  putService("auth_sso", { host: "sso.test", tls: "off", ...keys }, task);
  const message = expect.stringContaining(cause);
  const Route = { Status: "failed", Problems: [message] };
  expect(await inspect("http://shop.test")).toMatchObject({ Result: "failed", Message: message, Route });
});

test("tells a restricted user that another stack's authentication service fails, but not why", async () => {
  endpoint.caller = { name: "ann", role: "deploy", stacks: ["shop"] };
  putService("shop_web", { host: "shop.test", tls: "off", "forward-auth": "auth_sso/" });
  putService("auth_sso", { host: "sso.test", tls: "off" });
  expect(await inspect("http://shop.test")).toMatchObject({ Result: "forward", Route: { Status: "ready" } });
  putService("auth_sso", { host: "sso.test", tls: "off" }, { desiredState: "shutdown" });
  const withoutTasks = await inspect("http://shop.test");
  const AuthProblem = expect.stringContaining("service auth_sso of another stack cannot respond");
  expect(withoutTasks).toMatchObject({ Result: "failed", Route: { Status: "failed", AuthProblem } });
  for (const keys of [{ maintenance: "true" }, { path: "/other" }]) {
    putService("auth_sso", { host: "sso.test", tls: "off", ...keys });
    expect(await inspect("http://shop.test")).toEqual(withoutTasks);
  }
});

test("shows a restricted user that a service protects other stacks, but not which", async () => {
  endpoint.caller = { name: "ann", role: "deploy", stacks: ["auth"] };
  putService("auth_sso", { host: "sso.test", tls: "off" });
  expect((await inspect("http://sso.test")).Route).not.toHaveProperty("ProtectsOtherStacks");
  putService("shop_web", { host: "shop.test", tls: "off", "forward-auth": "auth_sso/" });
  const inspection = await inspect("http://sso.test");
  expect(inspection.Route).toMatchObject({ ProtectsOtherStacks: true });
  expect(JSON.stringify(inspection)).not.toContain("shop");
});
