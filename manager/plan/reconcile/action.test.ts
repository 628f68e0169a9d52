import { expect, test } from "vitest";
import { merge, nothing } from "./action.ts";

test("merges the results of a very large number of slots", () => {
  const verdicts = Array.from({ length: 200_000 }, (_, wakeAt) => ({ ...nothing, wakeAt }));
  expect(merge(verdicts)).toEqual({ actions: [], wakeAt: 0 });
});
