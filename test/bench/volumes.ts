import { setTimeout as delay } from "node:timers/promises";
import { requirements } from "../../deploy/setup/requirements.ts";
import { setUp } from "../../deploy/setup/setup.ts";
import { run } from "../../deploy/tools/command.ts";
import { silentSteps } from "../../deploy/tools/steps.ts";
import { tryGetJson } from "../../deploy/tools/unix-http.ts";
import type { ServiceMove } from "../../model/api/volume-responses.ts";
import { buildDatabaseImage, databaseImage } from "../e2e/databases/image.ts";
import { findContainer, PostgresWriter, query } from "../e2e/databases/postgres-client.ts";
import { docker, engine, lab, measureSeconds, removeAllServices, skein, splitLines } from "../e2e/harness/cluster.ts";
import type { Benchmark } from "./run.ts";

/*
 * Measures the downtime of moving a PostgreSQL database that receives constant random updates. First, `skein service
 * move` moves the database from w1 to w2. Then the benchmark moves it back manually: it stops the service, copies the
 * data with a plain rsync daemon, and starts the service. The downtime is the longest time between two acknowledged
 * transactions. `megabytes=N` sets the database size, and `mbit=N` sets the speed of every node's link.
 */

const [service, volume, port] = ["bench-db", "bench-data", 15_432];
const pollMs = 100;
/** The data size per unit of pgbench's scale factor. One unit is 100,000 rows. */
const megabytesPerScale = 15.7;

export function volumeMoves(words: readonly string[]): Benchmark {
  const option = (name: string): number =>
    Number(words.find((word) => word.startsWith(`${name}=`))?.split("=")[1] ?? 1_000);
  return async (reportProgress) => {
    const [scale, mbit] = [Math.ceil(option("megabytes") / megabytesPerScale), option("mbit")];
    if (!(scale > 0 && mbit > 0)) throw new Error("megabytes and mbit must be positive numbers");
    await setUp(silentSteps, [requirements.rsync, requirements.postgresql, requirements.sqlite]);
    reportProgress("creating the database");
    await createDatabase(scale);
    const update = `update pgbench_accounts set abalance = abalance + 1 where aid = (select (random() * ${scale * 100_000})::int)`;
    const writer = new PostgresWriter(lab.host("m1").address, port, update);
    const measureDowntime = async (work: () => Promise<number>) => {
      await writer.waitForWrites(1_000);
      const since = writer.count;
      const megabytesPerSecond = await work();
      await writer.waitForWrites(100);
      return { megabytesPerSecond, seconds: writer.longestGapMs(since) / 1_000 };
    };
    try {
      await shapeLinks(["add", "dev", "eth0", "root", "tbf", "rate", `${mbit}mbit`, "burst", "1mb", "latency", "20ms"]);
      const megabytes = await measureMegabytes("w1");
      reportProgress("moving");
      const moved = await measureDowntime(move);
      reportProgress("stopping, copying and starting");
      await removeVolume("w1");
      const manual = await measureDowntime(stopCopyStart);
      const lost = await writer.findLost("w1", service);
      if (lost.length > 0) throw new Error(`${lost.length} acknowledged transactions were lost`);
      const setting = `${Math.round(megabytes)} MB, ${mbit} Mbit/s`;
      return [
        {
          what: "volumes: downtime of a move, relative to stop, copy and start",
          result: (moved.seconds / manual.seconds).toFixed(2),
          details: `${moved.seconds.toFixed(1)} s and ${manual.seconds.toFixed(1)} s; ${setting}; none of ${writer.count} transactions lost`,
        },
        {
          what: "volumes: speed of the first pass, relative to plain rsync",
          result: (moved.megabytesPerSecond / manual.megabytesPerSecond).toFixed(2),
          details: `${moved.megabytesPerSecond.toFixed(0)} MB/s and ${manual.megabytesPerSecond.toFixed(0)} MB/s; ${setting}`,
        },
      ];
    } finally {
      await writer.stop();
      await shapeLinks(["del", "dev", "eth0", "root"]);
      await removeAllServices();
    }
  };
}

