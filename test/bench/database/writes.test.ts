import { expect, test } from "vitest";
import { findPauses, formatPauses, parseWrites } from "./writes.ts";

test("counts only complete acknowledgments", () => {
  expect(parseWrites("1 ok a-1\n2 error refused\n3 ok a-4 ok b-1\n5 ok b-2\n6 ok b")).toEqual([
    { at: 1, item: "a-1" },
    { at: 5, item: "b-2" },
  ]);
});

test("finds the pauses at the start, in the middle and at the end of a case", () => {
  const writes = [500, 4_000, 4_200, 9_200, 30_000].map((at) => ({ at, item: "" }));
  expect(findPauses(writes, 1_000, 12_000)).toEqual([3_000, 5_000, 2_800]);
});

test("shows all pauses of the worst writer", () => {
  expect(formatPauses([[3_000], [2_500, 7_000], []])).toBe("2.5 s + 7.0 s");
  expect(formatPauses([[], []])).toBe("none");
});
