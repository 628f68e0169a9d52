import { randomBytes } from "node:crypto";
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { run } from "../../../deploy/tools/command.ts";
import { tryGetJson } from "../../../deploy/tools/unix-http.ts";
import { until } from "../../../deploy/tools/until.ts";
import type { RunSummary } from "../../../model/backup/api.ts";
import { engine, environment, lab, measureSeconds, root } from "../../e2e/harness/cluster.ts";
import { skeinCluster } from "../cluster.ts";
import { getImageId } from "../deployment.ts";
import type { Benchmark, Row } from "../run.ts";

/*
 * Compares backups to a directory with plain restic on the same files, in a repository that `restic init` has created.
 * The files are random, so restic can neither compress nor deduplicate them.
 */

interface DataSet {
  readonly title: string;
  readonly files: number;
  readonly fileBytes: number;
  readonly hasRestorePoint?: true;
}

const dataSets: readonly DataSet[] = [
  { title: "50 MB", files: 50, fileBytes: 1_000_000, hasRestorePoint: true },
  { title: "500 MB", files: 500, fileBytes: 1_000_000, hasRestorePoint: true },
  { title: "10,000 files", files: 10_000, fileBytes: 200 },
  { title: "100,000 files", files: 100_000, fileBytes: 200 },
];
const target = "bench";
const cli = process.env["SKEIN_LAB_SKEIND"]?.replace(/d$/, "") ?? `${root}/dist/skein/bin/skein`;

