import { afterAll, beforeAll, beforeEach, describe, test } from "vitest";
import { hasNetworkNamespaces } from "../../../test/runner/host.ts";
import { failureScenarios, greetingServer, restore } from "../test/failure-scenarios.ts";
import { NamespaceCluster } from "../test/namespace-cluster.ts";
import { primaryScenarios } from "../test/primary-scenarios.ts";

/** The other scenarios wait for TCP's timers, so only failed-backends.long.ts runs them. */
const quickScenarios = Object.entries({ ...failureScenarios, ...primaryScenarios }).filter(([name]) =>
  /fenced|former primary|to be down/.test(name),
);

describe.runIf(hasNetworkNamespaces)("with real packets", () => {
  let cluster: NamespaceCluster;
  beforeAll(async () => {
    cluster = await NamespaceCluster.start({ server: greetingServer });
  }, 300_000);
  afterAll(() => cluster.close());
  beforeEach(() => restore(cluster), 120_000);

  test.each(quickScenarios)("%s", (_, scenario) => scenario(cluster), 120_000);
});