async function createDatabase(scale: number): Promise<void> {
  await lab.load((await buildDatabaseImage()).path);
  await engine("w1", "volume", "create", volume);
  const options = `--no-resolve-image --name ${service} --mount src=${volume},dst=/data --publish ${port}:5432 --label skein.publish-on=all --stop-grace-period 2m`;
  const command = [databaseImage, "start-postgres", "-c", "max_wal_size=64MB"];
  await docker("m1", "service", "create", "-d", ...options.split(" "), "--constraint", "node.hostname==w1", ...command);
  await query("w1", service, "create table acks (id int)");
  await docker("m1", "service", "update", "-d", "--constraint-rm", "node.hostname==w1", service);
  await engine("w1", "exec", await findContainer("w1", service), "pgbench", "-i", "-I", "dtGvp", "-s", `${scale}`);
  await query("w1", service, "checkpoint");
}

/**
 * Moves the service, and returns the speed of the first copy pass. The speed includes the time that the target node
 * needs to write the data to disk.
 */
async function move(): Promise<number> {
  await skein("m1", "service", "move", "--detach", "--to", "w2", service);
  const passes = new Map<number, { readonly at: number; readonly bytes: number }>();
  for (;;) {
    const path = `/skein/v1/services/${service}/move`;
    const status = (await tryGetJson(lab.host("m1").skeinSocket, path, 30_000)) as ServiceMove | undefined;
    if (status?.State === "failed") throw new Error(status.Error);
    if (status?.State === "completed") break;
    const { Pass = 0, Size = 0 } = status?.Progress ?? {};
    if (!passes.has(Pass)) passes.set(Pass, { at: performance.now(), bytes: Size });
    await delay(pollMs);
  }
  const [first, second] = [...passes].filter(([pass]) => pass > 0).map(([, start]) => start);
  return first === undefined || second === undefined ? Number.NaN : first.bytes / 1_000 / (second.at - first.at);
}

/** Returns the speed of rsync, which runs without encryption and does not wait for the disk. */
async function stopCopyStart(): Promise<number> {
  await engine("w1", "volume", "create", volume);
  const { stateDirectory, address } = lab.host("w1");
  const [config, pidFile] = [`${stateDirectory}/rsyncd.conf`, `${stateDirectory}/rsyncd.pid`];
  const module = `[data]\npath = ${await getMountPoint("w1")}\nread only = no\nuid = 0\ngid = 0\n`;
  await run(["tee", config], { input: `pid file = ${pidFile}\n${module}` });
  await runOn("w1", "sh", "-c", 'rsync --daemon --config "$0" --address "$1" </dev/null', config, address);
  try {
    const source = await getMountPoint("w2");
    await skein("m1", "service", "stop", service);
    const seconds = await measureSeconds(() =>
      runOn("w2", "rsync", "-aHAX", "--numeric-ids", `${source}/`, `rsync://${address}/data`),
    );
    await skein("m1", "volume", "use", "--empty", "--node", "w1", volume);
    await skein("m1", "service", "start", "--detach", service);
    return (await measureMegabytes("w2")) / seconds;
  } finally {
    await runOn("w1", "sh", "-c", 'kill "$(cat "$0")"', pidFile);
  }
}

async function removeVolume(host: string): Promise<void> {
  const containers = splitLines(await engine(host, "ps", "-aq", "--filter", `volume=${volume}`));
  if (containers.length > 0) await engine(host, "rm", ...containers);
  await engine(host, "volume", "rm", volume);
}

async function getMountPoint(host: string): Promise<string> {
  const path = await engine(host, "volume", "inspect", "--format", "{{.Mountpoint}}", volume);
  if (!path.endsWith(`/${volume}/_data`)) throw new Error(`unexpected mount point "${path}"`);
  return path;
}

async function measureMegabytes(host: string): Promise<number> {
  return Number.parseInt(await runOn(host, "du", "--summarize", "--bytes", await getMountPoint(host)), 10) / 1e6;
}

async function shapeLinks(args: readonly string[]): Promise<void> {
  for (const { name } of lab.nodes) await runOn(name, "tc", "qdisc", ...args);
}

async function runOn(host: string, ...command: readonly string[]): Promise<string> {
  return (await run(lab.wrapCommand(host, command))).stdout;
}
