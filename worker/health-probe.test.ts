import { expect, test } from "vitest";
import { getRecheckTime } from "./health-probe.ts";

/** Lists the seconds at which a passing check runs again, if the engine's first check passes at `healthyAt`. */
function listRechecks(healthyAt: number, monitorMs = 5_000): readonly number[] {
  const seconds: number[] = [];
  for (let at = 0; ; seconds.push(at / 1_000)) {
    const healthProbe = { at, hasPassed: true, isRecheck: at > 0 };
    const getNext = (now: number) => {
      const health = now < healthyAt * 1_000 ? "starting" : "healthy";
      return getRecheckTime({ item: { monitorMs }, runningAt: 0, healthProbe, container: { health } });
    };
    at = getNext(getNext(at));
    if (!Number.isFinite(at)) return seconds;
  }
}

test("rechecks a task until the engine's first check", () => {
  expect(listRechecks(30)).toEqual([2, 4, 6, 9, 13.5, 20.25]);
});

test.each([
  [5_000, [2, 4]],
  [30_000, [2, 4, 7, 10, 13, 16, 19, 22, 25, 28, 30]],
])("rechecks a task during a monitor period of %i ms, even if the engine's check passes earlier", (ms, seconds) => {
  expect(listRechecks(1, ms)).toEqual(seconds);
});

test("rechecks a task rarely if the interval is a day", () => {
  expect(listRechecks(86_400).length).toBeLessThan(30);
});
