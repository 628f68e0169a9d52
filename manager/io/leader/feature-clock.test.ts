import { expect, onTestFinished, test } from "vitest";
import { realClock } from "../../../base/io/real.ts";
import { startManager } from "../test/single-manager.ts";

test("gives features the stored time while the wall clock is years behind, so that they keep valid certificates", async () => {
  let offsetMs = 0;
  const { manager, close } = await startManager(undefined, { ...realClock, now: () => realClock.now() + offsetMs });
  onTestFinished(close);
  const { port } = manager.leading().getComponent((given) => ({ port: given }));
  const before = port.clock.now();
  offsetMs = -730 * 24 * 3_600_000;
  expect(port.clock.now()).toBeGreaterThan(before - 24 * 3_600_000);
});
