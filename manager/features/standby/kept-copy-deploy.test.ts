import { expect, test } from "vitest";
import { StackCluster } from "../stacks/test/cluster.ts";

test("names a kept copy when its stack is deployed to a rebuilt cluster", async () => {
  const { world, admin } = new StackCluster();
  const [nodeId, standbyId] = ["m1", "s1"];
  world.mustRun({ kind: "reportVolumes", nodeId, inventory: { storeId: "m1", volumes: [], standbyIds: [standbyId] } });
  const copy = { capturedAt: world.now, stack: "shop", volumes: [{ name: "shop_data" }] };
  world.mustRun({ kind: "reportStandbyCopy", standbyId, nodeId, copy });
  const { Warnings } = await admin.deploy({ db: "volume=shop_data:/data" });
  expect(Warnings).toEqual([expect.stringContaining('"skein service failover shop_db --copy s1"')]);
});
