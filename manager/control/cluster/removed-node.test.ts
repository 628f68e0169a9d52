import { expect, test } from "vitest";
import { defaultSwarmSpec } from "../../../model/parse/swarm-spec.ts";
import { asId } from "../../../model/shared/id.ts";
import { jumpClock } from "../../io/leader/test/jump-clock.ts";
import { joinCommand, TestLeader } from "../../plan/scenario/leader.ts";

const hourMs = 3_600_000;
const dayMs = 24 * hourMs;

test("blocks a removed node until its certificate expires", () => {
  const harness = new TestLeader();
  const expiry = (hours: number): void => {
    const version = harness.state.cluster()?.meta.version ?? 0;
    const CAConfig = { NodeCertExpiry: hours * hourMs * 1e6 };
    harness.mustRun({ kind: "updateCluster", version, spec: { ...defaultSwarmSpec, Name: "default", CAConfig } });
  };
  const removed = (id: string): number => {
    harness.mustRun({ kind: "removeNode", id: asId(id), force: true });
    const ban = harness.state.cluster()?.removedNodes.find((node) => node.id === id);
    return (ban?.until ?? 0) - harness.now;
  };
  expiry(90 * 24);
  for (const id of ["w1", "w2", "w3"]) harness.mustRun(joinCommand(id, "worker"));
  expect(removed("w1")).toBeGreaterThanOrEqual(90 * dayMs);
  expiry(1);
  // w2 and w3 got their certificates before the expiry was shortened, so those certificates are valid for ninety days.
  harness.now += dayMs;
  expect(removed("w2")).toBeGreaterThanOrEqual(89 * dayMs);
  harness.now += 90 * dayMs;
  const { CAConfig } = harness.state.cluster()?.spec ?? defaultSwarmSpec;
  expect(CAConfig.NodeCertExpiry).toBe(hourMs * 1e6);
  expect(removed("w3")).toBeLessThan(30 * dayMs);
});

test("keeps blocking a removed node after another removal while the clock was ahead", () => {
  const harness = new TestLeader();
  for (const id of ["w1", "w2"]) harness.mustRun(joinCommand(id, "worker"));
  harness.mustRun({ kind: "removeNode", id: asId("w1"), force: true });
  jumpClock(harness, 1_000 * dayMs);
  harness.mustRun({ kind: "removeNode", id: asId("w2"), force: true });
  jumpClock(harness, -1_000 * dayMs);
  expect(harness.state.cluster()?.removedNodes.map(({ id }) => id)).toEqual(["w1", "w2"]);
});
