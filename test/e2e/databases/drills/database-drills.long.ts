import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { afterAll, beforeAll, test, vi } from "vitest";
import { ensureImage, type ImageFile } from "../../../../deploy/lab/engine-images.ts";
import type { ServiceFailover } from "../../../../model/api/volume-responses.ts";
import { createFastRepository } from "../../../../worker/features/backups/test/fast-repository.ts";
import { docker, eventually, lab, skein } from "../../harness/cluster.ts";
import { VolumeDisk } from "../volume-disk.ts";
import { clientImage, databases, drillCases, hostPath } from "./databases.ts";
import { Drill, getJson } from "./drill.ts";
import { buildDrillImage } from "./images.ts";
import { stopDuringTransfer } from "./transfer.ts";

/*
 * Takes five real databases through a backup, a verification, a restore, a move and a failover after a power cut. Two
 * of them run a second time, on a host path and on an anonymous volume. Each
 * database has a standby copy and a client that keeps writing. The drills run concurrently, because they mostly wait
 * for Docker's default health check interval. All databases move to w2, which then loses power once, together with
 * w1, in the middle of a refresh of a copy on w1.
 */

// The barriers need all drills to run at once, and the default limit is five.
vi.setConfig({ maxConcurrency: drillCases.length });

const directory = mkdtempSync(`${tmpdir()}/skein-drills-`);
let disks: readonly VolumeDisk[] = [];

/**
 * Returns a function that waits for one drill's work, and then for `action`. The action runs once, after the work of
 * every drill has succeeded or failed.
 */
function createBarrier(action: () => Promise<unknown>): <Result>(work: Promise<Result>) => Promise<Result> {
  const pending: Promise<unknown>[] = [];
  let done: Promise<unknown> | undefined;
  return async (work) => {
    pending.push(work);
    const result = await work;
    done ??= Promise.allSettled(pending).then(action);
    await done;
    return result;
  };
}

const activateTargetAfter = createBarrier(() => docker("m1", "node", "update", "--availability", "active", "w2"));
const cutPowerAfter = createBarrier(async () => {
  await stopDuringTransfer("w1");
  await Promise.all(disks.map((disk) => disk.cutPower()));
  await lab.start("w1");
  await eventually("the loss of only w2", async () => {
    const nodes = await docker("m1", "node", "ls");
    return /w1 +Ready/.test(nodes) && /w2 +Down/.test(nodes);
  });
});

beforeAll(async () => {
  const images: ImageFile[] = [];
  for (const database of databases) images.push(await buildDrillImage(database));
  const client = await buildDrillImage(clientImage);
  await lab.down();
  await lab.up({ managers: 1, workers: 2, agents: true, images });
  await docker("m1", "node", "update", "--availability", "pause", "w2");
  disks = [new VolumeDisk("w1", "ext4"), new VolumeDisk("w2", "xfs")];
  await Promise.all([...disks.map((disk) => disk.install("16G")), ensureImage(lab.host("m1"), client)]);
  await eventually("ready nodes", async () => !/Down|Unknown/.test(await docker("m1", "node", "ls")));
  for (const host of ["m1", "w1"]) await lab.exec(host, ["mkdir", hostPath]);
  mkdirSync(`${directory}/target`);
  const key = await skein("m1", "backup", "target", "add", "--allow-local", "offsite", `${directory}/target`);
  writeFileSync(`${directory}/backup.key`, key);
});
afterAll(async () => {
  for (const disk of disks) await disk.remove();
  await lab.down();
  rmSync(directory, { recursive: true });
});

test.concurrent.for(drillCases)(
  "$name keeps its data and its client through every step",
  async (database, { expect }) => {
    const drill = new Drill(database, 18_000 + drillCases.indexOf(database), expect);
    const { service } = drill;

    async function createRepository(): Promise<void> {
      const path = `stacks/${database.name}`;
      const password = await skein("m1", "backup", "password", "--key-file", `${directory}/backup.key`, path);
      createFastRepository(`${directory}/target/${path}`, password);
    }

    async function runUntilPowerCut() {
      await Promise.all([activateTargetAfter(drill.deploy(directory)), createRepository()]);
      await drill.waitForWrites();

      const backupStart = Date.now();
      await drill.run(`backup run ${service}`);
      const backupEnd = Date.now();
      expect(await drill.run(`backup verify ${service}`)).toContain("was verified");
      await drill.waitForStandby("the first standby copy", ({ Copy }) => Copy !== undefined);

      const restoreStart = Date.now();
      await drill.run(`backup restore --yes ${service}`);
      const restoreEnd = Date.now();
      const isKept = (at: number): boolean => at < backupStart || at > restoreEnd;
      await drill.waitForWrites();
      await drill.expectRows("present", ({ at }) => isKept(at));
      await drill.expectRows("absent", ({ sentAt, at }) => sentAt > backupEnd && at < restoreStart);

      await drill.run(`service move --to w2 ${service}`);
      await drill.waitForWrites();
      await drill.expectRows("present", ({ at }) => isKept(at));
      const writtenAt = Date.now();
      await drill.waitForStandby(
        "a copy with writes from w2",
        ({ Copy }) => Date.parse(Copy?.CapturedAt ?? "") > writtenAt,
      );
      return isKept;
    }

    const isKept = await cutPowerAfter(runUntilPowerCut());
    await drill.waitForStandby("the loss of w2", ({ IsSourceLost }) => IsSourceLost);
    const lostAt = Date.now();
    await drill.run(`service failover --yes ${service}`);
    await drill.waitForWrites();
    const capturedAt = Date.parse(
      (await getJson<ServiceFailover>(`/skein/v1/services/${service}/failover`))?.CapturedAt ?? "",
    );
    await drill.expectRows("present", ({ at }) => isKept(at) && at < capturedAt);
    await drill.expectRows("present", ({ sentAt }) => sentAt > lostAt);
    expect(await docker("m1", "service", "ps", "--no-trunc", service)).not.toMatch(/Failed|Rejected|unhealthy/);
  },
);
