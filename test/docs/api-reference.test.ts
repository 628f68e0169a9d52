import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { realClock, realRandom } from "../../base/io/real.ts";
import { createClusterRoutes, createLocalRoutes, loadCommandRoutes } from "../../manager/api/api.ts";
import { root } from "./code-blocks.ts";

test("the API reference lists exactly the /skein/v1 routes, each with its minimum role", async () => {
  const log = { warn: () => undefined, error: () => undefined };
  const routes = [
    ...createLocalRoutes({ clock: realClock, log }),
    ...createClusterRoutes({ clock: realClock, random: realRandom }),
    ...(await loadCommandRoutes()),
  ]
    .filter((route) => !("isInternal" in route))
    .filter(({ path }) => path.startsWith("/skein/v1/"));
  const served = routes.map((route) => `${route.method} ${route.path.replace(/:(\w+)/g, "{$1}")} ${route.role}`);
  const page = readFileSync(`${root}/docs/reference/api.md`, "utf8");
  const documented = [...page.matchAll(/^\| (`[A-Z]+ \/[^|]+)\| `(\w+)`/gm)].flatMap(([, cell = "", role]) =>
    (cell.match(/[A-Z]+ [^`]+/g) ?? []).map((route) => `${route} ${role}`),
  );
  expect(served.length).toBeGreaterThan(30);
  expect(documented.sort()).toEqual([...new Set(served)].sort());
});
