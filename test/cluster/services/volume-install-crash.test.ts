import { execFileSync } from "node:child_process";
import * as fs from "node:fs";
import { afterEach, describe, expect, test, vi } from "vitest";
import { MemoryEngine } from "../../../worker/engine/test/memory.ts";
import { revertVolumes } from "../../../worker/features/moves/revert-volumes.ts";
import { MoveTarget } from "../../../worker/features/moves/target.ts";
import { createStorage } from "../../../worker/features/standby/storage.ts";
import { StandbyTarget } from "../../../worker/features/standby/target.ts";
import { VolumeInstaller } from "../../../worker/io/volumes/installer/installer.ts";
import { requireLocalVolume } from "../../../worker/io/volumes/local-directory.ts";
import { hasMountNamespaces } from "../../runner/host.ts";

/** Simulates a crash before or after a change to a directory. All later changes fail too. */
const crash = vi.hoisted(() => ({
  stepsLeft: Number.POSITIVE_INFINITY,
  wrap:
    (change) =>
    async (...args) => {
      if (crash.stepsLeft-- <= 0) throw new Error("crash");
      const result = await change(...args);
      if (crash.stepsLeft-- <= 0) throw new Error("crash");
      return result;
    },
}));
vi.mock(import("node:fs/promises"), async (original) => {
  const real = await original();
  return { ...real, rename: crash.wrap(real.rename), mkdir: crash.wrap(real.mkdir) };
});

const { signal } = new AbortController();
const names = ["data", "wal"];
const keptVolumes = ["data.before-op", "wal.before-op"];
const source = { volumes: [], remappedRoot: "" };
const operation = { moveId: "op", names, namesToKeep: names, replaceable: [], source };
const roots = [];
const disks = [];
afterEach(() => {
  for (const disk of disks.splice(0)) execFileSync("umount", [disk]);
  for (const root of roots.splice(0)) fs.rmSync(root, { recursive: true });
});

/** The node has an old copy and a standby copy of each volume. */
async function createNode(hasOwnDisk = false) {
  const root = fs.mkdtempSync("/dev/shm/skein-install-"); // Thousands of flushes would take minutes on a disk.
  roots.push(root);
  const engine = new MemoryEngine();
  engine.volumeRoot = root;
  const storage = await createStorage(engine, "op");
  fs.writeFileSync(`${storage}/standby.json`, JSON.stringify({ current: "a", capturedAt: 7, labels: {} }));
  for (const name of names) {
    await engine.createVolume(name, {});
    if (hasOwnDisk && name === "wal") {
      execFileSync("mount", ["-t", "tmpfs", "none", `${root}/wal/_data`]);
      disks.push(`${root}/wal/_data`);
    }
    fs.writeFileSync(`${root}/${name}/_data/file`, `old ${name}`);
    fs.mkdirSync(`${storage}/a/${name}`, { recursive: true });
    fs.writeFileSync(`${storage}/a/${name}/file`, `new ${name}`);
  }
  for (const method of ["createVolume", "removeVolume"]) engine[method] = crash.wrap(engine[method].bind(engine));
  return { root, engine };
}

function readFiles(root) {
  return [...names, ...keptVolumes].map((name) => fs.readFileSync(`${root}/${name}/_data/file`, "utf8"));
}

/** Returns the parts of a process that has just started. */
async function restart(engine, seedVolume?) {
  const installer = new VolumeInstaller(engine, engine.volumeRoot, signal);
  await installer.load();
  const host = { engine, installer, pullImage: async () => undefined, seedVolume };
  return { host, standby: new StandbyTarget(engine, "op", installer), moves: new MoveTarget(host) };
}

async function failOver(engine) {
  return (await (await restart(engine)).standby.install(operation, signal)).keptVolumes;
}

async function revertAndFailOver(engine) {
  expect(await (await restart(engine)).standby.revert(operation)).toBe(true);
  return await failOver(engine);
}

async function failOverTwice(engine) {
  await failOver(engine);
  return await revertAndFailOver(engine);
}

async function move(engine) {
  const seed = async ({ name, directory }) => fs.writeFileSync(`${directory}/file`, `new ${name}`);
  const target = (await restart(engine, seed)).moves;
  await target.prepare({ ...operation, standbyId: "op" }, signal);
  return await target.install(operation, signal);
}

