import { readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { expect, onTestFinished, test } from "vitest";
import { assertPresent } from "../../../base/assert.ts";
import { hasMountNamespaces } from "../../runner/host.ts";
import { until } from "../harness/cluster.ts";
import { VolumeCluster } from "../harness/volume-cluster.ts";

test.runIf(hasMountNamespaces)(
  "refreshes and moves a replica when one of its volumes has become empty",
  async () => {
    const world = new VolumeCluster();
    onTestFinished(() => world.cluster.close());
    await world.setUp();
    const container = { Mounts: [{ Type: "volume", Source: "spool", Target: "/spool" }] } as const;
    await world.createService("db", { "skein.standby": "1h" }, { container });
    const leader = assertPresent(world.node("m1").node.presumedLeader(), "the leader").manager;
    const untilAttempted = () =>
      until("a refresh", async () => [...leader.view().standbys()].find(({ attemptedAt }) => attemptedAt));
    const refresh = async (): Promise<unknown> => {
      const event = { kind: "refreshed", attemptedAt: 0, pausedMs: 0, targetFailures: 0 } as const;
      await leader.submit(
        { kind: "noteStandby", standbyId: (await untilAttempted()).id, event },
        AbortSignal.timeout(10_000),
      );
      const { error, filledVolumes } = await untilAttempted();
      return error ?? filledVolumes;
    };
    const job = world.path("w1", "spool", "job");
    const runJob = async (): Promise<void> => {
      await untilAttempted();
      writeFileSync(job, "job");
      expect(await refresh()).toEqual(["db_data", "spool"]);
      rmSync(job);
      writeFileSync(world.path("w1", "db_data", "rows"), "done");
    };
    await runJob();
    expect(await refresh()).toEqual(["db_data"]);
    await runJob();
    expect(await world.move("db", "w2")).toMatchObject({ State: "completed" });
    expect(readFileSync(world.path("w2", "db_data", "rows"), "utf8")).toBe("done");
    expect(readdirSync(world.path("w2", "spool"))).toEqual([]);
  },
  120_000,
);
