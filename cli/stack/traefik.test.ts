import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import { Cluster } from "../test/cluster.ts";
import { skein } from "../test/session.ts";

let cluster: Cluster;
let directory: string;
beforeEach(async () => {
  cluster = await Cluster.start();
  cluster.enableProxy();
  directory = mkdtempSync(join(tmpdir(), "skein-traefik-"));
});
afterEach(async () => {
  await cluster.stop();
  rmSync(directory, { recursive: true });
});

type Services = Readonly<Record<string, readonly string[]>>;
const run = (...args: string[]) => skein(args, { host: cluster.host, directory });
const host = "routers.web.rule=Host(`shop.test`)";
const port = "services.web.loadbalancer.server.port=3000";

/** Deploys services with these labels, and pastes the lines of each hint into its service. */
function deploy(services: Services, hints = "", ...flags: string[]) {
  const blocks = Object.entries(services).map(([key, labels]) => {
    const lines = new RegExp(`service ${key} has Traefik.*\\n((?:    .*\\n)*)`).exec(hints)?.[1] ?? "";
    const list = JSON.stringify(labels.map((label) => `traefik.http.${label}`));
    return `  ${key}:\n    image: traefik/whoami\n    deploy: { labels: ${list} }\n${lines}`;
  });
  writeFileSync(join(directory, "compose.yml"), `services:\n${blocks.join("")}`);
  return run("stack", "deploy", "-d", "--resolve-image=never", ...flags, "shop");
}

async function followHints(services: Services) {
  const { stderr: hints } = await deploy(services);
  expect(await deploy(services, hints)).toMatchObject({ exitCode: 0, stderr: "" });
  const labels = Object.entries(cluster.world.state.serviceByName("shop_web")?.spec.Labels ?? {});
  const keys = labels.flatMap(([label, value]) => (label.startsWith("skein.http.") ? [[label.slice(11), value]] : []));
  return { hints, keys: Object.fromEntries(keys) };
}

test("prints lines that deploy as the equivalent routes", async () => {
  const { keys } = await followHints({
    web: [
      port,
      "routers.web.rule=Host(`Shop.test`) || Host(`www.shop.test`)",
      "routers.web.tls.certResolver=le",
      "routers.web.middlewares=site@swarm",
      "routers.plain.rule=Host(`shop.test`, `www.shop.test`)",
      "routers.plain.entrypoints=web",
      "routers.auth.rule=(Host(`shop.test`) && PathPrefix(`/admin/`))",
      "routers.auth.middlewares=strip,office,sso",
      "middlewares.site.chain.middlewares=secure,gzip,limit,body",
      "middlewares.secure.headers.stsSeconds=600",
      "middlewares.secure.headers.stsPreload=true",
      "middlewares.secure.headers.customResponseHeaders.X-Price='$$5' #1",
      "middlewares.secure.headers.customResponseHeaders.Server=",
      "middlewares.secure.headers.accessControlAllowOriginList=*",
      "middlewares.secure.headers.accessControlAllowMethods=*",
      "middlewares.secure.headers.accessControlAllowHeaders=*",
      "middlewares.gzip.compress=true",
      "middlewares.limit.ratelimit.average=10",
      "middlewares.limit.ratelimit.burst=50",
      "middlewares.body.buffering.maxRequestBodyBytes=2000",
      "middlewares.strip.stripprefix.prefixes=/admin",
      "middlewares.office.ipallowlist.sourcerange=10.0.0.0/8, 192.0.2.7",
    ],
    sso: [
      "routers.sso.rule=Host(`sso.test`)",
      "services.sso.loadbalancer.server.port=4180",
      "middlewares.sso.forwardauth.address=http://sso:4180/verify?rd=1",
      "middlewares.sso.forwardauth.authResponseHeaders=Remote-User",
    ],
  });
  expect(keys).toEqual({
    host: "shop.test,www.shop.test",
    port: "3000",
    "response-headers": "Strict-Transport-Security: max-age=600; preload\nX-Price: '$5' #1\nServer:",
    cors: "*",
    compress: "true",
    "rate-limit": "50/5s",
    "max-body": "2000",
    "auth.host": "shop.test",
    "auth.port": "3000",
    "auth.path": "/admin",
    "auth.strip-path": "true",
    "auth.allow": "10.0.0.0/8,192.0.2.7",
    "auth.forward-auth": "shop_sso/verify?rd=1",
    "auth.forward-auth-headers": "Remote-User",
  });
});

