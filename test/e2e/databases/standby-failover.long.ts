import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { afterAll, afterEach, beforeAll, describe, expect, test } from "vitest";
import { tryGetJson } from "../../../deploy/tools/unix-http.ts";
import { until } from "../../../deploy/tools/until.ts";
import type { ServiceFailover, StandbyStatus } from "../../../model/api/volume-responses.ts";
import { docker, engine, eventually, lab, skein, skeinTry, splitLines } from "../harness/cluster.ts";
import { buildDatabaseImage, databaseImage } from "./image.ts";
import { execInService, findContainer, PostgresWriter, query } from "./postgres-client.ts";
import { type FileSystem, VolumeDisk } from "./volume-disk.ts";

/*
 * Fails PostgreSQL and SQLite over between two hosts while both receive writes. ROUNDS is the number of power cuts per
 * file system, and FILE_SYSTEMS selects the file systems.
 */

const rounds = Number(process.env["ROUNDS"] ?? 7);
const fileSystems = (process.env["FILE_SYSTEMS"] ?? "ext4,xfs,btrfs").split(",") as readonly FileSystem[];
const services = ["pg", "lite"] as const;

const sqliteScript = `
[ -s /data/db ] || sqlite3 /data/db 'pragma journal_mode = wal; create table acks (id text primary key, padding blob)'
trap exit TERM
i=0; while :; do
  i=$((i + 1))
  sqlite3 /data/db "insert into acks values ('$HOSTNAME-$i', randomblob(5000))" && echo "$HOSTNAME-$i" >>/shared/acks
  sleep 0.05
done`;
const balancesSql = `select count(distinct total) from (
  select sum(abalance) total from pgbench_accounts union all select sum(tbalance) from pgbench_tellers union all
  select sum(bbalance) from pgbench_branches union all select coalesce(sum(delta), 0) from pgbench_history) totals`;

/** A directory that all hosts share. The SQLite task records its committed transactions there. */
let shared: string;
let writer: PostgresWriter | undefined;
let disks: Readonly<Record<string, VolumeDisk>> = {};
let [source, target] = ["w1", "w2"];
let failoverCount = 0;
/** The number of acknowledged transactions over time. */
let samples: { readonly at: number; readonly pg: number; readonly lite: number }[] = [];
/** The long pauses and failed refreshes of the current test, which explain why a test was slow. */
const notes = new Set<string>();

const readAcks = (): string[] => splitLines(readFileSync(`${shared}/acks`, "utf8").trim());
const get = <Body>(path: string) => tryGetJson(lab.host("m1").skeinSocket, path, 5_000) as Promise<Body | undefined>;

function untilStandbys(what: string, isReached: (status: StandbyStatus) => boolean): Promise<readonly StandbyStatus[]> {
  // After a pause of five seconds, the next refresh starts 250 seconds later.
  return until({ what, timeoutMs: 360_000, everyMs: 50 }, async () => {
    samples.push({ pg: writer?.count ?? 0, lite: readAcks().length, at: Date.now() });
    const all = await get<readonly StandbyStatus[]>("/skein/v1/standbys");
    for (const { ServiceName, PausedMs = 0, Error: error = "" } of all ?? [])
      if (PausedMs > 1_000 || error !== "") notes.add(`${ServiceName}: pause ${PausedMs} ms ${error}`);
    return all?.length === services.length && all.every(isReached) && all;
  });
}

async function untilNodeState(host: string, state: string): Promise<void> {
  const read = () => docker("m1", "node", "inspect", "--format", "{{.Status.State}}", host);
  await eventually(`${host} to be ${state}`, async () => (await read()) === state);
}

