import { expect, test } from "vitest";
import { asId } from "../../../model/shared/id.ts";
import { TestLeader } from "../../plan/scenario/leader.ts";
import { VisibleView } from "./visible-view.ts";

test("shows only the volumes of the user's stacks", () => {
  const harness = new TestLeader();
  const volumes = [
    { name: "renamed", content: "data", stack: "shop" },
    { name: "shop_unlabelled", content: "data" },
    { name: "shop_foreign", content: "data", stack: "bank" },
    { name: "loose", content: "data" },
  ] as const;
  harness.mustRun({ kind: "reportVolumes", nodeId: asId("m1"), inventory: { storeId: "store", volumes } });
  const limited = new VisibleView({ role: "view", stacks: ["shop"] }, harness.state);
  expect([...limited.volumes()].map(({ name }) => name)).toEqual(["renamed", "shop_unlabelled"]);
  expect([...limited.volumesNamed("shop_foreign")]).toEqual([]);
  expect(limited.volume("m1/loose")).toBeUndefined();
  expect([...new VisibleView({ role: "view" }, harness.state).volumes()]).toHaveLength(4);
});
