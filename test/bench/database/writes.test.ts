import { expect, test } from "vitest";
import { findPauses, formatPauses, formatRecovery, parseWrites } from "./writes.ts";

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

test("shows the end of the last pause, unless a writer is still paused when the fault ends", () => {
  const format = (...writers: readonly (readonly number[])[]): string =>
    formatRecovery(
      writers.map((times) => times.map((at) => ({ at, item: "" }))),
      1_000,
      8_000,
    );
  expect(format([4_000, 5_000, 6_500], [2_000, 4_000, 7_000])).toBe("6.0 s");
  expect(format([4_000, 5_000, 6_500], [2_000, 9_000])).toBe("not before the end");
  expect(format([2_500, 4_000, 5_500, 7_000])).toBe("at once");
});
