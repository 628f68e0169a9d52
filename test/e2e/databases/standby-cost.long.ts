import { globSync, mkdirSync, readFileSync } from "node:fs";
import { loadavg } from "node:os";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { assertPresent } from "../../../base/assert.ts";
import { run } from "../../../deploy/tools/command.ts";
import { tryGetJson } from "../../../deploy/tools/unix-http.ts";
import { until } from "../../../deploy/tools/until.ts";
import type { ServiceFailover, StandbyStatus } from "../../../model/api/volume-responses.ts";
import { docker, dockerCommand, engine, eventually, lab, skein } from "../harness/cluster.ts";
import { buildDatabaseImage, databaseImage } from "./image.ts";
import { execInService, findContainer, query } from "./postgres-client.ts";
import { startMeter, type Usage } from "./refresh-meter.ts";
import { countChangedBytes, evictFiles, listCachedFiles, measureHistory } from "./standby-storage.ts";
import { type FileSystem, VolumeDisk } from "./volume-disk.ts";

/*
 * Prints the figures of docs/internals/benchmarks.md for standby copies of databases and of small files. `SIZES` selects
 * the data, and `FILE_SYSTEMS` the disks.
 */

const fileSystems = (process.env["FILE_SYSTEMS"] ?? "xfs,ext4").split(",") as readonly FileSystem[];
const allSizes = ["300k", "0.5GB", "1GB", "5GB", "points-0.5GB", "points-5GB", "fragments", "100k", "failover"];
const sizes = process.env["SIZES"]?.split(",") ?? allSizes;
if (!sizes.every((size) => allSizes.includes(size))) throw new Error(`SIZES: select from ${allSizes.join(",")}`);
const pgbenchScales = { "1GB": 67, "0.5GB": 33, "5GB": 333 };
/** The first two refreshes each fill a generation. */
const fillingRefreshes = 2;
/** After the first measured refresh, the test waits only for refreshes that are expected within this time. */
const measured = { refreshes: 3, withinMs: 75_000 } as const;
/** Long enough for a failed refresh to be repeated. */
const maxErrorMs = 120_000;
const getFilesScript = (directories: number): string =>
  `cd /data; for d in $(seq ${directories}); do mkdir -p $d; for f in $(seq 1000); do echo $f >$d/$f; done; done
touch /tmp/ready; trap exit INT; while [ ! -e /tmp/idle ]; do date >1/1; sleep 0.5; done; sleep 1d & wait`;
// The shell must outlive pgbench. PostgreSQL is PID 1, and treats a killed orphan as a crash of its own child.
const loadScript = "(pgbench -n -R 200 -T 3600; true) >/dev/null 2>&1 &";
const postgresCommand = ["start-postgres", "-c", "max_wal_size=64MB"];
let disks: readonly VolumeDisk[] = [];

function untilStandby(service: string, isReached: (status: StandbyStatus) => boolean): Promise<StandbyStatus> {
  let last: { readonly error: string | undefined; readonly sinceMs: number } | undefined;
  return until({ what: `the standby of ${service}`, timeoutMs: 900_000, everyMs: 250 }, async () => {
    const all = await tryGetJson(lab.host("m1").skeinSocket, `/skein/v1/standbys?service=${service}`, 5_000);
    const [status] = Array.isArray(all) ? (all as readonly StandbyStatus[]) : [];
    if (status === undefined || isReached(status)) return status;
    if (status.Error !== last?.error) {
      last = { error: status.Error, sinceMs: performance.now() };
      if (status.Error !== undefined) report(`${service}: ${status.Error}`);
    }
    if (last?.error !== undefined && performance.now() - last.sinceMs > maxErrorMs) throw new Error(last.error);
    return undefined;
  });
}

/** The next test replaces the disks, and must not find a container whose volume is gone. */
async function remove(name: string): Promise<void> {
  await docker("m1", "service", "rm", name);
  const listContainers = () => engine("w1", "ps", "-aq", "--filter", `label=com.docker.swarm.service.name=${name}`);
  await eventually(`the removal of ${name}`, async () => (await listContainers()) === "");
}

