import { expect, test } from "vitest";
import { parseSinceFlag } from "./since.ts";

test.each([
  ["2d", 48],
  ["1d12h", 36],
  ["0.5d", 12],
  ["3h", 3],
])("reads %s as %d hours ago", (input, hours) => {
  expect(Number(parseSinceFlag(input, 1e12))).toBe(1e9 - hours * 3_600);
});

test.each(["", "d", "2days", "1d-2h"])('rejects "%s"', (input) => {
  expect(() => parseSinceFlag(input, 1e12)).toThrow(`invalid duration "${input}"`);
});
