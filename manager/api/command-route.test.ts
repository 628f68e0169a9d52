import { afterAll, beforeAll, expect, test } from "vitest";
import { realClock, realRandom } from "../../base/io/real.ts";
import { createClusterRoutes, loadCommandRoutes } from "./api.ts";
import { createMatcher } from "./http/match-route.ts";
import { FakeEndpoint } from "./test/fake-endpoint.ts";

const routes = [...createClusterRoutes({ clock: realClock, random: realRandom }), ...(await loadCommandRoutes())];
const getExamplePath = (pattern: string): string => pattern.replace(/:\w+|\*/g, "x");

let endpoint: FakeEndpoint;
beforeAll(async () => {
  endpoint = await FakeEndpoint.start();
});
afterAll(() => endpoint.stop());

test("no cluster route is hidden by an earlier route", () => {
  const match = createMatcher(routes);
  expect(routes.filter((route) => match(route.method, getExamplePath(route.path))?.route !== route)).toEqual([]);
});

test("an internal route is not served to clients, not even to admins", async () => {
  const internalRoutes = routes.filter(({ isInternal }) => isInternal === true);
  expect(internalRoutes.map(({ path }) => path)).toContain("/skein/v1/images/uploads");
  for (const { method, path } of internalRoutes) {
    const response = await endpoint.send(method, getExamplePath(path), undefined, {});
    expect([path, response.status, response.text]).toEqual([path, 404, expect.stringContaining("page not found")]);
  }
});
