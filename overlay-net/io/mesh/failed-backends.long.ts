import { afterAll, beforeAll, beforeEach, describe, test } from "vitest";
import { prepareOlderNftables } from "../../../deploy/setup/older-nftables.ts";
import { failureScenarios, greetingServer, restore } from "../test/failure-scenarios.ts";
import { NamespaceCluster } from "../test/namespace-cluster.ts";
import { primaryScenarios } from "../test/primary-scenarios.ts";

/* Tests how the kernel retries and resets connections to failed backends. */

describe.each([
  { nftables: "the host's nftables", env: async () => ({}) },
  { nftables: "nftables 0.9.8", env: () => prepareOlderNftables() },
])("with $nftables", ({ env }) => {
  let cluster: NamespaceCluster;
  beforeAll(async () => {
    cluster = await NamespaceCluster.start({ env: await env(), server: greetingServer, hasThirdNode: true });
  }, 300_000);
  afterAll(() => cluster.close());
  beforeEach(() => restore(cluster));

  test.each(Object.entries({ ...failureScenarios, ...primaryScenarios }))("%s", (_, scenario) => scenario(cluster));
});
