import { expect, test } from "vitest";
import { volumeId } from "../../../../model/cluster/volume.ts";
import { getOldCopy } from "../../../../model/volume/copy-state.ts";
import type { LeaderPort } from "../../../io/controller/controller.ts";
import { jumpClock } from "../../../io/leader/test/jump-clock.ts";
import { ScenarioRunner } from "../../../plan/scenario/runner.ts";
import { createMoveController } from "./move-controller.ts";

const dayMs = 86_400_000;

test("starts to delete an old copy only a day after the clock has jumped past its expiry", () => {
  const script = new ScenarioRunner();
  const { world } = script;
  const steps = `availability m1 pause; nodes w1; store w1; holds w1; create db volume=data:/data; work; holds w1 data;
    nodes w2; store w2; holds w2; move db w2; move db stop; work; holds w2 data; move db commit; work`;
  for (const line of steps.split(/;\s+/)) script.run(line);
  expect(getOldCopy(world.state.volume(volumeId("w1", "data")))?.expiry).toBeDefined();
  const port = { view: () => world.state, queryClientOf: () => ({ supports: () => true }) } as unknown as LeaderPort;
  const listJobs = (): readonly unknown[] =>
    createMoveController(port)
      .plan?.({ view: world.state, now: world.now, running: new Map() })
      .jobs.map(({ key }) => key) ?? [];
  const deletion = `${volumeId("w1", "data")}/undefined`;
  jumpClock(world, 1_000 * dayMs);
  expect(listJobs()).not.toContain(deletion);
  world.now += dayMs;
  expect(listJobs()).toContain(deletion);
});