/** Starts the load, and waits until both standby copies contain a part of it. */
async function startLoad(): Promise<readonly StandbyStatus[]> {
  await writer?.stop();
  await query(source, "pg", "truncate acks");
  writeFileSync(`${shared}/acks`, "");
  samples = [];
  await execInService(source, "pg", "sh", "-c", "pgbench -n -R 200 -T 600 >/dev/null 2>&1 &");
  writer = new PostgresWriter(lab.host("m1").address, 15_432);
  await writer.waitForWrites(50);
  await eventually("SQLite transactions", async () => readAcks().length > 5);
  const since = Date.now() + 100;
  return await untilStandbys(
    `copies on ${target}`,
    ({ Target, Copy }) => Target?.Hostname === target && Date.parse(Copy?.CapturedAt ?? "") > since,
  );
}

/** Checks that the databases on `target` are consistent, and contain the given number of acknowledged transactions. */
async function checkDatabases(counts: { readonly pg: number; readonly lite: number }): Promise<void> {
  expect(Math.min(counts.pg, counts.lite)).toBeGreaterThan(0);
  expect(await writer?.findLost(target, "pg", counts.pg)).toEqual([]);
  expect(await query(target, "pg", balancesSql)).toBe("1");
  await execInService(target, "pg", "pg_amcheck", "--heapallindexed", "postgres");
  const sqlite = ["sqlite3", "-cmd", ".timeout 20000", "/data/db", "pragma integrity_check; select id from acks"];
  const [integrity, ...ids] = splitLines(await execInService(target, "lite", ...sqlite));
  expect(integrity).toBe("ok");
  const stored = new Set(ids);
  const acknowledged = readAcks().slice(0, counts.lite);
  expect(acknowledged.filter((id) => !stored.has(id))).toEqual([]);
}

async function failOver(): Promise<void> {
  await untilStandbys(`the loss of ${source}`, ({ IsSourceLost }) => IsSourceLost);
  // The new database must not receive transactions before it has been checked.
  await writer?.stop();
  await skein("m1", "node", "failover", "--yes", "--quiet", source);
  const countAtCapture = async (service: (typeof services)[number]): Promise<number> => {
    const failover = await get<ServiceFailover>(`/skein/v1/services/${service}/failover`);
    return samples.findLast(({ at }) => at < Date.parse(failover?.CapturedAt ?? ""))?.[service] ?? 0;
  };
  await checkDatabases({ pg: await countAtCapture("pg"), lite: await countAtCapture("lite") });
}

/** Checks that the returned source runs no task, has kept its data, and becomes the target without user action. */
async function reuseSource(): Promise<void> {
  await untilStandbys(`standbys on ${source}`, ({ Target }) => Target?.Hostname === source);
  await eventually(`the tasks on ${source} to stop`, async () => (await engine(source, "ps", "-q")) === "");
  expect(await skein("m1", "volume", "ls", "--no-size", "--node", source)).toMatch(/old copy.*old copy/s);
  // Each failover has renamed the old copies from the failover before it.
  const lists = await Promise.all([source, target].map((host) => engine(host, "volume", "ls", "-q")));
  expect(lists.join().match(/\.before-/g) ?? []).toHaveLength(failoverCount * services.length);
  failoverCount += 1;
  [source, target] = [target, source];
}

beforeAll(async () => {
  await lab.down();
  await lab.up({ managers: 1, workers: 2, agents: true, images: [await buildDatabaseImage()] });
  await docker("m1", "node", "update", "--availability", "pause", "m1");
  shared = `${lab.host("client").stateDirectory}/shared`;
  mkdirSync(shared, { recursive: true });
  writeFileSync(`${shared}/acks`, "");
});
afterEach(async ({ task }) => {
  if (notes.size > 0) console.log([...notes].join("\n"));
  notes.clear();
  if (task.result?.state !== "fail") return;
  console.log(JSON.stringify(await get("/skein/v1/standbys")));
  console.log((await skeinTry("m1", "service", "ps", "--no-trunc", ...services)).stdout);
});
afterAll(async () => {
  await writer?.stop();
  for (const disk of Object.values(disks)) await disk.remove();
  await lab.down();
});

