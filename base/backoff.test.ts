import { expect, test } from "vitest";
import { backoffDelay, nextBackoffDelay, withJitter } from "./backoff.ts";

const range = { first: 100, max: 500 };

test("doubles the delay for each attempt, up to the maximum", () => {
  expect([0, 1, 2, 3, 5_000].map((attempt) => backoffDelay(range, attempt))).toEqual([100, 200, 400, 500, 500]);
});

test("derives the next delay from the previous delay", () => {
  expect([undefined, 100, 400].map((previous) => nextBackoffDelay(range, previous))).toEqual([100, 200, 500]);
});

test("keeps a jittered delay between 50% and 150% of the original delay", () => {
  expect([0, 0.5, 1].map((fraction) => withJitter(100, fraction))).toEqual([50, 100, 150]);
});
