import { randomBytes } from "node:crypto";
import { once } from "node:events";
import * as fs from "node:fs";
import { createServer } from "node:net";
import { dirname } from "node:path";
import { afterAll, afterEach, beforeAll, describe, expect, onTestFinished, test, vi } from "vitest";
import { assertPresent } from "../../../base/assert.ts";
import { skein } from "../../../cli/test/session.ts";
import { findProblems } from "../../../manager/problems/problem.ts";
import type { StandbyStatus } from "../../../model/api/volume-responses.ts";
import { MoveTarget } from "../../../worker/features/moves/target.ts";
import { StandbyHandler } from "../../../worker/features/standby/handler.ts";
import { StandbyTarget } from "../../../worker/features/standby/target.ts";
import { hasMountNamespaces } from "../../runner/host.ts";
import { until } from "../harness/cluster.ts";
import { VolumeCluster } from "../harness/volume-cluster.ts";

/* Follows one service through refreshes and failovers, with real directories. Each test continues the previous one. */

describe.runIf(hasMountNamespaces)("standby copies", () => {
  const world = new VolumeCluster();
  const cli = (...words: readonly string[]) =>
    skein(words, { host: `unix://${world.node("m1").socket}`, directory: world.cluster.directory });
  const listVolumes = (node: string): string[] => fs.readdirSync(dirname(dirname(world.path(node, "any")))).sort();
  const write = (node: string, text: string): void => fs.writeFileSync(world.path(node, "db_data", "file"), text);
  const read = (node: string): string => fs.readFileSync(world.path(node, "db_data", "file"), "utf8");
  const countPauses = (): number => world.node("w1").engine.calls.filter((call) => call.startsWith("pause")).length;

  /** Reads the file from the volume that a command's output names. */
  function readKept(node: string, output: string): string {
    const name = assertPresent(/db_data\.before-\w+/.exec(output)?.[0], `a volume name in "${output}"`);
    return fs.readFileSync(world.path(node, name, "file"), "utf8");
  }

  async function expectOldCopy(node: string, text: string): Promise<void> {
    const copy = (await world.copies("db_data"))[node];
    expect(copy).toMatchObject({ Superseded: true, Stale: true });
    expect(copy?.ExpiresAt).toBeUndefined();
    expect(read(node)).toBe(text);
  }

  function untilStatus(isReached: (status: StandbyStatus) => boolean): Promise<StandbyStatus> {
    return until("the standby's status", async () => {
      const [found]: readonly StandbyStatus[] = (await world.request("GET", "/skein/v1/standbys")).body;
      return found !== undefined && isReached(found) && found;
    });
  }

  /** Returns the path of a file in the buffer that a failover would use. */
  async function findInCopy(node: string, file: string): Promise<string> {
    const storage = world.path(node, `skein-standby-${(await untilStatus(() => true)).Copy?.ID}`);
    return `${storage}/${JSON.parse(fs.readFileSync(`${storage}/standby.json`, "utf8")).current}/db_data/${file}`;
  }

  /** Makes a refresh due, and waits for its result. `previous` is stored as the result of the last refresh. */
  async function refresh(previous: { readonly error?: string } = {}): Promise<StandbyStatus> {
    const leader = assertPresent(world.node("m1").node.presumedLeader(), "the leader").manager;
    const findActive = () => [...leader.view().standbys()].find(({ retiredAt }) => retiredAt === undefined);
    const { id } = await until(
      "the first refresh",
      async () => findActive()?.attemptedAt !== undefined && findActive(),
    );
    const event = { kind: "refreshed", attemptedAt: 0, pausedMs: 0, targetFailures: 0, ...previous } as const;
    await leader.submit({ kind: "noteStandby", standbyId: id, event }, AbortSignal.timeout(10_000));
    await until("the refresh", async () => findActive()?.attemptedAt !== 0);
    return await untilStatus(() => true);
  }

  beforeAll(async () => {
    await world.setUp();
    // The CLI adds the tag when it creates or updates a service.
    for (const name of ["w1", "w2"]) world.node(name).engine.images.add("busybox:latest");
  }, 60_000);
  afterEach(({ task }) => {
    if (task.result?.state === "fail") process.stderr.write(world.cluster.logs.slice(-3_000));
  });
  afterAll(() => world.cluster.close());

  test("copies the volumes to another node, and shows the age of the copy", async () => {
    await world.createService("db", { "skein.standby": "10s" });
    fs.writeFileSync(world.path("w1", "db_data", "base", "table"), randomBytes(100_000));
    write("w1", "one");
    expect(await refresh()).toMatchObject({ Source: { Hostname: "w1" }, Target: { Hostname: "w2" } });
    expect(countPauses()).toBeGreaterThan(0);
    expect((await cli("volume", "ls", "--no-size")).stdout).toMatch(/w1 +in use.*db_data +w2 +standby \(\d+s old\)/s);
    expect((await cli("service", "explain", "db")).stdout).toMatch(/db\.1: the copy on w2 is \d+s old/);
    expect((await cli("node", "outage", "w1")).stdout).toMatch(/w2 has a standby copy \(\d+s old\)/);
  });

  test("prepares the standby's node for the task's container, and ignores a failure of that step", async () => {
    const prepareCreate = vi.fn(() => Promise.reject(new Error("injected failure")));
    world.node("w2").engine.prepareCreate = prepareCreate;
    // A scheduled refresh that is already running does not see the earlier failure.
    await until("a refresh with that step", async () => {
      await refresh({ error: "earlier failure" });
      return prepareCreate.mock.calls.length > 0;
    });
    await refresh({ error: "earlier failure" });
    // A refresh keeps the previous error until its last step has finished.
    expect((await untilStatus((status) => status.Error !== "earlier failure")).Error).toBeUndefined();
  });

  test("stops pausing the task while its volumes do not change", async () => {
    await until("a refresh without a pause", async () => (await refresh()).PausedMs === 0);
    const [pauses, before] = [countPauses(), await untilStatus(() => true)];
    expect((await refresh()).Copy?.CapturedAt).not.toBe(before.Copy?.CapturedAt);
    expect(countPauses()).toBe(pauses);
  });

  test("reports a problem while the task could not start on the standby's node", async () => {
    const listProblems = () =>
      findProblems(assertPresent(world.node("m1").node.appliedRows(), "the cluster state"), Date.now()).filter(
        ({ id }) => id !== "backup-missing",
      );
    const problem = expect.objectContaining({
      title: "The standby copy of db cannot be used",
      cause: "node w2: No such image: busybox",
    });
    const { run } = StandbyHandler.prototype;
    let failingStep = "pull";
    const spy = vi.spyOn(StandbyHandler.prototype, "run");
    spy.mockImplementation(async function (this: StandbyHandler, operation, signal) {
      if (operation.kind !== failingStep) return await run.call(this, operation, signal);
      throw new Error(failingStep === "pull" ? "No such image: busybox" : "injected failure");
    });
    onTestFinished(() => spy.mockRestore());
    await refresh();
    await untilStatus(({ Error: error }) => error !== undefined);
    expect(listProblems()).toContainEqual(problem);
    // A source that fails during a refresh must not hide the problem from the user who then fails over.
    failingStep = "stage";
    await refresh({ error: "earlier failure" });
    expect(await cli("service", "failover", "--dry-run", "db")).toMatchObject({
      exitCode: 1,
      stderr: expect.stringMatching(/No such image.*injected failure/),
    });
    failingStep = "";
    await refresh({ error: "earlier failure" });
    await untilStatus(({ Error: error }) => error === undefined);
    expect(listProblems()).toEqual([]);
  });

  test("reports that the scheduler would no longer place the task on the standby's node", async () => {
    const port = "mode=host,published=1,target=80,protocol=udp";
    expect(await cli("service", "update", "--publish-add", port, "db")).toMatchObject({ exitCode: 0 });
    const flags = ["--no-resolve-image", "--publish", port, "--constraint=node.hostname==w2"];
    expect(await cli("service", "create", "-d", "--name=other", ...flags, "busybox")).toMatchObject({ stderr: "" });
    await world.untilRunningOn("other", "w2");
    const stderr = expect.stringContaining("host port udp/1 is in use");
    expect(await cli("service", "failover", "--dry-run", "db")).toMatchObject({ exitCode: 1, stderr });
    await refresh();
    expect((await untilStatus(({ Copy }) => Copy?.TaskError !== undefined)).Error).toEqual(stderr);
    await cli("service", "rm", "other");
    await cli("service", "rollback", "db");
    await refresh({ error: "earlier failure" });
    await untilStatus(({ Error: error }) => error === undefined);
  });

  test("reports data outside the volumes until the user accepts leaving it", async () => {
    const uploads = `${world.cluster.directory}/uploads`;
    fs.writeFileSync(uploads, "photo");
    const update = await cli("service", "update", "--mount-add", `type=bind,source=${uploads},target=/uploads`, "db");
    expect(update.exitCode, update.stderr).toBe(0);
    await refresh();
    const { Copy } = await untilStatus((status) => status.Copy?.TaskError !== undefined);
    expect(Copy.TaskError).toContain("skein.volume-ignore=/uploads");
    expect((await cli("node", "outage", "w1")).stdout).toContain("data that Skein cannot copy");
    await cli("service", "update", "--label-add", "skein.volume-ignore=/uploads", "db");
    await refresh({ error: "earlier failure" });
    await untilStatus(({ Error: error }) => error === undefined);
  });

  test("keeps the previous copy when the source is empty", async () => {
    const [data, { Copy }] = [world.path("w1", "db_data"), await untilStatus(() => true)];
    fs.renameSync(data, `${data}.away`);
    fs.mkdirSync(data);
    await refresh();
    expect(await untilStatus(({ Error: error }) => error !== undefined)).toMatchObject({
      Error: expect.stringContaining("volume db_data is now empty"),
      Copy: { CapturedAt: Copy?.CapturedAt },
    });
    expect((await cli("service", "failover", "--dry-run", "db")).stderr).toContain("volume db_data is now empty");
    fs.rmdirSync(data);
    fs.renameSync(`${data}.away`, data);
    await refresh();
    expect((await untilStatus(({ Error: error }) => error === undefined)).Copy?.ID).toBe(Copy?.ID);
  });

  test("does not move an emptied volume, because the standby copy would be deleted afterwards", async () => {
    const data = world.path("w1", "db_data");
    await refresh();
    fs.renameSync(data, `${data}.away`);
    fs.mkdirSync(data);
    expect(await cli("service", "failover", "db")).toMatchObject({
      exitCode: 1,
      stderr: expect.stringContaining("volume db_data is now empty on w1, but its standby copy has files"),
    });
    fs.rmdirSync(data);
    fs.renameSync(`${data}.away`, data);
    await until("the cleanup", async () => (await world.copies("db_data"))["w2"] === undefined);
  });

  test("repairs a copy that has lost a file, although the source has not changed", async () => {
    // A refresh that follows an error stores its result twice, and has finished only once the error is gone.
    await until("a finished refresh without a pause", async () => {
      const { PausedMs, Error: error } = await refresh();
      return PausedMs === 0 && error === undefined;
    });
    fs.rmSync(await findInCopy("w2", "base/table"));
    // The second refresh reuses the damaged generation.
    for (const text of ["one", "uno"]) {
      if (text !== "one") write("w1", text);
      expect((await refresh()).Error).toBeUndefined();
      expect(fs.readFileSync(await findInCopy("w2", "base/table"))).toEqual(
        fs.readFileSync(world.path("w1", "db_data", "base", "table")),
      );
    }
  });

  test("moves the service without loss when the source is available, and reverses the direction", async () => {
    const seed = vi.spyOn(StandbyTarget.prototype, "seed");
    write("w1", "two");
    expect(await cli("service", "failover", "db")).toMatchObject({
      exitCode: 0,
      stdout: expect.stringContaining("Moved db.1 from w1 to w2"),
    });
    expect(read("w2")).toBe("two");
    expect(seed).toHaveBeenCalled();
    await untilStatus(({ Target, Copy }) => Target?.Hostname === "w1" && Copy !== undefined);
  });

  test("fails a dry run while the standby's node is down", async () => {
    await world.node("w1").stop();
    await untilStatus(({ Error: error }) => error === "node w1 is down");
    expect(await cli("service", "failover", "--dry-run", "db")).toMatchObject({
      exitCode: 1,
      stdout: "",
      stderr: expect.stringContaining("db.1 cannot fail over: node w1 is down"),
    });
    await world.start("w1");
    await untilStatus(({ Obstacle }) => Obstacle === undefined);
    expect((await cli("service", "failover", "--dry-run", "db")).exitCode).toBe(0);
  });

  test("requires confirmation when the source is down, and reports how much would be lost", async () => {
    // The target must compare a changed file by content, in both generations.
    for (const text of ["tree1", "tree2", "three"]) {
      write("w2", text);
      fs.utimesSync(world.path("w2", "db_data", "file"), 1_000, 1_000);
      await refresh();
    }
    // This refresh overwrites the spare generation, but is never published.
    write("w2", "wrong");
    vi.spyOn(StandbyTarget.prototype, "publish").mockRejectedValueOnce(new Error("power cut"));
    expect((await refresh()).Error).toContain("power cut");
    await world.node("w2").stop();
    write("w2", "unsent");
    await untilStatus(({ IsSourceLost }) => IsSourceLost);
    const view = assertPresent(world.node("m1").node.appliedRows(), "the cluster state");
    expect(findProblems(view, Date.now())).toContainEqual(
      expect.objectContaining({
        cause: expect.stringMatching(/loses all later writes; if w2 is still powered on/),
        command: "skein service failover db",
      }),
    );
    const refused = await cli("service", "failover", "db");
    expect(refused).toMatchObject({ exitCode: 1, stderr: expect.stringContaining("--yes") });
    expect(refused.stdout).toMatch(/standby copy on w1 is from .* later writes will be lost.* may be accepting writes/);
    expect((await world.request("POST", "/skein/v1/services/db/failover")).body.message).toContain("confirm the loss");
  });

  test("does not fail over while a process on the standby's node uses the task's port", async () => {
    const server = createServer().listen(0, "0.0.0.0");
    onTestFinished(() => void server.close());
    await once(server, "listening");
    const { port } = server.address();
    await cli("service", "update", "-d", "--publish-add", `mode=host,published=${port},target=80`, "db");
    const stderr = expect.stringContaining(`port ${port}/tcp is in use on w1`);
    expect(await cli("service", "failover", "--dry-run", "db")).toMatchObject({ exitCode: 1, stderr });
    const { Copy } = await untilStatus(() => true);
    expect((await world.request("POST", `/skein/v1/services/db/failover?copy=${Copy.ID}`)).body.message).toEqual(
      stderr,
    );
    await cli("service", "rollback", "-d", "db");
  });

  test("does not offer a copy while it is missing on its node", async () => {
    const record = world.path("w1", `skein-standby-${(await untilStatus(() => true)).Copy?.ID}`, "standby.json");
    fs.renameSync(record, `${record}.away`);
    await untilStatus(({ Copy }) => Copy === undefined);
    expect((await cli("volume", "ls", "--no-size")).stdout).not.toMatch(/standby \(\w+ old\)/);
    expect(await cli("service", "failover", "--dry-run", "db")).toMatchObject({
      exitCode: 1,
      stderr: expect.stringMatching(/w1 has no usable copy.*was deleted on w1/),
    });
    await until("advice without a failover", async () => {
      const view = assertPresent(world.node("m1").node.appliedRows(), "the cluster state");
      return !JSON.stringify(findProblems(view, Date.now())).includes("skein service failover");
    });
    fs.renameSync(`${record}.away`, record);
    await untilStatus(({ Copy }) => Copy !== undefined);
  });

  test("does not switch to a copy that has lost a file", async () => {
    const [file, away] = [await findInCopy("w1", "base/table"), `${world.cluster.directory}/table`];
    fs.renameSync(file, away);
    expect(await cli("service", "failover", "--yes", "db")).toMatchObject({
      exitCode: 1,
      stderr: expect.stringContaining("the standby copy of volume db_data is damaged"),
    });
    fs.renameSync(away, file);
    await until("the cleanup", async () => (await world.copies("db_data"))["w1"]?.Reserved === undefined);
  });

  test("keeps the copy when a failover fails after the files were installed", async () => {
    const { install } = StandbyTarget.prototype;
    vi.spyOn(StandbyTarget.prototype, "install").mockImplementationOnce(async function (this: StandbyTarget, ...args) {
      await install.apply(this, args);
      throw new Error("injected failure");
    });
    expect((await cli("service", "failover", "--yes", "db")).stderr).toContain("injected failure");
    await until("the cleanup", async () => (await world.copies("db_data"))["w1"] === undefined);
    expect((await untilStatus(() => true)).Copy).toBeDefined();
  });

  test("repeats the response when a failover is retried with the same idempotency key", async () => {
    const install = vi.spyOn(StandbyTarget.prototype, "install").mockRejectedValueOnce(new Error("not installed"));
    const path = `/skein/v1/services/db/failover?copy=${(await untilStatus(() => true)).Copy?.ID}`;
    const send = async (): Promise<unknown> =>
      (await world.request("POST", path, undefined, { "idempotency-key": "0123456789abcdef" })).body;
    expect([await send(), await send()]).toEqual([{ Kind: "failover" }, { Kind: "failover" }]);
    await until("the failure", async () => (await world.request("GET", path)).body.Error?.includes("not installed"));
    await until("the cleanup", async () => (await world.copies("db_data"))["w1"] === undefined);
    install.mockRestore();
  });

  test("starts the service on the standby copy", async () => {
    const result = await cli("node", "failover", "--yes", "w2");
    expect(result, result.stderr).toMatchObject({
      exitCode: 0,
      stdout: expect.stringContaining("Switched db.1 to w1"),
    });
    expect(read("w1")).toBe("three");
    expect((await cli("audit")).stdout).toContain("service failover db");
  });

  test("stops the old task and keeps its data when the old node returns", async () => {
    await world.start("w2");
    await world.untilRunningOn("db", "w1");
    await untilStatus(({ Target, Copy }) => Target?.Hostname === "w2" && Copy !== undefined);
    await expectOldCopy("w2", "unsent");
  });

  test("still treats that data as an old copy after a move to its node has failed", async () => {
    vi.spyOn(MoveTarget.prototype, "install").mockRejectedValueOnce(new Error("injected failure"));
    expect((await cli("service", "failover", "db")).stderr).toContain("injected failure");
    await until("the cleanup", async () => (await world.copies("db_data"))["w2"]?.Reserved === undefined);
    await expectOldCopy("w2", "unsent");
  });

  test("renames the old copy when the service fails over to its node", async () => {
    await world.untilRunningOn("db", "w1");
    await untilStatus(({ Target, Copy }) => Target?.Hostname === "w2" && Copy !== undefined);
    write("w1", "four");
    await refresh();
    await world.node("w1").stop();
    write("w1", "unsent again");
    await untilStatus(({ IsSourceLost }) => IsSourceLost);
    const { stdout } = await cli("service", "failover", "--yes", "db");
    expect([read("w2"), readKept("w2", stdout)]).toEqual(["four", "unsent"]);
  });

  test("moves the service to its standby copy when its node is drained", async () => {
    await world.start("w1");
    await untilStatus(({ Target, Copy }) => Target?.Hostname === "w1" && Copy !== undefined);
    const seed = vi.spyOn(StandbyTarget.prototype, "seed").mockClear();
    write("w2", "five");
    await world.setAvailability("w2", "drain");
    await world.untilRunningOn("db", "w1");
    expect(await world.untilMoveEnds("db")).toMatchObject({ State: "completed" });
    const { stdout } = await cli("service", "move", "db");
    expect([read("w1"), readKept("w1", stdout)]).toEqual(["five", "unsent again"]);
    expect(seed).toHaveBeenCalled();
  });

  test("deletes its files, except for the restore points, when the service is removed", async () => {
    await world.request("DELETE", "/services/db");
    const listOthers = (node: string): string =>
      listVolumes(node)
        .filter((name) => name !== "skein-history-db.1")
        .join();
    await until("the cleanup", async () => !/skein-/.test(listOthers("w1") + listOthers("w2")));
    for (const node of ["w1", "w2"]) expect(listOthers(node)).toMatch(/^db_data,db_data\.before-\w+$/);
  });
});
