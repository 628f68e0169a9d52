import { globSync, mkdirSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { getLabPaths } from "../../../deploy/lab/plan.ts";
import { installNewestPostgres } from "../../../deploy/setup/conda-programs.ts";
import { lab } from "../harness/cluster.ts";
import { startSmallLab } from "../harness/small-lab.ts";

/*
 * Upgrades PostgreSQL to a new major version with a dump preset, by the steps of docs/guides/volume-backups.md, and
 * exports from the backups. Each test continues from the previous test's state.
 */

const directory = `${getLabPaths(lab.name).stateDirectory}/upgrade`;
const polling = { timeout: 120_000, interval: 1_000 };

/** Takes the steps of the official image, including the init scripts. */
const entrypoint = `#!/bin/sh -e
if [ ! -s "$PGDATA/PG_VERSION" ]; then
  initdb --no-locale -E UTF8 --pwfile="$POSTGRES_PASSWORD_FILE" --auth=scram-sha-256
  pg_ctl -o "-c listen_addresses=" -w start
  PGPASSWORD=$(cat "$POSTGRES_PASSWORD_FILE") psql -v ON_ERROR_STOP=1 -f /docker-entrypoint-initdb.d/init.sql
  pg_ctl -m fast -w stop
fi
exec postgres`;

function formatImageScript(tag: string, bin: string, share: string, data: string): string {
  return `mkdir root; cd root
    mkdir -p bin etc tmp var/run/postgresql var/lib/postgresql/data
    programs=$(ls ${bin}/{postgres,initdb,psql,pg_ctl,pg_dump,pg_dumpall} ${dirname(bin)}/lib/{plpgsql,dict_snowball}.so)
    libraries=$(ldd $programs | grep -o '/[^ :]* (' | tr -d '(' | xargs realpath --no-symlinks | sort -u)
    cp -rL --parents $programs $libraries ${share}/{*.*,timezonesets,tsearch_data,extension/plpgsql*} .
    for zones in /usr/share/zoneinfo/UTC ${share}/zoneinfo/UTC; do [ ! -e $zones ] || cp -L --parents $zones .; done
    cp "$(command -v busybox)" bin; for name in $(busybox --list | grep -vx busybox); do ln -s busybox bin/$name; done
    cp ../entrypoint .; echo postgres:x:999:999::/tmp:/bin/sh >etc/passwd
    chmod -R a+rX .; chown -R 999:999 tmp var/run/postgresql var/lib/postgresql
    tar -c . | docker -H unix://${lab.host("m1").engineSocket} import -c 'ENV PATH=${bin}:/bin PGDATA=${data}' \\
      -c 'USER postgres' -c 'CMD ["/entrypoint"]' - ${tag}
    cd ..; rm -r root`;
}

async function run(script: string): Promise<string> {
  const { code, stdout } = await lab.exec("m1", [
    "bash",
    "-eo",
    "pipefail",
    "-c",
    `exec 2>&1; cd ${directory}\n${script}`,
  ]);
  console.log(`$ ${script}\n${stdout}`);
  expect(code, script).toBe(0);
  return stdout.trim();
}

function query(sql: string): Promise<string> {
  const psql = "PGPASSWORD=$(cat /run/secrets/password) exec psql -h 127.0.0.1 -qAt -v ON_ERROR_STOP=1";
  return run(`docker exec -i shop_db.1 sh -c '${psql}' <<<"${sql}"`);
}

function deploy(image: string, mount: string, webReplicas: number, flags = ""): Promise<string> {
  const db = {
    image,
    stop_signal: "SIGINT",
    environment: { POSTGRES_PASSWORD_FILE: "/run/secrets/password" },
    secrets: ["password"],
    volumes: [mount, "./init.sql:/docker-entrypoint-initdb.d/init.sql:ro"],
    "x-skein": { backup: { dump: "postgres" } },
  };
  const web = {
    image: "busybox",
    command: "sleep 1d",
    init: true,
    volumes: ["uploads:/uploads"],
    deploy: { replicas: webReplicas },
  };
  const volumes = { uploads: {}, [mount.split(":")[0] ?? ""]: {} };
  const file = { services: { db, web }, volumes, secrets: { password: { file: "password" } } };
  writeFileSync(`${directory}/compose.yml`, JSON.stringify(file));
  return run(`skein stack deploy --resolve-image never ${flags} shop`);
}

const [oldMount, newMount] = ["data:/var/lib/postgresql/data", "data18:/var/lib/postgresql"];
const summary =
  "select current_setting('server_version_num')::int / 10000, string_agg(item, ' ' order by item) from orders";
const oldBin = globSync("/usr/lib/postgresql/*/bin").sort().at(-1) ?? "";
const oldVersion = oldBin.split("/").at(-2);

beforeAll(async () => {
  const newBin = await installNewestPostgres();
  await startSmallLab(lab, 1, 0);
  mkdirSync(`${directory}/backups`, { recursive: true });
  writeFileSync(`${directory}/entrypoint`, entrypoint, { mode: 0o755 });
  writeFileSync(`${directory}/password`, "it's secret");
  writeFileSync(`${directory}/init.sql`, "create table orders (item text); insert into orders values ('seed');");
  await run(
    formatImageScript("postgres:old", oldBin, `/usr/share/postgresql/${oldVersion}`, "/var/lib/postgresql/data"),
  );
  await run(formatImageScript("postgres:new", newBin, `${dirname(newBin)}/share`, "/var/lib/postgresql/18/docker"));
  await run(`skein backup target add --allow-local offsite ${directory}/backups >/dev/null`);
  await deploy("postgres:old", oldMount, 1);
});
afterAll(() => lab.down());

test("exports a dump, a file and a directory to standard output", async () => {
  await expect.poll(() => query("update orders set item = 'bücher'"), polling).toBe("");
  await run("docker exec shop_web.1 sh -c 'mkdir /uploads/2027; head -c 5000000 /dev/urandom >/uploads/2027/logo.png'");
  await run("docker exec shop_web.1 cat /uploads/2027/logo.png >original.png");
  await expect.poll(() => run("skein backup ls"), polling).toContain("shop_web");
  await run("skein backup run shop");
  await run("skein backup export shop_db >shop.sql; grep -x bücher shop.sql; grep 'cluster dump complete' shop.sql");
  await run("skein backup export shop_web /uploads/2027/logo.png | cmp - original.png");
  await run("skein backup export shop_web /uploads | tar -x --strip-components=1; cmp 2027/logo.png original.png");
  expect(await run("! skein backup export shop_web /uploads/missing >missing; test ! -s missing")).toContain(
    "does not contain",
  );
});

test("loads the dump into the new major version", async () => {
  await run("skein service stop shop_web");
  await query("insert into orders values ('cups')");
  const backupId = await run("skein backup run --quiet shop_db");
  await deploy("postgres:new", newMount, 0, "--yes");
  await run(`skein backup restore --yes --backup ${backupId} shop_db`);
  await deploy("postgres:new", newMount, 1);
  await expect.poll(() => query(summary), polling).toMatch(/^(18|19|2\d)\|bücher cups$/);
  await run("skein backup run shop_db; skein backup verify shop_db");
});

test("returns to the old version and its volume with the previous compose file", async () => {
  await query("insert into orders values ('new')");
  await deploy("postgres:old", oldMount, 1, "--yes");
  await expect.poll(() => query(summary), polling).toBe(`${oldVersion}|bücher cups`);
});

test("backs up the files of a stopped database before it gets a new image", async () => {
  await query("insert into orders values ('last')");
  await run(`docker -H unix://${lab.host("m1").engineSocket} commit --change 'LABEL patch=2' \\
    $(docker -H unix://${lab.host("m1").engineSocket} create postgres:old) postgres:patched`);
  await run("skein stack stop shop");
  expect(await deploy("postgres:patched", oldMount, 1)).toContain("is backed up before it gets the new image");
  await expect.poll(() => query("delete from orders"), polling).toBe("");
  await run("skein backup ls shop_db; skein backup restore --yes shop_db");
  await expect.poll(() => query(summary), polling).toBe(`${oldVersion}|bücher cups last`);
});
