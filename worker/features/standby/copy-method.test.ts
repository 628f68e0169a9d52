import { expect, test } from "vitest";
import { chooseMethod, initialChoice } from "./copy-method.ts";

test.each([
  ["keeps fast clones", 1, [200, 400, 450], "clone"],
  ["ignores one slow clone", 1, [200, 3_000, 200, 3_000], "clone"],
  ["patches when clones stay slow", 1, [200, 1_500, 1_800], "patch"],
  ["keeps slow clones of files that would take longer to read", 50, [4_000, 4_000], "clone"],
  ["ignores the first patch, which copies whole files", 1, [1_500, 1_800, 9_000, 500], "patch"],
  ["returns to clones if patching is slower", 1, [1_500, 1_800, 9_000, 8_000], "clone"],
  ["does not try a slow patch again for the same clones", 1, [1_500, 1_800, 9_000, 8_000, 1_900, 2_000], "clone"],
])("%s", (_, gigabytes, durationsMs, method) => {
  const choice = durationsMs.reduce((last, ms) => chooseMethod(last, { ms, bytes: gigabytes * 1e9 }), initialChoice);
  expect(choice.method).toBe(method);
});

test.each([
  [2, "patch"],
  [50, "clone"],
])("after one clone of %i GB has reached the pause limit, the method is %s", (gigabytes, method) => {
  expect(chooseMethod(initialChoice, { ms: 1_000, bytes: gigabytes * 1e9, hasExpired: true }).method).toBe(method);
});