test.each([
  ["may be a credential", ["middlewares.m.headers.customrequestheaders.Authorization=hunter2"]],
  ["not defined in this file", []],
  ["not a list of addresses", ["middlewares.m.ipallowlist.sourcerange=office"]],
  ["no equivalent of addprefix", ["middlewares.m.addprefix.prefix=/a"]],
  ["allowedhosts is not converted", ["middlewares.m.headers.allowedhosts=a"]],
  ["may be private", ["middlewares.m.compress=true", "routers.web.entrypoints=vpn"]],
  ["its rule", ["middlewares.m.compress=true", "routers.a.rule=Path(`/admin`)", "routers.a.middlewares=login@file"]],
])("suggests maintenance mode for a router that is converted only in part: %s", async (note, labels) => {
  const { hints, keys } = await followHints({ web: [host, port, "routers.web.middlewares=m", ...labels] });
  expect(keys).toMatchObject({ host: "shop.test", maintenance: "true" });
  expect(hints).toContain(note);
  expect(hints).not.toContain("hunter2");
});

test("turns TLS off only for hosts that no router serves over HTTPS", async () => {
  const plain = ["routers.web.entrypoints=web", "routers.b.entrypoints=web", "routers.b.rule=Host(`b.test`)"];
  const api = ["routers.api.rule=Host(`shop.test`) && PathPrefix(`/api`)", "routers.api.tls=true"];
  const { keys } = await followHints({ web: [host, port, ...plain], api });
  expect(keys).toEqual({ host: "shop.test", port: "3000", "b.host": "b.test", "b.port": "3000", "b.tls": "off" });
});

test("prints the hint in a dry run, but not if Traefik runs or may be hidden from the user", async () => {
  const services = { web: [host, port] };
  expect((await deploy(services, "", "--dry-run")).stderr).toContain("host: shop.test");
  cluster.callAs({ name: "ci", role: "deploy", stacks: ["shop"] });
  expect(await deploy(services)).toMatchObject({ exitCode: 0, stderr: "" });
  cluster.callAs({ name: "root", role: "admin" });
  await run("service", "create", "-d", "--no-resolve-image", "--name=edge", "traefik:v3");
  expect(await deploy(services)).toMatchObject({ exitCode: 0, stderr: "" });
});

test.each([
  ["http://sso:3000/verify", "true"],
  ["https://sso.test/verify", undefined],
])("suggests maintenance mode if a rate limit would newly apply to the checks at %s", async (address, maintenance) => {
  const { hints, keys } = await followHints({
    web: [host, port, "routers.web.middlewares=m", `middlewares.m.forwardauth.address=${address}`],
    sso: [port, "routers.s.rule=Host(`sso.test`)", "routers.s.middlewares=r", "middlewares.r.ratelimit.average=1"],
  });
  expect([keys["forward-auth"], keys["maintenance"]]).toEqual(["shop_sso/verify", maintenance]);
  expect(hints.includes("the middleware r of the authentication service")).toBe(maintenance !== undefined);
});

test.each([
  ["basicauth.users=ann:hunter2", "auth: secret:http_users", 'undefined secret "http_users"'],
  ["forwardauth.address=http://sso.test/verify", "forward-auth: AUTH_SERVICE/verify", "AUTH_SERVICE does not exist"],
])("prints a route that cannot be deployed without a replacement for %s", async (setting, line, error) => {
  const services = { web: [host, port, "routers.web.middlewares=m", `middlewares.m.${setting}`] };
  const { stderr: hints } = await deploy(services);
  expect(hints).toContain(line);
  expect(hints).not.toContain("hunter2");
  const outcome = await deploy(services, hints.replace(/ +maintenance: true\n/, ""));
  expect(outcome).toMatchObject({ exitCode: 1, stderr: expect.stringContaining(error) });
});

test("converts forwardAuth if the authentication service already has a route", async () => {
  const web = [host, port, "routers.web.middlewares=m", "middlewares.m.forwardauth.address=http://sso:4180/verify"];
  const routes = "service sso has Traefik\n    x-skein: { http: { host: sso.test, port: 4180 } }\n";
  const { stderr } = await deploy({ web, sso: [] }, routes);
  expect(stderr).toContain("forward-auth: sso/verify");
  expect(stderr).not.toContain("maintenance");
});

test("suggests maintenance mode for a route that would get the requests of another service's protected router", async () => {
  const admin = ["routers.a.rule=Host(`shop.test`) && Path(`/admin`)", "routers.a.middlewares=login@file"];
  expect(
    (await followHints({ web: [host, port], admin: [...admin, "routers.b.rule=Host(`b.test`)"] })).keys,
  ).toMatchObject({ maintenance: "true" });
});
