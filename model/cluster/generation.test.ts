import { expect, test } from "vitest";
import type { Node } from "../node/node.ts";
import type { Cluster } from "./cluster.ts";
import { listRivalAddresses } from "./generation.ts";

const ownAddress = "10.9.0.1:2377";
const self = { id: "m1", manager: { address: ownAddress }, status: { state: "ready" } } as Node;
const replacedManagers = [{ nodeId: "removed", address: "10.9.0.2:2377", at: 0 }];
const view = {
  cluster: () => ({ replacedManagers }) as unknown as Cluster,
  nodes: () => [self],
  node: (id: string) => (id === self.id ? self : undefined),
};

test("lets a single server start without waiting for a removed manager", () => {
  expect(listRivalAddresses(view, { ownAddress, includesReady: true, now: 1 })).toEqual({ managers: [], workers: [] });
});

test.each([
  [29, ["10.9.0.2:2377"]],
  [31, []],
])("notifies a removed manager for a limited time (day %i)", (day, managers) => {
  const now = day * 24 * 3_600_000;
  expect(listRivalAddresses(view, { ownAddress, includesReady: false, now }).managers).toEqual(managers);
});
