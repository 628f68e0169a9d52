import { expect, test } from "vitest";
import type { ProxyRoute } from "./proxy-state.ts";
import { RouteFailureDetector } from "./route-failures.ts";

function createRoute(addresses: readonly string[], more: Partial<ProxyRoute> = {}): ProxyRoute {
  const endpoints = addresses.map((address) => ({ address, port: 80 }));
  return { id: "web/", hosts: ["a.test"], path: "/", isHttps: false, replicas: 1, endpoints, ...more };
}

function createSite(route = createRoute(["10.0.0.1"])) {
  const detector = new RouteFailureDetector();
  const counters = { requests: 0, responses4xx: 0, responses5xx: 0 };
  let now = 0;
  detector.setRoutes([route]);
  detector.record(new Map([[route.id, { ...counters }]]), now);
  /** Records a sample every five seconds, and returns the start of the reported failure. */
  const serve = (seconds: number, perSample: { readonly good?: number; readonly bad?: number }): number | undefined => {
    const { good = 0, bad = 0 } = perSample;
    for (const end = now + seconds * 1_000; now < end; ) {
      now += 5_000;
      counters.requests += good + bad;
      counters.responses5xx += bad;
      detector.record(new Map([[route.id, { ...counters }]]), now);
    }
    return detector.listFailing()[0]?.since;
  };
  return { detector, serve };
}

test("reports a route from its first failure until ten requests have succeeded", () => {
  const { serve } = createSite();
  expect(serve(60, { good: 1_000 })).toBeUndefined();
  expect(serve(15, { bad: 20 })).toBeUndefined();
  expect(serve(5, { bad: 20 })).toBe(65_000);
  expect(serve(3_600, { good: 6, bad: 4 })).toBe(65_000);
  expect(serve(5, { good: 10 })).toBeUndefined();
});

test("reports a route with little traffic after ten requests, and forgets it without traffic", () => {
  const { serve } = createSite();
  const requestEveryMinute = (): number | undefined => serve(5, { bad: 1 }) ?? serve(55, {});
  for (let count = 0; count < 9; count += 1) expect(requestEveryMinute()).toBeUndefined();
  expect(requestEveryMinute()).toBe(5_000);
  expect(serve(900, {})).toBeUndefined();
});

test.each([
  [
    "a burst of failures",
    [
      [10, { bad: 500 }],
      [120, {}],
    ],
  ],
  [
    "a restart every minute",
    [
      [10, { bad: 50 }],
      [50, { good: 50 }],
      [10, { bad: 50 }],
    ],
  ],
  ["a minority of failures", [[600, { good: 6, bad: 4 }]]],
] as const)("does not report %s", (_, phases) => {
  const { serve } = createSite();
  for (const [seconds, sample] of phases) expect(serve(seconds, sample)).toBeUndefined();
});

test("ignores a route without tasks or in maintenance mode", () => {
  expect(createSite(createRoute([])).serve(60, { bad: 50 })).toBeUndefined();
  expect(createSite(createRoute(["10.0.0.1"], { maintenancePage: "" })).serve(60, { bad: 50 })).toBeUndefined();
});

test("ends a report when all tasks have been replaced, but not when a task is added", () => {
  const { detector, serve } = createSite();
  serve(60, { bad: 50 });
  detector.setRoutes([createRoute(["10.0.0.1", "10.0.0.2"])]);
  expect(serve(5, {})).toBe(5_000);
  detector.setRoutes([createRoute(["10.0.0.3"])]);
  expect(serve(5, {})).toBeUndefined();
});
