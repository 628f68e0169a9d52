import { afterEach, beforeEach, expect, test, vi } from "vitest";
import type { ProxyState } from "../../../ingress/proxy-state.ts";
import type { ProxyHealth } from "../../../model/http/node-status.ts";
import type { RoutesItem } from "../../../model/http/proxy-items.ts";
import { parseRoutes } from "../../../model/http/route.ts";
import { accessLogQuery, proxyDrainQuery, proxyStatusQuery } from "../../../model/parse/node-queries.ts";
import { asId } from "../../../model/shared/id.ts";
import { type AssignmentItem, type Assignments, getItemKey } from "../../../model/task/assignment.ts";
import { drainTimeoutMs } from "../../../model/task/drain.ts";
import { ProxyController, type ProxyDriver } from "./controller.ts";

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

const assign = (...items: readonly AssignmentItem[]): Assignments =>
  new Map(items.map((item) => [getItemKey(item), item]));

function createRoutes(
  addresses: readonly string[],
  labels: Record<string, string> = {},
  more: Partial<RoutesItem> = {},
): RoutesItem {
  const backends = addresses.map((address) => ({ taskId: asId<"task">(address), address, port: 80 }));
  const routes = parseRoutes({ "skein.http.host": "a.test", "skein.http.port": "80", ...labels }).map((route) => ({
    ...route,
    backends,
  }));
  return { kind: "routes", serviceId: asId("web"), createdAt: 1, replicas: 2, certificates: [], routes, ...more };
}

function createController({ isRunning = false } = {}) {
  const fake = {
    isRunning,
    failure: "",
    isRoutingCurrent: true,
    renewals: 0,
    counters: { requests: 0, responses4xx: 0, responses5xx: 0, latencyMs: 0 },
    busy: new Set<string>(),
    loadingRoutes: [] as string[],
    onApply: (_isSuperseded?: () => boolean): void => undefined,
    reload: async (): Promise<void> => undefined,
    probe: async (): Promise<readonly string[]> => [],
    aborts: [] as string[],
    applied: [] as ProxyState[],
    health: [] as ProxyHealth[],
  };
  const driver: ProxyDriver = {
    async apply(state, isSuperseded) {
      fake.onApply(isSuperseded);
      await fake.reload();
      if (fake.failure !== "") throw new Error(fake.failure);
      fake.applied.push(state);
      fake.isRunning = true;
      return [];
    },
    async abortRequests(addresses) {
      if (fake.failure !== "") throw new Error(fake.failure);
      const endpoints = fake.applied.at(-1)?.routes[0]?.endpoints.map(({ address }) => address);
      fake.aborts.push(`${[...addresses]} while routing to ${endpoints}`);
    },
    listFrozenAddresses: async () => new Set(await fake.probe()),
    getTaskTraffic: async () => [],
    isHealthy: async () => fake.isRunning,
    listBusyAddresses: async () => fake.busy,
    getOutdatedVersion: () => undefined,
    listLoadingRoutes: () => fake.loadingRoutes,
    getStatistics: async () => new Map(fake.counters.requests === 0 ? [] : [["web/", { ...fake.counters }]]),
    getAccessLog: async () =>
      ["web/", "web/", "web/api", "web2/"].map((routeId, time) => ({
        routeId,
        time,
        client: "",
        status: 200,
        bytes: 0,
        durationMs: 0,
        taskAddress: undefined,
        method: "GET",
        url: "",
      })),
    async renewLease() {
      fake.renewals += 1;
    },
    async remove() {
      fake.isRunning = false;
    },
  };
  const load = vi.fn(async () => driver);
  const controller = new ProxyController({
    loader: { hasLeftovers: () => fake.isRunning, load },
    log: () => undefined,
    signal: new AbortController().signal,
    isRoutingCurrent: () => fake.isRoutingCurrent,
    onHealth: (health) => fake.health.push(health),
  });
  const update = async (...items: readonly AssignmentItem[]): Promise<ProxyState | undefined> => {
    controller.update(assign(...items));
    await vi.advanceTimersByTimeAsync(0);
    return fake.applied.at(-1);
  };
  return { controller, fake, load, update };
}

