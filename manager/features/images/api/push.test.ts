import { expect, test } from "vitest";
import { asId } from "../../../../model/shared/id.ts";
import { ImageScenario } from "../test/image-scenario.ts";
import { listPushWarnings } from "./push.ts";

test("warns when only one node has the image", () => {
  const scenario = new ImageScenario();
  const warn = (...holders: readonly string[]) =>
    listPushWarnings(
      scenario.world.state,
      "app:1",
      holders.map((id) => asId(id)),
    );
  expect(warn("w1", "w2")).toEqual([]);
  expect(warn("w1")).toEqual([expect.stringMatching(/^only node w1 has image app:1/)]);
});
