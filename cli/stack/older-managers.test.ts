import { afterAll, beforeAll, describe } from "vitest";
import { Cluster } from "../test/cluster.ts";

/* Repeats the deploy tests with a manager that has no stack revisions, so that the client runs the steps. */

beforeAll(() => {
  Cluster.hasOlderManager = true;
});
afterAll(() => {
  Cluster.hasOlderManager = false;
});

describe.each([
  ["checks", () => import("./checks.test.ts")],
  ["concurrent deploys", () => import("./concurrent-deploy.test.ts")],
  ["dry runs", () => import("./preview.test.ts")],
  ["redeploys", () => import("./redeploy.test.ts")],
  ["routes", () => import("./routes.test.ts")],
  ["route protection", () => import("./route-protection.test.ts")],
])("%s", async (_, defineTests) => {
  await defineTests();
});