async function create(name: string, ...command: readonly string[]): Promise<string> {
  const options = `--name ${name} --mount src=${name},dst=/data --constraint node.hostname==w1`;
  await docker("m1", ...`service create -d --no-resolve-image ${options}`.split(" "), databaseImage, ...command);
  return await findContainer("w1", name);
}

async function measureFirstRefresh(name: string): Promise<string> {
  const startedAt = performance.now();
  const labels = "--label-add skein.standby=10s --label-add skein.standby.max-pause=60s";
  await docker("m1", ...`service update -d --constraint-rm node.hostname==w1 ${labels} ${name}`.split(" "));
  const { PausedMs } = await untilStandby(name, ({ Copy }) => Copy !== undefined);
  return `first copy ${Math.round(performance.now() - startedAt)} ms, pause ${PausedMs} ms`;
}

function report(text: string): void {
  console.log(`${text} (load average ${loadavg()[0]?.toFixed(1)})`);
}

async function untilNextRefresh(name: string): Promise<StandbyStatus> {
  const before = await untilStandby(name, () => true);
  return await untilStandby(name, ({ Copy }) => Copy?.CapturedAt !== before.Copy?.CapturedAt);
}

type Pair<Value> = readonly [source: Value, standby: Value];

interface CostOptions {
  readonly labels: readonly string[];
  /** Runs once, when both generations have been filled. */
  readonly beforeMeasuring?: () => Promise<void>;
  readonly afterMeasuredRefresh?: () => void;
}

interface Cost {
  readonly refreshes: number;
  readonly longestPauseMs: number;
  /** The mean of the measured refreshes. */
  readonly writtenMb: readonly number[];
  /** Includes the first two refreshes. */
  readonly addedMemoryMb: readonly number[];
}

/** Adds a standby copy with the default `max-pause`, and reports what its refreshes cost, or why there are none. */
async function measureCost(subject: string, name: string, options: CostOptions): Promise<Cost | undefined> {
  const since = `${Math.floor(Date.now() / 1_000)}`;
  const [source, standby] = disks as Pair<VolumeDisk>;
  const meters = await Promise.all([startMeter("w1", source), startMeter("w2", standby)]);
  const read = (): Promise<Pair<Usage>> => Promise.all([meters[0](), meters[1]()]);
  const idle = await read();
  const flags = options.labels.flatMap((label) => ["--label-add", label]);
  await docker("m1", "service", "update", "-d", "--constraint-rm", "node.hostname==w1", ...flags, name);
  const statuses: StandbyStatus[] = [];
  let [first, last, deadline] = [idle, idle, Number.POSITIVE_INFINITY];
  while (statuses.length < fillingRefreshes + measured.refreshes) {
    const expectedAt = performance.now() + (statuses.at(-1)?.IntervalSeconds ?? 0) * 1_000;
    if (statuses.length > fillingRefreshes && expectedAt > deadline) break;
    const previous = statuses.at(-1)?.Copy?.CapturedAt;
    const status = await untilStandby(
      name,
      ({ Copy, Error: error }) => Copy?.CapturedAt !== previous || /max-pause/.test(error ?? ""),
    );
    const before = last;
    last = await read();
    const usage = `source ${describeUsage(before[0], last[0], 1)}; standby ${describeUsage(before[1], last[1], 1)}`;
    if (status.Copy?.CapturedAt === previous) {
      const filters = ["--filter", "event=pause", "--since", since, "--until", `${Math.ceil(Date.now() / 1_000)}`];
      const pauses = (await engine("w1", "events", ...filters)).split("\n").filter(Boolean).length;
      report(`${subject}: ${statuses.length} copies and ${pauses} pauses, then: ${status.Error}; ${usage}`);
      expect(pauses).toBeLessThanOrEqual(statuses.length + 1);
      return undefined;
    }
    statuses.push(status);
    const timing = `done after ${Math.round(Date.now() / 1_000 - Number(since))} s, pause ${status.PausedMs ?? 0} ms`;
    report(`${subject}, refresh ${statuses.length}: ${timing}; ${usage}`);
    if (statuses.length > fillingRefreshes) options.afterMeasuredRefresh?.();
    if (statuses.length !== fillingRefreshes) continue;
    [first, deadline] = [last, performance.now() + measured.withinMs];
    await options.beforeMeasuring?.();
  }
  const refreshes = statuses.length - fillingRefreshes;
  const sides = [0, 1] as const;
  for (const side of sides) {
    const memory = `skeind grew from ${idle[side].peakMb.toFixed(0)} to at most ${last[side].peakMb.toFixed(0)} MB`;
    const usage = describeUsage(first[side], last[side], refreshes);
    report(`${subject}, ${side === 0 ? "source" : "standby"}, mean of ${refreshes}: ${usage}; ${memory}`);
  }
  const times = statuses.slice(1).map(({ Copy }) => Date.parse(Copy?.CapturedAt ?? ""));
  const gaps = times.slice(1).map((time, index) => Math.round((time - (times[index] ?? 0)) / 1_000));
  const longestPauseMs = Math.max(...statuses.map(({ PausedMs = 0 }) => PausedMs));
  report(
    `${subject}: longest pause ${longestPauseMs} ms, intervals ${gaps.join(", ")} s, reported ${statuses.at(-1)?.IntervalSeconds} s`,
  );
  return {
    refreshes,
    longestPauseMs,
    writtenMb: sides.map((side) => (last[side].writtenMb - first[side].writtenMb) / refreshes),
    addedMemoryMb: sides.map((side) => last[side].peakMb - idle[side].peakMb),
  };
}

