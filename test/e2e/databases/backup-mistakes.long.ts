import { spawn } from "node:child_process";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { afterAll, beforeAll, expect, test } from "vitest";
import { run } from "../../../deploy/tools/command.ts";
import { tryGetJson } from "../../../deploy/tools/unix-http.ts";
import { eventually } from "../harness/cluster.ts";
import { DatabaseLab } from "./harness.ts";
import { databaseImage } from "./image.ts";

/*
 * The disaster recovery drill after common mistakes. Each stack has a PostgreSQL database, its own backup target and one
 * mistake. A mistake must either be harmless, or reach a webhook as an alert. After the alerts have been acted on, all
 * nodes are destroyed, and every database must come back. Each test continues from the previous test's state.
 */

const cluster = new DatabaseLab("mist");
const { lab, directory } = cluster;
const stacks = ["unmounted", "damaged", "path", "full", "renamed", "dump"] as const;
type Stack = (typeof stacks)[number];
const alertsFile = `${directory}/alerts`;
const webhookPort = 9101;
const dumpSettings = { command: "pg_dump postgres", "restore-command": "psql -q -v ON_ERROR_STOP=1 postgres" };

const skein = (args: string): Promise<string> => cluster.run("m1", `skein ${args}`);
const fails = async (args: string): Promise<boolean> => (await cluster.attempt("m1", `skein ${args}`)).code !== 0;

async function deploy(
  stack: Stack,
  { name = "db", ...overrides }: { name?: string; image?: string; volumes?: string[] } = {},
): Promise<void> {
  const service = {
    image: databaseImage,
    volumes: ["data:/data"],
    healthcheck: { test: ["CMD", "pg_isready"], interval: "2s", timeout: "10s", retries: 90 },
    deploy: { placement: { constraints: ["node.role == worker"] }, update_config: { monitor: "1s" } },
    "x-skein": { backup: { to: stack, schedule: "@yearly", keep: "7d", ...(stack === "dump" && dumpSettings) } },
    ...overrides,
  };
  writeFileSync(`${directory}/${stack}.yml`, JSON.stringify({ services: { [name]: service }, volumes: { data: {} } }));
  await skein(`stack deploy --prune --resolve-image never -c ${stack}.yml ${stack}`);
}

async function exec(stack: Stack, command: string): Promise<string> {
  const container = await eventually(`the database of ${stack}`, async () => {
    return (await cluster.engine(`ps -q -f name=^${stack}_ -f health=healthy`)) || undefined;
  });
  return await cluster.engine(`exec ${container} ${command}`);
}

function addOrders(stack: Stack): Promise<string> {
  const insert = "insert into orders select md5(random()::text) from generate_series(1, 5000)";
  return exec(stack, `psql -c "create table if not exists orders(id text primary key); ${insert}"`);
}

function readOrders(stack: Stack): Promise<string> {
  return exec(stack, `psql -Atc "select count(*), md5(string_agg(id, '' order by id)) from orders"`);
}

function startWebhook(): void {
  writeFileSync(alertsFile, "");
  const script = `require("node:http").createServer(async (request, response) => {
    require("node:fs").appendFileSync(${JSON.stringify(alertsFile)}, Buffer.concat(await request.toArray()) + "\\n");
    response.end();
  }).listen(${webhookPort}, "${lab.host("client").address}")`;
  // The server stops when the lab stops.
  const [program = "", ...args] = lab.wrapCommand("client", [process.execPath, "-e", script]);
  spawn(program, args, { stdio: "ignore" });
}

beforeAll(async () => {
  for (const name of [...stacks, "state", "share", "replacement"]) mkdirSync(`${directory}/${name}`);
  await run(["mount", "-t", "tmpfs", "-o", "size=64m", "tmpfs", `${directory}/full`]);
  await cluster.recreate();
  startWebhook();
  for (const host of ["m1", "w1"]) await cluster.run(host, "mount --bind share unmounted");
  await skein(`alert add http://${lab.host("client").address}:${webhookPort}/`);
  await skein(`backup target add --allow-local state ${directory}/state > backup.key`);
  for (const name of [...stacks, "replacement"])
    await skein(`backup target add --allow-local --key-file backup.key ${name} ${directory}/${name}`);
  // Like the official PostgreSQL image, this image declares its data directory as a volume.
  await cluster.engine(`create --name template ${databaseImage}`);
  await cluster.engine("commit --change 'VOLUME /data' template declared:latest");
  const wrongPath = { image: "declared:latest", volumes: ["data:/var/lib/postgresql"] };
  await Promise.all(
    stacks.map(async (stack) => {
      await deploy(stack, stack === "path" ? wrongPath : {});
      await addOrders(stack);
      if (stack !== "path") await skein(`backup run ${stack}_db`);
    }),
  );
});

