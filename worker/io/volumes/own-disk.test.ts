import { execFileSync } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { findUnmountedDisk } from "../../engine/volumes/own-disk.ts";
import { requireLocalVolume } from "./local-directory.ts";
import { VolumeManager } from "./manager.ts";

let root: string;
let options: Record<string, string>;
const engine = { volume: async () => ({ driver: "local", options, directory: `${root}/data/_data`, users: [] }) };
const checkTask = () =>
  new VolumeManager(engine, () => undefined).requireDisks({
    spec: { ContainerSpec: { Mounts: [{ Type: "volume", Source: "data" }] } },
  });

beforeEach(() => {
  root = mkdtempSync(`${tmpdir()}/skein-disk-`);
  options = {};
  for (const path of ["data/_data", "disk"]) mkdirSync(`${root}/${path}`, { recursive: true });
});
afterEach(() => rmSync(root, { recursive: true }));

async function checkWithDisk(path: string): Promise<void> {
  execFileSync("mount", ["-t", "tmpfs", "tmpfs", `${root}/${path}`]);
  await checkTask().finally(() => execFileSync("umount", [`${root}/${path}`]));
}

describe.runIf(process.getuid?.() === 0)("a volume whose disk is no longer mounted", () => {
  test("is rejected for tasks and transfers, until the disk is mounted or its record is deleted", async () => {
    writeFileSync(`${root}/data/_data/rows`, "outdated");
    await checkWithDisk("data/_data");
    await expect(checkTask()).rejects.toThrow("is not mounted");
    await expect(requireLocalVolume(engine, "data")).rejects.toThrow("is not mounted");
    await expect(checkWithDisk("data/_data")).resolves.toBeUndefined();
    rmSync(`${root}/data/skein-disk`);
    await expect(checkTask()).resolves.toBeUndefined();
  });

  test("is rejected if its driver options bind a directory of that disk", async () => {
    options = { type: "none", o: "bind", device: `${root}/disk/db` };
    await checkWithDisk("disk");
    await expect(checkTask()).rejects.toThrow(`is not mounted at ${root}/disk:`);
  });
});

test("expects a mount from fstab only for an empty volume", async () => {
  writeFileSync(`${root}/fstab`, `/dev/sdb ${root}/data/_data ext4 nofail 0 0\n`);
  const check = async () => findUnmountedDisk(await engine.volume(), `${root}/fstab`);
  await expect(check()).resolves.toBe(`${root}/data/_data`);
  writeFileSync(`${root}/data/_data/rows`, "");
  await expect(check()).resolves.toBeUndefined();
});