export const measureBackups: Benchmark = async (reportProgress) => {
  const directory = mkdtempSync("/var/tmp/skein-bench-backups-");
  const rows: Row[] = [];
  try {
    mkdirSync(`${directory}/target`);
    await skein("backup", "target", "add", "--allow-local", "--default=false", target, `${directory}/target`);
    for (const [index, data] of dataSets.entries()) {
      reportProgress(data.title);
      const service = `bench-backup-${index}`;
      await createService(service);
      try {
        rows.push(...(await measureDataSet(data, service, `${directory}/${index}`)));
      } finally {
        await skein("service", "rm", service);
      }
    }
    await skein("backup", "target", "rm", target);
    return rows;
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
};

async function measureDataSet(data: DataSet, service: string, directory: string): Promise<readonly Row[]> {
  const rows: Row[] = [];
  const compare = (what: string, seconds: number, plainSeconds: number, note = ""): void => {
    rows.push({
      what: `backups: ${what}, ${data.title}, relative to restic`,
      result: (seconds / plainSeconds).toFixed(2),
      details: `${seconds.toFixed(2)} s and ${plainSeconds.toFixed(2)} s${note}`,
    });
  };
  const env = {
    ...environment(lab.host("m1").skeinSocket),
    RESTIC_REPOSITORY: `${directory}/repository`,
    RESTIC_CACHE_DIR: `${directory}/cache`,
    RESTIC_PASSWORD: "bench",
  };
  const time = (script: string, ...args: readonly string[]): Promise<number> =>
    measureSeconds(() => run(["bash", "-o", "pipefail", "-c", script, ...args], { env }));
  const volume = await engine("w1", "volume", "inspect", "--format", "{{.Mountpoint}}", service);
  const backUpPlainly = (): Promise<number> => time('cd "$0" && restic backup .', volume);

  // The backup directly follows the writes, as after an import.
  writeFiles(volume, data);
  const first = await runOperation("run", service);
  const plainFirst = (await time("restic init")) + (await backUpPlainly());
  const plainUnchanged = await backUpPlainly();
  compare("first backup", first.seconds, plainFirst);
  compare("pause of the first backup", (first.summary.DowntimeMs ?? 0) / 1_000, plainUnchanged);
  const unchanged = await runOperation("run", service);
  compare("unchanged backup", unchanged.seconds, plainUnchanged, `; paused for ${unchanged.summary.DowntimeMs} ms`);

  const minBytes = data.files * data.fileBytes;
  const requireData = `[ "$(wc -c)" -ge ${minBytes} ]`;
  const exported = await time(`"$0" backup export "$1" /data | ${requireData}`, cli, service);
  compare("export", exported, await time(`restic dump latest / | ${requireData}`));

  // Skein flushes the restored files, so the reference does too.
  const plainRestore = await time('restic restore latest --target "$0" && sync -f "$0"', `${directory}/restored`);
  const restore = await runOperation("restore", "--yes", service);
  const startSeconds = await measureSeconds(() => waitForContainer(service));
  const note = `; the task runs ${startSeconds.toFixed(2)} s later`;
  compare("restore", restore.seconds, plainRestore, note);

  if (data.hasRestorePoint) compare("first restore point", await measureRestorePoint(service), plainFirst);
  rmSync(directory, { recursive: true });
  return rows;
}

/** Returns the time from the start of the command until the run has ended. */
async function runOperation(...args: readonly string[]): Promise<{ seconds: number; summary: RunSummary }> {
  const listRuns = async (): Promise<readonly RunSummary[]> => (await get<RunSummary[]>("backups/runs")) ?? [];
  await until({ what: "the previous prune", timeoutMs: 120_000, everyMs: 100 }, async () =>
    (await listRuns()).every(({ EndedAt }) => EndedAt !== undefined),
  );
  const startedAt = Date.now();
  const id = (await skein("backup", ...args, "--detach")).split("\n").at(-1);
  const summary = await until({ what: `run ${id}`, timeoutMs: 300_000, everyMs: 100 }, async () => {
    const found = await get<RunSummary>(`backups/runs/${id}`);
    return found?.EndedAt !== undefined && found;
  });
  if (summary.State !== "complete") throw new Error(summary.Error);
  return { seconds: (Date.parse(summary.EndedAt ?? "") - startedAt) / 1_000, summary };
}

/** Returns the time from the creation of the volume for restore points until it lists the first restore point. */
async function measureRestorePoint(service: string): Promise<number> {
  const placement = ["--constraint-rm", "node.hostname==w1", "--constraint-add", "node.role==worker"];
  await skein(
    "service",
    "update",
    "--detach",
    "--no-resolve-image",
    ...placement,
    "--label-add",
    "skein.standby=10s",
    service,
  );
  const history = `${await engine("w2", "info", "--format", "{{.DockerRootDir}}")}/volumes/skein-history-${service}.1/_data`;
  const volume = await engine("w1", "volume", "inspect", "--format", "{{.Mountpoint}}", service);
  const readIndex = (): string | undefined =>
    existsSync(`${history}/points.json`) ? readFileSync(`${history}/points.json`, "utf8") : undefined;
  const options = { what: `a restore point of ${service}`, timeoutMs: 120_000, everyMs: 20 };
  await until(options, async () => {
    // Only a refresh that changes the copy stores a restore point.
    writeFileSync(`${volume}/time`, `${Date.now()}`);
    return readIndex() !== undefined;
  });
  return await measureSeconds(() => until(options, async () => readIndex()?.includes("snapshotId")));
}

async function createService(name: string): Promise<void> {
  const labels = [`skein.backup.to=${target}`, "skein.backup.schedule=off"].flatMap((label) => ["--label", label]);
  const options = `--name ${name} --mount src=${name},dst=/data --constraint node.hostname==w1 --stop-signal SIGKILL`;
  const command = [await getImageId(skeinCluster), "sleep", "100000"];
  await skein("service", "create", "--detach", "--no-resolve-image", ...options.split(" "), ...labels, ...command);
  await waitForContainer(name);
  await until({ what: `volume ${name}`, timeoutMs: 60_000 }, async () => (await skein("volume", "ls")).includes(name));
}

async function waitForContainer(service: string): Promise<void> {
  const filters = encodeURIComponent(JSON.stringify({ label: [`com.docker.swarm.service.name=${service}`] }));
  await until({ what: `the task of ${service}`, timeoutMs: 60_000, everyMs: 50 }, async () => {
    const containers = await tryGetJson(lab.host("w1").engineSocket, `/containers/json?filters=${filters}`, 5_000);
    return Array.isArray(containers) && containers.length > 0;
  });
}

export function writeFiles(volume: string, { files, fileBytes }: DataSet): void {
  for (let index = 0; index < files; index += 1) {
    const directory = `${volume}/${Math.floor(index / 1_000)}`;
    if (index % 1_000 === 0) mkdirSync(directory);
    writeFileSync(`${directory}/${index}`, randomBytes(fileBytes));
  }
}

async function skein(...args: readonly string[]): Promise<string> {
  return (await run([cli, ...args], { env: environment(lab.host("m1").skeinSocket) })).stdout.trim();
}

async function get<Body>(path: string): Promise<Body | undefined> {
  // The callers name the route's response type.
  return (await tryGetJson(lab.host("m1").skeinSocket, `/skein/v1/${path}`, 30_000)) as Body | undefined;
}
