import { mkdirSync } from "node:fs";
import { afterAll, beforeAll, expect, test } from "vitest";
import { findHostProcesses, readProcesses } from "../../../deploy/lab/processes.ts";
import { tryGetJson } from "../../../deploy/tools/unix-http.ts";
import type { RunSummary } from "../../../model/backup/api.ts";
import { createFastRepository } from "../../../worker/features/backups/test/fast-repository.ts";
import { eventually } from "../harness/cluster.ts";
import { DatabaseLab } from "./harness.ts";

/* Backs up and restores real PostgreSQL and SQLite databases under constant writes, with a directory as the target. */

const shop = new DatabaseLab("db");
const { lab } = shop;
const skein = (args: string): Promise<string> => shop.run("m1", `skein ${args}`);
const restic = (args: string): Promise<string> =>
  shop.run(
    "m1",
    `RESTIC_PASSWORD=$(skein backup password --key-file backup.key stacks/shop) restic --no-cache --no-lock -r target/stacks/shop ${args}`,
  );
const listBackups = (): Promise<string> => skein("backup ls -q shop_db");
const isPaused = async (id: string): Promise<boolean> =>
  ((await tryGetJson(lab.host("w1").engineSocket, `/containers/${id}/json`, 120_000)) as { State: { Paused: boolean } })
    .State.Paused;
const getRun = async (id: string): Promise<RunSummary | undefined> =>
  (await tryGetJson(lab.host("m1").skeinSocket, `/skein/v1/backups/runs/${id}`)) as RunSummary | undefined;
const waitForRun = (id: string): Promise<RunSummary> =>
  eventually(`run ${id} to end`, async () => {
    const run = await getRun(id);
    return run?.EndedAt !== undefined && run;
  });
const listProcesses = () => findHostProcesses(readProcesses(), lab.host("w1")).all;

async function configure(labels: Readonly<Record<string, string>>): Promise<void> {
  const flags = Object.entries(labels).map(([key, value]) =>
    value === "" ? `--label-rm skein.backup.${key}` : `--label-add 'skein.backup.${key}=${value}'`,
  );
  await skein(`service update --detach ${flags.join(" ")} shop_db`);
}

/**
 * Starts a backup, and returns its ID once the task's container is paused. Suspends restic, so that the container stays
 * paused.
 */
async function startBackupAndKeepPaused(container: string): Promise<string> {
  const id = await skein("backup run --detach shop_db");
  await expect
    .poll(
      () => {
        const pass = listProcesses().find(
          ({ argv }) =>
            argv[0] === "restic" &&
            argv.includes(`--tag=backup=${id}`) &&
            argv.includes("backup") &&
            !argv.includes("--tag=first-pass"),
        );
        return pass !== undefined && process.kill(pass.pid, "SIGSTOP");
      },
      { interval: 10, timeout: 90_000 },
    )
    .toBe(true);
  expect(await isPaused(container)).toBe(true);
  return id;
}

beforeAll(async () => {
  await shop.recreate();
  mkdirSync(`${shop.directory}/target`);
  await skein(`backup target add offsite ${shop.directory}/target > backup.key`);
  createFastRepository(
    `${shop.directory}/target/stacks/shop`,
    await skein("backup password --key-file backup.key stacks/shop"),
  );
  await shop.deploy({ keep: "3l" });
  await shop.createTables();
  await shop.startWriters();
});
afterAll(() => shop.close());

