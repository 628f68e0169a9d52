import { globSync } from "node:fs";
import { dirname } from "node:path";
import { expect, test } from "vitest";
import { findOrInstallMongodb, installMysql, installNewestPostgres } from "../../../../deploy/setup/conda-programs.ts";
import { serviceSpec } from "../../../../manager/plan/scenario/spec.ts";
import { dumpPresets } from "../../../../model/backup/dump-presets.ts";
import { parseBackupPolicy } from "../../../../model/labels/features/backups.ts";
import { downloadPackages, unpacked } from "../drills/images.ts";
import { entryPoints, type Result, type Server, startServer } from "./servers.ts";

const password = `it's a "$ecret" #1`;
const systemPath = "/usr/sbin:/usr/bin:/sbin:/bin";

interface Case {
  readonly entryPoint: string;
  readonly env: NodeJS.ProcessEnv;
  /** Overrides `env` for the server that receives the dump. */
  readonly newEnv?: NodeJS.ProcessEnv;
  /** Shell commands, which run after the preset's prelude. */
  readonly change: string;
  readonly query: string;
}

function requireSuccess({ code, stdout, stderr }: Result): Buffer {
  expect({ code, stderr: code === 0 ? "" : stderr }).toEqual({ code: 0, stderr: "" });
  // The node would fail the dump, or warn about the restore.
  expect(stderr.replace(/\b0 document\(s\) failed|0 failures/g, "")).not.toMatch(/\b(error|fatal|failed)\b/i);
  return stdout;
}

function getCommands(preset: string): { prelude: string; command: string; restore: string; verify: string } {
  const policy = parseBackupPolicy(serviceSpec("db", [`skein.backup.dump=${preset}`]));
  const { command = "", restoreCommand: restore = "", verifyCommand: verify = "" } = policy ?? {};
  return { prelude: dumpPresets.get(preset)?.prelude ?? "", command, restore, verify };
}

/** Dumps a changed database, restores it into a server that is still initializing, and returns the query's result. */
async function dumpAndRestore(preset: string, { entryPoint, env, newEnv, change, query }: Case): Promise<string> {
  const { prelude, command, restore, verify } = getCommands(preset);
  const run = async (server: Server, script: string): Promise<string> =>
    requireSuccess(await server.exec(`${prelude}\nset -e\n${script}`)).toString();
  const original = await startServer(entryPoint, env, password);
  await run(original, change);
  const dump = requireSuccess(await original.exec(command));
  original.stop();
  const scratch = await startServer(entryPoint, { ...env, ...newEnv }, password);
  requireSuccess(await scratch.exec(restore, dump));
  requireSuccess(await scratch.exec(verify));
  expect((await scratch.exec(restore, Buffer.from("create table other (id int);\n"))).code).toBe(1);
  return (await run(scratch, query)).trim();
}

const postgres = {
  entryPoint: entryPoints.postgres,
  env: {
    PATH: `${globSync("/usr/lib/postgresql/*/bin").at(-1)}:${systemPath}`,
    POSTGRES_PASSWORD_FILE: "/run/password",
    PGHOST: "another-service",
    INIT: `create role app login; create table notes (id int); grant all on notes to app; create database legacy;
      create database shop owner app;\n\\c shop\ncreate table orders (item text); insert into orders values ('seed');`,
  },
  change: `sql -d postgres -c 'drop database legacy' -c 'create role reader'
    sql -d shop -c "update orders set item = 'bücher'" -c 'grant select on orders to reader'`,
  query: `sql -d shop -c 'set role reader' -c 'table orders' -c "select datname from pg_database where datname !~ '^template' order by 1"`,
};

test("postgres restores all databases and roles over an init script", async () => {
  expect(await dumpAndRestore("postgres", postgres)).toBe("bücher\npostgres\nshop");
});

test("postgres restores into a new major version, and replaces the MD5 hash of a custom superuser", async () => {
  const result = await dumpAndRestore("postgres", {
    ...postgres,
    env: { ...postgres.env, POSTGRES_USER: "Shop Admin", AUTH: "md5" },
    newEnv: { AUTH: "scram-sha-256", PATH: `${await installNewestPostgres()}:${systemPath}` },
    query: `${postgres.query}
      sql -d shop -c 'select left(rolpassword, 5) from pg_authid where rolname = current_user'`,
  });
  expect(result).toBe("bücher\npostgres\nshop\nSCRAM");
});

