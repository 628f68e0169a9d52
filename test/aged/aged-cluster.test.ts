import { test } from "vitest";
import type { TestCluster } from "../cluster/harness/cluster.ts";
import { useTestCluster } from "../cluster/harness/hooks.ts";
import { AgedCluster } from "./aged-cluster.ts";

let world: TestCluster;
useTestCluster((fresh) => {
  world = fresh;
});

test("preserves a long-lived cluster's state through restarts and disaster recovery", async () => {
  for (const [name, step] of new AgedCluster(world, 1).steps) {
    world.note(name);
    await step();
  }
}, 900_000);
