import { expect, test } from "vitest";
import { summarize } from "./summary.ts";

const failure = { error: "timeout" };

test.each([
  ["every request succeeds", () => ({}), 0, 0, true],
  ["requests fail only before the fault", (at) => at < 0 && failure, 0, 0, true],
  ["all requests fail for a while", (at) => at > 0 && at < 3_000 && failure, 11, 3_000, true],
  ["requests only wait for a while", (at) => at < 4_000 && { endedAt: 4_000 }, 0, 4_000, true],
  ["one replica keeps failing", (at) => at % 1_250 === 250 && failure, 16, 0, false],
  ["the service never returns", () => failure, 81, 20_000, false],
])("summarizes a path on which %s", (_, getOutcome, failed, outageMs, hasRecovered) => {
  const times = Array.from({ length: 100 }, (_, index) => index * 250 - 1_000);
  const samples = times.map((at) => ({ path: "solo", sentAt: at, endedAt: at, ...getOutcome(at) }));
  expect(summarize(samples, 0, 20_000)).toEqual({ sent: 81, failed, outageMs, hasRecovered });
});

test("reports no recovery without requests", () => {
  expect(summarize([], 0, 20_000).hasRecovered).toBe(false);
});
