import { afterEach, expect, test, vi } from "vitest";
import { asId } from "../../../base/id.ts";
import { ScenarioRunner } from "../../plan/scenario/runner.ts";
import { storeStatus } from "../../plan/scenario/volumes.ts";
import { reportTimeoutMs, VolumeCollector } from "./volume-collector.ts";

afterEach(() => vi.useRealTimers());

test("places a service with a new volume when a connected node never reports its volumes", async () => {
  vi.useFakeTimers();
  const scenario = new ScenarioRunner();
  const { world } = scenario;
  for (const line of ["nodes w1", "store w1", "create db volume=data:/data"]) scenario.run(line);
  const shutdown = new AbortController();
  const client = { supports: () => true, sendQuery: () => new Promise<never>(() => undefined) };
  const collector = new VolumeCollector(
    { view: () => world.state, queryClientOf: () => client, submit: async (command) => world.turn([command]) },
    { log: () => undefined, signal: shutdown.signal },
  );
  collector.onObservation(storeStatus(world, "w1", { storeId: "w1", hostname: "w1" }));
  await vi.advanceTimersByTimeAsync(reportTimeoutMs - 1);
  expect(scenario.run("tasks db")).toContain("waiting for a volume report from w1");
  await vi.advanceTimersByTimeAsync(1);
  expect(scenario.run("tasks db")).toContain("db.1a assigned");
  expect(world.state.volumeReport(asId("w1"))?.isPartial).toBe(true);
  shutdown.abort();
});
