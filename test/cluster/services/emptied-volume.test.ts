import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { afterAll, beforeAll, describe, expect, test, vi } from "vitest";
import { assertPresent } from "../../../base/assert.ts";
import { skein } from "../../../cli/test/session.ts";
import { findProblems } from "../../../manager/api/overview/problem.ts";
import { MoveSource } from "../../../worker/features/moves/source.ts";
import { StandbySource } from "../../../worker/features/standby/source.ts";
import { hasMountNamespaces } from "../../runner/host.ts";
import { until } from "../harness/cluster.ts";
import { VolumeCluster } from "../harness/volume-cluster.ts";

/* The tests run in order, on one service with a read-only sidecar. */

describe.runIf(hasMountNamespaces)("a replica with a volume that becomes empty", () => {
  const world = new VolumeCluster();
  const getLeader = () => assertPresent(world.node("m1").node.presumedLeader(), "the leader").manager;
  let service = "db";
  const listRows = () =>
    [...getLeader().view().standbys()].filter(({ volumes }) => volumes.includes(`${service}_data`));
  const listKept = () => listRows().filter(({ emptiedVolumes, capturedAt }) => emptiedVolumes && capturedAt);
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
    await run("service create -d --no-resolve-image --name web --mount src=db_data,dst=/data,ro busybox");
    await world.untilRunningOn("web", "w1");
    await untilAttempted();
  });
  afterAll(() => world.cluster.close());

  test("publishes no copy when the files disappear during a refresh", async () => {
    const { capture } = StandbySource.prototype;
    vi.spyOn(StandbySource.prototype, "capture").mockImplementationOnce(function (this: StandbySource, ...args) {
      rmSync(file("spool"));
      return capture.apply(this, args);
    });
    rmSync(file("run"));
    expect(await refresh()).toContain("volume spool became empty");
  });

  test("keeps refreshing, and keeps only one copy for a spool and none for sockets", async () => {
    expect(await refresh()).toEqual(["db_data", "uploads"]);
    writeFileSync(file("spool"), "job");
    expect(await refresh()).toContain("spool");
    rmSync(file("spool"));
    expect(await refresh()).toEqual(["db_data", "uploads"]);
    expect(listKept()).toMatchObject([{ emptiedVolumes: ["spool"] }]);
    expect(listKept()[0].wipedVolumes).toBeUndefined();
    await run(`volume rm skein-standby-${listKept()[0].id} --node w2`);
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
    const error = await refresh();
    expect(listKept()).toHaveLength(1);
    const { id } = listKept()[0];
    expect(error).toMatch(
      new RegExp(`sql_data is now empty.*failover sql --copy ${id}.*volume rm skein-standby-${id}`),
    );
    await run(`volume rm skein-standby-${id} --node w2`);
    expect(await refresh()).toContain("skein.volume-ignore=/");
    for (const [name, content] of [
      ["sql_data", "mounted"],
      ["sock", "data"],
    ] as const) {
      world.node("w1").engine.volumeStore.set(name, content);
      await until("the volume's report", async () => (await world.copies(name))["w1"]?.Content === content);
    }
    expect(await run("service explain sql")).toContain("volume sql_data has no files");
    service = "db";
  });

  test("keeps the copy when a wiped database initializes itself between two refreshes", async () => {
    service = "pg";
    await world.createService("pg", { "skein.standby": "1h" }, { container: { Env: ["PGDATA=/data"] } });
    await until("the first copy", async () => Array.isArray(await refresh()));
    mkdirSync(world.path("w1", "pg_data", "new"));
    await refresh();
    expect(listKept()).toEqual([]);
    for (const name of ["base", "new"]) rmSync(world.path("w1", "pg_data", name), { recursive: true });
    mkdirSync(world.path("w1", "pg_data", "base"));
    await refresh();
    expect(listKept()).toMatchObject([{ emptiedVolumes: ["pg_data"], wipedVolumes: ["pg_data"] }]);
    service = "db";
  });

  /** Creates a service with a standby copy, and returns a function that recreates its volume with a new file. */
  const createCopied = async (name: string): Promise<() => void> => {
    service = name;
    await world.createService(name, { "skein.standby": "1h" });
    await until("the first copy", async () => (await untilAttempted()).capturedAt ?? Array.isArray(await refresh()));
    return () => {
      rmSync(world.path("w1", `${name}_data`, "base"), { recursive: true });
      writeFileSync(file(`${name}_data`), "new");
      // The count stays, because a source of version 0.3 has none that could make the volume outdated.
      const identity = world.path("w1", `${name}_data`, "..", "skein-volume.json");
      const ids = { id: "recreated", directoryId: "recreated" };
      writeFileSync(identity, JSON.stringify({ ...JSON.parse(readFileSync(identity, "utf8")), ...ids }));
      for (const content of [undefined, "data"] as const)
        world.node("w1").engine.volumeStore.set(`${name}_data`, content);
    };
  };

  test("keeps the copy when a volume is recreated before the first refresh of a successor", async () => {
    (await createCopied("wiki"))();
    const { id } = await untilAttempted();
    const event = { kind: "emptied", names: ["spool"] } as const;
    await getLeader().submit({ kind: "noteStandby", standbyId: id, event }, AbortSignal.timeout(10_000));
    await untilAttempted();
    expect(listKept()).toMatchObject([{ id, wipedVolumes: ["wiki_data"] }]);
  });

  test("keeps the copy when an update adds a volume after a wipe, and restores the files with the advice", async () => {
    (await createCopied("blog"))();
    const { id } = await untilAttempted();
    await world.node("w1").engine.createVolume("blog_cache", {});
    world.node("w1").engine.volumeStore.set("blog_cache", "empty");
    await run("service update --no-resolve-image --mount-add src=blog_cache,dst=/cache blog");
    await until("the successor's refresh", async () => (await untilAttempted()).id !== id);
    expect(listKept()).toMatchObject([{ id, wipedVolumes: ["blog_data"] }]);
    const command = `service failover blog --yes --copy ${id}`;
    await expect(run(command)).rejects.toThrow('"skein service rollback --yes blog"');
    await run("service rollback --yes blog");
    await run(command);
    expect(readdirSync(world.path("w2", "blog_data"))).toEqual(["base"]);
  });

  test.each(["before", "during"])("keeps the copy when a volume is recreated %s a move", async (name) => {
    const recreate = await createCopied(name);
    const { copy } = MoveSource.prototype;
    if (name === "before") recreate();
    else
      vi.spyOn(MoveSource.prototype, "copy").mockImplementationOnce(function (this: MoveSource, ...args) {
        recreate();
        return copy.apply(this, args);
      });
    expect(await world.move(name, "w2")).toMatchObject({ State: "completed" });
    expect(listKept()).toMatchObject([{ wipedVolumes: [`${name}_data`] }]);
  });

  test("moves with the sidecar, and brings the wiped files back with the printed command", async () => {
    service = "db";
    rmSync(file("uploads"));
    await run("service failover db");
    await world.untilRunningOn("web", "w2");
    expect(readdirSync(world.path("w2", "uploads"))).toEqual([]);
    await untilAttempted();
    const [, command] = /uploads lost its data.*"skein (.*)"/.exec(await run("service explain db")) ?? [];
    await run(`${command} --yes`);
    expect(readFileSync(file("uploads", "w2"), "utf8")).toBe("uploads");
    await world.untilRunningOn("web", "w2");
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

  test.each([
    ["albums", "after a refresh has found it empty", true],
    ["videos", "before the next refresh", false],
  ])("keeps the files of the only volume of %s if it is wiped and gets a new file %s", async (name, _, isSeenEmpty) => {
    await createEmpty(name, live);
    const [upload, later] = [file(`${name}_data`), `${file(`${name}_data`)}2`];
    writeFileSync(upload, Buffer.alloc(200_000, "x"));
    expect(await refresh()).toEqual([`${name}_data`]);
    const { id } = await untilAttempted();
    rmSync(upload);
    if (isSeenEmpty) expect(await refresh()).toContain(`--copy ${id}`);
    writeFileSync(later, "new");
    expect(await refresh()).toEqual([`${name}_data`]);
    expect(listKept()).toMatchObject([{ id }]);
    const titles = findProblems(getLeader().view(), Date.now()).map(({ title }) => title);
    expect(titles.includes(`Volume ${name}_data of ${name} has lost all or most of its data`)).toBe(isSeenEmpty);
    await run(`service failover --yes ${name} --copy ${id}`);
    expect(readFileSync(file(`${name}_data`, "w2"))).toHaveLength(200_000);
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
