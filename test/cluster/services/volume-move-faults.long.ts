import { execFileSync } from "node:child_process";
import { existsSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { EngineError } from "../../../base/docker/error.ts";
import { abortable } from "../../../base/io/abortable.ts";
import { MemoryEngine } from "../../../worker/engine/test/memory.ts";
import { MoveSource } from "../../../worker/features/moves/source.ts";
import { MoveTarget } from "../../../worker/features/moves/target.ts";
import { until } from "../harness/cluster.ts";
import { VolumeCluster } from "../harness/volume-cluster.ts";

/*
 * Tests node failures during a volume move, with the real rsync. The source node, the target node and the leader are
 * each stopped before and after every step of the move.
 */

let world: VolumeCluster;
beforeEach(async () => {
  world = new VolumeCluster();
  await world.setUp();
  await world.createService("db");
});
afterEach(async ({ task }) => {
  vi.restoreAllMocks();
  if (task.result?.state === "fail") process.stderr.write(world.cluster.logs.slice(-5_000));
  await world.cluster.close();
});

type Method = (this: unknown, request: { isFinal?: boolean; step?: string }, ...rest: unknown[]) => Promise<unknown>;
const steps = {
  prepare: [MoveTarget.prototype, "prepare", () => true],
  "the first rsync": [MoveTarget.prototype, "receive", ({ step }) => step === "rsync"],
  "the final rsync": [MoveTarget.prototype, "receive", ({ step, isFinal }) => step === "rsync" && isFinal === true],
  install: [MoveTarget.prototype, "install", () => true],
  verify: [MoveSource.prototype, "verify", () => true],
} satisfies Record<string, [object, string, (request: Parameters<Method>[0]) => boolean]>;
const cases = (["w1", "w2", "m1"] as const).flatMap((victim) =>
  Object.entries(steps).flatMap(([name, step]) =>
    (["before", "after"] as const).map((when) => ({ victim, when, name, step })),
  ),
);

test.each(cases)(
  "keeps a single writer and loses no data when $victim restarts $when $name",
  async ({ victim, when, step }) => {
    const [prototype, method, matches] = step;
    const methods = prototype as unknown as Record<string, Method>;
    const original = methods[method] as Method;
    const [reached, stopped] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
    let version = "first";
    let isArmed = true;
    writeFileSync(world.path("w1", "db_data", "file"), version);
    vi.spyOn(methods, method).mockImplementation(async function (this: unknown, request, ...rest) {
      if (!isArmed || !matches(request)) return await original.call(this, request, ...rest);
      isArmed = false;
      const result = when === "after" ? await original.call(this, request, ...rest) : undefined;
      reached.resolve();
      await abortable(stopped.promise, rest.at(-1) as AbortSignal);
      return when === "after" ? result : await original.call(this, request, ...rest);
    });
    const violations: string[] = [];
    const { start } = MemoryEngine.prototype;
    vi.spyOn(MemoryEngine.prototype, "start").mockImplementation(async function (this: MemoryEngine, ...values) {
      const file = `${this.volumeRoot}/db_data/_data/file`;
      if ((await world.runningOn("db")).length > 0) violations.push("second writer");
      if (!existsSync(file) || readFileSync(file, "utf8") !== version) violations.push("start without the data");
      await start.apply(this, values);
    });

    await world.startMove("db", "w2");
    await reached.promise;
    await world.node(victim).stop();
    stopped.resolve();
    if ((await world.runningOn("db")).join() === "w1") {
      version = "later";
      writeFileSync(world.path("w1", "db_data", "file"), version);
    }
    await world.start(victim);

    const { State, Error: error, StoppedAt } = await world.untilMoveEnds("db");
    // If the move failed before it stopped the task, the cause must be that the node was marked as down. A node restart
    // alone interrupts the copy, but does not fail the move.
    if (StoppedAt === undefined) expect(error).toBe(`node ${victim} is down`);
    await world.untilRunningOn("db", State === "completed" ? "w2" : "w1");
    expect(violations).toEqual([]);
    await until("the cleanup", async () => (await world.copies("db_data"))["w2"]?.Reserved !== true);
    expect(readdirSync(dirname(dirname(world.path("w2", "db_data"))))).toEqual(
      State === "completed" ? ["db_data"] : [],
    );
  },
);

test("restarts the task on the source node if the target node's disk fills up during the final copy pass", async () => {
  const disk = dirname(dirname(world.path("w2", "db_data")));
  execFileSync("mount", ["-t", "tmpfs", "-o", "size=70m", "tmpfs", disk]);
  try {
    const { copy } = MoveSource.prototype;
    vi.spyOn(MoveSource.prototype, "copy").mockImplementation(function (this: MoveSource, operation, signal) {
      if (operation.isFinal) writeFileSync(world.path("w1", "db_data", "large"), Buffer.alloc(80 * 1024 * 1024, 1));
      return copy.call(this, operation, signal);
    });
    expect(await world.move("db", "w2")).toMatchObject({
      State: "failed",
      // The target polls its free space, so rsync can be the first to notice.
      Error: expect.stringMatching(/not enough disk space|No space left/),
    });
    await world.untilRunningOn("db", "w1");
    await until("the cleanup", async () => (await world.copies("db_data"))["w2"] === undefined);
    expect(readdirSync(disk)).toEqual([]);
  } finally {
    execFileSync("umount", ["--lazy", disk]);
  }
});

test.each(["m1", "w1", "w2"])(
  "finishes returning the task's writes when %s restarts during the return",
  async (victim) => {
    const { start } = MemoryEngine.prototype;
    vi.spyOn(MemoryEngine.prototype, "start").mockImplementation(async function (this: MemoryEngine, ...values) {
      if (this !== world.node("w2").engine) return await start.apply(this, values);
      writeFileSync(world.path("w2", "db_data", "order"), "acknowledged");
      throw new EngineError("refused", "illegal instruction");
    });
    const { verify } = MoveSource.prototype;
    const [reached, stopped] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
    let calls = 0;
    vi.spyOn(MoveSource.prototype, "verify").mockImplementation(function (this: MoveSource, operation, signal) {
      // The second call belongs to the return, which has already replaced the old copy at that point.
      if (++calls !== 2) return verify.call(this, operation, signal);
      reached.resolve();
      return abortable(stopped.promise, signal).then(() => verify.call(this, operation, signal));
    });
    await world.startMove("db", "w2");
    await reached.promise;
    await world.node(victim).stop();
    stopped.resolve();
    await world.start(victim);
    const { State, From, Error: error } = await world.untilMoveEnds("db");
    expect(State).toBe("failed");
    // The return is abandoned only if a node was marked as down.
    if (From !== "w1") expect(error).toContain(`moving the data back failed: node ${victim} is down`);
    else await world.untilRunningOn("db", "w1");
    expect(readFileSync(world.path(From, "db_data", "order"), "utf8")).toBe("acknowledged");
  },
);
