import { expect, test } from "vitest";
import { mergeResults, noActions } from "./action.ts";

test("merges the results of a very large number of slots", () => {
  const results = Array.from({ length: 200_000 }, (_, wakeAt) => ({ ...noActions, wakeAt }));
  expect(mergeResults(results)).toEqual({ actions: [], wakeAt: 0 });
});
