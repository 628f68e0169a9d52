import { spawn } from "node:child_process";
import { once } from "node:events";
import { chmodSync, cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { createInterface } from "node:readline";
import { beforeAll, expect, onTestFinished, test } from "vitest";
import { installShopPython } from "../setup/conda-programs.ts";
import { run } from "../tools/command.ts";

/* Runs the shop's server and migration runner with recent versions of Gunicorn and SQLAlchemy. The lab's images have older versions. */

const shop = `${import.meta.dirname}/shop`;
let binaries = "";

beforeAll(async () => {
  binaries = await installShopPython();
}, 600_000);

function createDirectory(): string {
  const directory = mkdtempSync(`${tmpdir()}/skein-shop-`);
  onTestFinished(() => rmSync(directory, { recursive: true }));
  return directory;
}

test("Gunicorn starts without an error under the Dockerfile's user and environment", async () => {
  const directory = createDirectory();
  chmodSync(directory, 0o1777);
  writeFileSync(`${directory}/web.py`, "def app(environment, start_response): pass\n");
  const dockerfile = readFileSync(`${shop}/Dockerfile`, "utf8").replace("=/tmp", `=${directory}`);
  const [, user = ""] = /^USER (\w+)$/m.exec(dockerfile) ?? [];
  const variables = [...dockerfile.matchAll(/^ENV (\S+)$/gm)].map(([, variable]) => variable);
  const command = JSON.parse(/^CMD (.*)$/m.exec(dockerfile)?.[1].replace("0.0.0.0:8000", "127.0.0.1:0") ?? "");
  // Like Docker, setpriv sets HOME from /etc/passwd. The capability lets the user run Python from a private clone.
  const capability = ["--inh-caps=+dac_read_search", "--ambient-caps=+dac_read_search"];
  const asUser = [`--reuid=${user}`, "--clear-groups", "--reset-env", ...capability];
  const server = spawn("setpriv", [...asUser, "env", `PATH=${binaries}`, ...variables, ...command], { cwd: directory });
  const closed = once(server, "close");
  onTestFinished(async () => {
    server.kill();
    await closed;
  });
  const lines = [];
  for await (const line of createInterface(server.stderr)) {
    lines.push(line);
    if (/control s(ocket|erver)/i.test(line)) break;
  }
  server.stderr.resume();
  expect(lines.filter((line) => !line.includes("[INFO]"))).toEqual([]);
  expect(lines.at(-1)).toContain("Control socket listening");
});

test("a migration may contain a colon and a percent sign", async () => {
  const directory = createDirectory();
  cpSync(`${shop}/app/migrate.py`, `${directory}/migrate.py`);
  writeFileSync(`${directory}/db.py`, 'import sqlalchemy\npool = sqlalchemy.create_engine("sqlite:///shop.db")\n');
  mkdirSync(`${directory}/migrations`);
  const options = '{"gift":false,"tax":"7%"}';
  writeFileSync(`${directory}/migrations/001.sql`, `create table orders as select '${options}' as options`);
  const query = 'import migrate, db; print(db.pool.connect().exec_driver_sql("select options from orders").scalar())';
  const { stdout } = await run(["env", `--chdir=${directory}`, `${binaries}/python3`, "-c", query]);
  expect(stdout.trim()).toBe(`applying 001.sql\n${options}`);
});
