import { expect, test } from "vitest";
import { complete, type Pausable } from "../base/pausable.ts";
import { createLayout } from "./layout.ts";
import { createRouteMap, diffRouteMaps, formatRouteMap, type RouteMap, stringifyRouteMap } from "./route-map.ts";

const hosts = Array.from({ length: 100 }, (_, index) => `shop${index}.example.test`);

function createMap(count: number): Pausable<RouteMap> {
  const routes = Array.from({ length: count }, (_, index) => ({
    ...{ id: `r${index}`, hosts, path: `/p${index}`, isHttps: false, endpoints: [], replicas: 0 },
  }));
  return createRouteMap(
    { routes, certificates: [], trustedProxies: [], expectsProxyProtocol: false },
    createLayout(routes),
  );
}

test("can pause all work on a large map", () => {
  const map = complete(createMap(100));
  for (const work of [createMap(100), formatRouteMap(map), stringifyRouteMap(map), diffRouteMaps("f", map, map)])
    expect([...work].length).toBeGreaterThanOrEqual(20);
});

test.each([0, 1, 1_000, 1_001, 2_000])("formats each of %i entries once", (size) => {
  const map = new Map([...complete(createMap(10))].slice(0, size));
  expect(complete(stringifyRouteMap(map))).toBe(JSON.stringify(Object.fromEntries(map)));
  expect(complete(formatRouteMap(map))).toBe([...map].map((entry) => `${entry.join(" ")}\n`).join(""));
});
