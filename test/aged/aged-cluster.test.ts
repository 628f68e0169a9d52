import { test } from "vitest";
import { useTestCluster } from "../../daemon/test/new-worlds.ts";
import type { TestCluster } from "../../daemon/test/world.ts";
import { AgedCluster } from "./aged-cluster.ts";

let world: TestCluster;
useTestCluster((fresh) => {
  world = fresh;
});

test("an aged cluster keeps its state through restarts, new managers, loss of quorum and a restore", async () => {
  for (const [name, step] of new AgedCluster(world, 1).steps) {
    world.note(name);
    await step();
  }
}, 900_000);
