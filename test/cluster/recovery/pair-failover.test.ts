import { cpSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { afterEach, beforeEach, describe, expect, test, vi } from "vitest";
import { assertPresent } from "../../../base/assert.ts";
import { skein } from "../../../cli/test/session.ts";
import { hasMountNamespaces } from "../../runner/host.ts";
import { until } from "../harness/cluster.ts";
import { VolumeCluster } from "../harness/volume-cluster.ts";

/* Tests skein swarm failover with data. The leader w1 runs a database, and w2 has no vote and the standby copy. */

describe.runIf(hasMountNamespaces)("two servers with a standby copy", () => {
  let world: VolumeCluster;
  const run = (name: string, line: string) => skein(line.split(" "), { host: `unix://${world.node(name).socket}` });
  const file = (name: string): string => world.path(name, "db_data", "base", "rows");

  async function write(rows: string): Promise<void> {
    writeFileSync(file("w1"), rows);
    const { manager } = await until("a leader", async () => world.node("w1").node.presumedLeader());
    const untilAttempted = () =>
      until("a refresh", async () => [...manager.view().standbys()].find(({ attemptedAt }) => attemptedAt));
    await until("a copy", async () => {
      const event = { kind: "refreshed", attemptedAt: 0, pausedMs: 0, targetFailures: 0 } as const;
      const { id: standbyId } = await untilAttempted();
      await manager.submit({ kind: "noteStandby", standbyId, event }, AbortSignal.timeout(10_000));
      return (await untilAttempted()).error === undefined;
    });
    const { capturedAt } = await untilAttempted();
    await until("the record on w2", async () =>
      [...assertPresent(world.node("w2").node.appliedRows(), "the state").standbys()].some(
        (row) => row.capturedAt === capturedAt,
      ),
    );
  }

  beforeEach(async () => {
    world = new VolumeCluster();
    await world.setUpPair();
    for (const name of ["w1", "w2"]) world.node(name).engine.images.add("busybox:latest");
    await world.createService("db", { "skein.standby": "1h" });
    await write("monday");
  }, 60_000);
  afterEach(async () => {
    vi.restoreAllMocks();
    await world.cluster.close();
  });

  test("switches to the newer copy with one command after the leader's snapshot is restored", async () => {
    const directories = [world.node("w1").stateDir, world.path("w1", "db_data", "..")];
    const getSnapshot = (index: number): string => `${world.cluster.directory}/snapshot-${index}`;
    await world.node("w1").stop();
    for (const [index, path] of directories.entries()) cpSync(path, getSnapshot(index), { recursive: true });
    await world.start("w1");
    await write("monday, tuesday");
    await world.node("w1").stop();
    for (const [index, path] of directories.entries()) {
      rmSync(path, { recursive: true });
      mkdirSync(path, { mode: 0o700 });
      cpSync(getSnapshot(index), path, { recursive: true });
    }
    await world.start("w1");
    await until("the advice", async () => (await run("w2", "node ls")).stderr.includes("has an older cluster state"));

    const { exitCode, stdout, stderr } = await run("w2", "swarm failover --yes");
    expect(stdout).toMatch(/Manager w1 has an older cluster state.*The data of db\.1 on w1 is outdated/s);
    expect(stderr).not.toContain("start or unlock it");
    expect(exitCode).toBe(0);
    expect(readFileSync(file("w2"), "utf8")).toBe("monday, tuesday");
  }, 60_000);
});
