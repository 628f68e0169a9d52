import { execFileSync } from "node:child_process";
import { randomBytes } from "node:crypto";
import { createSocket } from "node:dgram";
import { once } from "node:events";
import * as fs from "node:fs";
import { createServer } from "node:net";
import { dirname } from "node:path";
import { afterAll, afterEach, beforeAll, describe, expect, test, vi } from "vitest";
import { EngineError } from "../../../base/docker/error.ts";
import { realClock } from "../../../base/io/real.ts";
import { skein } from "../../../cli/test/session.ts";
import { missingVolumesQuery } from "../../../model/parse/node-queries.ts";
import { MoveSource } from "../../../worker/features/moves/source.ts";
import { MoveTarget } from "../../../worker/features/moves/target.ts";
import { hasMountNamespaces } from "../../runner/host.ts";
import { until } from "../harness/cluster.ts";
import { VolumeCluster } from "../harness/volume-cluster.ts";

/*
 * Moves real directories with the real rsync. Each test has its own service. Node failures are tested in
 * volume-move-faults.long.ts.
 */

describe.runIf(hasMountNamespaces)("volume moves", () => {
  const world = new VolumeCluster();
  const cli = (...words: readonly string[]) =>
    skein(words, { host: `unix://${world.node("m1").socket}`, directory: world.cluster.directory });
  const listVolumes = (node: string): string[] => fs.readdirSync(dirname(dirname(world.path(node, "any"))));

  beforeAll(() => world.setUp(), 60_000);
  afterEach(({ task }) => {
    vi.restoreAllMocks();
    if (task.result?.state === "fail") process.stderr.write(world.cluster.logs.slice(-3_000));
  });
  afterAll(() => world.cluster.close());

  /** Calls `work` just before the final copy pass, after all the passes that copy while the task is running. */
  function beforeFinalPass(work: () => void): void {
    const { copy } = MoveSource.prototype;
    vi.spyOn(MoveSource.prototype, "copy").mockImplementation(function (this: MoveSource, operation, signal) {
      if (operation.isFinal) work();
      return copy.call(this, operation, signal);
    });
  }

  test("moves the task with its files and their metadata, and keeps the old copy", async () => {
    await world.createService("db");
    const [source, target] = [world.path("w1", "db_data"), world.path("w2", "db_data")];
    const data = randomBytes(300_000);
    const oddName = (root: string): Buffer => Buffer.concat([Buffer.from(`${root}/-x \n`), Buffer.of(0xff)]);
    fs.writeFileSync(`${source}/base/table`, data);
    fs.chownSync(`${source}/base/table`, 999, 998);
    fs.chmodSync(`${source}/base/table`, 0o4640);
    fs.linkSync(`${source}/base/table`, `${source}/link`);
    fs.symlinkSync("/etc", `${source}/outside`);
    fs.writeFileSync(oddName(source), "odd");
    fs.writeFileSync(`${source}/sparse`, "head");
    fs.truncateSync(`${source}/sparse`, 8 * 1024 * 1024);
    execFileSync("setfattr", ["-n", "user.note", "-v", "kept", `${source}/sparse`]);
    fs.chownSync(source, 999, 999);
    fs.chmodSync(source, 0o700);

    const result = await cli("service", "move", "db", "--to", "w2");
    expect(result).toMatchObject({ exitCode: 0, stdout: expect.stringContaining("Moved db.1 from w1 to w2") });
    expect(await world.runningOn("db")).toEqual(["w2"]);
    expect(fs.readFileSync(`${target}/base/table`).equals(data)).toBe(true);
    const { ino } = fs.statSync(`${target}/link`);
    expect(fs.statSync(`${target}/base/table`)).toMatchObject({ uid: 999, gid: 998, mode: 0o104640, ino });
    expect(fs.statSync(target)).toMatchObject({ uid: 999, gid: 999, mode: 0o40700 });
    expect(fs.readlinkSync(`${target}/outside`)).toBe("/etc");
    expect(fs.readFileSync(oddName(target), "utf8")).toBe("odd");
    expect(fs.statSync(`${target}/sparse`).size).toBe(8 * 1024 * 1024);
    expect(fs.statSync(`${target}/sparse`).blocks).toBeLessThan(100);
    expect(
      String(execFileSync("getfattr", ["--absolute-names", "--only-values", "-n", "user.note", `${target}/sparse`])),
    ).toBe("kept");
    expect((await world.node("w2").engine.volume("db_data"))?.labels).toMatchObject({ owner: "db" });
    expect(listVolumes("w2")).toEqual(["db_data"]);
    expect((await cli("volume", "ls", "--no-size")).stdout).toMatch(/db_data +w1 +old copy.*db_data +w2 +in use/s);
    expect(fs.existsSync(`${source}/base/table`)).toBe(true);
    expect((await cli("audit")).stdout).toContain("service move db");
  });

  test("replaces the old copy when the service moves back", async () => {
    fs.writeFileSync(world.path("w2", "db_data", "newer"), "newer");
    expect(await world.move("db", "w1")).toMatchObject({ State: "completed" });
    await world.untilRunningOn("db", "w1");
    expect(fs.readFileSync(world.path("w1", "db_data", "newer"), "utf8")).toBe("newer");
  });

  test("copies a changed file even if its size and modification time are unchanged", async () => {
    await world.createService("same");
    const path = (name: string, node = "w1"): string => world.path(node, "same_data", name);
    const write = (name: string, text: string): void => {
      fs.writeFileSync(path(name), text);
      fs.utimesSync(path(name), 1_000, 1_000);
    };
    for (const name of ["left", "right"]) fs.mkdirSync(path(name));
    for (const name of ["rewritten", "left/file", "right/file", "linked", "removed"]) write(name, name.slice(0, 4));
    fs.linkSync(path("linked"), path("unlinked"));
    // Advance the clock, so that the files appear to have been unchanged for a long time. The move can then detect the
    // changes only by comparing the files' recorded versions.
    const { now } = realClock;
    const { copy } = MoveSource.prototype;
    vi.spyOn(realClock, "now").mockImplementation(() => now() + 3_000);
    vi.spyOn(MoveSource.prototype, "copy").mockImplementation(function (this: MoveSource, operation, signal) {
      if (operation.isFinal) {
        write("rewritten", "NEW1");
        for (const name of ["unlinked", "removed"]) fs.unlinkSync(path(name));
        write("unlinked", "NEW2");
        for (const [from, to] of [
          ["left", "swap"],
          ["right", "left"],
          ["swap", "right"],
        ] as const)
          fs.renameSync(path(from), path(to));
      }
      return copy.call(this, operation, signal);
    });
    expect(await world.move("same", "w2")).toMatchObject({ State: "completed" });
    const read = (name: string): string => fs.readFileSync(path(name, "w2"), "utf8");
    expect(["rewritten", "left/file", "right/file", "linked", "unlinked"].map(read)).toEqual([
      "NEW1",
      "righ",
      "left",
      "link",
      "NEW2",
    ]);
    expect(fs.existsSync(path("removed", "w2"))).toBe(false);
  });

  test("restarts the task on the source node and removes the new copy if files change after the final copy pass", async () => {
    await world.createService("late");
    const { install } = MoveTarget.prototype;
    let installed: unknown;
    vi.spyOn(MoveTarget.prototype, "install").mockImplementation(async function (this: MoveTarget, ...values) {
      await install.apply(this, values);
      world.node("w2").engine.volumeStore.set("late_data", "data");
      installed = await until("the report", async () => {
        const copy = (await world.copies("late_data"))["w2"];
        return copy?.Content === "data" && copy;
      });
      fs.writeFileSync(world.path("w1", "late_data", "late"), "");
      return [];
    });
    expect(await world.move("late", "w2")).toMatchObject({
      State: "failed",
      Error: expect.stringContaining("another process changed"),
    });
    expect(installed).toMatchObject({ Stale: true, Reserved: true });
    await world.untilRunningOn("late", "w1");
    await until("the cleanup", async () => (await world.copies("late_data"))["w2"] === undefined);
    expect(listVolumes("w2").filter((name) => /late|skein-move/.test(name))).toEqual([]);
  });

  /** Fails a move to w2 after its final copy pass, before w1 has reported that its volume was deleted. */
  async function loseSourceDuringMove(name: string): Promise<void> {
    const data = `${name}_data`;
    await world.createService(name);
    const { engine } = world.node("w1");
    const { verify } = MoveSource.prototype;
    const query = vi.spyOn(missingVolumesQuery, "send");
    const discard = vi.spyOn(MoveTarget.prototype, "discard");
    const report = vi.spyOn(engine.volumeStore, "set");
    vi.spyOn(MoveSource.prototype, "verify").mockImplementation(async function (this: MoveSource, ...values) {
      world.node("w2").engine.volumeStore.set(data, "data");
      report.mockImplementation(() => undefined);
      vi.spyOn(engine.volumeStore, "find").mockResolvedValue(undefined);
      for (const { id } of (await engine.volume(data))?.users ?? []) await engine.remove(id);
      await engine.removeVolume(data);
      return await verify.apply(this, values);
    });
    expect(await world.move(name, "w2")).toMatchObject({ State: "failed" });
    await until(
      "a second check or the cleanup",
      async () => query.mock.calls.length > 1 || discard.mock.calls.length > 0,
    );
    report.mockRestore();
    engine.volumeStore.set(data, undefined);
    await until("the end of the cleanup", async () => (await world.copies(data))["w2"]?.Reserved !== true);
    expect(fs.existsSync(world.path("w2", data, "base"))).toBe(true);
    vi.restoreAllMocks();
  }

  test("keeps the new copy if the move fails before the source has reported that its volume was deleted", async () => {
    await loseSourceDuringMove("gone");
    const advice = await until("the advice", async () => {
      const { stdout } = await cli("service", "ps", "--no-trunc", "gone");
      return stdout.includes("use gone_data --node w2") && stdout;
    });
    expect(advice).toMatch(/use the complete copy from \S+Z that a failed move left on w2 with/);
    expect(advice).not.toContain("older data");
    const before = await world.copies("gone_data");
    expect(await cli("volume", "use", "gone_data", "gone_wal", "--node", "w2")).toMatchObject({
      exitCode: 1,
      stdout: "",
      stderr: expect.stringContaining("volume gone_wal has no data on w2"),
    });
    const w2 = { ...before["w2"], AgeSeconds: expect.any(Number) };
    expect(await world.copies("gone_data")).toEqual({ ...before, w2 });
    expect(await cli("volume", "use", "gone_data", "--node", "w2")).toMatchObject({
      exitCode: 0,
      stdout: "gone_data\n",
    });
    await world.untilRunningOn("gone", "w2");
  });

  test("finishes an interrupted installation if the source has lost the volume", async () => {
    await world.createService("half");
    const [source, target] = [world.node("w1").engine, world.node("w2").engine];
    beforeFinalPass(() => {
      vi.spyOn(target, "createVolume").mockImplementationOnce(async () => {
        for (const { id } of (await source.volume("half_data")).users) await source.remove(id);
        await source.removeVolume("half_data");
        throw new Error("injected failure");
      });
    });
    expect(await world.move("half", "w2")).toMatchObject({ State: "failed" });
    await until("the end of the cleanup", async () => (await world.copies("half_data"))["w2"]?.Reserved !== true);
    expect((await world.copies("half_data"))["w2"]).toMatchObject({ Superseded: true });
    expect(fs.readdirSync(world.path("w2", "half_data"))).toEqual(["base"]);
    expect((await target.volume("half_data")).labels).toMatchObject({ owner: "half" });
  });

  test("prints how to get the data back when a service is stopped after its volume was deleted", async () => {
    await loseSourceDuringMove("idle");
    const advice = /service idle will wait when it is started again: volume idle_data was deleted on w1.*--node w2/;
    expect(await cli("service", "stop", "idle")).toMatchObject({ exitCode: 0, stderr: expect.stringMatching(advice) });
  });

  test("repeats a move whose complete copy has stayed on the target, and keeps that copy under another name", async () => {
    await loseSourceDuringMove("again");
    const { engine } = world.node("w1");
    await engine.createVolume("again_data", {});
    fs.writeFileSync(world.path("w1", "again_data", "restored"), "");
    engine.volumeStore.set("again_data", "data");
    await until("the report of the files", async () => (await world.copies("again_data"))["w1"]?.Deleted !== true);
    expect(await cli("volume", "use", "again_data", "--node", "w1")).toMatchObject({ exitCode: 0 });
    await world.untilRunningOn("again", "w1");

    const { State, KeptVolumes: [kept = ""] = [] } = await world.move("again", "w2");
    expect(State).toBe("completed");
    expect(fs.readdirSync(world.path("w2", "again_data"))).toEqual(["restored"]);
    expect(fs.readdirSync(world.path("w2", kept))).toEqual(["base"]);
  });

  test("keeps the new copy if the move fails before the source has reported that its volume was recreated", async () => {
    await world.createService("reset");
    const { engine } = world.node("w1");
    const { volumeStore } = engine;
    const discard = vi.spyOn(MoveTarget.prototype, "discard");
    const query = vi.spyOn(missingVolumesQuery, "send");
    vi.spyOn(MoveSource.prototype, "verify").mockImplementation(async () => {
      world.node("w2").engine.volumeStore.set("reset_data", "data");
      vi.spyOn(volumeStore, "find").mockResolvedValue({ directoryId: "recreated" });
      throw new Error("the files have changed");
    });
    expect(await world.move("reset", "w2")).toMatchObject({ State: "failed" });
    await until(
      "a second check or the cleanup",
      async () => query.mock.calls.length > 1 || discard.mock.calls.length > 0,
    );
    fs.writeFileSync(world.path("w1", "reset_data", "..", "skein-volume.json"), JSON.stringify({ id: "recreated" }));
    volumeStore.set("reset_data", undefined);
    volumeStore.set("reset_data", "data");
    await until("the end of the cleanup", async () => (await world.copies("reset_data"))["w2"]?.Reserved !== true);
    expect(fs.existsSync(world.path("w2", "reset_data", "base"))).toBe(true);
    expect((await cli("service", "explain", "reset")).stdout).toContain("skein volume use reset_data --node w2");
  });

  test("fails before stopping the task if the target node cannot pull the image, lacks disk space or already has data in the volume", async () => {
    await world.createService("early");
    const { engine } = world.node("w2");
    const expectFailure = async (text: string): Promise<void> => {
      const move = await world.move("early", "w2");
      expect(move).toMatchObject({ State: "failed", Error: expect.stringContaining(text) });
      expect(move.StoppedAt).toBeUndefined();
      await until("the cleanup", async () => (await world.copies("early_data"))["w2"]?.Reserved !== true);
    };
    engine.images.delete("busybox");
    engine.failNext("pull", new EngineError("refused", "access denied"));
    await expectFailure("No such image");
    engine.images.add("busybox");
    const volumes = [{ labels: {}, diskBytes: 2 ** 50 }];
    vi.spyOn(MoveSource.prototype, "inspect").mockResolvedValueOnce({ volumes, remappedRoot: "" });
    await expectFailure("not enough disk space");
    await engine.createVolume("early_data", {});
    fs.writeFileSync(world.path("w2", "early_data", "precious"), "");
    await expectFailure("already exists");
    expect(fs.readdirSync(world.path("w2", "early_data"))).toEqual(["precious"]);
  });

  test("announces the downtime of a shutdown that changes all files, if a pass over all files takes much longer", async () => {
    await world.createService("tables");
    const stopped = Promise.withResolvers<void>();
    const { copy } = MoveSource.prototype;
    vi.spyOn(MoveSource.prototype, "copy").mockImplementation(function (this: MoveSource, operation, signal) {
      // The first pass seems to have started ten minutes ago.
      const startedAt = performance.now() - 600_000;
      if (this.progress.pass === 0) vi.spyOn(performance, "now").mockReturnValueOnce(startedAt);
      if (!operation.isFinal) return copy.call(this, operation, signal);
      stopped.resolve();
      return new Promise((_, reject) => signal.addEventListener("abort", reject));
    });
    await world.startMove("tables", "w2");
    await stopped.promise;
    const line = await until("the expected downtime", async () =>
      /expected downtime.*/.exec((await cli("service", "move", "--detach", "tables")).stdout),
    );
    await cli("service", "move", "--cancel", "tables");
    expect(line[0]).toMatch(/: \d+\.\ds \(about 10m\w* if the shutdown changes all files\) plus a restart$/);
  });

  test("restarts the task on the source node when the move is canceled after the task has stopped", async () => {
    await world.createService("undo");
    const stopped = Promise.withResolvers<void>();
    const { copy } = MoveSource.prototype;
    vi.spyOn(MoveSource.prototype, "copy").mockImplementation(function (this: MoveSource, operation, signal) {
      if (!operation.isFinal) return copy.call(this, operation, signal);
      stopped.resolve();
      return new Promise((_, reject) => signal.addEventListener("abort", reject));
    });
    await world.startMove("undo", "w2");
    await stopped.promise;
    expect(await world.runningOn("undo")).toEqual([]);
    // Poll, because the status omits the progress if the source node is slow to respond.
    await until("the expected downtime", async () =>
      /^Stopping the task.*expected downtime: \d/.test((await cli("service", "move", "--detach", "undo")).stdout),
    );
    expect(await cli("service", "move", "--cancel", "undo")).toMatchObject({ exitCode: 0 });
    await world.untilRunningOn("undo", "w1");
    expect(await cli("service", "move", "undo")).toMatchObject({
      exitCode: 1,
      stderr: expect.stringContaining("was canceled"),
    });
  });

  test.each([
    ["bind mount source", { Mounts: [{ Type: "bind", Source: "/absent/db.conf", Target: "/conf", ReadOnly: true }] }],
    ["device", { Labels: { "skein.devices": "/absent/tty:/dev/tty9" } }],
  ] as const)("fails before stopping the task if a %s is missing on the target", async (kind, container) => {
    const name = kind.slice(0, 4);
    await world.createService(name, {}, { container });
    const move = await world.move(name, "w2");
    expect(move).toMatchObject({
      State: "failed",
      Error: expect.stringMatching(`${kind} /absent/.* does not exist on w2`),
    });
    expect(move.StoppedAt).toBeUndefined();
  });

  test.for(["tcp", "udp"])(
    "fails before stopping the task if its host-mode %s port is in use on the target",
    async (name, { onTestFinished }) => {
      const server = name === "tcp" ? createServer().listen(0, "0.0.0.0") : createSocket("udp4").bind(0);
      onTestFinished(() => void server.close());
      await once(server, "listening");
      const { port } = server.address();
      await world.createService(name);
      await cli(
        "service",
        "update",
        "-d",
        "--publish-add",
        `mode=host,published=${port},target=80,protocol=${name}`,
        name,
      );
      const move = await world.move(name, "w2");
      expect([move.Error, move.StoppedAt]).toEqual([
        expect.stringContaining(`${port}/${name} is in use on w2`),
        undefined,
      ]);
    },
  );

  test("leaves a writable file behind only if the service's label accepts that", async () => {
    const Source = `${world.cluster.directory}/uploads`;
    fs.writeFileSync(Source, "photo");
    await world.createService("photos", {}, { container: { Mounts: [{ Type: "bind", Source, Target: "/uploads" }] } });
    await until("the file's content", async () => (await world.copies(Source))["w1"]?.Content === "data");
    const refusal = { State: "failed", Error: expect.stringContaining("skein.volume-ignore=/uploads") };
    const untilCleanedUp = () =>
      until("the cleanup", async () => (await world.copies("photos_data"))["w2"] === undefined);
    const early = await world.move("photos", "w2");
    expect(early).toMatchObject(refusal);
    expect(early.StoppedAt).toBeUndefined();
    await untilCleanedUp();
    await cli("service", "update", "--detach", "--label-add", "skein.volume-ignore=/uploads", "photos");
    expect(await world.move("photos", "w2")).toMatchObject({ State: "completed" });
  });

  test("returns to the source without copying if the task cannot be created on the target", async () => {
    await world.createService("back", { "skein.volume-move-keep": "1h" }, { restart: "none" });
    const { ino } = fs.statSync(world.path("w1", "back_data"));
    world.node("w2").engine.failNext("create", new EngineError("refused", "no such runtime"));
    expect(await cli("service", "move", "back", "--to", "w2")).toMatchObject({
      exitCode: 1,
      stderr: expect.stringMatching(/did not start on w2: no such runtime.*The replica stays on w1/),
    });
    await world.untilRunningOn("back", "w1");
    expect(fs.statSync(world.path("w1", "back_data")).ino).toBe(ino);
    expect(await world.move("back", "w2")).toMatchObject({ State: "completed" });
  });

  /** Creates a service whose task truncates a file and fails when it starts on w2. */
  async function damageOnTarget(name: string): Promise<void> {
    await world.createService(name, { "skein.volume-move-keep": "0s" });
    fs.writeFileSync(world.path("w1", `${name}_data`, "rows"), "intact");
    vi.spyOn(world.node("w2").engine, "start").mockImplementation(async () => {
      fs.truncateSync(world.path("w2", `${name}_data`, "rows"));
      throw new EngineError("refused", "illegal instruction");
    });
  }

  const readKeptRows = (name: string): string[] =>
    listVolumes("w1")
      .filter((volume) => volume.startsWith(`${name}_data.before-`))
      .map((volume) => fs.readFileSync(world.path("w1", volume, "rows"), "utf8"));

  test("starts a failed return again, and keeps the data from before the move", async () => {
    await damageOnTarget("retried");
    let hasFailed = false;
    beforeFinalPass(() => {
      if (hasFailed || fs.statSync(world.path("w2", "retried_data", "rows"), { throwIfNoEntry: false }) === undefined)
        return;
      hasFailed = true;
      throw new Error("input/output error");
    });
    expect((await world.move("retried", "w2")).Error).toContain("moving the data back failed");
    await world.untilRunningOn("retried", "w1");
    expect(readKeptRows("retried")).toEqual(["intact"]);
  });

  test("keeps the data from before a failed move if the user cancels the return and moves the service back", async () => {
    await damageOnTarget("manual");
    const { copy } = MoveSource.prototype;
    let cancellation: Promise<unknown> | undefined;
    vi.spyOn(MoveSource.prototype, "copy").mockImplementation(async function (this: MoveSource, operation, signal) {
      if (fs.existsSync(world.path("w2", "manual_data", "rows")))
        cancellation ??= world.node("m1").request("DELETE", "/skein/v1/services/manual/move");
      await cancellation;
      return copy.call(this, operation, signal);
    });
    expect((await world.move("manual", "w2")).Error).toMatch(/moving the data back failed: the move was canceled$/);
    await until("the move back", async () => (await cli("service", "move", "manual", "--to", "w1")).exitCode === 0);
    expect(readKeptRows("manual")).toEqual(["intact"]);
    expect((await cli("service", "move", "manual")).stdout).toContain("on w1 is kept in volume manual_data.before-");
  });

  test("returns to the source with the task's writes, and keeps the earlier data, if the task fails on the target", async () => {
    await world.createService("crash", { "skein.volume-move-keep": "0s" });
    fs.writeFileSync(world.path("w1", "crash_data", "rows"), "intact");
    vi.spyOn(world.node("w2").engine, "start").mockImplementation(async () => {
      fs.writeFileSync(world.path("w2", "crash_data", "order"), "acknowledged");
      fs.truncateSync(world.path("w2", "crash_data", "rows"));
      throw new EngineError("refused", "illegal instruction");
    });
    const move = await world.move("crash", "w2");
    expect(move).toMatchObject({ State: "failed", From: "w1", To: "w2" });
    const [, kept = ""] = /before the move is kept in volume (\S+)/.exec(move.Error ?? "") ?? [];
    expect(fs.readFileSync(world.path("w1", kept, "rows"), "utf8")).toBe("intact");
    await world.untilRunningOn("crash", "w1");
    expect(fs.readFileSync(world.path("w1", "crash_data", "order"), "utf8")).toBe("acknowledged");
  });

  test("rejects invalid requests", async () => {
    const post = async (query: string) => (await world.request("POST", `/skein/v1/services/db/move?${query}`)).status;
    expect(await Promise.all(["", "node=w2&slot=x", "node=w2&slot=2", "node=w1", "node=nobody"].map(post))).toEqual([
      400, 400, 400, 400, 404,
    ]);
    expect((await world.request("DELETE", "/skein/v1/services/db/move")).status).toBe(400);
  });

  test("moves the volumes of a drained node, and deletes the old copy when it expires", async () => {
    await world.createService("auto", { "skein.volume-move": "on", "skein.volume-move-keep": "0s" });
    beforeFinalPass(() => fs.writeFileSync(world.path("w1", "auto_data", "last"), "last"));
    await world.setAvailability("w1", "drain");
    await world.untilRunningOn("auto", "w2");
    expect(fs.readFileSync(world.path("w2", "auto_data", "last"), "utf8")).toBe("last");
    await until("the old copy to be deleted", async () => (await world.copies("auto_data"))["w1"] === undefined);
    expect(listVolumes("w1")).not.toContain("auto_data");
    expect(listVolumes("w1")).toContain("same_data");
  });
});