test("renews the proxy's lease only while the node follows a leader and the proxy is up to date", async () => {
  const { controller, fake, update } = createController({ isRunning: true });
  const countRenewals = async (): Promise<number> => {
    fake.renewals = 0;
    await vi.advanceTimersByTimeAsync(6_000);
    return fake.renewals;
  };
  controller.restore(assign(createRoutes(["10.0.1.2"])));
  expect(await countRenewals()).toBe(0);
  await update(createRoutes(["10.0.1.2"]));
  expect(await countRenewals()).toBe(3);
  fake.isRoutingCurrent = false;
  expect(await countRenewals()).toBe(0);
  Object.assign(fake, { isRoutingCurrent: true, failure: "no space left on device" });
  await update(createRoutes(["10.0.1.3"]));
  expect(await countRenewals()).toBe(0);
});

test("reports a route whose requests fail once, and withdraws the report when they succeed", async () => {
  const { fake, update } = createController();
  const serve = async (seconds: number, errors: number): Promise<void> => {
    for (let second = 0; second < seconds; second += 1) {
      fake.counters.requests += 5;
      fake.counters.responses5xx += errors;
      await vi.advanceTimersByTimeAsync(1_000);
    }
  };
  await update(createRoutes(["10.0.1.2"], { "skein.http.tls": "off" }));
  await serve(120, 5);
  expect(fake.health).toMatchObject([{ failingRoutes: [{ id: "web/" }] }]);
  await serve(15, 0);
  expect(fake.health.slice(1)).toEqual([{}]);
});

test("does not load a proxy or set a timer when there are no routes", async () => {
  const { update, load } = createController();
  await update();
  expect([load.mock.calls.length, vi.getTimerCount()]).toEqual([0, 0]);
});

test.each([[[]], [[createRoutes(["10.0.1.2"])]]])(
  "leaves a running proxy unchanged until the leader's assignments arrive (%#)",
  async (saved) => {
    const { controller, fake, update } = createController({ isRunning: true });
    controller.restore(assign(...saved));
    await vi.advanceTimersByTimeAsync(60_000);
    expect(fake).toMatchObject({ isRunning: true, applied: [] });
    await update();
    expect(fake.isRunning).toBe(false);
  },
);

test("starts the proxy from saved assignments, and restarts it when it exits", async () => {
  const { controller, fake } = createController();
  controller.restore(assign(createRoutes(["10.0.1.2"])));
  await vi.advanceTimersByTimeAsync(10_000);
  expect(fake.applied).toHaveLength(1);
  fake.isRunning = false;
  await vi.advanceTimersByTimeAsync(2_000);
  expect(fake.applied).toHaveLength(2);
});

test("combines the updates that arrive while another update is running", async () => {
  const { controller, fake, update } = createController();
  for (let last = 2; last < 50; last += 1) controller.update(assign(createRoutes([`10.0.1.${last}`])));
  expect((await update(createRoutes(["10.0.2.2"])))?.routes[0]?.endpoints).toEqual([{ address: "10.0.2.2", port: 80 }]);
  expect(fake.applied).toHaveLength(2);
});

test("reports a failure once, and recovers automatically", async () => {
  const { fake, update } = createController();
  fake.failure = "port 80 is in use";
  await update(createRoutes([]));
  await vi.advanceTimersByTimeAsync(10_000);
  fake.failure = "";
  await vi.advanceTimersByTimeAsync(2_000);
  expect(fake.health).toEqual([{ error: "port 80 is in use" }, {}]);
});

test("omits tasks on unresponsive nodes unless no other task is left", async () => {
  const { controller, fake, update } = createController();
  await update(createRoutes(["10.0.1.2", "10.0.2.2"]));
  for (const addresses of [["10.0.1.2"], ["10.0.1.2", "10.0.2.2"]]) {
    controller.setUnresponsive(new Set(addresses));
    await vi.advanceTimersByTimeAsync(0);
  }
  expect(fake.applied.map(({ routes }) => routes[0]?.endpoints.map(({ address }) => address).join())).toEqual([
    "10.0.1.2,10.0.2.2",
    "10.0.2.2",
    "10.0.1.2,10.0.2.2",
  ]);
});

