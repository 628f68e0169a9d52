import { expect, test } from "vitest";
import { getRecreatedShare, type LargeEntry } from "./large-entries.ts";

const toEntries = (rows: Record<string, readonly [bytes: number, createdAt: number]>): readonly LargeEntry[] =>
  Object.entries(rows).map(([path, [bytes, createdAt]]) => ({ path, bytes, createdAt }));

const before = toEntries({ "": [100, 1], a: [50, 2], "a/x": [45, 3], b: [40, 4], empty: [1, 5] });

test("does not count directories that have exchanged their names", () => {
  const after = toEntries({ "": [100, 1], a: [40, 4], "a/x": [5, 6], b: [50, 2], empty: [1, 5] });
  expect(getRecreatedShare(before, after, 0)).toBe(0);
});

test.each([
  ["a new directory", 9],
  ["an empty directory", 5],
])("counts a directory that was replaced with %s", (_, createdAt) => {
  expect(getRecreatedShare(before, toEntries({ "": [50, 1], a: [1, createdAt], b: [40, 4] }), 0)).toBe(0.5);
});
