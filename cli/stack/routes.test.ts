import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import { getCompletions } from "../../client/compose/schema/completion.ts";
import { inspectUrl } from "../../manager/features/ingress/api/inspect.ts";
import { Cluster } from "../test/cluster.ts";
import { skein } from "../test/session.ts";

/* Tests `x-skein.http` against the real API and planner. */

let cluster: Cluster;
let directory: string;
beforeEach(async () => {
  cluster = await Cluster.start();
  cluster.enableProxy();
  directory = mkdtempSync(join(tmpdir(), "skein-routes-"));
});
afterEach(async () => {
  await cluster.stop();
  rmSync(directory, { recursive: true });
});

const run = (...args: string[]) => skein(args, { host: cluster.host, directory });
const getLabels = () => cluster.world.state.serviceByName("shop_web")?.spec.Labels;

function deploy(file: string, ...flags: string[]) {
  writeFileSync(join(directory, "compose.yml"), file);
  return run("stack", "deploy", "-d", "--resolve-image=never", ...flags, "shop");
}

function createRoutedService(name: string, ...keys: string[]) {
  const labels = ["port=80", ...keys].map((key) => `--label=skein.http.${key}`);
  return run("service", "create", "-d", "--no-resolve-image", `--name=${name}`, ...labels, "app");
}

const createFile = (page: string): string => `services:
  web:
    image: shop
    x-skein:
      http:
        host: [shop.test, "*.shop.test"]
        port: 3000
        tls: internal
        maintenance: config:page
        auth: secret:users
        admin: { host: admin.test, port: 81, path: /ui, tls: off, allow: [10.0.0.0/8, 192.0.2.7] }
secrets:
  users: { file: users.txt }
configs:
  page: { content: ${page} }
`;
beforeEach(() => writeFileSync(join(directory, "users.txt"), `ann:$6$salt$${"a".repeat(86)}\n`));

test("deploys a stack with routes and prints their URLs", async () => {
  const { stdout, stderr } = await deploy(createFile("one"));
  expect(stderr).toBe("");
  expect(
    /^shop_web +\d.*/m
      .exec(stdout)?.[0]
      .match(/http[^ ,]+/g)
      ?.sort(),
  ).toEqual(["http://admin.test/ui", "https://*.shop.test", "https://shop.test"]);
  expect(getLabels()).toMatchObject({
    "skein.http.host": "shop.test,*.shop.test",
    "skein.http.auth": "secret:shop_users",
    "skein.http.maintenance": "config:shop_page",
    "skein.http.admin.allow": "10.0.0.0/8,192.0.2.7",
  });
});

test("updates a route to use the newest version of a config", async () => {
  for (const page of ["one", "two"]) await deploy(createFile(page));
  expect((await deploy(createFile("two"), "--dry-run")).stdout).toMatch(/^keep +service shop_web$/m);
  expect((await deploy(createFile("three"), "--dry-run")).stdout).toMatch(/^change +service shop_web/m);
  await deploy(createFile("three"), "--prune");
  expect(getLabels()?.["skein.http.maintenance"]).toBe("config:shop_page.3");
  expect([...cluster.world.state.configs()].map(({ spec }) => spec.Name).sort()).toEqual([
    "shop_page",
    "shop_page.2",
    "shop_page.3",
  ]);
});

test.each([
  ["after its successor exists", "", ["Creating service shop_site", "Removing service shop_web"]],
  ["first if it publishes a port", 'ports: ["81:80"], ', ["Removing service shop_web", "Creating service shop_site"]],
  ["first if it has data", 'volumes: ["/srv:/srv"], ', ["Removing service shop_web", "Creating service shop_site"]],
])("prunes a renamed service with a route %s", async (_, keys, steps) => {
  const file = (name: string) => `services: {${name}: {image: shop, ${keys}x-skein: {http: {host: a.test, port: 80}}}}`;
  await deploy(file("web"));
  const { stdout, exitCode } = await deploy(file("site"), "--prune");
  expect([exitCode, stdout.match(/^\w+ service .*/gm)]).toEqual([0, steps]);
});

test("prunes a secret only when no route uses it", async () => {
  await deploy(createFile("one"));
  const labels =
    "skein.http.host: a.test, skein.http.port: 80, skein.http.tls: internal, skein.http.auth: 'secret:shop_users'";
  const { stdout, stderr } = await deploy(`services: {web: {image: shop, deploy: {labels: {${labels}}}}}`, "--prune");
  expect({ removed: stdout.match(/^Removing (secret|config) .*/gm), stderr }).toEqual({
    removed: null,
    stderr: expect.stringMatching(/^(warning: Removing route .*\n)+$/),
  });
});

