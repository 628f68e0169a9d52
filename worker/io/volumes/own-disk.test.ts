import { execFileSync } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { hasMountNamespaces } from "../../../test/runner/host.ts";
import { inspectDisk } from "../../engine/volumes/own-disk.ts";
import { requireLocalVolume } from "./local-directory.ts";
import { VolumeManager } from "./manager.ts";

let root: string;
let options: Record<string, string>;
const engine = {
  volumeStore: {},
  volume: async () => ({ driver: "local", options, directory: `${root}/data/_data`, users: [] }),
};
const checkTask = (hasData = false) =>
  new VolumeManager(engine, () => undefined).requireDisks({
    expectedVolumes: hasData ? [{ name: "data", hasData }] : [],
    spec: { ContainerSpec: { Mounts: [{ Type: "volume", Source: "data" }] } },
  });

beforeEach(() => {
  root = mkdtempSync(`${tmpdir()}/skein-disk-`);
  options = {};
  for (const path of ["data/_data", "disk", "blank/lost+found"]) mkdirSync(`${root}/${path}`, { recursive: true });
});
afterEach(() => rmSync(root, { recursive: true }));

async function checkWithDisk(path: string, hasData = false, disk = "disk"): Promise<void> {
  execFileSync("mount", ["--bind", `${root}/${disk}`, `${root}/${path}`]);
  await checkTask(hasData).finally(() => execFileSync("umount", [`${root}/${path}`]));
}

describe.runIf(hasMountNamespaces)("a volume whose disk is no longer mounted", () => {
  test("is rejected for tasks and transfers, until the disk is mounted or its record is deleted", async () => {
    writeFileSync(`${root}/data/_data/rows`, "outdated");
    await checkWithDisk("data/_data");
    await expect(checkTask()).rejects.toThrow("is not mounted");
    await expect(requireLocalVolume(engine, "data")).rejects.toThrow("is not mounted");
    await expect(checkWithDisk("data/_data")).resolves.toBeUndefined();
    rmSync(`${root}/data/skein-disk`);
    await expect(checkTask()).resolves.toBeUndefined();
  });

  test("is rejected if a blank disk has replaced the disk that had its data", async () => {
    await checkWithDisk("data/_data");
    // The application may delete its own files.
    await expect(checkWithDisk("data/_data", true)).resolves.toBeUndefined();
    await expect(checkWithDisk("data/_data", true, "blank")).rejects.toThrow("replaced by an empty disk");
    await expect(checkWithDisk("data/_data", false, "blank")).resolves.toBeUndefined();
  });

  test("is rejected if its driver options bind a directory of that disk", async () => {
    options = { type: "none", o: "bind", device: `${root}/disk/db` };
    await checkWithDisk("disk");
    await expect(checkTask()).rejects.toThrow(`is not mounted at ${root}/disk:`);
  });
});

test("expects a mount from fstab only for an empty volume", async () => {
  writeFileSync(`${root}/fstab`, `/dev/sdb ${root}/data/_data ext4 nofail 0 0\n`);
  const check = async () => inspectDisk(await engine.volume(), `${root}/fstab`);
  await expect(check()).resolves.toEqual({ kind: "unmounted", mountPoint: `${root}/data/_data` });
  writeFileSync(`${root}/data/_data/rows`, "");
  await expect(check()).resolves.toBeUndefined();
});