function describeUsage(before: Usage, after: Usage, refreshes: number): string {
  const getMean = (key: keyof Usage): string => ((after[key] - before[key]) / refreshes).toFixed(1);
  return `${getMean("writtenMb")} MB written in ${getMean("cpuSeconds")} CPU seconds`;
}

/**
 * Reports each refresh of the standby's node, so that those with and without a restore point can be compared. The live
 * mode stores the same restore points, and keeps its interval on a busy host.
 */
async function measureRestorePoints(subject: string, name: string): Promise<void> {
  const disk = (disks as Pair<VolumeDisk>)[1];
  const read = await startMeter("w2", disk);
  let last = { usage: await read(), points: 0, mb: 0, capturedAt: undefined as string | undefined };
  const measureRefresh = async (): Promise<void> => {
    const { Copy, RestorePointError } = await untilStandby(name, (each) => each.Copy?.CapturedAt !== last.capturedAt);
    expect(RestorePointError).toBeUndefined();
    const next = { usage: await read(), ...(await measureHistory(disk)), capturedAt: Copy?.CapturedAt };
    const point = `restore point ${next.points} adds ${(next.mb - last.mb).toFixed(0)} MB`;
    const usage = describeUsage(last.usage, next.usage, 1);
    report(`${subject}: ${next.points > last.points ? point : "no restore point"}; the refresh has ${usage}`);
    last = next;
  };
  const flags = "--constraint-rm node.hostname==w1 --label-add skein.standby=30s --label-add skein.standby.mode=live";
  await docker("m1", ...`service update -d ${flags} ${name}`.split(" "));
  for (let count = 0; count <= fillingRefreshes; count += 1) await measureRefresh();
  expect(last.points).toBe(1);
  // A restart causes a restore point. restic reads each generation in full once, because it has its own files.
  for (let points = 2; points <= 4; points += 1) {
    const restart = async (): Promise<void> => {
      await docker("m1", "service", "update", "--force", name);
      await execInService("w1", name, "sh", "-c", `until psql -c "select 1"; do sleep 1; done; ${loadScript}`);
    };
    const untilPoint = async (): Promise<void> => {
      while (last.points < points) await measureRefresh();
    };
    await Promise.all([restart(), untilPoint()]);
    await measureRefresh();
  }
}

async function createFiles(name: string, directories: number): Promise<void> {
  const container = await create(name, "sh", "-c", getFilesScript(directories));
  await engine("w1", "exec", container, "sh", "-c", "until [ -e /tmp/ready ]; do sleep 0.2; done; sleep 2");
}

