import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { afterAll, beforeAll, expect, test } from "vitest";
import { Lab } from "../../../deploy/lab/lab.ts";
import { run } from "../../../deploy/tools/command.ts";
import { tryGetJson } from "../../../deploy/tools/unix-http.ts";
import { until } from "../../../deploy/tools/until.ts";
import type { BackupStatus, BackupSummary, RunSummary } from "../../../model/backup/api.ts";
import { buildDatabaseImage, databaseImage } from "../databases/image.ts";
import { environment, eventually, labName, root, splitLines } from "../harness/cluster.ts";

/*
 * Kills real daemons during backups and restores of a SQLite database that receives constant writes.
 * manager/features/backups/control/kill-matrix.test.ts tests a kill at each individual step. Each test continues from the
 * previous test's state.
 */

const lab = new Lab(`${labName.slice(0, 5)}bf`);
const directory = mkdtempSync("/var/tmp/skein-backup-faults-");
const managers = ["m1", "m2", "m3"];
const writer =
  "trap exit INT; sqlite3 /data/db 'pragma journal_mode=wal; create table if not exists t(x)'; " +
  "while :; do sqlite3 -cmd '.timeout 9000' /data/db 'insert into t values (randomblob(2000))'; sleep 0.1; done";
const check = `test "$$(sqlite3 /data/db -cmd '.timeout 9000' 'pragma integrity_check')" = ok`;

async function skein(...args: readonly string[]): Promise<string> {
  const env = environment(lab.host("m1").skeinSocket);
  return (await run([process.execPath, `${root}/cli/main.ts`, ...args], { env })).stdout.trim();
}

async function engine(host: string, ...args: readonly string[]): Promise<string> {
  return (await run(["docker", ...args], { env: environment(lab.host(host).engineSocket) })).stdout.trim();
}

async function get<Body>(path: string): Promise<Body | undefined> {
  return (await tryGetJson(lab.host("m1").skeinSocket, path, 60_000)) as Body | undefined;
}

async function listContainers(host: string): Promise<readonly string[]> {
  const filters = ["label=com.docker.swarm.service.name=shop_db", "status=running"].flatMap((each) => ["-f", each]);
  return splitLines(await engine(host, "ps", "-q", ...filters));
}

async function query(host: string, sql: string): Promise<string> {
  const container = await eventually(`a task on ${host}`, async () => (await listContainers(host))[0]);
  return await engine(host, "exec", container, "sqlite3", "-cmd", ".timeout 9000", "/data/db", sql);
}

function waitForRun(id: string, isReached: (run: RunSummary) => boolean = () => false): Promise<RunSummary> {
  return until({ what: `run ${id}`, timeoutMs: 180_000, everyMs: 50 }, async () => {
    const summary = await get<RunSummary>(`/skein/v1/backups/runs/${id}`);
    return summary?.ID !== undefined && (summary.EndedAt !== undefined || isReached(summary)) && summary;
  });
}

interface NodeRow {
  readonly Description: { readonly Hostname: string };
  readonly Status: { readonly State: string };
  readonly ManagerStatus?: { readonly Leader?: boolean };
}

function waitForNodes(isReached: (nodes: readonly NodeRow[]) => boolean): Promise<readonly NodeRow[]> {
  return eventually("the nodes", async () => {
    const nodes = await get<readonly NodeRow[]>("/nodes");
    return Array.isArray(nodes) && isReached(nodes) && nodes;
  });
}

const areReady = (nodes: readonly NodeRow[]): boolean => nodes.every(({ Status }) => Status.State === "ready");

/**
 * Starts a backup or a restore. When the status shows `message`, kills skeind on the host `victim` with SIGKILL, and
 * then restarts that skeind.
 */
async function killDuring(command: readonly string[], message: string, victim: string): Promise<RunSummary> {
  const leader = (await waitForNodes(areReady)).find(({ ManagerStatus }) => ManagerStatus?.Leader === true);
  const host = victim === "the leader" ? (leader?.Description.Hostname ?? "") : victim;
  const id = splitLines(await skein(...command, "--detach", "shop_db")).at(-1) ?? "";
  expect(await waitForRun(id, ({ Message }) => Message === message)).toMatchObject({ Message: message });
  await lab.killAgent(host);
  await lab.start(host);
  return await waitForRun(id);
}