test.each([["config"], ["export", "shop"]])(
  "deploying the output of `stack %s` does not change any route",
  async (...args) => {
    for (const page of ["one", "two"]) await deploy(createFile(page));
    const before = getLabels();
    const { stdout: file } = await run("stack", ...args);
    expect(file).toContain("x-skein:");
    expect(await deploy(file, "--prune")).toMatchObject({ exitCode: 0, stderr: "" });
    expect(getLabels()).toEqual(before);
  },
);

test("`service create` prints the route's URL on standard error", async () => {
  const labels = ["host=a.test", "port=80", "tls=off"].map((label) => `--label=skein.http.${label}`);
  const outcome = await run("service", "create", "-d", "--no-resolve-image", "--name=web", ...labels, "shop");
  expect(outcome).toMatchObject({ stdout: expect.stringMatching(/^\w+\n$/), stderr: "Route http://a.test -> web\n" });
});

test.each([
  ["port: 3000", "port: 0", /:7:\d+ services.web.x-skein.http.port: .*is not a port number/],
  ["port: 3000", "prot: 3000", /:7:\d+ .*http.prot: unknown key/],
  ["port: 3000", "sticky: true", /:5:\d+ .*x-skein.http: port is required/],
  ["port: 3000", "port: [1, 2]", /:7:\d+ .*must be a single value/],
  ["tls: internal", "tls: secret:site", /:8:\d+ .*undefined secret "site"/],
  ["tls: internal", "redirect-from: shop.test", /:8:\d+ .*none of the route's hosts may be listed here/],
  ["tls: internal", "admin.protocol: ftp", /:8:\d+ .*is not one of http, http2, grpc/],
  ["path: /ui", 'path: "/a\\nb"', /:11:\d+ .*http.admin.path: .*is not a path prefix/],
  [
    "secrets:\n",
    "  api:\n    image: api\n    x-skein: { http: { host: shop.test, port: 1 } }\nsecrets:\n",
    /:14:\d+ services.api.x-skein.http.host: .*already in use by service web/,
  ],
])("reports the line number of the error when %j is replaced with %j", async (valid, invalid, error) => {
  const { exitCode, stderr } = await deploy(createFile("one").replace(valid, invalid));
  expect(stderr).toMatch(error);
  expect([exitCode, [...cluster.world.state.secrets()]]).toEqual([1, []]);
});

test("suggests route keys and values in the editor", () => {
  const http = ["services", "web", "x-skein", "http"];
  expect(getCompletions(http, "key")).toContain("redirect-from");
  expect(getCompletions([...http, "api"], "key")).toContain("host");
  expect(getCompletions([...http, "tls"], "value")).toEqual(["auto", "internal", "off"]);
});

const optionsFile = `services:
  web:
    image: shop
    x-skein:
      http:
        host: shop.test
        port: 3000
        tls: off
        response-headers: { Content-Security-Policy: "default-src 'self', a: $$b", Server: "", X-Powered-By: }
        request-headers: { X-Tenant: 7 }
        cors: [https://a.test, https://b.test]
        compress: true
        max-body: 1024
        error-page: config:page
configs:
  page: { content: Sorry }
`;

test("converts route options to labels, and exports them so that a deploy changes nothing", async () => {
  expect((await deploy(optionsFile)).stderr).toBe("");
  const labels = getLabels();
  expect(labels).toMatchObject({
    "skein.http.response-headers": "Content-Security-Policy: default-src 'self', a: $b\nServer:\nX-Powered-By:",
    "skein.http.error-page": expect.stringMatching(/^config:shop_page/),
    "skein.http.request-headers": "X-Tenant: 7",
    "skein.http.cors": "https://a.test,https://b.test",
  });
  const { stdout } = await run("stack", "export", "shop");
  expect(stdout).toMatch(/request-headers:\s+X-Tenant: /);
  expect((await deploy(stdout)).stderr).toBe("");
  expect(getLabels()).toEqual(labels);
});

test.each([
  ["[X-Tenant: 7]", /:10:\d+ .*must be a mapping such as/],
  ['{ X-Tenant: "a\\nX-Other: b" }', /:10:\d+ .*a value on one line/],
  ["{ Host: a.test }", /:10:\d+ .*the proxy manages the header Host/],
])("reports the line of the invalid headers %s", async (headers, message) => {
  expect((await deploy(optionsFile.replace("{ X-Tenant: 7 }", headers))).stderr).toMatch(message);
});

test("resolves the service of forward-auth within the file, in any order, and keeps other names", async () => {
  await createRoutedService("auth_sso", "host=login.test");
  const { stderr } = await deploy(`services:
  web:
    image: shop
    x-skein:
      http:
        { host: shop.test, port: 80, forward-auth: zsso/auth, forward-auth-headers: [X-A, X-B],
          api: { host: api.test, port: 80, forward-auth: auth_sso/ } }
  zsso: { image: sso, x-skein: { http: { host: sso.test, port: 80 } } }
`);
  expect(stderr).toBe("");
  expect(getLabels()).toMatchObject({
    "skein.http.forward-auth": "shop_zsso/auth",
    "skein.http.forward-auth-headers": "X-A,X-B",
    "skein.http.api.forward-auth": "auth_sso/",
  });
});

const createAuthFile = (target: string, name = "sso", host = "sso.test"): string => `services:
  web: { image: shop, x-skein: { http: { host: shop.test, port: 80, tls: off, forward-auth: ${target} } } }
  ${name}: { image: sso, x-skein: { http: { host: ${host}, path: /auth, port: 80, tls: off } } }
`;
const listServices = () => [...cluster.world.state.services()].map(({ spec }) => spec.Name).sort();

test.each([
  ["soo/auth", /service soo does not exist/],
  ["sso/other", /:2:\d+ .*forward-auth: service sso has no route without forward-auth for the path \/other/],
])("rejects a deploy that changes forward-auth to %s, and keeps the route", async (target, error) => {
  await deploy(createAuthFile("sso/auth"));
  expect(await deploy(createAuthFile(target))).toMatchObject({ exitCode: 1, stderr: expect.stringMatching(error) });
  expect(getLabels()?.["skein.http.forward-auth"]).toBe("shop_sso/auth");
});

test("prunes a renamed authentication service only when no route names it", async () => {
  await deploy(createAuthFile("sso/auth"));
  await createRoutedService("wiki", "host=wiki.test", "forward-auth=shop_sso/auth");
  for (const [target, users, ...flags] of [
    ["sso/auth", "shop_web, wiki"],
    ["login/auth", "wiki"],
    ["login/auth", "wiki", "--dry-run"],
  ] as const) {
    const { exitCode, stderr } = await deploy(createAuthFile(target, "login"), "--prune", ...flags);
    expect([exitCode, stderr]).toEqual([1, expect.stringContaining(`is the forward-auth service of ${users}.`)]);
    expect(listServices()).toEqual(["shop_sso", "shop_web", "wiki"]);
  }
  await deploy(createAuthFile("login/auth", "login", "login.test"));
  await run("service", "update", "-d", "--label-add=skein.http.forward-auth=shop_login/auth", "wiki");
  const { exitCode, stdout } = await deploy(createAuthFile("login/auth", "login"), "--prune");
  expect([exitCode, stdout]).toEqual([0, expect.stringContaining("Removing service shop_sso")]);
});

test("rejects a rename without --prune, because the old service would keep the route", async () => {
  await deploy(createFile("one"));
  const renamed = createFile("one").replace("web:", "site:");
  const stderr = expect.stringMatching(/already in use by service shop_web.*deploy with --prune/);
  expect([await deploy(renamed), listServices()]).toMatchObject([{ exitCode: 1, stderr }, ["shop_web"]]);
  expect(await deploy(renamed, "--prune", "--strict")).toMatchObject({ exitCode: 0, stderr: "" });
});

function deployAndWait(file: string) {
  const quick = file.replaceAll("x-skein:", "deploy: { update_config: { monitor: 1ms } }, x-skein:");
  writeFileSync(join(directory, "compose.yml"), quick);
  return run("stack", "deploy", "--resolve-image=never", "shop");
}

test("starts a renamed authentication service before it switches a route to that service", async () => {
  await deploy(createAuthFile("sso/auth"));
  const { exitCode, stdout } = await deployAndWait(createAuthFile("login/auth", "login", "login.test"));
  expect([exitCode, stdout.match(/^\w+ing service \w+/gm)]).toEqual([
    0,
    ["Creating service shop_login", "Updating service shop_web"],
  ]);
});

test("fails a deploy whose route cannot reach its authentication service", async () => {
  await createRoutedService("login", "host=login.test");
  expect((await deployAndWait(createAuthFile("login/"))).exitCode).toBe(0);
  await run("service", "scale", "-d", "login=0");
  const { exitCode, stderr } = await deployAndWait(createAuthFile("login/"));
  expect([exitCode, stderr]).toEqual([1, expect.stringContaining("status 503: service login has no ready task")]);
});

test.each([[[]], [["--to=1"]]])("`service rollback` with %j keeps a route's access check", async (flags) => {
  await createRoutedService("wiki", "host=wiki.test");
  await run("service", "update", "-d", "--env-add=A=1", "--label-add=skein.http.allow=10.0.0.0/8", "wiki");
  const { stdout, stderr } = await run("service", "rollback", "-d", ...flags, "wiki");
  expect(stdout + stderr).toContain("keeps its access restrictions (skein.http.allow)");
});

test("`service rollback` keeps a protected path that the public route would serve", async () => {
  await createRoutedService("wiki", "host=wiki.test");
  const keys = ["host=wiki.test", "path=/admin", "port=80", "allow=10.0.0.0/8"];
  await run("service", "update", "-d", ...keys.map((key) => `--label-add=skein.http.admin.${key}`), "wiki");
  const { stdout, stderr } = await run("service", "rollback", "-d", "wiki");
  expect(stdout + stderr).toContain("keeps its access restrictions (skein.http.admin.allow)");
  expect(cluster.world.state.serviceByName("wiki")?.spec.Labels["skein.http.admin.allow"]).toBe("10.0.0.0/8");
});

test.each([
  ["service rm shop_sso", "shop_web, wiki"],
  ["service rm shop_sso wiki", "shop_web"],
  ["stack rm shop", "wiki"],
  ["service rm shop_sso shop_web wiki", undefined],
  ["service rm shop_web", undefined],
])("warns about the routes that `%s` leaves without their authentication service", async (line, users) => {
  await deploy(createAuthFile("sso/auth"));
  await createRoutedService("wiki", "host=wiki.test", "forward-auth=shop_sso/auth");
  const warning = expect.stringMatching(`^shop_sso was the forward-auth service of ${users}, whose .* 503`);
  expect(await run(...line.split(" "))).toMatchObject({ exitCode: 0, stderr: users === undefined ? "" : warning });
});

test("prunes an authentication service last, even if its successor has another host", async () => {
  await deploy(createAuthFile("sso/auth"));
  const { stdout } = await deploy(createAuthFile("login/auth", "login").replace("sso.test", "login.test"), "--prune");
  expect(stdout.match(/^\w+ing service \w+/gm)?.at(-1)).toBe("Removing service shop_sso");
});

const publicRoute = "host: a.test, port: 80, tls: off";
const adminRoute = `${publicRoute}, path: /admin, allow: 10.0.0.0/8`;
const createService = (name: string, route: string, keys = ""): string =>
  `${name}: { image: shop, ${keys}x-skein: { http: { ${route} } } }`;
const createStack = (...services: string[]): string => `services: { ${services.join(", ")} }`;
const combinedStack = createStack(createService("web", `${publicRoute}, admin: { ${adminRoute} }`));
const createSplitStack = (name: string, keys = ""): string =>
  createStack(createService("web", publicRoute), createService(name, adminRoute, keys));
const listSteps = (stdout: string) => stdout.match(/^\w+ing service \w+/gm);

test.each([
  ["waits", deployAndWait],
  ["is detached", deploy],
])("moves a protected path before it removes the previous route when the deploy %s", async (_, deployFile) => {
  await deploy(combinedStack);
  const { exitCode, stdout } = await deployFile(createSplitStack("intranet"));
  expect([exitCode, listSteps(stdout)]).toEqual([0, ["Creating service shop_intranet", "Updating service shop_web"]]);
});

test.each([[[]], [["--dry-run"]]])("refuses with %j to move a protected path against depends_on", async (flags) => {
  await deploy(combinedStack);
  const { exitCode, stderr } = await deploy(createSplitStack("intranet", "depends_on: [web], "), ...flags);
  expect([exitCode, stderr]).toEqual([1, expect.stringContaining("a.test/admin from shop_web to shop_intranet")]);
  expect(getLabels()?.["skein.http.admin.allow"]).toBe("10.0.0.0/8");
});

test("keeps the protected path of a pruned service until its successor exists", async () => {
  const ports = 'ports: ["81:80"], ';
  await deploy(createSplitStack("intranet", ports));
  const broken = createSplitStack("back", ports).replace("allow:", "forward-auth: missing/, allow:");
  expect((await deploy(broken, "--prune")).exitCode).toBe(1);
  expect(cluster.world.state.serviceByName("shop_intranet")?.spec.Labels["skein.http.allow"]).toBe("10.0.0.0/8");
  await deploy(createSplitStack("intranet", ports));
  const { exitCode, stdout, stderr } = await deploy(createSplitStack("back", ports), "--prune");
  expect([exitCode, listSteps(stdout)?.filter((step) => !step.endsWith("web"))], stderr).toEqual([
    0,
    ["Stopping service shop_intranet", "Creating service shop_back", "Removing service shop_intranet"],
  ]);
});

const privateRoute = `${publicRoute}, allow: 10.0.0.0/8`;
const staffRoute = `${publicRoute}, allow: 0.0.0.0/0`;

test.each([
  [
    "the remaining route has a wider allow list",
    [createService("web", `${staffRoute}, admin: { ${adminRoute} }`)],
    [createService("web", staffRoute), createService("intranet", adminRoute)],
    ["Creating service shop_intranet", "Updating service shop_web"],
  ],
  [
    "the rest of a protected host becomes public",
    [createService("web", privateRoute)],
    [createService("web", publicRoute), createService("intranet", adminRoute)],
    ["Creating service shop_intranet", "Updating service shop_web"],
  ],
  [
    "a new public route takes the rest of a protected host",
    [createService("intranet", privateRoute)],
    [createService("web", publicRoute), createService("intranet", adminRoute)],
    ["Updating service shop_intranet", "Creating service shop_web"],
  ],
  [
    "its service takes over the host from a public route",
    [createService("web", publicRoute), createService("intranet", adminRoute)],
    [createService("intranet", privateRoute), createService("web", `${publicRoute}, path: /blog`)],
    // The reservation of intranet closes /blog until the route exists from which /blog inherits.
    [
      "Creating service shop_intranet",
      "Updating service shop_web",
      "Updating service shop_intranet",
      "Removing service shop_intranet",
    ],
  ],
])("keeps a path protected during a deploy when %s", async (_, before, after, steps) => {
  await deploy(createStack(...before));
  const { exitCode, stdout } = await deploy(createStack(...after), "--yes");
  expect([exitCode, listSteps(stdout)]).toEqual([0, steps]);
});

test.each([
  ["intranet", []],
  ["intranet", ["--prune"]],
  ["intranet", ["--prune", "--dry-run"]],
  ["back", ["--prune"]],
])(
  "refuses to leave a protected path to an orphan's public route when %s takes the host with %j",
  async (name, flags) => {
    await deploy(createSplitStack("intranet"));
    const { exitCode, stdout, stderr } = await deploy(createStack(createService(name, privateRoute)), ...flags);
    expect([exitCode, listSteps(stdout), stderr]).toEqual([1, null, expect.stringContaining("shop_web would get its")]);
    // The error's advice leads to the same file.
    const advised = createStack(createService(name, `${privateRoute}, admin: { ${adminRoute} }`));
    expect((await deploy(advised, "--prune")).exitCode).toBe(0);
    expect((await deploy(createStack(createService(name, privateRoute)), "--prune")).exitCode).toBe(0);
  },
);

test("reserves a new protected path before it creates a public route that the path's service depends on", async () => {
  const file = createSplitStack("intranet", "depends_on: [web], ");
  const { exitCode, stdout, stderr } = await deployAndWait(file);
  expect([exitCode, stderr.includes("reserved"), stdout.match(/^\w+ing service .*/gm)]).toEqual([
    0,
    false,
    [
      "Creating service shop_intranet-skein-reserved",
      "Creating service shop_web",
      "Creating service shop_intranet",
      "Removing service shop_intranet-skein-reserved",
    ],
  ]);
  expect((await deploy(file)).stdout).not.toContain("reserved");
});

test("creates no reservation when a protected route only changes its restrictions", async () => {
  await deploy(createSplitStack("intranet"));
  const { stdout, stderr } = await deploy(createSplitStack("intranet").replace("10.0.0.0/8", "10.1.0.0/16"));
  expect([listSteps(stdout), stderr]).toEqual([["Updating service shop_intranet"], ""]);
});

test("removes its reservation if the managers reject a deploy before any service has changed", async () => {
  await deploy(createStack(createService("web", publicRoute)));
  const { exitCode, stdout, stderr } = await deploy(
    createSplitStack("intranet").replaceAll("port: 80", "port: 80, forward-auth: missing/"),
  );
  expect([exitCode, stdout.includes("Creating service shop_intranet-skein-reserved")]).toEqual([1, false]);
  expect(stderr).not.toContain("maintenance page");
  expect(listServices()).toEqual(["shop_web"]);
});

test.each([
  ["shop_web", "a.test/admin stays with the service that took it over"],
  ["shop_intranet", "keeps its routes, because they protect a.test/admin"],
])("rolls back the image of %s, but not a path that has moved", async (name, cause) => {
  const earlier = createStack(
    createService("web", `${publicRoute}, admin: { ${adminRoute} }`),
    "intranet: { image: shop }",
  );
  await deploy(earlier);
  await deploy(createSplitStack("intranet").replaceAll("image: shop", "image: shop:2"));
  const { exitCode, stderr } = await run("service", "rollback", "-d", name);
  expect([exitCode, stderr]).toEqual([0, expect.stringContaining(cause)]);
  expect(cluster.world.state.serviceByName(name)?.spec.TaskTemplate.ContainerSpec.Image).toBe("shop:latest");
  expect((await deploy(earlier)).exitCode).toBe(0);
});

test("refuses a deploy that leaves a protected path to a public route", async () => {
  await deploy(combinedStack);
  const { stderr: warning } = await deploy(createStack(createService("web", publicRoute)));
  expect(warning).toContain("skein.accept=access:a.test/admin+allow");
});

test("removes a stack's public route before the protected path within it", async () => {
  await deploy(createSplitStack("intranet"));
  const { stdout } = await run("stack", "rm", "shop");
  expect(listSteps(stdout)).toEqual(["Removing service shop_web", "Removing service shop_intranet"]);
});

test.each([
  ["allow: 10.0.0.0/8", "shop_site"],
  ["compress: true", "shop_web"],
])("selects between an orphan's public route and a newer route with %s", async (key, service) => {
  await deploy(createStack(createService("web", publicRoute)));
  await deploy(createStack(createService("site", `${publicRoute}, ${key}`)));
  expect(inspectUrl(cluster.world.state, "http://a.test", cluster.world.now).Route?.ServiceName).toBe(service);
});

test("hides the placeholder of a removed service from `docker stack deploy --prune`", async () => {
  await deploy(createSplitStack("intranet"));
  await run("service", "rm", "shop_intranet");
  const list = async (...flags: string[]) => (await run("service", "ls", "--format={{.Name}}", ...flags)).stdout;
  expect(await list()).toContain("shop_intranet-skein-reserved");
  expect(await list("--filter=label=com.docker.stack.namespace=shop")).toBe("shop_web\n");
  await run("stack", "rm", "shop");
  expect(await list()).toBe("");
});

test("removes the placeholder of a removed service in the deploy that prunes the public route", async () => {
  await deployAndWait(createSplitStack("intranet"));
  await run("service", "rm", "shop_intranet");
  writeFileSync(join(directory, "compose.yml"), createStack(createService("site", "host: b.test, port: 80, tls: off")));
  expect((await run("stack", "deploy", "--prune", "--resolve-image=never", "shop")).exitCode).toBe(0);
  expect((await run("service", "ls", "--format={{.Name}}")).stdout).toBe("shop_site\n");
});

test("rolls back a restriction that another service inherits, once the user has confirmed", async () => {
  await createRoutedService("admin", "host=a.test", "path=/admin");
  await createRoutedService("reports", "host=a.test", "path=/admin/reports");
  await run("service", "update", "-d", "--label-add=skein.http.allow=192.0.2.0/24", "admin");
  expect(await run("service", "rollback", "-d", "--yes", "admin")).toMatchObject({ exitCode: 0 });
  expect(cluster.world.state.serviceByName("admin")?.spec.Labels).not.toHaveProperty(["skein.http.allow"]);
});

test("keeps the placeholder of a removed service in a rollback to a public route", async () => {
  await deployAndWait(createSplitStack("intranet").replace(", allow: 10.0.0.0/8", ""));
  await deployAndWait(createSplitStack("intranet"));
  await run("service", "rm", "shop_intranet");
  expect(await run("stack", "rollback", "--to=1", "shop")).toMatchObject({ exitCode: 0 });
  const { stderr } = await deploy(createSplitStack("intranet").replace(", allow: 10.0.0.0/8", ""));
  expect(stderr).toContain("skein.accept=access:a.test/admin");
  const { Route } = inspectUrl(cluster.world.state, "http://a.test/admin", cluster.world.now);
  expect(Route?.ServiceName).toBe("shop_intranet-skein-reserved");
});
