import { expect, test } from "vitest";
import { listOuterStackKeys, toOuterStackKey } from "./nested-stacks.ts";

test.each([1, 63, 64, 65, 200])("finds a nested stack under an outer stack whose name has %i characters", (length) => {
  const outer = "a".repeat(length);
  for (const separator of "-_.") expect(listOuterStackKeys(`${outer}${separator}eu`)).toContain(toOuterStackKey(outer));
});

test("returns a limited number of keys for a long label", () => {
  expect(listOuterStackKeys("_".repeat(100_000))).toHaveLength(65);
});
