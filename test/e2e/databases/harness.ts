import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { Lab } from "../../../deploy/lab/lab.ts";
import type { Output } from "../../../deploy/tools/command.ts";
import { eventually, labName } from "../harness/cluster.ts";
import { buildDatabaseImage, databaseImage } from "./image.ts";

/**
 * This script checks that both databases are intact. It also checks that they contain every transaction that was
 * acknowledged before the backup.
 */
const checkScript = `set -e
test "$(cat /run/secrets/token)" = token
pg_amcheck --install-missing --all --heapallindexed
test "$(psql -Atc 'select sum(abalance) = (select sum(delta) from pgbench_history) from pgbench_accounts')" = t
test "$(psql -Atc 'select count(*) from pgbench_history')" -ge "$(cat /checks/postgres)"
if [ -e /checks/sqlite ]; then
  test "$(sqlite3 /lite/db 'pragma integrity_check')" = ok
  test "$(sqlite3 /lite/db 'select count(*) = (select total from totals) from items')" = 1
  test "$(sqlite3 /lite/db 'select count(*) from items')" -ge "$(cat /checks/sqlite)"
fi`;

const sqliteSchema = `pragma journal_mode = wal;
create table items(id integer primary key, data blob); create index by_data on items(data);
create table totals(total); insert into totals values (0);`;
const sqliteTransaction = `begin immediate; insert into items(data) values (randomblob(200));
update items set data = randomblob(200) where id = abs(random()) % (select total + 1 from totals);
update totals set total = total + 1; commit;`;

/**
 * A lab with one manager and one worker. It runs the service shop_db, which has a PostgreSQL database and a SQLite
 * database.
 */
export class DatabaseLab {
  readonly lab: Lab;
  /** A directory that all hosts share. It is kept when the lab is recreated. */
  readonly directory = mkdtempSync(`${tmpdir()}/skein-databases-`);
  readonly keyFile = `${this.directory}/backup.key`;
  /** The host that runs the database. */
  host = "w1";

  constructor(suffix: string) {
    this.lab = new Lab(`${labName}${suffix}`);
    mkdirSync(`${this.directory}/checks`);
    writeFileSync(`${this.directory}/checks/check.sh`, checkScript);
    writeFileSync(`${this.directory}/token`, "token");
  }

  /** Destroys all hosts with their disks, and starts new hosts. */
  async recreate(): Promise<void> {
    await this.lab.down();
    await this.lab.up({ managers: 1, workers: 1, agents: true, images: [await buildDatabaseImage()] });
  }

  async close(): Promise<void> {
    await this.lab.down();
    rmSync(this.directory, { recursive: true });
  }

  /** Runs a shell script in the shared directory. */
  attempt(host: string, script: string): Promise<Output> {
    return this.lab.exec(host, ["sh", "-ec", `cd ${this.directory}\n${script}`]);
  }

  /** Like `attempt`, but returns standard output, and throws if the script fails. */
  async run(host: string, script: string): Promise<string> {
    const { code, stdout, stderr } = await this.attempt(host, script);
    if (code !== 0) throw new Error(`${script} on ${host}: exit code ${code}\n${stdout}${stderr}`);
    return stdout.trim();
  }

  /** Runs docker directly against the Docker Engine on the database's host. This works even while skeind is down. */
  async engine(args: string): Promise<string> {
    return await this.run(this.host, `DOCKER_HOST=unix://${this.lab.host(this.host).engineSocket}; docker ${args}`);
  }

  findContainer(): Promise<string> {
    return eventually(
      "the database's container",
      async () => (await this.engine("ps -q --filter name=shop_db.1")) || undefined,
    );
  }

  /** Runs a shell script in the database's container. */
  async exec(script: string, flags = ""): Promise<string> {
    return await this.engine(`exec ${flags} ${await this.findContainer()} sh -ec '${script.replaceAll("'", "'\\''")}'`);
  }

  async deploy(backup: Readonly<Record<string, string>>): Promise<void> {
    const db = {
      image: databaseImage,
      volumes: ["data:/data", "lite:/lite", `${this.directory}/checks:/checks:ro`],
      secrets: ["token"],
      healthcheck: { test: ["CMD", "pg_isready"], interval: "2s", timeout: "10s", retries: 30 },
      deploy: { placement: { constraints: ["node.role == worker"] }, update_config: { monitor: "1s" } },
      "x-skein": { backup: { to: "offsite", "verify-command": "sh /checks/check.sh", ...backup } },
    };
    writeFileSync(
      `${this.directory}/compose.yml`,
      JSON.stringify({ services: { db }, volumes: { data: {}, lite: {} }, secrets: { token: { file: "token" } } }),
    );
    await this.run("m1", "skein stack deploy --resolve-image never -c compose.yml shop");
  }

  async createTables(): Promise<void> {
    await this.exec(`pgbench -i -q; sqlite3 /lite/db "${sqliteSchema}"`);
  }

  /** Writes to both databases until the container stops. */
  async startWriters(): Promise<void> {
    const before = await this.countRows();
    await this.exec("pgbench --no-vacuum --client 2 --rate 100 --time 9999", "-d");
    await this.exec(
      `while :; do echo "${sqliteTransaction}"; usleep 10000; done | sqlite3 -cmd ".timeout 60000" /lite/db`,
      "-d",
    );
    await this.waitForWrites(before);
  }

  async countRows(): Promise<{ readonly postgres: number; readonly sqlite: number }> {
    const counts = await this.exec(
      `psql -Atc "select count(*) from pgbench_history"; sqlite3 -cmd ".timeout 60000" /lite/db "select count(*) from items" || echo 0`,
    );
    const [postgres = 0, sqlite = 0] = counts.split("\n").map(Number);
    return { postgres, sqlite };
  }

  /** Waits until both databases have more rows than `before`, and returns the new counts. */
  waitForWrites(before: RowCounts): Promise<RowCounts> {
    return eventually("new rows in both databases", async () => {
      const rows = await this.countRows();
      return rows.postgres > before.postgres && rows.sqlite > before.sqlite && rows;
    });
  }

  /** Sets the minimum row counts that the integrity check expects. A dump contains only the PostgreSQL database. */
  requireRows({ postgres, sqlite }: { readonly postgres: number; readonly sqlite?: number }): void {
    writeFileSync(`${this.directory}/checks/postgres`, `${postgres}`);
    if (sqlite === undefined) rmSync(`${this.directory}/checks/sqlite`, { force: true });
    else writeFileSync(`${this.directory}/checks/sqlite`, `${sqlite}`);
  }

  /** Returns the logs of skeind on all nodes. */
  readLogs(): string {
    return this.lab.nodes.map(({ skeinLog }) => readFileSync(skeinLog, "utf8")).join("\n");
  }
}

type RowCounts = Awaited<ReturnType<DatabaseLab["countRows"]>>;
