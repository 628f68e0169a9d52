import { cpSync, globSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from "vitest";
import { assertPresent } from "../../../base/assert.ts";
import { skein } from "../../../cli/test/session.ts";
import { findProblems } from "../../../manager/problems/problem.ts";
import { StandbyTarget } from "../../../worker/features/standby/target.ts";
import { hasMountNamespaces } from "../../runner/host.ts";
import { until } from "../harness/cluster.ts";
import { VolumeCluster } from "../harness/volume-cluster.ts";

describe.runIf(hasMountNamespaces)("a volume with a standby copy", () => {
  const world = new VolumeCluster();
  const getLeader = () => assertPresent(world.node("m1").node.presumedLeader(), "the leader").manager;
  const listRows = (name: string) =>
    [...getLeader().view().standbys()].filter(({ volumes }) => volumes.includes(`${name}_data`));
  const untilAttempted = (name: string) =>
    until("a refresh", async () => listRows(name).find(({ attemptedAt, retiredAt }) => attemptedAt && !retiredAt));
  const note = (standbyId: string, more: object = {}) => {
    const event = { kind: "refreshed", attemptedAt: 0, pausedMs: 0, targetFailures: 0, ...more } as const;
    return getLeader().submit({ kind: "noteStandby", standbyId, event }, AbortSignal.timeout(10_000));
  };
  const refresh = async (name: string) => {
    await note((await untilAttempted(name)).id);
    return await untilAttempted(name);
  };
  const run = async (line: string): Promise<string> => {
    const { exitCode, stdout, stderr } = await skein(line.split(" "), { host: `unix://${world.node("m1").socket}` });
    expect(exitCode, stderr).toBe(0);
    return stdout + stderr;
  };
  const file = (name: string, node = "w1"): string => world.path(node, `${name}_data`, "base", `${name}.rows`);
  const write = async (name: string, rows: string, node = "w1"): Promise<void> => {
    writeFileSync(file(name, node), rows);
    await until("a copy", async () => (await refresh(name)).error === undefined);
  };
  const readCopies = (name: string): readonly string[] =>
    globSync(join(world.cluster.directory, `w2-volumes/*/*/*/*/*/${name}.rows`)).map((path) =>
      readFileSync(path, "utf8"),
    );
  const listAlerts = (name: string) =>
    findProblems(getLeader().view(), Date.now()).filter(({ about }) => about.name === name);
  const untilOutdated = (name: string) =>
    until("the alert", async () => listAlerts(name).find(({ id }) => id.startsWith("outdated/")));

  /** Copies a directory, and returns a function that puts the copy in its place. */
  const takeSnapshot = (directory: string): (() => void) => {
    const saved = join(world.cluster.directory, "snapshot");
    rmSync(saved, { recursive: true, force: true });
    cpSync(directory, saved, { recursive: true, preserveTimestamps: true });
    return () => {
      rmSync(directory, { recursive: true });
      cpSync(saved, directory, { recursive: true, preserveTimestamps: true });
    };
  };
  const create = async (name: string): Promise<() => void> => {
    await world.createService(name, { "skein.standby": "1h" }, { container: { Env: ["PGDATA=/data"] } });
    await write(name, "monday");
    return takeSnapshot(world.path("w1", `${name}_data`, ".."));
  };

  beforeAll(async () => {
    await world.setUp();
    for (const name of ["w1", "w2"]) world.node(name).engine.images.add("busybox:latest");
  });
  afterAll(() => world.cluster.close());

  test("starts no task after a restore, and switches to the newer copy with the alert's command", async () => {
    const restore = await create("db");
    const { capturedAt: snapshotAt = 0 } = await untilAttempted("db");
    await write("db", "monday, tuesday");
    const { capturedAt = 0 } = await untilAttempted("db");
    await run("service stop db");
    restore();
    const start = vi.spyOn(world.node("w1").engine, "start");
    await run("service start -d db");
    const { cause, command = "" } = await untilOutdated("db");
    for (const time of [snapshotAt, capturedAt]) expect(cause).toContain(new Date(time).toISOString());
    await until("the task's error", async () => (await run("service ps --no-trunc db")).includes(cause));
    expect(start).not.toHaveBeenCalled();
    const output = await run(`${command.replace("skein ", "")} --yes`);
    expect(output).toContain("is outdated");
    expect(output + cause).not.toContain("was modified");
    await world.untilRunningOn("db", "w2");
    expect([file("db", "w2"), file("db")].map((path) => readFileSync(path, "utf8"))).toEqual([
      "monday, tuesday",
      "monday",
    ]);
    expect(listAlerts("db").filter(({ id }) => /^(outdated|lost-writes)/.test(id))).toEqual([]);
  });

  test("continues with the restored data on request, and keeps the newer copy", async () => {
    const restore = await create("wiki");
    await write("wiki", "monday, tuesday");
    restore();
    expect(await run("service failover --dry-run wiki")).toContain("on w1 is outdated");
    expect(await run("volume ls --no-size")).toMatch(/wiki_data +w1 +outdated/);
    const [, command = ""] = /run "skein (volume use .*?)"/.exec((await untilOutdated("wiki")).cause) ?? [];
    await until("the task to stop", async () => (await world.runningOn("wiki")).length === 0);
    await run(`${command} --yes`);
    await world.untilRunningOn("wiki", "w1");
    await write("wiki", "monday, wednesday");
    await write("wiki", "monday, wednesday, thursday");
    expect(readCopies("wiki")).toEqual(expect.arrayContaining(["monday, tuesday", "monday, wednesday, thursday"]));
    expect(await run("service explain wiki")).toContain("w2 keeps a copy from");
    expect(listAlerts("wiki")).toEqual([]);
  });

  test("warns that a failover loses the writes that the task has made on the restored volume", async () => {
    const restore = await create("desk");
    await write("desk", "monday, tuesday");
    restore();
    writeFileSync(file("desk"), "monday, wednesday");
    const writtenAt = new Date(Math.floor(statSync(file("desk")).mtimeMs)).toISOString();
    expect(await run("service failover --dry-run desk")).toContain(
      `was modified until ${writtenAt}, and the failover loses those writes: to continue with that data instead, run "skein volume use desk_data --node w1"`,
    );
    expect((await untilOutdated("desk")).cause).toContain("each copy has writes that the other copy lacks");
    await run("service failover --yes desk");
    expect(await run("service explain desk")).toContain("the old copy of volume desk_data on w1 has any writes after");
  });

  test("keeps the newer copy if the cluster's record was restored together with the source", async () => {
    const restore = await create("blog");
    const { id, capturedAt, refreshCounts } = await untilAttempted("blog");
    await write("blog", "monday, tuesday");
    restore();
    await note(id, { capturedAt, refreshCounts });
    await untilOutdated("blog");
    expect(readCopies("blog")).toContain("monday, tuesday");
  });

  test("is not outdated if a refresh fails after the source has stored its count", async () => {
    await create("shop");
    // The services of earlier tests are refreshed too, so a single failure might hit one of them.
    const publish = vi.spyOn(StandbyTarget.prototype, "publish").mockRejectedValue(new Error("power cut"));
    onTestFinished(() => publish.mockRestore());
    writeFileSync(file("shop"), "monday, tuesday");
    await until("the failure", async () => (await refresh("shop")).error?.includes("power cut"));
    publish.mockRestore();
    await write("shop", "monday, tuesday, wednesday");
    expect(readCopies("shop")).toContain("monday, tuesday, wednesday");
  });

  test("reports the real age of the copy after a restore of the standby's node", async () => {
    await create("crm");
    const { id, capturedAt } = await untilAttempted("crm");
    const restore = takeSnapshot(world.path("w2", `skein-standby-${id}`));
    await write("crm", "monday, tuesday");
    restore();
    await until("the earlier time", async () => listRows("crm")[0]?.capturedAt === capturedAt);
    await write("crm", "monday, tuesday");
    expect(readCopies("crm")).toContain("monday, tuesday");
  });

  test("is not outdated after a copy to another disk", async () => {
    await create("mail");
    takeSnapshot(world.path("w1", "mail_data", ".."))();
    await write("mail", "monday, tuesday");
    expect(listRows("mail")).toHaveLength(1);
    expect(listAlerts("mail")).toEqual([]);
  });
});
