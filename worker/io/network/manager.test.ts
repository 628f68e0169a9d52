import { expect, test, vi } from "vitest";
import { EngineError } from "../../../base/docker/error.ts";
import { MemoryEngine } from "../../engine/test/memory.ts";
import { sampleNetwork } from "../test/recording-data-plane.ts";
import { NetworkManager } from "./manager.ts";

test("replaces the engine's network when the swarm network is recreated with the same name", async () => {
  const engine = new MemoryEngine();
  const networks = new NetworkManager(engine);
  const first = { ...sampleNetwork, options: { id: "first" } };
  await networks.ensure(first);
  await networks.ensure(first);
  await networks.ensure({ ...first, options: { id: "second" } });
  const createCalls = engine.calls.filter((call) => call === `network ${first.name}`);
  expect(createCalls).toHaveLength(2);
  expect(engine.calls).toContain(`remove network ${first.name}`);
});

test("keeps removing the remaining networks when one removal fails", async () => {
  const engine = new MemoryEngine();
  const networks = new NetworkManager(engine);
  for (const name of ["damaged", "old"]) await networks.ensure({ ...sampleNetwork, name });
  const damaged = new EngineError("refused", "error while removing network");
  vi.spyOn(engine, "removeNetwork").mockRejectedValueOnce(damaged);
  await expect(networks.removeUnused(() => false)).rejects.toBe(damaged);
  expect(engine.calls).toContain("remove network old");
});
