import { execFileSync } from "node:child_process";
import { randomBytes } from "node:crypto";
import { mkdirSync, rmSync, statfsSync, writeFileSync } from "node:fs";
import { expect, onTestFinished, test } from "vitest";
import { realClock } from "../../../../base/io/real.ts";
import type { RestorePointReason } from "../../../../model/volume/restore-point.ts";
import { hasMountNamespaces } from "../../../../test/runner/host.ts";
import type { VolumeDirectory } from "../../../io/volumes/local-directory.ts";
import { BackupNode } from "../test/node.ts";
import { History } from "./history.ts";

const [mib, hourMs, volume] = [1024 ** 2, 3_600_000, "skein-history-db.1"];

test.runIf(hasMountNamespaces)(
  "deduplicates restore points, and keeps them within half of a small disk",
  { timeout: 240_000 },
  async () => {
    const { engine, directory, environment } = await BackupNode.create();
    const [disk, copy] = [`${directory}/volumes`, `${directory}/copy` as VolumeDirectory];
    for (const path of [disk, copy]) mkdirSync(path, { recursive: true });
    execFileSync("mount", ["-t", "tmpfs", "-o", "size=48m", "tmpfs", disk]);
    onTestFinished(() => {
      execFileSync("umount", ["--lazy", disk]);
      rmSync(directory, { recursive: true });
    });
    const history = new History({ engine, clock: realClock, secretDirectory: `${directory}/secrets`, environment });
    const owner = { service: "db", slot: 1, image: "db", mounts: [] };
    const { signal } = new AbortController();
    const keep = (hour: number, reason: RestorePointReason, newMib: number): Promise<void> => {
      if (newMib > 0) writeFileSync(`${copy}/tables`, randomBytes(newMib * mib));
      const times = { capturedAt: hour * hourMs, now: hour * hourMs };
      const volumes = [{ name: "data", directory: copy, bytes: 1 }];
      return history.keep({ owner, reason, captureId: `${hour}`, volumes, ...times }, signal);
    };
    const listHours = async () => (await history.list(volume)).map(({ capturedAt }) => capturedAt / hourMs);
    const getUsedMib = (): number => 48 - (statfsSync(disk).bavail * statfsSync(disk).bsize) / mib;

    await keep(1, "deletion", 8);
    await keep(2, "restart", 0);
    expect(getUsedMib()).toBeLessThan(9);
    await keep(3, "hourly", 8);
    await keep(4, "hourly", 9);
    expect(await listHours()).toEqual([1, 2, 4]);
    // Whether the stopped restic leaves such a file depends on the timing.
    await history.read(volume, signal, async (path) =>
      writeFileSync(`${path}/repository/data/00/00ab-tmp-1`, Buffer.alloc(9 * mib)),
    );
    await expect(keep(5, "deletion", 40)).rejects.toThrow(/not enough disk space|no space/);
    expect(await listHours()).toEqual([1, 2, 4]);
    expect(getUsedMib()).toBeLessThan(24);

    // Other files have filled the disk since.
    writeFileSync(`${disk}/filler`, Buffer.alloc(20 * mib));
    await history.expire(volume, 5 * hourMs, signal);
    expect(await listHours()).toEqual([2]);
  },
);
