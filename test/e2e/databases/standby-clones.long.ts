import * as fs from "node:fs";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { run } from "../../../deploy/tools/command.ts";
import { tryGetJson } from "../../../deploy/tools/unix-http.ts";
import { until } from "../../../deploy/tools/until.ts";
import type { StandbyStatus } from "../../../model/api/volume-responses.ts";
import { docker, engine, eventually, lab, skein } from "../harness/cluster.ts";
import { buildDatabaseImage, databaseImage } from "./image.ts";
import { findContainer } from "./postgres-client.ts";
import { VolumeDisk } from "./volume-disk.ts";

/* Adds a standby copy to a busy file that is already too fragmented to be cloned within max-pause. */

const blockBytes = 4_096;
const script = "trap exit TERM; while date | dd of=/data/table conv=notrunc status=none; do sleep 0.1; done";
let disks: readonly VolumeDisk[] = [];

/** Overwrites every other block while a clone exists. */
function writeFragmentedFile(path: string, extents: number): void {
  const descriptor = fs.openSync(path, "w");
  const block = Buffer.alloc(blockBytes, 1);
  fs.writeFileSync(descriptor, Buffer.alloc(extents * blockBytes, 2));
  fs.copyFileSync(path, `${path}.clone`, fs.constants.COPYFILE_FICLONE_FORCE);
  for (let index = 0; index < extents; index += 2) fs.writeSync(descriptor, block, 0, blockBytes, index * blockBytes);
  fs.fsyncSync(descriptor);
  fs.closeSync(descriptor);
  fs.rmSync(`${path}.clone`);
}

/** Returns the result of the first refresh, and the number of pauses until then. */
async function addStandby(name: string, extents: number, size?: string) {
  await engine("w1", "volume", "create", name);
  const directory = `${disks[0]?.mountPoint}/${name}/_data`;
  writeFragmentedFile(`${directory}/table`, extents);
  if (size !== undefined) await run(["fallocate", "--length", size, `${directory}/table`]);
  const options = `--name ${name} --mount src=${name},dst=/data --constraint node.hostname==w1`;
  await docker(
    "m1",
    ...`service create -d --no-resolve-image ${options}`.split(" "),
    databaseImage,
    "sh",
    "-c",
    script,
  );
  const container = await findContainer("w1", name);
  onTestFinished(async () => {
    await docker("m1", "service", "rm", name);
    await eventually(`the removal of ${name}`, async () => !(await engine("w1", "ps", "-aq", "-f", `id=${container}`)));
  });
  const labels = "--label-add skein.standby=1h --label-add skein.standby.max-pause=1s";
  await docker("m1", ...`service update -d --constraint-rm node.hostname==w1 ${labels} ${name}`.split(" "));
  const status = await until({ what: "the first refresh", timeoutMs: 300_000, everyMs: 250 }, async () => {
    const all = await tryGetJson(lab.host("m1").skeinSocket, `/skein/v1/standbys?service=${name}`, 5_000);
    return (all as StandbyStatus[] | undefined)?.find(({ Copy, Error: error = "" }) => Copy || /max-pause/.test(error));
  });
  const filters = `--filter event=pause --filter container=${container} --since 1h --until ${Date.now() / 1_000}`;
  const pauses = (await engine("w1", "events", ...filters.split(" "))).split("\n").filter(Boolean).length;
  console.log(`${name}: ${pauses} pauses, ${status.Error ?? `of ${status.PausedMs} ms`}`);
  return { status, pauses };
}

beforeAll(async () => {
  await lab.down();
  await lab.up({ managers: 1, workers: 2, agents: true, images: [await buildDatabaseImage()] });
  await docker("m1", "node", "update", "--availability", "pause", "m1");
});
afterAll(async () => {
  for (const disk of disks) await disk.remove();
  await lab.down();
});

// An extent takes about 20 microseconds to clone on XFS, and 8 on btrfs.
describe.each([
  ["xfs", 120_000],
  ["btrfs", 250_000],
] as const)("on %s", (type, extents) => {
  beforeAll(async () => {
    disks = ["w1", "w2"].map((host) => new VolumeDisk(host, type));
    await Promise.all(disks.map((disk) => disk.install("100G")));
    await eventually("ready nodes", async () => !/Down|Unknown/.test(await docker("m1", "node", "ls")));
  });

  test("reads the file instead of cloning it, so that the first pause succeeds", async () => {
    const { status, pauses } = await addStandby(`small-${type}`, extents);
    expect({ error: status.Error, pauses }).toEqual({ error: undefined, pauses: 1 });
  });

  test("does not pause the task if the file is also too large to read", async () => {
    const { pauses } = await addStandby(`large-${type}`, extents, "40G");
    expect(pauses).toBe(0);
    expect(await skein("m1", "service", "explain", `large-${type}`)).toContain("needs a pause of about");
  });
});
