import { execFileSync } from "node:child_process";
import { once } from "node:events";
import * as fs from "node:fs";
import { get } from "node:http";
import { buffer } from "node:stream/consumers";
import { afterAll, afterEach, beforeAll, describe, expect, test, vi } from "vitest";
import { assertPresent } from "../../../base/assert.ts";
import { omit } from "../../../base/collections.ts";
import { skein } from "../../../cli/test/session.ts";
import { findProblems } from "../../../manager/problems/problem.ts";
import { VolumeSnapshot } from "../../../worker/features/standby/snapshot.ts";
import { StandbySource } from "../../../worker/features/standby/source.ts";
import { hasMountNamespaces } from "../../runner/host.ts";
import { until } from "../harness/cluster.ts";
import { VolumeCluster } from "../harness/volume-cluster.ts";

/* Follows a service whose busy files outgrow max-pause. Each test continues the previous one. */

describe.runIf(hasMountNamespaces)("the pauses of a standby copy", () => {
  const world = new VolumeCluster();
  const cli = (...words: readonly string[]) =>
    skein(words, { host: `unix://${world.node("m1").socket}`, directory: world.cluster.directory });
  const getLeader = () => assertPresent(world.node("m1").node.presumedLeader(), "the leader").manager;
  const getStandby = () => [...getLeader().view().standbys()][0];
  const countPauses = (): number => world.node("w1").engine.calls.filter((call) => call.startsWith("pause")).length;
  const listAlerts = () =>
    findProblems(getLeader().view(), Date.now())
      .filter(({ id }) => id !== "backup-missing")
      .map(({ title, cause }) => `${title}: ${cause}`);

  /** Changes the volume, makes a refresh due, and waits for its result. Returns the number of pauses. */
  async function refresh(): Promise<number> {
    const before = countPauses();
    fs.appendFileSync(world.path("w1", "db_data", "file"), "row");
    const event = { kind: "refreshed", attemptedAt: 0, pausedMs: 0, pauseDebtMs: 0, targetFailures: 0 } as const;
    await getLeader().submit({ kind: "noteStandby", standbyId: getStandby().id, event }, AbortSignal.timeout(10_000));
    await until("the refresh", async () => getStandby().attemptedAt !== 0);
    return countPauses() - before;
  }

  function estimate(ms: number): void {
    const { stage } = VolumeSnapshot.prototype;
    vi.spyOn(VolumeSnapshot.prototype, "stage").mockImplementation(async function (this: VolumeSnapshot, ...args) {
      await stage.apply(this, args);
      return ms;
    });
  }

  function actAsOldSource(): void {
    const { stage } = StandbySource.prototype;
    vi.spyOn(StandbySource.prototype, "stage").mockImplementation(function (this: StandbySource, operation, signal) {
      return stage.call(this, omit(operation, ["maxPauseMs", "isLive"]), signal);
    });
  }

  beforeAll(async () => {
    await world.setUp();
    for (const name of ["w1", "w2"]) world.node(name).engine.images.add("busybox:latest");
    await world.createService("db", { "skein.standby": "1h", "skein.standby.max-pause": "1m" });
    await until("the first copy", async () => getStandby()?.capturedAt !== undefined);
  }, 60_000);
  afterEach(() => void vi.restoreAllMocks());
  afterAll(() => world.cluster.close());

  test("does not pause the task if the pause would be too long, and raises an alert at once", async () => {
    estimate(90_000);
    expect(await refresh()).toBe(0);
    const text = /about 1m30s, which exceeds .*: raise that limit to 3m, back up dumps.*members.*XFS or btrfs if/;
    expect(listAlerts()).toEqual([expect.stringMatching(text)]);
    expect((await cli("service", "explain", "db")).stdout).toMatch(/about 1m30s/);
    expect((await cli("service", "update", "-d", "--label-add", "a=b", "db")).stderr).toMatch(text);
  });

  test("refreshes the copy again when the pause fits", async () => {
    expect(await refresh()).toBe(1);
    await until("the end of the alert", async () => listAlerts().length === 0);
  });

  test("raises the alert after one failed pause of a source that sends no estimate", async () => {
    actAsOldSource();
    vi.spyOn(VolumeSnapshot.prototype, "capture").mockImplementation(async (_, signal) => {
      for (const pause of world.node("w1").engine.paused.values()) pause.abort();
      throw signal.reason;
    });
    expect(await refresh()).toBe(1);
    expect(listAlerts()).toEqual([expect.stringMatching(/not being refreshed.*needs a pause of more than 1m/)]);
  });

  test("never pauses the task in the live mode", async () => {
    const labels = ["--label-rm", "skein.standby.max-pause", "--label-add", "skein.standby.mode=live"];
    expect(await cli("service", "update", "-d", ...labels, "db")).toMatchObject({ exitCode: 0 });
    expect(await refresh()).toBe(0);
    await until("the end of the error", async () => getStandby().error === undefined);
    const storage = world.path("w2", `skein-standby-${getStandby().id}`);
    const { current } = JSON.parse(fs.readFileSync(`${storage}/standby.json`, "utf8"));
    expect(fs.readFileSync(`${storage}/${current}/db_data/file`, "utf8")).toBe("row".repeat(4));
  });

  test("exports the standby copy under the name of its volume, and under its own name", async () => {
    for (const [name, path] of [
      ["db_data", "./file"],
      [`skein-standby-${getStandby().id}`, "./db_data/file"],
    ]) {
      const options = { socketPath: world.node("m1").socket, path: `/skein/v1/volumes/${name}/export?node=w2` };
      const [response] = await once(get(options), "response");
      const input = await buffer(response);
      expect(response.statusCode, `${input}`).toBe(200);
      expect(execFileSync("tar", ["-xOf", "-", path], { input, encoding: "utf8" })).toBe("row".repeat(4));
    }
    expect((await cli("audit")).stdout).toContain("volume export");
  });

  test("does not copy an unchanged file again after a restart of skeind", async () => {
    const file = world.path("w1", "db_data", "static");
    fs.writeFileSync(file, "static");
    await until("the file to count as settled", async () => Date.now() - fs.statSync(file).ctimeMs > 2_000);
    for (const _ of ["a", "b"]) await refresh();
    const storage = world.path("w2", `skein-standby-${getStandby().id}`);
    const listTimes = () => ["a", "b"].map((name) => fs.statSync(`${storage}/${name}/db_data/static`).ctimeMs);
    const before = listTimes();
    const { capturedAt, from } = getStandby();
    const client = getLeader().queryClientOf(from);
    await world.node("w1").stop();
    await world.start("w1");
    await until("the new session", async () => ![client, undefined].includes(getLeader().queryClientOf(from)));
    await refresh();
    expect(getStandby().capturedAt).toBeGreaterThan(capturedAt);
    expect(listTimes()).toEqual(before);
  }, 60_000);

  test("keeps refreshing the old task's volume while an update that adds a volume is stuck", async () => {
    const { id } = getStandby();
    vi.spyOn(world.node("w1").engine, "create").mockRejectedValue(new Error("the container cannot be created"));
    await cli("service", "update", "-d", "--update-order", "stop-first", "--mount-add", "src=db_new,dst=/new", "db");
    await until("the failure", async () =>
      /cannot be created/.test((await cli("service", "ps", "--no-trunc", "db")).stdout),
    );
    const before = getStandby().capturedAt;
    await refresh();
    expect(getStandby()).toMatchObject({ id, volumes: ["db_data"] });
    expect(getStandby().capturedAt).toBeGreaterThan(before);
    await cli("service", "update", "-d", "--mount-rm", "/new", "db");
    vi.restoreAllMocks();
    await world.untilRunningOn("db", "w1");
  }, 60_000);

  test("warns about a new volume, and reuses the files of the previous copy for the next copy", async () => {
    const { id: previousId } = getStandby();
    const getInode = (id: string, generation: string): number =>
      fs.statSync(world.path("w2", `skein-standby-${id}`, generation, "db_data")).ino;
    const inodes = ["a", "b"].map((generation) => getInode(previousId, generation));
    await world.setAvailability("m1", "active");
    const { stderr } = await cli("service", "update", "-d", "--mount-add", "src=db_more,dst=/more", "db");
    expect(stderr).toContain("cannot fail over until a standby copy with its new volumes is complete");
    await until("the next copy", async () => getStandby().id !== previousId && getStandby().capturedAt !== undefined);
    expect(inodes).toContain(getInode(getStandby().id, "a"));
    await world.setAvailability("m1", "pause");
  }, 60_000);

  test("names the commands that delete a volume which no service mounts", async () => {
    await cli("service", "rm", "db");
    await until("the cleanup", async () => !getStandby() && (await world.runningOn("db")).length === 0);
    const { stderr } = await cli("volume", "rm", "--yes", "db_data", "--node", "w1");
    const commands = [...stderr.matchAll(/"skein ([^"]+)"/g)].map(([, command]) => command.split(" "));
    expect(commands).toHaveLength(2);
    for (const words of commands) expect(await cli(...words, "--yes")).toMatchObject({ exitCode: 0 });
    expect(fs.existsSync(world.path("w1", "db_data"))).toBe(false);
  });
});