beforeAll(async () => {
  await lab.down();
  await lab.up({ managers: managers.length, workers: 1, agents: true, images: [await buildDatabaseImage()] });
  // Use a long heartbeat period, so that a node is not marked as down while its skeind restarts. Every backup and
  // restore is then expected to complete.
  await skein("swarm", "update", "--dispatcher-heartbeat", "10s");
  mkdirSync(`${directory}/target`);
  await skein("backup", "target", "add", "--allow-local", "nas", `${directory}/target`);
  const db = {
    image: databaseImage,
    command: ["sh", "-c", writer],
    volumes: ["data:/data"],
    deploy: { placement: { constraints: ["node.role == worker"] } },
    "x-skein": { backup: { to: "nas", mode: "stop", keep: "2l", "verify-command": check } },
  };
  writeFileSync(`${directory}/compose.yml`, JSON.stringify({ services: { db }, volumes: { data: {} } }));
  await skein("stack", "deploy", "--resolve-image", "never", "-c", `${directory}/compose.yml`, "shop");
  await skein("backup", "run", "shop_db");
});

afterAll(async () => {
  await lab.down();
  rmSync(directory, { recursive: true });
});

test.each(["the leader", "w1"])("completes a backup in stop mode, even if skeind dies on %s", async (victim) => {
  const summary = await killDuring(["backup", "run"], "copying the data", victim);
  expect(summary).toMatchObject({ State: "complete" });
  expect(await query("w1", "pragma integrity_check")).toBe("ok");
  await skein("backup", "verify", "--backup", summary.ID, "shop_db");
});

test.each([
  ["the leader", "waiting for the task to stop"],
  ["w1", "restoring into new volumes"],
])("completes a restore and keeps the old data when skeind dies on %s while %s", async (victim, message) => {
  await query("w1", "create table later(x)");
  const summary = await killDuring(["backup", "restore", "--yes"], message, victim);
  expect(summary).toMatchObject({ State: "complete", PreviousVolumes: [`shop_data.before-${summary.ID}`] });
  expect(await query("w1", "select name from sqlite_master")).toBe("t");
  const mount = ["-v", `${summary.PreviousVolumes?.[0]}:/old`];
  expect(await engine("w1", "run", "--rm", ...mount, databaseImage, "sqlite3", "/old/db", ".tables")).toContain(
    "later",
  );
});

test("recovers a service on a manager while the service's node is partitioned, and stops the old task when that node returns", async () => {
  const rows = Number(await query("w1", "select count(*) from t"));
  await skein("backup", "run", "shop_db");
  await skein("swarm", "update", "--dispatcher-heartbeat", "2s");
  await skein("service", "update", "--detach", "--constraint-rm", "node.role == worker", "shop_db");
  await lab.cut("w1");
  await waitForNodes((nodes) => nodes.some(({ Status }) => Status.State === "down"));
  const output = await skein("service", "recover", "--from-backup", "--yes", "--node", "m2", "shop_db");
  expect(output).toMatch(/its data is .* old/);
  expect(output).not.toContain("if the data is permanently lost");
  expect(Number(await query("m2", "select count(*) from t"))).toBeGreaterThanOrEqual(rows);
  await lab.heal("w1");
  await waitForNodes(areReady);
  await eventually("the old task to stop", async () => (await listContainers("w1")).length === 0);
  expect(await listContainers("m2")).toHaveLength(1);
});

test("runs scheduled backups of the service and the cluster state, and prunes the old backups", async () => {
  await skein("backup", "target", "update", "--cluster-schedule", "* * * * *", "nas");
  await skein("service", "update", "--detach", "--label-add", "skein.backup.schedule=* * * * *", "shop_db");
  await eventually(
    "the scheduled runs",
    async () => {
      const runs = (await get<readonly RunSummary[]>("/skein/v1/backups/runs")) ?? [];
      const scheduled = runs.filter(
        ({ Kind, Scheduled, State }) => Kind === "backup" && Scheduled && State === "complete",
      );
      return new Set(scheduled.map(({ Service }) => Service)).size === 2 && runs.every(({ EndedAt }) => EndedAt);
    },
    180_000,
  );
  await skein("service", "update", "--detach", "--yes", "--label-rm", "skein.backup.schedule", "shop_db");
  await skein("backup", "prune", "--include-recent", "shop_db");
  expect(await get<readonly BackupSummary[]>("/skein/v1/backups/snapshots?service=shop_db")).toHaveLength(2);
  expect(await get<readonly BackupStatus[]>("/skein/v1/backups")).toMatchObject([{ Problems: [] }, { Problems: [] }]);
});