describe.runIf(hasMountNamespaces)("with mount namespaces", () => {
  test.each([false, true])(
    "reverts all volumes after a crash at any step (own disk: %s)",
    { timeout: 240_000 },
    async (hasOwnDisk) => {
      const swaps = names.map((name) => ({ name, from: `${name}.before-op`, to: `${name}.before-opr` }));
      for (let step = 0, hasCrashed = true; hasCrashed; step++) {
        const { root, engine } = await createNode(hasOwnDisk);
        for (const { name, from } of swaps) {
          await engine.createVolume(from, {});
          fs.writeFileSync(`${root}/${from}/_data/file`, `old ${name}`);
          fs.writeFileSync(`${root}/${name}/_data/file`, `new ${name}`);
        }
        crash.stepsLeft = step;
        await revertVolumes((await restart(engine)).host, { swaps }).catch((error) =>
          expect(error.message).toBe("crash"),
        );
        hasCrashed = crash.stepsLeft < 0;
        crash.stepsLeft = Number.POSITIVE_INFINITY;
        await (await restart(engine)).host.installer.finishAll();
        const read = (name) => fs.readFileSync(`${root}/${name}/_data/file`, "utf8");
        const isReverted = read("data") === "old data";
        const [current, other] = isReverted ? ["old", "new"] : ["new", "old"];
        const files = [...names, ...swaps.map(({ from, to }) => (isReverted ? to : from))].map(read);
        expect(files).toEqual([`${current} data`, `${current} wal`, `${other} data`, `${other} wal`]);
        expect(isReverted || hasCrashed).toBe(true);
      }
    },
  );

  test.each([
    ["repeats a failover", failOver, failOver, false],
    ["reverts and retries a failover", failOverTwice, revertAndFailOver, false],
    ["repeats a move", move, move, false],
    ["reverts and retries a failover to a volume's own disk", failOverTwice, revertAndFailOver, true],
    ["repeats a move to a volume's own disk", move, move, true],
  ])(
    "%s after a crash at any step, and keeps the old data",
    { timeout: 240_000 },
    async (_, attempt, retry, hasOwnDisk) => {
      // A copy starts several processes. An odd stride still crashes both before and after the changes.
      for (let step = 0; ; step += hasOwnDisk ? 7 : 1) {
        const { root, engine } = await createNode(hasOwnDisk);
        crash.stepsLeft = step;
        const result = await attempt(engine).catch((error) => error);
        const hasCrashed = crash.stepsLeft < 0;
        crash.stepsLeft = Number.POSITIVE_INFINITY;
        expect(hasCrashed ? await retry(engine) : result).toEqual(keptVolumes);
        expect(readFiles(root)).toEqual(["new data", "new wal", "old data", "old wal"]);
        if (!hasCrashed) return expect(step).toBeGreaterThan(20);
      }
    },
  );

  test("keeps all new data if the source is lost after a move has begun to install it", {
    timeout: 120_000,
  }, async () => {
    let checkedSteps = 0;
    for (let step = 0, hasCrashed = true; hasCrashed; step++) {
      const { root, engine } = await createNode();
      crash.stepsLeft = step;
      await move(engine).catch((error) => expect(error.message).toBe("crash"));
      hasCrashed = crash.stepsLeft < 0;
      crash.stepsLeft = Number.POSITIVE_INFINITY;
      if (!fs.existsSync(`${root}/data.before-op`)) continue;
      const target = (await restart(engine)).moves;
      const discard = (name) => target.discard({ moveId: "op", name, isLastCopy: true }, signal);
      for (const name of names) await discard(name);
      for (const name of names) expect(await discard(name)).toBe("modified");
      expect(readFiles(root)).toEqual(["new data", "new wal", "old data", "old wal"]);
      expect(fs.readdirSync(root).join()).not.toContain("skein-move");
      checkedSteps++;
    }
    expect(checkedSteps).toBeGreaterThan(20);
  });

  test("does not install a staging volume that was receiving data again when the source was lost", async () => {
    const { root, engine } = await createNode();
    vi.spyOn(engine, "removeVolume").mockRejectedValueOnce(new Error("crash"));
    await expect(move(engine)).rejects.toThrow("crash");
    const target = (await restart(engine)).moves;
    await target.prepare(operation, signal);
    expect(await target.discard({ moveId: "op", name: "wal", isLastCopy: true }, signal)).toBe("unrelated");
    expect(fs.readFileSync(`${root}/wal/_data/file`, "utf8")).toBe("old wal");
  });

  test("does not report a kept volume for an empty old copy", async () => {
    const { root, engine } = await createNode();
    fs.rmSync(`${root}/data/_data/file`);
    expect(await failOver(engine)).toEqual(["wal.before-op"]);
  });
});

test("makes a volume mountable again during the cleanup after a crash of version 0.4", async () => {
  const { root, engine } = await createNode();
  fs.renameSync(`${root}/data/_data`, `${root}/moved`);
  fs.mkdirSync(`${root}/data/skein-empty`);
  await (await restart(engine)).moves.discard({ moveId: "op", name: "data" }, signal);
  expect(fs.readdirSync(`${root}/data/_data`)).toEqual([]);
});

test("finishes a revert that version 0.4 interrupted after the first volume", async () => {
  const { root, engine } = await createNode();
  const swaps = names.map((name) => ({ name, from: `${name}.before-op`, to: `${name}.before-opr` }));
  for (const name of [...keptVolumes, "data.before-opr"]) await engine.createVolume(name, {});
  const files = { "data.before-opr": "new data", wal: "new wal", "wal.before-op": "old wal" };
  for (const [name, text] of Object.entries(files)) fs.writeFileSync(`${root}/${name}/_data/file`, text);
  expect(await revertVolumes((await restart(engine)).host, { swaps })).toEqual([]);
  const read = (name) => fs.readFileSync(`${root}/${name}/_data/file`, "utf8");
  expect([...names, ...swaps.map(({ to }) => to)].map(read)).toEqual(["old data", "old wal", "new data", "new wal"]);
});

test("does not recreate a volume directory that is missing for another reason", async () => {
  const { root, engine } = await createNode();
  fs.rmSync(`${root}/data/_data`, { recursive: true });
  await expect(requireLocalVolume(engine, "data")).rejects.toThrow('"skein volume rm data --node NODE"');
  expect(fs.readdirSync(`${root}/data`)).toEqual([]);
});
