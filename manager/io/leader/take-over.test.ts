import { PassThrough } from "node:stream";
import { expect, onTestFinished, test, vi } from "vitest";
import { assertPresent } from "../../../base/assert.ts";
import { asId, type NodeId } from "../../../model/shared/id.ts";
import { features } from "../../features/registry.ts";
import type { SessionCall } from "../dispatcher/session.ts";
import { startManager } from "../test/single-manager.ts";
import { Leader } from "./leader.ts";

/** Returns the original object, which each manager copies when it starts. */
async function loadFeatureWithControllers() {
  const modules = await Promise.all(features.flatMap(({ loadManager }) => loadManager?.() ?? []));
  return modules.find(({ managerFeature }) => managerFeature.createControllers !== undefined)?.managerFeature;
}

test("starts no controller on the outdated state after --force-new-cluster", async () => {
  const swarm = await startManager();
  onTestFinished(swarm.close);
  const feature = await loadFeatureWithControllers();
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

test("plans the work of a node that connected before the controllers started after --force-new-cluster", async () => {
  const swarm = await startManager();
  onTestFinished(swarm.close);
  onTestFinished(() => void vi.restoreAllMocks());
  const feature = await loadFeatureWithControllers();
  const plannedNode = Promise.withResolvers<NodeId>();
  const planNode = (nodeId: NodeId) => {
    plannedNode.resolve(nodeId);
    return { jobs: [] };
  };
  vi.spyOn(assertPresent(feature, "a feature"), "createControllers").mockReturnValue([{ name: "test", planNode }]);
  const start = vi.spyOn(Leader.prototype, "start").mockImplementation(function (this: Leader) {
    start.mockRestore();
    const call = new PassThrough({ objectMode: true }) as unknown as SessionCall;
    this.sessions.open(asId("w1"), call);
    this.start();
  });
  await swarm.forceNewCluster(2);
  expect(await plannedNode.promise).toBe("w1");
});