async function getMysqlEnv(preset: string): Promise<NodeJS.ProcessEnv> {
  const literal = `'${password.replace("'", "''")}'`;
  const INIT = `create database shop; create user app identified by ${literal}; grant all on shop.* to app;
    create table shop.orders (item varchar(9)) charset utf8mb4; insert into shop.orders values ('seed');
    alter user root@localhost identified by ${literal};`;
  if (preset === "mysql") return { INIT, PATH: `${await installMysql()}:${systemPath}` };
  await downloadPackages();
  const [BASE, LD_LIBRARY_PATH] = [`${unpacked}/usr`, globSync(`${unpacked}/{usr/,}lib/*-linux-gnu`).join(":")];
  return { INIT, BASE, LD_LIBRARY_PATH, PATH: `${BASE}/sbin:${BASE}/bin:${systemPath}` };
}

test.each(["mariadb", "mysql"])("%s restores all databases and accounts over an init script", async (preset) => {
  const env = await getMysqlEnv(preset);
  const result = await dumpAndRestore(preset, {
    entryPoint: entryPoints.mysql,
    env: {
      ...env,
      INIT: `create database legacy; ${env["INIT"]}`,
      [`${preset.toUpperCase()}_ROOT_PASSWORD_FILE`]: "/run/password",
    },
    newEnv: { MYSQL_USER: "app", MYSQL_PASSWORD: "new\\'one" },
    change: `sql "drop database legacy; create database \\\`my blog\\\`; update shop.orders set item = 'bücher';
      create view shop.items as select item from shop.orders; create role viewer; grant select on shop.items to viewer;
      create user reader identified by 'other'; grant viewer to reader"`,
    query: `sql "select schema_name $user_databases order by 1"
      user=app MYSQL_PWD=$MYSQL_PASSWORD; sql 'select item from shop.orders'
      user=reader MYSQL_PWD=other; sql 'set role viewer; select item from shop.items'`,
  });
  expect(result).toBe("my blog\nshop\nbücher\nbücher");
});

const randomRoot = { MYSQL_RANDOM_ROOT_PASSWORD: "1", MYSQL_USER: "app", MYSQL_PASSWORD: password };

test.each(["mariadb", "mysql"])("%s uses the application's account if root's password is random", async (preset) => {
  const result = await dumpAndRestore(preset, {
    entryPoint: entryPoints.mysql,
    env: { ...(await getMysqlEnv(preset)), ...randomRoot },
    change: `sql "update shop.orders set item = 'bücher'"`,
    query: "sql 'select item from shop.orders'",
  });
  expect(result).toBe("bücher");
});

test("mariadb fails a dump that would lack a database", async () => {
  const env = await getMysqlEnv("mariadb");
  const INIT = `create database hidden; ${env["INIT"]}`;
  const server = await startServer(entryPoints.mysql, { ...env, ...randomRoot, INIT }, password);
  const { code, stderr } = await server.exec(getCommands("mariadb").command);
  expect([code, stderr]).toEqual([1, expect.stringContaining("can read only 1 of the 2 databases")]);
});

test.each([
  ["without", {}],
  ["with", { MONGO_INITDB_ROOT_USERNAME: "admin", MONGO_INITDB_ROOT_PASSWORD_FILE: "/run/password" }],
])("mongo restores over an init script, %s a root user", async (_, credentials) => {
  await downloadPackages();
  const directories = (await findOrInstallMongodb()).map((path) => dirname(path));
  const createUser = `import os, pymongo; db = pymongo.MongoClient(); db.shop.orders.create_index("item"); name = os.getenv("MONGO_INITDB_ROOT_USERNAME")
name and db.admin.command("createUser", name, pwd=open("/run/password").read().strip(), roles=["root"])`;
  const result = await dumpAndRestore("mongo", {
    entryPoint: entryPoints.mongo,
    env: {
      ...credentials,
      PATH: `${systemPath}:${directories.join(":")}`,
      PYTHONPATH: `${unpacked}/usr/lib/python3/dist-packages`,
      INIT: `python3 -c '${createUser}'; echo '{"_id": 1, "item": "seed"}' | mongoimport -d shop -c orders`,
    },
    change: `echo '{"_id": 1, "item": "bücher"}' | connect mongoimport -d shop -c orders --mode upsert
      python3 -c 'import pymongo, sys; db = pymongo.MongoClient(username=sys.argv[1] or None, password=sys.argv[2] or None)
db.admin.command("createUser", "reader", pwd="other", roles=["readAnyDatabase"])' "$user" "$password"`,
    query: "user=reader password=other; connect mongoexport -d shop -c orders",
  });
  expect(result).toBe('{"_id":1,"item":"bücher"}');
});