test.each([
  { lost: 2, isInMinority: false, hasNoDataPath: false, fails: "no" },
  { lost: 2, isInMinority: true, hasNoDataPath: false, fails: "the strict" },
  { lost: 2, isInMinority: true, hasNoDataPath: true, fails: "every" },
  { lost: 1, isInMinority: true, hasNoDataPath: true, fails: "no" },
])(
  "fails $fails health check when $lost of 2 tasks are lost (minority: $isInMinority, no data path: $hasNoDataPath)",
  async ({ lost, isInMinority, hasNoDataPath, fails }) => {
    const { controller, fake, update } = createController();
    const addresses = ["10.0.1.2", "10.0.2.2"];
    const unresponsive = new Set(addresses.slice(0, lost));
    controller.setUnresponsive(unresponsive, !isInMinority);
    await update(createRoutes(addresses), { kind: "self", hasNoDataPath } as AssignmentItem);
    controller.setUnresponsive(unresponsive, isInMinority);
    await vi.advanceTimersByTimeAsync(0);
    expect(fake.applied.at(-1)).toMatchObject({ isCutOff: fails !== "no", isOutOfService: fails === "every" });
  },
);

test("aborts the requests to an unresponsive task once, after it has left the route", async () => {
  const { controller, fake, update } = createController();
  await update(createRoutes(["10.0.1.2", "10.0.2.2"]));
  fake.failure = "HAProxy is reloading";
  controller.setUnresponsive(new Set(["10.0.1.2"]));
  await vi.advanceTimersByTimeAsync(0);
  fake.failure = "";
  await vi.advanceTimersByTimeAsync(10_000);
  expect(fake.aborts).toEqual(["10.0.1.2 while routing to 10.0.2.2"]);
});

test("aborts the requests to a former primary after it has left the route", async () => {
  const { fake, update } = createController();
  await update(createRoutes(["10.0.1.2"]));
  await update(createRoutes(["10.0.2.2"], {}, { secondaries: ["10.0.1.2"] }));
  expect(fake.aborts).toEqual(["10.0.1.2 while routing to 10.0.2.2"]);
});

const selfItem = { kind: "self", slice: 2, meshPool: "10.0.0.0/16" } as AssignmentItem;
const allReady = { kind: "proxySettings", trustedProxies: [] } as const;
const oneDown = { ...allReady, downNodes: [{ nodeIndex: 1, dataPathAddress: "192.0.2.1" }] };

test("aborts the requests to a task only if its node is down and it is frozen", async () => {
  const { fake, update } = createController();
  const routes = createRoutes(["10.0.2.2"]);
  fake.probe = async () => ["10.0.1.2"];
  await update(selfItem, allReady, routes);
  fake.probe = async () => [];
  await update(selfItem, oneDown, routes);
  await vi.advanceTimersByTimeAsync(10_000);
  expect(fake.aborts).toEqual([]);
  fake.probe = async () => ["10.0.1.2"];
  await vi.advanceTimersByTimeAsync(2_000);
  expect(fake.aborts).toEqual(["10.0.1.2 while routing to 10.0.2.2"]);
});

test("updates routes during the probes of a down node, and aborts nothing if the node has returned", async () => {
  const { fake, update } = createController();
  const probe = Promise.withResolvers<readonly string[]>();
  fake.probe = () => probe.promise;
  await update(selfItem, oneDown, createRoutes([]));
  expect((await update(selfItem, allReady, createRoutes(["10.0.1.2"])))?.routes[0]?.endpoints).toHaveLength(1);
  probe.resolve(["10.0.1.2"]);
  await vi.advanceTimersByTimeAsync(10_000);
  expect(fake.aborts).toEqual([]);
});

test("fails the health check while the node is drained or lacks a certificate", async () => {
  const { update } = createController();
  const self = { kind: "self", isDrained: true } as AssignmentItem;
  const routes = createRoutes([], {}, { certificates: [{ host: "a.test", fileId: "certificate/a" }] });
  const file = { kind: "proxyFile", id: "certificate/a", content: "" } as const;
  const states = [await update(routes, file), await update(routes, file, self), await update(routes)];
  expect(states.map((state) => state?.isOutOfService)).toEqual([false, true, true]);
});