test("twenty consecutive backups can be restored and pass the integrity checks", async () => {
  const container = await shop.findContainer();
  const pauses: number[] = [];
  let rows = await shop.countRows();
  for (let round = 0; round < 20; round += 1) {
    rows = await shop.waitForWrites(rows);
    shop.requireRows(rows);
    const id = await skein("backup run --quiet shop_db");
    expect(await skein("backup verify shop_db")).toContain(`backup ${id} was verified`);
    pauses.push((await getRun(id))?.DowntimeMs ?? 0);
  }
  expect(Math.min(...pauses)).toBeGreaterThan(0);
  console.log(`pauses in ms: ${pauses.sort((left, right) => left - right).join(" ")}`);
  // The engine reports a paused container as unhealthy, but the task must not be replaced because of that.
  expect(await shop.findContainer()).toBe(container);
  await skein("backup prune --include-recent shop_db");
  expect(JSON.parse(await restic("snapshots --json"))).toHaveLength(6);
  await eventually("no scratch volumes", async () => (await shop.engine("volume ls -q")) === "shop_data\nshop_lite");
}, 1_800_000);

test("verification fails when the backup lacks acknowledged rows", async () => {
  shop.requireRows(await shop.countRows());
  await skein("backup run shop_db");
  shop.requireRows({ postgres: 1e9 });
  expect(await shop.attempt("m1", "skein backup verify shop_db")).toMatchObject({
    code: 1,
    stderr: expect.stringContaining("the check command exited with code 1"),
  });
});

test("a paused task resumes even if skeind is killed during the pause and is not restarted", async () => {
  const container = await shop.findContainer();
  const before = await listBackups();
  const id = await startBackupAndKeepPaused(container);
  await lab.killAgent("w1");
  await eventually("the task to resume", async () => !(await isPaused(container)));
  await shop.waitForWrites(await shop.countRows());
  await eventually("restic to exit", async () => !listProcesses().some(({ argv }) => argv[0] === "restic"));
  expect(await listBackups()).toBe(before);
  await lab.start("w1");
  await waitForRun(id);
  expect(await shop.findContainer()).toBe(container);
  // The next backup must succeed, although the killed restic process left its lock in the repository.
  shop.requireRows(await shop.countRows());
  await skein("backup run shop_db");
  await skein("backup verify shop_db");
});

test("a restarted skeind resumes a paused task if the pause watchdog was also killed", async () => {
  const container = await shop.findContainer();
  const id = await startBackupAndKeepPaused(container);
  const { agent, all } = findHostProcesses(readProcesses(), lab.host("w1"));
  const watchdog = all.find(
    ({ parent, argv }) => parent === agent?.pid && argv.some((word) => word.startsWith(container)),
  );
  if (agent === undefined || watchdog === undefined) throw new Error("skeind has no watchdog");
  process.kill(agent.pid, "SIGSTOP");
  process.kill(watchdog.pid, "SIGKILL");
  await lab.killAgent("w1");
  expect(await isPaused(container)).toBe(true);
  await skein(`backup cancel ${id}`);
  await lab.start("w1");
  await eventually("the task to resume", async () => !(await isPaused(container)));
  expect(await listBackups()).not.toContain(id);
  expect(await shop.findContainer()).toBe(container);
});

test("the task resumes and the backup fails when the pause exceeds max-downtime", async () => {
  const container = await shop.findContainer();
  await configure({ "max-downtime": "8s" });
  const id = await startBackupAndKeepPaused(container);
  expect((await waitForRun(id)).Error).toContain("raise skein.backup.max-downtime");
  expect(await isPaused(container)).toBe(false);
  expect(await listBackups()).not.toContain(id);
  await configure({ "max-downtime": "" });
});

