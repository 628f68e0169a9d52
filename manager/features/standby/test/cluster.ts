import { expect } from "vitest";
import { assertPresent } from "../../../../base/assert.ts";
import { findProblems } from "../../../problems/problem.ts";
import { Simulation } from "../../backups/control/test/simulation.ts";
import { listStandbyChanges } from "../placement.ts";

/** The service db runs on w1. The nodes m1 and w2 can store its standby copy. */
export function createCluster() {
  const cluster = new Simulation();
  const rows = () => [...cluster.state.standbys()];
  const plan = (): void => {
    cluster.settle();
    for (let round = 0; listStandbyChanges(cluster.state, cluster.leader.now).length > 0; round += 1) {
      expect(round).toBeLessThan(10);
      cluster.run({ kind: "planStandbys" });
    }
  };
  const active = () =>
    assertPresent(
      rows().find(({ retiredAt }) => retiredAt === undefined),
      "the active standby",
    );
  const refresh = (result: object = { capturedAt: cluster.leader.now }): void => {
    const event = { kind: "refreshed", attemptedAt: 0, pausedMs: 0, targetFailures: 0, ...result } as const;
    const { id, from, to } = active();
    if (to !== undefined) cluster.node(to).standbyCopies.set(id, new Map(cluster.node(from).volumes));
    cluster.run({ kind: "noteStandby", standbyId: id, event });
    plan();
  };
  const copies = () => rows().flatMap(({ to, capturedAt }) => (capturedAt === undefined ? [] : [to]));
  const problems = () => findProblems(cluster.state, cluster.leader.now).filter(({ id }) => id.startsWith("standby/"));
  const start = (standbyId: string) =>
    cluster.run({ kind: "startFailover", id: cluster.service.id, slot: 1, standbyId });
  const end = (standbyId: string) => cluster.run({ kind: "endFailover", standbyId, outcome: { capturedAt: 1 } });
  cluster.deploy("skein.standby=1m");
  plan();
  return Object.assign(cluster, { plan, active, refresh, copies, problems, start, end });
}