afterAll(async () => {
  await lab.down();
  await run(["umount", `${directory}/full`]);
  await cluster.close();
});

test("sends an alert for each mistake that would lose data in a disaster", async () => {
  await cluster.run("w1", "umount unmounted");
  await cluster.run("w1", "for pack in damaged/stacks/damaged/data/*/*; do shred -n 1 --exact $pack; done");
  await cluster.run("w1", "cat /dev/zero > full/other-files || :");
  for (const stack of ["unmounted", "full"] as const) await addOrders(stack);
  expect(
    await Promise.all(["run unmounted_db", "verify damaged_db", "run full_db"].map((args) => fails(`backup ${args}`))),
  ).toEqual([true, true, true]);
  const reused = await cluster.attempt("m1", "skein backup run damaged_db");
  expect(reused).toMatchObject({ code: 1, stderr: expect.stringContaining("--create-repository stacks/damaged") });
  await cluster.attempt("m1", "skein backup run path_db"); // This backup may succeed, but must then raise an alert.
  const expected = [
    /The last backup of unmounted_db failed/,
    /The backup of damaged_db failed verification/,
    /backups? of path_db (failed|are incomplete)/,
    /The last backup of full_db failed/,
  ];
  for (const alert of expected)
    await eventually(`the alert ${alert}`, async () => alert.test(readFileSync(alertsFile, "utf8")), 180_000);
  expect(await cluster.run("w1", "ls -A unmounted")).toBe("");
});

test("makes good backups again once the causes of the alerts are fixed", async () => {
  await cluster.run("w1", "mount --bind share unmounted; rm full/other-files");
  await skein("service update --detach --label-add skein.backup.to=replacement damaged_db");
  await exec("path", "pg_dump postgres > path.sql");
  await deploy("path");
  await cluster.engine(
    "exec -i $(docker ps -q -f name=^path_ -f health=healthy) psql -q -v ON_ERROR_STOP=1 < path.sql",
  );
  await Promise.all(["unmounted", "damaged", "path", "full"].map((stack) => skein(`backup run ${stack}_db`)));
  // A mistake may also have interrupted a prune. Its warning stays until the prune that follows the new backup succeeds.
  await eventually(
    "the end of the automatic prunes",
    async () => {
      const runs = await tryGetJson(lab.host("m1").skeinSocket, "/skein/v1/backups/runs");
      return runs?.every(({ EndedAt }) => EndedAt !== undefined);
    },
    180_000,
  );
  expect(await skein("backup ls --format '{{.Problems}}'")).toBe("");
});

test("recovers every database after all nodes were destroyed, including services that were renamed since their last backup", async () => {
  await Promise.all((["renamed", "dump"] as const).map((stack) => deploy(stack, { name: "postgres" })));
  const orders = await Promise.all(stacks.map(readOrders));
  expect(orders.map((line) => line.split("|")[0])).toEqual(["10000", "5000", "5000", "10000", "5000", "5000"]);
  await skein("backup run --cluster --target state");

  await cluster.recreate();
  for (const host of ["w1", "m1"]) await cluster.run(host, "mount --bind share unmounted; skein swarm leave --force");
  await cluster.run(
    "m1",
    `export RESTIC_PASSWORD="$(skein backup password --key-file backup.key cluster)"
    restic --no-cache -r state/cluster dump --no-lock --tag complete latest swarm.age > swarm.age
    skein swarm restore --key-file backup.key swarm.age`,
  );
  const token = await skein("swarm join-token -q worker");
  await cluster.run("w1", `skein swarm join --token ${token} ${lab.host("m1").address}`);
  await eventually(
    "the old nodes to be down",
    async () => (await skein("node ls")).match(/ Down /g)?.length === 2,
    180_000,
  );

  // A dump names no volume, so the error has to lead the user to the earlier service.
  const { stderr } = await cluster.attempt("m1", "skein service recover --from-backup dump_postgres");
  expect(stderr).toMatch(/--from .*dump_db/);
  const services = [
    "unmounted_db",
    "damaged_db",
    "path_db",
    "full_db",
    "renamed_postgres",
    "--from dump_db dump_postgres",
  ];
  await Promise.all(services.map((service) => skein(`service recover --from-backup ${service}`)));
  expect(await Promise.all(stacks.map(readOrders))).toEqual(orders);
  for (const stack of stacks) await exec(stack, "pg_amcheck --install-missing --heapallindexed");
});