test("restoring a stop-mode backup replaces the data and keeps the previous volumes", async () => {
  shop.requireRows(await shop.countRows());
  await configure({ mode: "stop" });
  const lite = await shop.engine("volume inspect --format '{{.Mountpoint}}' shop_lite");
  await shop.exec("echo x > /lite/one; ln /lite/one /lite/two; chown 7:8 /lite /lite/one; chmod 4750 /lite/one");
  const python = (code: string): Promise<string> => shop.run("w1", `cd ${lite}; python3 -c 'import os; ${code}'`);
  await python('[os.setxattr(path, "user.note", b"kept") for path in (".", "one")]');
  await skein("backup run shop_db");
  await eventually("the database to start", async () => (await shop.exec("pg_isready -q && echo up || :")) === "up");
  await shop.exec("psql -c 'drop table pgbench_history'; echo newer > /lite/note");
  const [, previous] = /(shop_lite\.before-\w+)/.exec(await skein("backup restore --yes shop_db")) ?? [];
  await shop.exec("sh /checks/check.sh; test ! -e /lite/note");
  expect(await shop.exec("stat -c '%u %a' /data")).toBe("999 700");
  expect(await shop.exec("stat -c '%u:%g' /lite; stat -c '%u:%g %a %h' /lite/two")).toBe("7:8\n7:8 4750 2");
  expect(await python('print(*(os.getxattr(path, "user.note").decode() for path in (".", "one")))')).toBe("kept kept");
  expect(await shop.engine(`run --rm --network none -v ${previous}:/old databases cat /old/note`)).toBe("newer");
  await configure({ mode: "" });
});

test("a dump is listed as a backup only if the dump command succeeds, and the restore command restores it", async () => {
  await shop.startWriters();
  const before = await listBackups();
  await configure({
    command: "pg_dump postgres | head -c 500000; echo connection lost >&2; exit 7",
    "restore-command": "psql -q -v ON_ERROR_STOP=1",
  });
  expect(await shop.attempt("m1", "skein backup run shop_db")).toMatchObject({
    code: 1,
    stderr: expect.stringMatching(/the dump command exited with code 7: .*connection lost/s),
  });
  expect(await listBackups()).toBe(before);
  expect(JSON.parse(await restic("snapshots --json --tag mode=command")) ?? []).toEqual([]);

  await configure({ command: "pg_dump postgres", volumes: "data" });
  shop.requireRows({ postgres: (await shop.countRows()).postgres });
  await skein("backup run shop_db");
  await skein("backup verify shop_db");
  expect(await restic("dump --tag complete,mode=command latest dump | tail -n 8")).toContain("dump complete");
  await shop.exec("psql -c 'delete from pgbench_history'");
  await skein("backup restore --yes shop_db");
  await shop.exec("test -s /lite/db"); // The dump does not contain this volume.
  await shop.exec("sh /checks/check.sh");
});

test("a dump is not restored by a command that ignores it, or over files that it lacks", async () => {
  const restore = () => shop.attempt("m1", "skein backup restore --yes shop_db");
  await configure({ "restore-command": "head -n 50 | psql -q" });
  expect((await restore()).stderr).toMatch(/left the last \d+ bytes of the dump unread/);

  await configure({ command: "pg_dump -Fc postgres", "restore-command": "pg_restore -d postgres" });
  await shop.exec("mkdir /data/uploads; echo photo > /data/uploads/1.jpg");
  await skein("backup run shop_db");
  expect((await restore()).stderr).toContain("skein.volume-ignore=/data/uploads and");
  await skein("service update --detach --label-add skein.volume-ignore=/data/uploads shop_db");
  const { code, stderr } = await restore();
  expect({ code, warnings: stderr.match(/^Warning: shop_db\.1: .*/gm) }).toEqual({
    code: 0,
    warnings: [expect.stringContaining("only in the previous volume")],
  });
  await shop.exec("sh /checks/check.sh");
});

test("a dump pipeline that fails raises an alert", async () => {
  await configure({ command: "pg_dump missing | gzip" });
  expect((await shop.attempt("m1", "skein backup run shop_db")).stderr).toContain('database "missing" does not exist');
  expect(await skein("backup ls")).toContain("the dump command printed an error");
});

test("canceling a backup kills its dump command", async () => {
  await configure({ command: "echo partial; sleep 7777" });
  const id = await skein("backup run --detach shop_db");
  const isDumping = async (): Promise<boolean> =>
    listProcesses().some(({ argv }) => argv.join(" ").startsWith("sleep 7777"));
  await eventually("the dump command to start", isDumping);
  await skein(`backup cancel ${id}`);
  await eventually("the dump command to exit", async () => !(await isDumping()));
  expect(await listBackups()).not.toContain(id);
});
