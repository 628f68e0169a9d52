import { expect, onTestFinished, test, vi } from "vitest";
import { assertPresent } from "../../../base/assert.ts";
import { loadManagerFeatures } from "../../features/registry.ts";
import { startManager } from "../test/single-manager.ts";

test("starts no controller on the outdated state after --force-new-cluster", async () => {
  const swarm = await startManager();
  onTestFinished(swarm.close);
  const feature = (await loadManagerFeatures()).find(({ createControllers }) => createControllers !== undefined);
  const raftIdAtStart = Promise.withResolvers<number | undefined>();
  const spy = vi
    .spyOn(assertPresent(feature, "a feature"), "createControllers")
    .mockImplementation(({ view, self }) => {
      raftIdAtStart.resolve(view().node(self)?.manager?.raftId);
      return [];
    });
  onTestFinished(() => spy.mockRestore());
  await swarm.forceNewCluster(2);
  expect(await raftIdAtStart.promise).toBe(2);
});
