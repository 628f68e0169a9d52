import * as fs from "node:fs";
import { tmpdir } from "node:os";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { getKeptVolumeName, getRestoredVolume } from "../../../model/volume/move-protocol.ts";
import { toVolumeName } from "../../../model/volume/path-name.ts";
import { hasMountNamespaces } from "../../../test/runner/host.ts";
import { MemoryEngine } from "../../engine/test/memory.ts";
import { listVolumeFiles } from "../../io/volumes/file-list.ts";
import { VolumeInstaller } from "../../io/volumes/installer/installer.ts";
import { removeVolume } from "./remove-volume.ts";
import { revertVolumes } from "./revert-volumes.ts";
import { MoveTarget, type TargetHost } from "./target.ts";

/** Like the real engine, keeps only the metadata of a host path. */
class TrackingEngine extends MemoryEngine {
  override async volume(name) {
    if (!name.startsWith("/")) return await super.volume(name);
    const volume = fs.existsSync(name) ? await super.volume(toVolumeName(name)) : undefined;
    return volume && { ...volume, options: { type: "none", o: "bind", device: name } };
  }
  override createVolume = (name, labels) => super.createVolume(toVolumeName(name), labels);
  override removeVolume = (name) => super.removeVolume(toVolumeName(name));
}

const { signal } = new AbortController();
let root: string;
let path: string;
let host: TargetHost;
beforeEach(() => {
  root = fs.realpathSync(fs.mkdtempSync(`${tmpdir()}/skein-host-path-`));
  path = `${root}/srv/my db`;
  const engine = new TrackingEngine();
  engine.volumeRoot = `${root}/volumes`;
  const seedVolume = async ({ directory }) => fs.writeFileSync(`${directory}/file`, "new");
  host = { engine, installer: new VolumeInstaller(engine, root, signal), pullImage: async () => undefined, seedVolume };
});
afterEach(() => fs.rmSync(root, { recursive: true }));

async function move(names: readonly string[], replaceable: readonly string[] = []) {
  const operation = { moveId: "op", names, replaceable, standbyId: "op", source: { volumes: [], remappedRoot: "" } };
  await new MoveTarget(host).prepare(operation, signal);
  return await new MoveTarget(host).install(operation, signal);
}

const read = (directory: string): string => fs.readFileSync(`${directory}/file`, "utf8");

function fill(): void {
  fs.mkdirSync(path, { recursive: true });
  fs.writeFileSync(`${path}/file`, "old");
}

test.each(["/srv/db", "/srv/my_db.1/größe x", "data"])("finds the data %s from the name of its kept volume", (name) => {
  expect(getKeptVolumeName(name, "op")).toMatch(/^[a-z][\w.-]+$/);
  expect(getRestoredVolume(getKeptVolumeName(name, "op"))).toBe(name);
});

test("removes the record of a host path only after the user has deleted its files", async () => {
  fill();
  await host.engine.createVolume(path, {});
  const remove = () => removeVolume(host.engine, { name: path, decidedAt: 0, nodeId: "w1", force: true });
  expect(await remove()).toEqual([expect.stringContaining("never deletes the files")]);
  expect(await host.engine.volume(path)).toBeDefined();
  fs.rmSync(`${path}/file`);
  expect([await remove(), await host.engine.volume(path)]).toEqual([[], undefined]);
});

describe.runIf(hasMountNamespaces)("a move to a host path", () => {
  test("creates the path, and takes only its own files back if the move fails", async () => {
    await move([path]);
    expect(read(path)).toBe("new");
    expect(await new MoveTarget(host).discard({ moveId: "op", name: path }, signal)).toBe("absent");
    expect(fs.readdirSync(path)).toEqual([]);
  });

  test.each([false, true])("fails if the path has other files (tracked: %s)", async (isTracked) => {
    fill();
    if (isTracked) await host.engine.createVolume(path, {});
    await expect(move([path])).rejects.toThrow("already has other files");
    await new MoveTarget(host).discard({ moveId: "op", name: path }, signal);
    expect(read(path)).toBe("old");
  });

  test("never deletes an old copy, but keeps it in a volume to which a user can revert", async () => {
    fill();
    await host.engine.createVolume(path, {});
    const { fingerprint } = await listVolumeFiles(path, { isLive: false, signal });
    expect(await new MoveTarget(host).expire({ name: path, fingerprint }, signal)).toBe("modified");
    const [from] = await move([path], [fingerprint]);
    expect([read(path), read(`${root}/volumes/${from}/_data`)]).toEqual(["new", "old"]);
    expect(await revertVolumes(host, { swaps: [{ name: path, from, to: `${from}r` }] })).toEqual([]);
    expect([read(path), read(`${root}/volumes/${from}r/_data`)]).toEqual(["old", "new"]);
  });

  test("fails while a container uses a directory inside the path", async () => {
    host.engine.foreignContainers = [{ name: "other", mounts: [{ source: `${path}/logs` }] }];
    await expect(move([path])).rejects.toThrow("container other uses files");
  });

  test("installs a path inside another path only once", async () => {
    await move([path, `${path}/logs`]);
    expect(read(path)).toBe("new");
  });
});