async function createBusyDatabase(name: string, scale: number): Promise<void> {
  // These settings keep the initial rows out of the write-ahead log. Later updates are logged as usual.
  await create(name, ...postgresCommand, "-c", "wal_level=minimal", "-c", "max_wal_senders=0");
  await query("w1", name, "select 1");
  const fill = `(pgbench -i -q -I dtgp -s ${scale}; psql -c checkpoint; touch /tmp/ready) >/dev/null 2>&1 &`;
  await execInService("w1", name, "sh", "-c", fill);
  const isFilled = async () => (await execInService("w1", name, "ls", "/tmp")).includes("ready");
  await until({ what: "the tables", timeoutMs: 1_800_000, everyMs: 1_000 }, isFilled);
  expect(await query("w1", name, "select count(*) from pgbench_branches")).toBe(`${scale}`);
  await execInService("w1", name, "sh", "-c", loadScript);
}

async function readReceivedBytes(host: string): Promise<number> {
  const { stdout } = await lab.exec(host, ["ip", "-json", "-stats", "link", "show", "eth0"]);
  return JSON.parse(stdout)[0].stats64.rx.bytes;
}

async function measureMs(work: () => Promise<unknown>): Promise<number> {
  const startedAt = performance.now();
  await work();
  return Math.round(performance.now() - startedAt);
}

/** The fixed seed gives each run the same schedule of transactions. */
async function countTransactions(name: string): Promise<string> {
  const output = await execInService("w1", name, ..."pgbench -n -c 4 -R 200 -T 40 --random-seed 1".split(" "));
  const [count, latency] = [/actually processed: (\d+)/, /latency average = (\S+)/].map(
    (line) => line.exec(output)?.[1],
  );
  return `${count} transactions with a mean latency of ${latency} ms`;
}

/** Returns the times since `startedAt` at which the container and PostgreSQL reached each step of their start. */
async function describeStart(host: string, container: string, startedAt: number): Promise<string> {
  const since = (time: string | undefined): number => Date.parse(time ?? "") - startedAt;
  const [{ Created, State }] = JSON.parse(await engine(host, "inspect", container));
  const logs = ["--host", `unix://${lab.host(host).engineSocket}`, "logs", "--timestamps", container];
  const { stdout, stderr } = await run([dockerCommand(), ...logs]);
  const steps = ["starting PostgreSQL", "redo starts", "redo done", "ready to accept"].map(
    (text) => `${text} ${since(new RegExp(`^(\\S+) .*${text}`, "m").exec(stdout + stderr)?.[1])}`,
  );
  return [`created ${since(Created)}`, `started ${since(State.StartedAt)}`, ...steps].join(", ");
}

/** Fills the volume, and returns the time from `docker run` to the first query after a crash under load. */
async function measurePlainStart(name: string): Promise<number> {
  const start = async (): Promise<string> => {
    const options = `-v ${name}:/data --label com.docker.swarm.service.name=plain`;
    await engine("w1", ...`run -d --name plain ${options}`.split(" "), databaseImage, ...postgresCommand);
    return await query("w1", "plain", "select 1");
  };
  await start();
  await execInService("w1", "plain", ..."pgbench -i -q -I dtGp -s 67".split(" "));
  await execInService("w1", "plain", ..."pgbench -n -R 200 -T 10".split(" "));
  await engine("w1", "rm", "--force", "plain");
  const startedAt = Date.now();
  const ms = await measureMs(start);
  report(`steps of the plain start in ms: ${await describeStart("w1", "plain", startedAt)}`);
  await engine("w1", "rm", "--force", "plain");
  return ms;
}

