import { execFileSync } from "node:child_process";
import * as fs from "node:fs";
import { tmpdir } from "node:os";
import { Readable } from "node:stream";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { asId } from "../../../model/shared/id.ts";
import type { TaskItem } from "../../../model/task/assignment.ts";
import { hasMountNamespaces } from "../../../test/runner/host.ts";
import { MemoryEngine } from "../../engine/test/memory.ts";
import { listVolumeFiles } from "../../io/volumes/file-list.ts";
import { VolumeInstaller } from "../../io/volumes/installer/installer.ts";
import { requireLocalVolume, type VolumeDirectory } from "../../io/volumes/local-directory.ts";
import { runInVolume } from "../../io/volumes/process.ts";
import { invalidateFiles } from "../../io/volumes/transfer/invalidate.ts";
import { MoveTarget } from "./target.ts";

const { signal } = new AbortController();
let root: string;
let engine: MemoryEngine;
let directory: VolumeDirectory;

/** The volume `data` has a file, and a symbolic link to a directory outside the volume. */
beforeEach(async () => {
  root = fs.mkdtempSync(`${tmpdir()}/skein-move-`);
  engine = new MemoryEngine();
  engine.volumeRoot = root;
  await engine.createVolume("data", { "skein.moved-by": "move1" });
  ({ directory } = await requireLocalVolume(engine, "data"));
  fs.mkdirSync(`${root}/outside`);
  for (const path of [`${root}/outside/file`, `${directory}/file`]) fs.writeFileSync(path, "content");
  fs.symlinkSync(`${root}/outside`, `${directory}/link`);
});
afterEach(() => fs.rmSync(root, { recursive: true }));

test.each(["", "/", "data/_data", "/var/lib"])("rejects a volume whose mount point is %j", async (mountPoint) => {
  engine.volumeRoot = undefined;
  engine.volumeDirectory = mountPoint;
  await expect(requireLocalVolume(engine, "data")).rejects.toThrow("not a volume directory");
});

test("invalidates only regular files inside the volume", async () => {
  const before = fs.statSync(`${root}/outside/file`).mtimeMs;
  await invalidateFiles(directory, Readable.from(["link/file", "link", "missing/file", "file"]));
  await expect(invalidateFiles(directory, Readable.from(["../../outside/file"]))).rejects.toThrow("invalid path");
  expect(fs.statSync(`${root}/outside/file`).mtimeMs).toBe(before);
  expect(fs.statSync(`${directory}/file`).mtimeMs).toBeLessThan(2_000);
});

describe.runIf(hasMountNamespaces)("with mount namespaces", () => {
  const target = (): MoveTarget =>
    new MoveTarget({ engine, installer: new VolumeInstaller(engine, root, signal), pullImage: async () => undefined });

  test("does not let a command follow a symbolic link in the volume", async () => {
    expect(await runInVolume(directory, ["cat", "file"], signal)).toBe("content");
    await expect(runInVolume(directory, ["cat", "link/file"], signal)).rejects.toThrow("levels of symbolic links");
  });

  test("rejects a target volume whose own disk is too small before any data is copied", async () => {
    const source = { volumes: [{ labels: {}, diskBytes: 2 ** 21 }], remappedRoot: "" };
    const task = {} as TaskItem; // The cast is safe because `pullImage` ignores the task.
    const operation = { moveId: "move2", serviceId: asId<"service">("db"), names: ["data"], replaceable: [] };
    execFileSync("mount", ["-t", "tmpfs", "-o", "size=1m", "none", directory]);
    try {
      const prepared = target().prepare({ ...operation, kind: "prepare", source, task }, signal);
      await expect(prepared).rejects.toThrow("not enough space on the disk of volume data");
    } finally {
      execFileSync("umount", [directory]);
    }
  });

  test("rejects a move when other moves to the node need the free space", async () => {
    engine.volumeRoot = `${root}/disk`;
    fs.mkdirSync(engine.volumeRoot);
    execFileSync("mount", ["-t", "tmpfs", "-o", "size=300m", "none", engine.volumeRoot]);
    const moves = target();
    const prepare = (name: string) => {
      const source = { volumes: [{ labels: {}, diskBytes: 140 * 1024 ** 2 }], remappedRoot: "" };
      const task = {} as TaskItem; // The cast is safe because `pullImage` ignores the task.
      const operation = { moveId: name, serviceId: asId<"service">(name), names: [name], replaceable: [] };
      return moves.prepare({ ...operation, kind: "prepare", source, task }, signal);
    };
    try {
      const results = await Promise.allSettled([prepare("a"), prepare("b")]);
      expect(results.map(({ status }) => status).sort()).toEqual(["fulfilled", "rejected"]);
      const accepted = results[0].status === "fulfilled" ? "a" : "b";
      await prepare(accepted);
      await expect(prepare("c")).rejects.toThrow("other moves to this node need 154 MiB");
      await moves.discard({ kind: "discard", moveId: accepted, name: accepted }, signal);
      await prepare("c");
    } finally {
      execFileSync("umount", [engine.volumeRoot]);
    }
  });

  test("deletes an expired volume copy only if its files are unchanged", async () => {
    const getFingerprint = async () => (await listVolumeFiles(directory, { isLive: false, signal })).fingerprint;
    const expire = (fingerprint: string) => target().expire({ kind: "expire", name: "data", fingerprint }, signal);
    const atMove = await getFingerprint();
    fs.appendFileSync(`${directory}/file`, "more");
    expect(await expire(atMove)).toBe("modified");
    expect(await expire(await getFingerprint())).toBe("absent");
    expect(fs.readdirSync(root)).toEqual(["outside"]);
  });

  test("keeps an unmodified volume after a failed move if it is the last copy", async () => {
    fs.utimesSync(`${root}/data`, 2 ** 32, 2 ** 32);
    const operation = { kind: "discard", name: "data", moveId: "move1" } as const;
    expect(await target().discard({ ...operation, isLastCopy: true }, signal)).toBe("modified");
    expect(await target().discard(operation, signal)).toBe("absent");
  });

  test("keeps a volume after a failed move if the volume existed before the move or was modified afterwards", async () => {
    const discard = (moveId: string) => target().discard({ kind: "discard", name: "data", moveId }, signal);
    fs.utimesSync(`${root}/data`, 1_000, 1_000);
    expect([await discard("move2"), await discard("move1")]).toEqual(["unrelated", "modified"]);
    expect(fs.existsSync(`${directory}/file`)).toBe(true);
  });
});
