import { readdirSync, rmSync, writeFileSync } from "node:fs";
import { afterAll, beforeAll, describe, expect, test, vi } from "vitest";
import { assertPresent } from "../../../base/assert.ts";
import { skein } from "../../../cli/test/session.ts";
import { findProblems } from "../../../manager/problems/problem.ts";
import { StandbySource } from "../../../worker/features/standby/source.ts";
import { hasMountNamespaces } from "../../runner/host.ts";
import { until } from "../harness/cluster.ts";
import { VolumeCluster } from "../harness/volume-cluster.ts";

describe.runIf(hasMountNamespaces)("a replica with a volume that becomes empty", () => {
  const world = new VolumeCluster();
  const getLeader = () => assertPresent(world.node("m1").node.presumedLeader(), "the leader").manager;
  let service = "db";
  const listRows = () =>
    [...getLeader().view().standbys()].filter(({ volumes }) => volumes.includes(`${service}_data`));
  const untilAttempted = () =>
    until("a refresh", async () => listRows().find(({ attemptedAt, retiredAt }) => attemptedAt && !retiredAt));
  const refresh = async (): Promise<unknown> => {
    const event = { kind: "refreshed", attemptedAt: 0, pausedMs: 0, targetFailures: 0 } as const;
    await getLeader().submit(
      { kind: "noteStandby", standbyId: (await untilAttempted()).id, event },
      AbortSignal.timeout(10_000),
    );
    const { error, filledVolumes } = await untilAttempted();
    return error ?? filledVolumes;
  };
  const run = async (line: string): Promise<string> => {
    const { exitCode, stdout, stderr } = await skein(line.split(" "), { host: `unix://${world.node("m1").socket}` });
    expect(exitCode, stderr).toBe(0);
    return stdout;
  };
  const file = (volume: string, node = "w1"): string => world.path(node, volume, "file");

  beforeAll(async () => {
    await world.setUp();
    for (const name of ["w1", "w2"]) world.node(name).engine.images.add("busybox:latest");
    const Mounts = ["run", "spool", "uploads"].map(
      (name) => ({ Type: "volume", Source: name, Target: `/${name}` }) as const,
    );
    await world.createService("db", {}, { container: { Mounts } });
    for (const { Source } of Mounts) writeFileSync(file(Source), Source);
    await run("service update -d --no-resolve-image --label-add skein.standby=1h db");
    await untilAttempted();
  });
  afterAll(() => world.cluster.close());

  test("keeps refreshing when a spool or a volume of sockets becomes empty", async () => {
    for (const name of ["run", "spool"]) rmSync(file(name));
    expect(await refresh()).toEqual(["db_data", "uploads"]);
    expect(listRows()).toHaveLength(1);
  });

  test("publishes no copy that has only sockets", async () => {
    await world.createService(
      "sql",
      {},
      { container: { Mounts: [{ Type: "volume", Source: "sock", Target: "/run" }] } },
    );
    writeFileSync(file("sock"), "socket");
    await run("service update -d --no-resolve-image --label-add skein.standby=1h sql");
    service = "sql";
    await untilAttempted();
    rmSync(world.path("w1", "sql_data", "base"), { recursive: true });
    const { id } = await untilAttempted();
    expect(await refresh()).toMatch(new RegExp(`sql_data is now empty.*failover sql --copy ${id}`));
    await run(`service failover sql --yes --copy ${id}`);
    expect(readdirSync(world.path("w2", "sql_data"))).toEqual(["base"]);
  });

  /** Creates a service on w1 whose volume has never had files. */
  const createEmpty = async (name: string, flags: string): Promise<void> => {
    service = name;
    await world.node("w1").engine.createVolume(`${name}_data`, {});
    await until("the report of the volume", async () => (await world.copies(`${name}_data`))["w1"]);
    const mount = `--mount src=${name}_data,dst=/data`;
    await run(`service create -d --no-resolve-image --name ${name} ${mount} --label skein.standby=1h ${flags}busybox`);
    await world.untilRunningOn(name, "w1");
  };
  const live = "--label skein.standby.mode=live ";
  const mayBeEmpty = `${live}--label skein.volume-ignore=/ `;

  test("reports a volume without files in any mode, until the advice is followed", async () => {
    await createEmpty("typo", live);
    expect(await refresh()).toContain("volume typo_data has no files");
    await createEmpty("app", "");
    expect(await refresh()).toMatch(/mounted where the application writes.*skein.volume-ignore=\/$/);
    await run("service update -d --no-resolve-image --label-add skein.volume-ignore=/ app");
    expect(await refresh()).toEqual([]);
  });

  test("no longer reports a volume as empty while its first files are being copied", async () => {
    await createEmpty("cms", "");
    expect(await refresh()).toContain("cms_data");
    writeFileSync(file("cms_data"), "first");
    world.node("w1").engine.volumeStore.set("cms_data", "data");
    await until("the report of the files", async () => (await world.copies("cms_data"))["w1"]?.Content === "data");
    expect(await run("service explain cms")).toContain("the first copy to w2 is not complete\n");
  });

  test("never replaces a copy that has files with an empty copy, also after a change of the standby", async () => {
    await createEmpty("photos", mayBeEmpty);
    expect(await refresh()).toEqual([]);
    writeFileSync(file("photos_data"), "photo");
    expect(await refresh()).toEqual(["photos_data"]);
    const { id } = await untilAttempted();
    rmSync(file("photos_data"));
    const advice = `to get them back, run "skein service failover photos --copy ${id}"`;
    expect(await refresh()).toContain(advice);
    await world.node("w1").engine.createVolume("photos_more", {});
    await until("the report of the volume", async () => (await world.copies("photos_more"))["w1"]);
    await run("service update --no-resolve-image --mount-add src=photos_more,dst=/more photos");
    await until("the successor's refresh", async () => (await untilAttempted()).id !== id);
    expect(await refresh()).toContain(advice);
    // The successor has no copy of its own to protect, so only this check notices that the files are gone again.
    writeFileSync(file("photos_data"), "photo");
    const { capture } = StandbySource.prototype;
    vi.spyOn(StandbySource.prototype, "capture").mockImplementationOnce(function (this: StandbySource, ...args) {
      rmSync(file("photos_data"));
      return capture.apply(this, args);
    });
    expect(await refresh()).toContain("became empty during the refresh");
    expect(listRows().filter(({ capturedAt }) => capturedAt)).toMatchObject([{ id }]);
  });

  test("copies a volume that may be empty without an alert, and fails over to that copy", async () => {
    await createEmpty("files", mayBeEmpty);
    expect(await refresh()).toEqual([]);
    const problems = findProblems(getLeader().view(), Date.now() + 60_000);
    expect(problems.filter(({ about }) => about.name === "files")).toEqual([]);
    await world.node("w1").stop();
    await until("the loss of w1", async () => (await run("service explain files")).includes("is unavailable"));
    await run("service failover --yes files");
    expect(await world.runningOn("files")).toContain("w2");
    expect(readdirSync(world.path("w2", "files_data"))).toEqual([]);
  });
});
