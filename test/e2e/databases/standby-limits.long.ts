import { readFileSync, rmSync, statfsSync } from "node:fs";
import { afterAll, afterEach, beforeAll, expect, test } from "vitest";
import { run } from "../../../deploy/tools/command.ts";
import { tryGetJson } from "../../../deploy/tools/unix-http.ts";
import { until } from "../../../deploy/tools/until.ts";
import type { StandbyStatus } from "../../../model/api/volume-responses.ts";
import { docker, engine, eventually, lab, skein, skeinTry } from "../harness/cluster.ts";
import { previousSkeind } from "../upgrade/previous-version.ts";
import { buildDatabaseImage, databaseImage } from "./image.ts";
import { execInService, findContainer } from "./postgres-client.ts";
import { VolumeDisk } from "./volume-disk.ts";

/* Runs a service with a standby copy on downgraded nodes and on full disks. Each test continues the previous one. */

const script = `[ -e /data/blob ] || head -c 40000000 /dev/urandom >/data/blob; trap exit TERM
while date >/data/new && mv /data/new /data/clock; do sleep 0.2; done`;
let disks: readonly VolumeDisk[] = [];
let container: string;

const getStatuses = async () =>
  (await tryGetJson(lab.host("m1").skeinSocket, "/skein/v1/standbys", 5_000)) as readonly StandbyStatus[] | undefined;
const getFiller = (host: string): string => `${lab.host(host).stateDirectory}/docker/volumes/filler`;

function untilStandby(isReached: (status: StandbyStatus) => boolean): Promise<StandbyStatus> {
  return until({ what: "the standby", timeoutMs: 120_000, everyMs: 200 }, async () =>
    (await getStatuses())?.find(isReached),
  );
}

async function untilError(pattern: RegExp): Promise<StandbyStatus> {
  const status = await untilStandby(({ Error: error = "" }) => pattern.test(error));
  console.log(status.Error);
  expect(await skein("m1", "service", "explain", "db")).toMatch(pattern);
  await expectUnharmed();
  return status;
}

/** The script exits when a write fails, and its task would then be replaced. */
async function expectUnharmed(): Promise<void> {
  const read = () => execInService("w1", "db", "cat", "/data/clock");
  const before = await read();
  await eventually("another write", async () => (await read()) !== before);
  expect(await findContainer("w1", "db")).toBe(container);
}

async function restart(host: string, version: "older" | "current"): Promise<void> {
  if (version === "older") process.env["SKEIN_LAB_SKEIND"] = await previousSkeind();
  await lab.stopAgent(host);
  await lab.start(host).finally(() => delete process.env["SKEIN_LAB_SKEIND"]);
}

async function fill(host: string, freeBytes: number): Promise<void> {
  const { bavail, bsize } = statfsSync(`${lab.host(host).stateDirectory}/docker/volumes`);
  await run(["fallocate", "--length", `${bavail * bsize - freeBytes}`, getFiller(host)]);
}

beforeAll(async () => {
  await previousSkeind();
  await lab.down();
  await lab.up({ managers: 1, workers: 2, agents: true, images: [await buildDatabaseImage()] });
  disks = ["w1", "w2"].map((host) => new VolumeDisk(host, "ext4"));
  await Promise.all(disks.map((disk) => disk.install("1G")));
  await docker("m1", "node", "update", "--availability", "pause", "m1");
  const options = "--name db --mount src=db,dst=/data --constraint node.hostname==w1 --update-monitor 1s";
  await docker(
    "m1",
    ...`service create -q --no-resolve-image ${options}`.split(" "),
    databaseImage,
    "sh",
    "-c",
    script,
  );
  await docker("m1", "service", "update", "-q", "--constraint-rm", "node.hostname==w1", "db");
  container = await findContainer("w1", "db");
  await docker("m1", "service", "update", "-d", "--label-add", "skein.standby=10s", "db");
});
afterEach(async ({ task }) => {
  if (task.result?.state === "fail") console.log(JSON.stringify(await getStatuses()));
});
afterAll(async () => {
  for (const disk of disks) await disk.remove();
  await lab.down();
});

test("refreshes the copy while the task's node is downgraded", async () => {
  await restart("w1", "older");
  const since = Date.now();
  await untilStandby(({ Copy }) => Date.parse(Copy?.CapturedAt ?? "") > since);
  await restart("w1", "current");
  await untilStandby(({ Error: error }) => error === undefined);
});

