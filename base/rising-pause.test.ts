import { expect, test } from "vitest";
import { RisingPause } from "./rising-pause.ts";

test("doubles the delay while events keep arriving, and resets it after a quiet period", () => {
  const pause = new RisingPause({ firstMs: 100, mostMs: 1_000 });
  const pauses: number[] = [];
  for (let now = 0; now < 5_000; now += (pauses.at(-1) ?? 0) + 10) pauses.push(pause.begin(now));
  expect(pauses).toEqual([100, 200, 400, 800, 1_000, 1_000, 1_000, 1_000]);
  expect(pause.begin(7_000)).toBe(100);
});
