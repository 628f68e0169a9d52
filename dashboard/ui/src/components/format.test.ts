import { expect, test } from "vitest";
import { formatTimeSpan } from "./format.ts";

test.each([
  [71.9, "3 days"],
  [71, "2 days"],
  [1.99, "2 h"],
  [7.9, "8 h"],
])("formats %d hours as %s", (hours, text) => {
  expect(formatTimeSpan(-hours * 3_600_000)).toBe(text);
});