test("keeps the copy while its node is downgraded, because that node stores no restore points", async () => {
  await restart("w2", "older");
  const { Copy } = await untilError(/restore points\): upgrade w2 first/);
  expect(Copy).toBeDefined();
  await restart("w2", "current");
  await untilStandby((status) => status.Error === undefined && status.Copy?.CapturedAt !== Copy?.CapturedAt);
});

test.each([
  { host: "w1", freeBytes: 2 ** 20 },
  { host: "w2", freeBytes: 0 },
])("keeps the copy while the disk of $host is full, and then resumes", async ({ host, freeBytes }) => {
  await fill(host, freeBytes);
  const { Copy } = await untilError(new RegExp(`${host}: .*(not enough disk space|[nN]o space left)`));
  expect(Copy).toBeDefined();
  rmSync(getFiller(host));
  await untilStandby((status) => status.Error === undefined && status.Copy?.CapturedAt !== Copy?.CapturedAt);
});

test("starts the service on a complete copy after its refreshes have failed for lack of space", async () => {
  const checksum = await execInService("w1", "db", "md5sum", "/data/blob");
  await fill("w2", 2 ** 20);
  await untilError(/w2: .*not enough disk space/);
  await disks[0]?.cutPower();
  await untilStandby(({ IsSourceLost }) => IsSourceLost);
  await skein("m1", "service", "failover", "--yes", "--quiet", "db");
  expect(await execInService("w2", "db", "md5sum", "/data/blob")).toBe(checksum);
});

test("reports a copy that was deleted on its node, and replaces it", async () => {
  rmSync(getFiller("w2"));
  await docker("m1", "node", "update", "--availability", "active", "m1");
  await untilStandby(({ Target, Copy }) => Target?.Hostname === "m1" && Copy !== undefined);
  // Engine 20.10 rejects `volume prune --all`, so remove the volume that it would select.
  await engine(
    "m1",
    "volume",
    "rm",
    await engine("m1", "volume", "ls", "-qf", "dangling=true", "-f", "name=skein-standby-"),
  );
  expect((await untilStandby(({ Copy }) => Copy === undefined)).Error).toContain("was deleted on m1");
  await untilStandby(({ Copy, Error: error }) => Copy !== undefined && error === undefined);
});

let keptChecksum: string;
let switchCommand: string[];

test("restarts on the current data when the switch to a kept copy fails midway", async () => {
  keptChecksum = await execInService("w2", "db", "md5sum", "/data/blob");
  await disks[1]?.cutPower();
  await untilStandby(({ IsSourceLost }) => IsSourceLost);
  await skein("m1", "volume", "forget", "--yes", "db", "--node", "w2");
  const { KeptCopies } = await untilStandby((status) => status.KeptCopies !== undefined);
  // The script writes the clock after the blob.
  await findContainer("m1", "db");
  await execInService("m1", "db", "sh", "-c", "until [ -e /data/clock ]; do sleep 0.1; done");
  const checksum = await execInService("m1", "db", "md5sum", "/data/blob");
  const advice = /m1 keeps a copy .* run "skein (.*)"/.exec(await skein("m1", "service", "explain", "db"))?.[1];
  switchCommand = `${advice} --yes --quiet`.split(" ");
  // The node moves the current files away, and then cannot rename the copy's directory.
  const storage = `${lab.host("m1").stateDirectory}/docker/volumes/${KeptCopies[0].Volume}/_data`;
  const generation = `${storage}/${JSON.parse(readFileSync(`${storage}/standby.json`, "utf8")).current}`;
  await run(["chattr", "+i", generation]);
  const { stderr } = await skeinTry("m1", ...switchCommand).finally(() => run(["chattr", "-i", generation]));
  expect(stderr).toContain("operation not permitted");
  expect(await execInService("m1", "db", "md5sum", "/data/blob")).toBe(checksum);
  expect(checksum).not.toBe(keptChecksum);
});

test("returns to a kept copy with the command that service explain names", async () => {
  await skein("m1", ...switchCommand);
  expect(await execInService("m1", "db", "md5sum", "/data/blob")).toBe(keptChecksum);
});
