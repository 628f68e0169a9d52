import { execFileSync, spawn } from "node:child_process";
import { globSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { expect, onTestFinished, test, vi } from "vitest";
import { watchForHang } from "./hang-watchdog.ts";
import { IngressProxy } from "./proxy.ts";
import { createProxy, createRoute, startTask } from "./test/harness.ts";

async function startProxy(routeOptions = {}) {
  const harness = createProxy({ hangTimeoutMs: 750 });
  const routes = [createRoute("a.test", [await startTask("a")], routeOptions)];
  await harness.apply(routes);
  const master = Number(readFileSync(`${harness.options.directory}/run/haproxy.pid`, "utf8"));
  return { ...harness, routes, master, worker: harness.getWorkerPid() };
}

const hang = (...pids: readonly number[]): void => {
  for (const pid of pids) process.kill(pid, "SIGSTOP");
};

test.each([
  ["the worker hangs", ({ worker }) => hang(worker)],
  ["all processes hang", ({ master, worker }) => hang(master, worker)],
  ["the runtime socket is gone", ({ options }) => rmSync(`${options.directory}/run/runtime.sock`)],
])("replaces HAProxy when %s", async (_, fail) => {
  const site = await startProxy();
  fail(site);
  await expect.poll(() => site.proxy.isHealthy(), { timeout: 20_000 }).toBe(false);
  await site.apply(site.routes);
  expect((await site.get("http://a.test/")).body).toBe("a /");
  expect(await site.proxy.isHealthy()).toBe(true);
  expect(site.warnings).toEqual(["killing HAProxy, because it hangs"]);
});

test("replaces a hung master when a change needs a reload", async () => {
  const { apply, get, master, routes } = await startProxy();
  hang(master);
  await apply(routes, { trustedProxies: ["192.0.2.0/24"] });
  expect((await get("http://a.test/")).body).toBe("a /");
});

test("replaces a hung password checker, and keeps the proxy", async () => {
  const users = [`a:${execFileSync("openssl", ["passwd", "-6", "b"]).toString().trim()}`];
  const { proxy, apply, get, routes, options, worker, getWorkerPid } = await startProxy({ users });
  await expect.poll(() => proxy.listLoadingRoutes(), { timeout: 20_000 }).toEqual([]);
  hang(Number(readFileSync(globSync(`${options.directory}/config-passwords/*.pid`)[0], "utf8")));
  await expect.poll(() => proxy.isHealthy(), { timeout: 20_000 }).toBe(false);
  await apply(routes);
  expect((await get("http://a.test/", { headers: { authorization: `Basic ${btoa("a:b")}` } })).status).toBe(200);
  expect(getWorkerPid()).toBe(worker);
});

test("reports no hang while a process is waiting for the CPU", async () => {
  const child = spawn("nice", ["-n", "19", "sh", "-c", "while :; do :; done"]);
  onTestFinished(() => void child.kill());
  const response = Promise.withResolvers<void>();
  let samples = 0;
  const listPids = async (): Promise<readonly number[]> => {
    if (++samples === 3) response.resolve();
    return [child.pid];
  };
  const onHang = vi.fn(() => response.resolve());
  await watchForHang(response.promise, { timeoutMs: 1, listPids, onHang });
  expect(onHang).not.toHaveBeenCalled();
});

test("passes skeind's OOM score on to a proxy that an older skeind has started", async () => {
  const { options, master, worker } = await startProxy();
  const files = [master, worker].map((pid) => `/proc/${pid}/oom_score_adj`);
  for (const file of files) writeFileSync(file, "1000");
  expect(await new IngressProxy(options).isHealthy()).toBe(true);
  for (const file of files) expect(readFileSync(file, "utf8")).toBe(readFileSync("/proc/self/oom_score_adj", "utf8"));
});
