import { expect, test } from "vitest";
import { AdaptiveDebounce } from "./adaptive-debounce.ts";

test("adapts the delay to how often events arrive", () => {
  const debounce = new AdaptiveDebounce({ firstMs: 100, maxMs: 1_000 });
  const delays: number[] = [];
  for (let now = 0; now < 5_000; now += (delays.at(-1) ?? 0) + 10) delays.push(debounce.begin(now));
  expect(delays).toEqual([100, 200, 400, 800, 1_000, 1_000, 1_000, 1_000]);
  expect(debounce.begin(7_000)).toBe(100);
});
