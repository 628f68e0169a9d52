import { expect, test } from "vitest";
import { chooseMethod, initialChoice, recordDuration } from "./copy-method.ts";

function forecast(gigabytes: number, expectedCloneMs = 0, maxPauseMs = 60_000) {
  return { bytes: gigabytes * 1e9, expectedCloneMs, maxPauseMs };
}

test.each([
  ["keeps fast clones", 1, [200, 400, 450], "clone"],
  ["ignores one slow clone", 1, [200, 3_000, 200, 3_000], "clone"],
  ["patches when clones stay slow", 1, [200, 1_500, 1_800], "patch"],
  ["keeps slow clones of files that would take longer to read", 50, [4_000, 4_000], "clone"],
  ["ignores the first patch, which copies whole files", 1, [1_500, 1_800, 9_000, 500], "patch"],
  ["returns to clones if patching is slower", 1, [1_500, 1_800, 9_000, 8_000], "clone"],
  ["does not try a slow patch again for the same clones", 1, [1_500, 1_800, 9_000, 8_000, 1_900, 2_000], "clone"],
])("%s", (_, gigabytes, durationsMs, method) => {
  const choice = durationsMs.reduce(
    (last, ms) => chooseMethod(recordDuration(last, ms), forecast(gigabytes)),
    initialChoice,
  );
  expect(choice.method).toBe(method);
});

test.each([
  [2, "patch"],
  [50, "clone"],
])("after one clone of %i GB has reached the pause limit, the method is %s", (gigabytes, method) => {
  const choice = recordDuration(initialChoice, 1_000, { hasExpired: true });
  expect(chooseMethod(choice, forecast(gigabytes, 0, 1_000)).method).toBe(method);
});

test.each([
  ["patches fragmented files before their first clone", forecast(1, 2_000, 5_000), "patch"],
  ["clones if reading would be only slightly faster", forecast(12, 4_900, 5_000), "clone"],
  ["patches if only reading can meet the limit", forecast(12, 5_100, 5_000), "patch"],
  ["does not read files that would take even longer than their clone", forecast(50, 9_000, 5_000), "clone"],
])("%s", (_, expected, method) => {
  expect(chooseMethod(initialChoice, expected).method).toBe(method);
});

test("keeps patching while the fragmented files are idle", () => {
  expect(chooseMethod(chooseMethod(initialChoice, forecast(1, 2_000)), forecast(0.01)).method).toBe("patch");
});

test("does not let old measurements rule out the only method that may meet the limit", () => {
  const slow = { clone: [20_000, 20_000], patch: [9_000, 9_000] };
  expect(chooseMethod({ method: "patch", recentMs: slow }, forecast(2, 100, 5_000)).method).toBe("clone");
  expect(chooseMethod({ method: "clone", recentMs: slow }, forecast(2, 6_000, 5_000)).method).toBe("patch");
});
