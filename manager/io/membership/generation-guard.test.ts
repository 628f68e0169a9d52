import { setImmediate } from "node:timers/promises";
import { expect, onTestFinished, test, vi } from "vitest";
import { managers } from "../../../proto/rpc.ts";
import { Leader } from "../leader/leader.ts";
import { callOnce } from "../rpc/calls.ts";
import { type CallerKind, callerKinds, startManager } from "../test/single-manager.ts";
import { GenerationGuard } from "./generation-guard.ts";

async function start() {
  const swarm = await startManager();
  onTestFinished(swarm.close);
  onTestFinished(() => void vi.restoreAllMocks());
  return swarm;
}

test.each<[CallerKind, string, number, boolean]>([
  ["manager", "m2", 1, true],
  ["unheard", "unheard", 1, true],
  ["manager", "m2", 0, false],
  ["manager", "m2", Number.POSITIVE_INFINITY, false],
  ["worker", "w1", 1, false],
  ["demoted", "demoted", 1, false],
  ["removed", "gone", 1, false],
  ["removed", "m2", 1, false],
  ["neighbour", "n1", 1, false],
])("decides on a claim by a caller of kind %s (node %s, generation %d)", async (kind, nodeId, number, stepsDown) => {
  const { manager, address } = await start();
  const settings = { address, credentials: callerKinds[kind](), signal: AbortSignal.timeout(10_000) };
  const claim = { clusterId: "c1", nodeId, number, leaderAddress: address };
  await Promise.allSettled([callOnce(managers.compareGenerations, claim, settings)]);
  expect(manager.isLeader).toBe(!stepsDown);
});

test.each([
  ["finds no newer generation", undefined, 1],
  ["finds a newer generation", "127.0.0.1:1", 0],
])("starts the leader of a restarted manager only after a check that %s", async (_, newer, starts) => {
  const swarm = await start();
  const [started, result] = [Promise.withResolvers<void>(), Promise.withResolvers<string | undefined>()];
  vi.spyOn(GenerationGuard.prototype, "findNewer").mockImplementation(() => {
    started.resolve();
    return result.promise;
  });
  const startLeader = vi.spyOn(Leader.prototype, "start");
  await swarm.forceNewCluster(2);
  await started.promise;
  expect(startLeader).not.toHaveBeenCalled();
  result.resolve(newer);
  await setImmediate(); // Lets the promise callbacks run.
  expect(startLeader).toHaveBeenCalledTimes(starts);
});