/** Returns the time from the start of the command to the first query on `host`. */
async function measureSwitch(name: string, host: string, command: string): Promise<number> {
  const hasData = async () => expect(await query(host, name, "select count(*) from pgbench_branches")).toBe("67");
  const waitForContainer = () =>
    until({ what: `${name} on ${host}`, timeoutMs: 300_000, everyMs: 100 }, async () => {
      const filters = encodeURIComponent(JSON.stringify({ name: [name] }));
      const found = await tryGetJson(lab.host(host).engineSocket, `/containers/json?filters=${filters}`, 5_000);
      return Array.isArray(found) && found.length > 0;
    });
  const [ms] = await Promise.all([
    measureMs(() => waitForContainer().then(hasData)),
    skein("m1", ...command.split(" "), name),
  ]);
  return ms;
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

async function installDisks(type: FileSystem, size: string, separateVolume?: string): Promise<void> {
  disks = ["w1", "w2"].map((host) => new VolumeDisk(host, type));
  await Promise.all(disks.map((disk, index) => disk.install(size, index === 0 ? separateVolume : undefined)));
  await eventually("ready nodes", async () => !/Down|Unknown/.test(await docker("m1", "node", "ls")));
}

if (sizes.includes("300k"))
  test("measures the live refreshes of 300,000 small files on ext4", { timeout: 3_600_000 }, async () => {
    await installDisks("ext4", "16G", "uploads");
    onTestFinished(() => remove("uploads"));
    await createFiles("uploads", 300);
    // The sample has files from the volume, the snapshot and both generations. File 1/2 is next to the busy file.
    const roots = "{uploads/_data,skein-standby-*/_data/uploads,skein-standby-*/_data/[ab]/uploads}";
    let sample: readonly string[] = [];
    const cost = await measureCost("ext4, 300,000 files", "uploads", {
      labels: ["skein.standby=10s", "skein.standby.mode=live"],
      async beforeMeasuring() {
        sample = disks.flatMap(({ mountPoint }) => globSync(`${mountPoint}/${roots}/*1/2`));
        expect.soft(sample).toHaveLength(4 * 30);
        await evictFiles(sample);
      },
    });
    expect(cost?.longestPauseMs).toBe(0);
    for (const addedMb of cost?.addedMemoryMb ?? []) expect.soft(addedMb, "added memory").toBeLessThanOrEqual(100);
    expect(await listCachedFiles(sample), "unchanged files that were read").toEqual([]);
    for (const path of sample) readFileSync(path);
    expect(await listCachedFiles(sample), "files that this test has read").toHaveLength(sample.length);
  });

for (const [size, scale] of Object.entries(pgbenchScales).filter(([each]) => sizes.includes(each)))
  test(`measures the refreshes of a ${size} database on ext4`, { timeout: 3_600_000 }, async () => {
    const [name, subject] = [`pg-${scale}`, `ext4, ${size} database`];
    await installDisks("ext4", "16G", name);
    onTestFinished(() => remove(name));
    await createBusyDatabase(name, scale);
    // The refreshes of the largest database may need more than the default `max-pause`. If not, they follow each other too
    // closely for a comparison of the generations.
    const isLargest = size === "5GB";
    let changedBytes = 0;
    const cost = await measureCost(subject, name, {
      labels: ["skein.standby=30s"],
      afterMeasuredRefresh() {
        if (!isLargest) changedBytes += countChangedBytes((disks as Pair<VolumeDisk>)[1]);
      },
    });
    if (isLargest) return;
    const { refreshes, writtenMb } = assertPresent(cost, "the cost of a refresh");
    const changedMb = changedBytes / refreshes / 1e6;
    report(`${subject}: ${changedMb.toFixed(1)} MB of changed blocks per refresh`);
    expect(changedMb).toBeGreaterThan(1);
    for (const mb of writtenMb) expect.soft(mb, "written MB").toBeLessThanOrEqual(3 * changedMb + 20);
  });

for (const [size, scale] of Object.entries(pgbenchScales).filter(([each]) => sizes.includes(`points-${each}`)))
  test(`measures the restore points of a ${size} database on ext4`, { timeout: 3_600_000 }, async () => {
    const name = `points-${scale}`;
    await installDisks("ext4", "16G", name);
    onTestFinished(() => remove(name));
    await createBusyDatabase(name, scale);
    await measureRestorePoints(`ext4, ${size} database`, name);
  });

if (sizes.includes("fragments"))
  test("measures the pauses of a 1 GB database while it fragments on XFS", { timeout: 3_600_000 }, async () => {
    const name = "pg-fragments";
    await installDisks("xfs", "8G");
    await createBusyDatabase(name, pgbenchScales["1GB"]);
    report(`xfs, fragmenting database: ${await measureFirstRefresh(name)}`);
    const pausesMs = [];
    for (let count = 0; count < 14; count += 1) pausesMs.push((await untilNextRefresh(name)).PausedMs);
    report(`xfs, fragmenting database: pauses of ${pausesMs.join(", ")} ms`);
    await disks[0]?.cutPower();
    await untilStandby(name, ({ IsSourceLost }) => IsSourceLost);
    await measureSwitch(name, "w2", "service failover --yes --quiet");
    const isConsistent = "select sum(abalance) = (select sum(delta) from pgbench_history) from pgbench_accounts";
    expect(await query("w2", name, isConsistent)).toBe("t");
    await docker("m1", "service", "rm", name);
  });

if (sizes.includes("100k") || sizes.includes("failover"))
  describe.each(fileSystems)("on %s", (type) => {
    beforeAll(() => installDisks(type, "8G"));

    if (sizes.includes("100k"))
      test("copies 100,000 small files", async () => {
        const name = `files-${type}`;
        await createFiles(name, 100);
        report(`${type}, small files: ${await measureFirstRefresh(name)}`);
        report(`${type}, small files: next pause ${(await untilNextRefresh(name)).PausedMs} ms`);
        await execInService("w1", name, "touch", "/tmp/idle");
        await untilStandby(name, ({ PausedMs = 0 }) => PausedMs === 0);
        const before = await readReceivedBytes("w2");
        expect((await untilNextRefresh(name)).PausedMs ?? 0).toBe(0);
        report(`${type}, small files: ${(await readReceivedBytes("w2")) - before} bytes received in an idle interval`);
        await docker("m1", "service", "rm", name);
      });

    if (!sizes.includes("failover")) return;

    test("fails a 1 GB database over", async () => {
      const name = `pg-${type}`;
      report(`${type}, database: first query ${await measurePlainStart(name)} ms after a plain start`);
      await create(name, ...postgresCommand);
      await query("w1", name, "select 1");
      report(`${type}, database: ${await countTransactions(name)} without a standby`);
      const startLoad = () => execInService("w1", name, "sh", "-c", loadScript);
      await startLoad();
      report(`${type}, database: ${await measureFirstRefresh(name)}`);
      // On ext4, the next refresh is many minutes away.
      if (type !== "ext4") {
        await execInService("w1", name, "sh", "-c", "kill $(pidof pgbench)");
        report(`${type}, database: ${await countTransactions(name)} with a standby`);
        const { PausedMs, IntervalSeconds } = await untilStandby(name, () => true);
        report(`${type}, database: last pause ${PausedMs} ms, interval ${IntervalSeconds} s`);
        await startLoad();
      }
      await disks[0]?.cutPower();
      await untilStandby(name, ({ IsSourceLost }) => IsSourceLost);
      const startedAt = Date.now();
      const ms = await measureSwitch(name, "w2", "service failover --yes --quiet");
      const path = `/skein/v1/services/${name}/failover`;
      const { StartedAt, EndedAt = "" } = (await tryGetJson(
        lab.host("m1").skeinSocket,
        path,
        5_000,
      )) as ServiceFailover;
      const switchSteps = `requested ${Date.parse(StartedAt) - startedAt}, installed ${Date.parse(EndedAt) - startedAt}`;
      const startSteps = await describeStart("w2", await findContainer("w2", name), startedAt);
      report(`steps of the failover in ms: ${switchSteps}, ${startSteps}`);
      report(`${type}, database: first query ${ms} ms after the failover command`);
      if (type !== fileSystems[0]) await docker("m1", "service", "rm", name);
    });

    if (type !== fileSystems[0]) return;

    test("recovers that database from a backup", async () => {
      const [name, directory] = [`pg-${type}`, `${lab.host("client").stateDirectory}/backups`];
      mkdirSync(directory);
      await skein("m1", "backup", "target", "add", "local", directory);
      const labels = "--label-rm skein.standby --label-rm skein.standby.max-pause --label-add skein.backup.to=local";
      await skein("m1", ...`service update -d --yes ${labels} ${name}`.split(" "));
      await skein("m1", "backup", "run", "--quiet", name);
      await docker("m1", "node", "update", "--availability", "active", "m1");
      await disks[1]?.cutPower();
      await eventually("the loss of w2", async () => /w2 +Down/.test(await docker("m1", "node", "ls")));
      const ms = await measureSwitch(name, "m1", "service recover --from-backup --yes --node m1");
      report(`${type}, database: first query ${ms} ms after the recovery command`);
      await docker("m1", "service", "rm", name);
      await docker("m1", "node", "update", "--availability", "pause", "m1");
    });
  });