test("denies all requests while the password file is missing", async () => {
  const { fake, update } = createController();
  const routes = createRoutes([], { "skein.http.auth": "secret:users" });
  expect((await update(routes))?.routes[0]?.users).toEqual([]);
  expect(fake.health.at(-1)?.rejections).toMatchObject([{ kind: "route", id: "web/" }]);
  expect(
    (await update(routes, { kind: "proxyFile", id: "secret/users", content: "ann:$1$x\n" }))?.routes[0]?.users,
  ).toEqual(["ann:$1$x"]);
  expect(fake.health.at(-1)).toEqual({});
});

test("assigns a hostname to the older service when two services claim it", async () => {
  const newer = createRoutes(
    [],
    { "skein.http.host": "a.test,b.test", "skein.http.redirect-from": "www.test" },
    { serviceId: asId("new"), createdAt: 2 },
  );
  expect((await createController().update(newer, createRoutes([])))?.routes).toMatchObject([
    { id: "web/", hosts: ["a.test"] },
    { id: "new/", hosts: ["b.test"] },
    { id: "new//redirect", hosts: ["www.test"], redirectTo: "a.test" },
  ]);
});

test("reports a task as busy while the proxy can send it requests or a request is still in progress", async () => {
  const { controller, fake, update } = createController();
  const query = () => controller.topics[proxyDrainQuery.topic]?.({ tasks: [{ id: "10.0.1.2", address: "10.0.1.2" }] });
  await update(createRoutes(["10.0.1.2"]));
  expect(await query()).toEqual(["10.0.1.2"]);
  fake.busy.add("10.0.1.2");
  await update(createRoutes([]));
  expect(await query()).toEqual(["10.0.1.2"]);
  fake.busy.clear();
  expect(await query()).toEqual([]);
});

test("reports a task as busy during a slow reload, before the leader gives up on the node", async () => {
  const { controller, fake, update } = createController();
  const query = () => controller.topics[proxyDrainQuery.topic]?.({ tasks: [{ id: "10.0.1.2", address: "10.0.1.2" }] });
  await update(createRoutes(["10.0.1.2"]));
  const reload = Promise.withResolvers<void>();
  fake.reload = () => reload.promise;
  controller.update(assign(createRoutes(["10.0.1.3"])));
  const onReply = vi.fn();
  void Promise.resolve(query()).then(onReply, onReply);
  await vi.advanceTimersByTimeAsync(drainTimeoutMs - 1_000);
  expect(onReply).toHaveBeenCalledWith(["10.0.1.2"]);
  reload.resolve();
  expect(await query()).toEqual([]);
});

test("responds to requests for the ACME thumbprint and the access log", async () => {
  const { controller, update } = createController();
  await update(createRoutes([]), { kind: "proxySettings", trustedProxies: [], acmeThumbprint: "print" });
  expect(await controller.topics[proxyStatusQuery.topic]?.(null)).toEqual({ routes: {}, acmeThumbprint: "print" });
  const query = (since: number, limit: number) =>
    controller.topics[accessLogQuery.topic]?.({ serviceId: "web", since, limit });
  expect([await query(1, 9), await query(0, 1), await query(0, 0)]).toMatchObject([
    [{ time: 1 }, { time: 2 }],
    [{ time: 2 }],
    [],
  ]);
});

test("interrupts an update when newer assignments arrive, and then applies them", async () => {
  const { controller, fake } = createController();
  const results: unknown[] = [];
  fake.onApply = (isSuperseded) => {
    results.push(isSuperseded?.());
    if (fake.applied.length > 0) return;
    controller.update(assign(createRoutes(["10.0.0.2"])));
    results.push(isSuperseded?.());
  };
  controller.update(assign(createRoutes(["10.0.0.1"])));
  await vi.advanceTimersByTimeAsync(0);
  expect(results).toEqual([false, true, false]);
});

test("reports a route until its users are loaded", async () => {
  const { controller, fake } = createController();
  fake.loadingRoutes = ["web/"];
  controller.update(assign(createRoutes(["10.0.0.1"])));
  await vi.advanceTimersByTimeAsync(10_000);
  expect(fake.health).toEqual([{ loadingRoutes: ["web/"] }]);
  fake.loadingRoutes = [];
  await vi.advanceTimersByTimeAsync(2_000);
  expect(fake.health).toEqual([{ loadingRoutes: ["web/"] }, {}]);
  expect(fake.applied).toHaveLength(1);
});
