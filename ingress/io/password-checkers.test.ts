import { execFileSync } from "node:child_process";
import { existsSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import type { ProxyRoute } from "../proxy-state.ts";
import { IngressProxy } from "./proxy.ts";
import { createProxy, createRoute, type ProxyHarness, startTask } from "./test/harness.ts";

const createUser = (name: string, password: string): string =>
  `${name}:${execFileSync("openssl", ["passwd", "-6", password]).toString().trim()}`;
/** HAProxy needs minutes to load these users, so their checker is still starting when the test ends. */
const slowUsers = Array.from({ length: 900 }, (_, index) => `user${index}:$2y$12$${"a".repeat(21)}u${"a".repeat(31)}`);
const toState = (routes: readonly ProxyRoute[]) => ({ routes, certificates: [], trustedProxies: [] });

async function logIn({ get }: ProxyHarness, host: string, credentials: string): Promise<number> {
  return (await get(`http://${host}/`, { headers: { authorization: `Basic ${btoa(credentials)}` } })).status;
}

function listCheckerPids({ options }: ProxyHarness): number[] {
  const directory = `${options.directory}/config-passwords`;
  const files = readdirSync(directory).filter((file) => file.endsWith(".pid"));
  return files.map((file) => Number(readFileSync(`${directory}/${file}`, "utf8")));
}

test("accepts only a password from the route's own file, also after another route has accepted it", async () => {
  const harness = createProxy();
  const tasks = [await startTask("web")];
  await harness.apply([
    createRoute("a.test", tasks, { users: [createUser("ops", "first")] }),
    createRoute("b.test", tasks, { users: [createUser("ops", "second")] }),
    createRoute("nobody.test", tasks, { users: [] }),
  ]);
  for (let round = 0; round < 2; round += 1) {
    expect(await logIn(harness, "a.test", "ops:first")).toBe(200);
    expect(await logIn(harness, "a.test", "ops:second")).toBe(401);
    expect(await logIn(harness, "a.test", "other:first")).toBe(401);
    expect(await logIn(harness, "b.test", "ops:first")).toBe(401);
    expect(await logIn(harness, "nobody.test", "ops:first")).toBe(401);
  }
  for (const authorization of ["", "Basic", "Basic %", "Bearer abc", `Basic ${"a".repeat(5_000)}`]) {
    expect(await harness.get("http://a.test/", { headers: { authorization } })).toMatchObject({
      status: 401,
      headers: { "www-authenticate": 'Basic realm="Restricted"' },
    });
  }
});

test("starts, reloads and checks other passwords while a large password file is still loading", async () => {
  const harness = createProxy();
  const tasks = [await startTask("web")];
  const staff = createRoute("staff.test", tasks, { users: slowUsers });
  expect(await harness.apply([staff])).toEqual([]);
  const [[checker], worker] = [listCheckerPids(harness), harness.getWorkerPid()];
  expect(await harness.apply([staff, createRoute("shop.test", tasks, { users: [createUser("a", "b")] })])).toEqual([]);
  expect(harness.getWorkerPid()).not.toBe(worker);
  expect(await logIn(harness, "shop.test", "a:b")).toBe(200);
  expect(listCheckerPids(harness)).toContain(checker);
  expect(harness.proxy.listLoadingRoutes()).toEqual(["staff.test"]);
  await harness.proxy.remove();
  await expect.poll(() => existsSync(`/proc/${checker}`)).toBe(false);
});

test("changes the users without a reload, and keeps the previous users until the new users are loaded", async () => {
  const harness = createProxy();
  const tasks = [await startTask("web")];
  const setUsers = (users: readonly string[]) => harness.apply([createRoute("a.test", tasks, { users })]);
  await setUsers([createUser("old", "secret"), createUser("other", "secret")]);
  const worker = harness.getWorkerPid();
  expect(await logIn(harness, "a.test", "old:secret")).toBe(200);
  await setUsers(slowUsers);
  expect(await logIn(harness, "a.test", "other:secret")).toBe(200);
  await setUsers([createUser("new", "secret")]);
  await expect.poll(() => logIn(harness, "a.test", "new:secret")).toBe(200);
  expect(await logIn(harness, "a.test", "old:secret")).toBe(401);
  expect(harness.getWorkerPid()).toBe(worker);
  expect(listCheckerPids(harness)).toHaveLength(1);
});

test("shares a checker between routes, adopts it after a restart of skeind, and restarts it after a crash", async () => {
  const harness = createProxy();
  const [tasks, users] = [[await startTask("web")], [createUser("a", "secret"), createUser("b", "secret")]];
  const routes = ["a.test", "b.test"].map((host) => createRoute(host, tasks, { users }));
  await harness.apply(routes);
  expect(await logIn(harness, "a.test", "a:secret")).toBe(200);
  const [[checker], worker] = [listCheckerPids(harness), harness.getWorkerPid()];
  const restarted = new IngressProxy(harness.options);
  onTestFinished(() => restarted.remove());
  await restarted.apply(toState(routes));
  expect(listCheckerPids(harness)).toEqual([checker]);

  process.kill(checker, "SIGKILL");
  await expect.poll(() => restarted.isHealthy()).toBe(false);
  // A password that was accepted before is not hashed again, so it does not need the checker.
  expect(await logIn(harness, "a.test", "a:secret")).toBe(200);
  const waiting = logIn(harness, "b.test", "b:secret");
  await restarted.apply(toState(routes));
  expect(await waiting).toBe(200);
  expect(harness.getWorkerPid()).toBe(worker);
});

test("shares accepted passwords between threads, but no Lua state", async () => {
  const harness = createProxy({ threads: 4 });
  await harness.apply([createRoute("a.test", [await startTask("web")], { users: [createUser("a", "secret")] })]);
  expect(readFileSync(`${harness.options.directory}/config/haproxy.cfg`, "utf8")).not.toContain("lua-load ");
  expect(await logIn(harness, "a.test", "a:secret")).toBe(200);
  // A stopped checker is as unavailable as a checker that is flooded with wrong passwords.
  process.kill(listCheckerPids(harness)[0], "SIGSTOP");
  const statuses = await Promise.all(Array.from({ length: 32 }, () => logIn(harness, "a.test", "a:secret")));
  expect(new Set(statuses)).toEqual(new Set([200]));
});

test("reports a password file that HAProxy cannot load", async () => {
  const { options } = createProxy();
  const binary = `${dirname(options.directory)}/haproxy`;
  const alert = "[ALERT] (1) : config : parsing [file:5] : unsupported hash";
  const script = `#!/bin/sh\ngrep -qs userlist "$2" && echo '${alert}' >&2 && exit 1\nexec ${options.binary} "$@"\n`;
  writeFileSync(binary, script, { mode: 0o755 });
  const proxy = new IngressProxy({ ...options, binary });
  const state = toState([createRoute("a.test", [], { users: [createUser("a", "b")] })]);
  await proxy.apply(state);
  await expect.poll(() => proxy.isHealthy()).toBe(false);
  expect(await proxy.apply(state)).toEqual([
    { kind: "route", id: "a.test", reason: expect.stringMatching(/authentication secret: unsupported hash$/) },
  ]);
});