describe.each(fileSystems)("on %s", (type) => {
  beforeAll(async () => {
    failoverCount = 0;
    disks = { w1: new VolumeDisk("w1", type), w2: new VolumeDisk("w2", type) };
    await Promise.all(Object.values(disks).map((disk) => disk.install("3G")));
    await eventually("ready nodes", async () => !/Down|Unknown/.test(await docker("m1", "node", "ls")));
    await docker("m1", "node", "update", "--availability", "pause", target);
    const create = (name: string, options: string, ...command: readonly string[]) => {
      const common = `service create -d --no-resolve-image --name ${name} --mount src=${name},dst=/data`;
      return docker("m1", ...`${common} --label skein.standby=10s ${options}`.split(" "), databaseImage, ...command);
    };
    await create(
      "pg",
      "--publish 15432:5432 --label skein.publish-on=all --update-monitor 1s --health-cmd pg_isready --health-interval 1s --health-retries 60",
      // PostgreSQL then reuses its WAL segments, as it does in a database that has run for longer.
      ...["start-postgres", "-c", "max_wal_size=8MB"],
    );
    const bind = `--mount type=bind,src=${shared},dst=/shared --label skein.volume-ignore=/shared`;
    await create("lite", `${bind} --update-monitor 1s`, "sh", "-c", sqliteScript);
    await query(source, "pg", "create table acks (id int primary key); create extension amcheck");
    await execInService(source, "pg", "pgbench", "-i", "-q");
    await findContainer(source, "lite");
    await docker("m1", "node", "update", "--availability", "active", target);
  });
  afterAll(async () => {
    await writer?.stop();
    await docker("m1", "service", "rm", ...services);
    for (const host of [source, target]) {
      const listLeftovers = () => engine(host, "volume", "ls", "-q", "--filter", "label=skein.staging");
      await eventually("the cleanup", async () => `${await listLeftovers()}${await engine(host, "ps", "-aq")}` === "");
      await engine(host, "volume", "rm", "--force", ...splitLines(await engine(host, "volume", "ls", "-q")));
    }
    await eventually("no volumes", async () => (await skein("m1", "volume", "ls", "-q")) === "");
  });

  test.each(Array.from({ length: rounds }, (_, index) => index + 1))(
    "keeps the transactions from before the capture in power cut %i",
    async (round) => {
      const standbys = await startLoad();
      // Aim at the next refresh of PostgreSQL in every other round.
      const { Copy, IntervalSeconds = 0, PausedMs } = standbys.find(({ ServiceName }) => ServiceName === "pg") ?? {};
      const refreshAt = Date.parse(Copy?.CapturedAt ?? "") + IntervalSeconds * 1_000;
      const cutAt = round % 2 === 0 ? refreshAt - 1_000 + Math.random() * 2_500 : Date.now() + Math.random() * 10_000;
      await untilStandbys("the time of the power cut", () => Date.now() >= cutAt);
      console.log(
        `${type} round ${round}: pause ${PausedMs} ms, cut ${Math.round(cutAt - refreshAt)} ms after a refresh was due`,
      );
      const cutsTarget = round % 4 === 2;
      await Promise.all([disks[source]?.cutPower(), cutsTarget && disks[target]?.cutPower()]);
      if (cutsTarget) {
        await untilNodeState(target, "down");
        await lab.start(target);
        await untilNodeState(target, "ready");
      }
      await failOver();
      await lab.start(source);
      await reuseSource();
    },
  );

  if (type !== fileSystems[0]) return;

  test("stops the tasks of a partitioned source when it reconnects", async () => {
    await startLoad();
    await lab.cut(source);
    await failOver();
    expect(splitLines(await engine(source, "ps", "-q"))).toHaveLength(services.length);
    await lab.heal(source);
    await reuseSource();
  });

  test("loses nothing and reverses the direction when the source is available", async () => {
    await startLoad();
    console.log(await skein("m1", "node", "failover", "--quiet", source));
    await writer?.waitForWrites(50);
    await checkDatabases({ pg: writer?.count ?? 0, lite: readAcks().length });
    await untilStandbys("the reversal", ({ Target, Copy }) => Target?.Hostname === source && Copy !== undefined);
    [source, target] = [target, source];
  });
});
