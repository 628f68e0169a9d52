import { expect, test } from "vitest";
import { getRecheckTime } from "./health-probe.ts";

/** Lists the seconds at which a passing check runs again, if the engine's first check passes at `healthyAt`. */
function listRechecks(healthyAt: number): readonly number[] {
  const seconds: number[] = [];
  const getHealth = (at: number) => (at < healthyAt * 1_000 ? "starting" : "healthy");
  for (let at = 0; ; seconds.push(at / 1_000)) {
    const healthProbe = { at, hasPassed: true, firstPassedAt: 0 };
    const next = getRecheckTime({ healthProbe, container: { health: getHealth(at) } });
    if (next !== getRecheckTime({ healthProbe, container: { health: getHealth(next) } }) || !Number.isFinite(next))
      return seconds;
    at = next;
  }
}

test("rechecks a task until the engine's first check, so that a longer monitor period notices a failure", () => {
  expect(listRechecks(30)).toEqual([2, 4, 6, 9, 13.5, 20.25]);
});

test("rechecks a task during the default monitor period, even if the engine's check passes earlier", () => {
  expect(listRechecks(1)).toEqual([2, 4]);
});

test("rechecks a task rarely if the interval is a day", () => {
  expect(listRechecks(86_400).length).toBeLessThan(30);
});
