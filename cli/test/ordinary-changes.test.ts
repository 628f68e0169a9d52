import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import { type Document, parse, parseDocument } from "yaml";
import { Cluster } from "./cluster.ts";
import { skein } from "./session.ts";

/* Routine work must never meet the gate or a warning, or people would leave --yes in their pipelines. */

let cluster: Cluster;
let directory: string;
let environment: Record<string, string>;
beforeEach(async () => {
  cluster = await Cluster.start();
  directory = mkdtempSync(join(tmpdir(), "skein-ordinary-"));
  environment = {};
});
afterEach(async () => {
  await cluster.stop();
  rmSync(directory, { recursive: true });
});

const read = (path: string): string => readFileSync(new URL(`../../${path}`, import.meta.url), "utf8");
const run = (line: string) => skein(line.split(" "), { host: cluster.host, directory, environment });

function deploy(file: Document, stack: string) {
  writeFileSync(join(directory, "compose.yml"), String(file));
  return run(`stack deploy -d --prune --resolve-image=never ${stack}`);
}

/** Applies a change, which is a command, or the path and the new value of a key. `undefined` deletes the key. */
async function apply(file: Document, stack: string, [what, value]: Change): Promise<string> {
  const path = what.split(".");
  if (what.startsWith("$")) environment[what.slice(1)] = String(value);
  else if (!what.includes(" ") && value === undefined) expect(file.deleteIn(path), what).toBe(true);
  else if (!what.includes(" ")) file.setIn(path, file.createNode(value));
  const { exitCode, stderr } = await (what.includes(" ") ? run(what) : deploy(file, stack));
  expect(exitCode, `${what}: ${stderr}`).toBe(0);
  // These nodes run no backup jobs, so the backup before a database's new image would last until its deadline.
  for (const { id } of [...cluster.world.state.unfinishedBackupRuns()]) {
    expect(what).toBe("services.db.image");
    cluster.world.mustRun({ kind: "cancelBackupRun", id });
    cluster.runTasks();
  }
  for (const { id, nodeId, desiredState, status } of [...cluster.world.state.tasks()]) {
    if (desiredState !== "complete" || status.state !== "running") continue;
    const report = { taskId: id, state: "complete", timestamp: cluster.world.now, message: "", exitCode: 0 };
    cluster.world.observe({ kind: "reports", nodeId, reports: [report] });
    cluster.runTasks();
  }
  return stderr.replaceAll(/^note: .*\n( .*\n)*/gm, "");
}

type Change = readonly [what: string, value?: unknown];

const [web, worker, db] = ["services.web", "services.worker", "services.db"];
const shopChanges: readonly Change[] = [
  [`${web}.image`, "shop:2"],
  [`${worker}.image`, "shop:2"],
  [`${web}.image`, "shop:1"],
  [`${web}.deploy.replicas`, 4],
  [`${web}.deploy.replicas`, 1],
  [`${worker}.deploy.replicas`, 0],
  [`${worker}.deploy.replicas`, 2],
  [`${web}.environment`, { DEBUG: "1" }],
  [`${web}.environment.DEBUG`, "0"],
  [`${web}.environment.DEBUG`],
  // biome-ignore lint/suspicious/noTemplateCurlyInString: These are variables of the compose file.
  [`${web}.environment`, { LEVEL: "${LEVEL:-info}", PROXY: "${PROXY:-}" }],
  ["$LEVEL", "debug"],
  ["$DB_PASSWORD", "second"],
  [`${worker}.command`, "python3 worker.py --fast"],
  [`${worker}.stop_grace_period`, "1m"],
  [`${worker}.labels`, { team: "orders" }],
  [`${web}.healthcheck.interval`, "5s"],
  [`${web}.deploy.resources`, { limits: { memory: "512M" } }],
  [`${web}.x-skein.release.command`, "python3 migrate.py --all"],
  [`${web}.x-skein.http.compress`, true],
  [`${web}.x-skein.http.admin`, { host: "shop.test", port: 8000, path: "/admin", allow: "10.0.0.0/8" }],
  [`${web}.x-skein.http.admin.allow`, "10.1.0.0/16"],
  [`${web}.x-skein.http.api`, { host: "api.shop.test", port: 8000 }],
  [`${web}.ports`, ["8080:8000"]],
  [`${web}.ports`],
  ["volumes.uploads", {}],
  [`${web}.volumes`, ["uploads:/uploads"]],
  [`${web}.image`, "shop:3"],
  [`${web}.image`, "shop:2"],
  [`${db}.image`, "postgres:17.2"],
  [`${db}.image`, "postgres:17.3"],
  [`${db}.shm_size`, "256mb"],
  [`${db}.command`, "postgres -c max_connections=200"],
  [`${db}.x-skein.backup.schedule`, "@hourly"],
  [`${db}.x-skein.backup.keep`, "14d/8w/12m"],
  [`${db}.x-skein.standby`, "1m"],
  ["services.cache", { image: "memcached:1" }],
  ["services.cache"],
  ["configs", { banner: { content: "one" } }],
  [`${web}.configs`, ["banner"]],
  ["configs.banner.content", "two"],
  ["configs.banner.content", "one"],
  ["service scale -d shop_worker=5"],
  [`${worker}.image`, "shop:3"],
  ["service stop -d shop_db"],
  ["service start -d shop_db"],
  ["service restart -d shop_db"],
  ["service stop -d shop_worker"],
  [`${worker}.image`, "shop:4"],
  ["service update -d --no-resolve-image --image shop:5 shop_worker"],
];

test("fifty ordinary changes to the shop need no confirmation, and print no warning", {
  timeout: 240_000,
}, async () => {
  const target = { url: "/backups", key: "key", credentials: {} };
  cluster.world.mustRun({ kind: "addBackupTarget", id: "offsite", target });
  cluster.enableProxy();
  cluster.play("nodes w1");
  environment = { SHOP_HOST: "shop.test", DB_PASSWORD: "first" };
  const file = parseDocument(read("deploy/examples/shop/compose.yml").replaceAll("build: .", "image: shop:1"));
  const output = [await apply(file, "shop", ["name", "shop"])];
  for (const change of shopChanges) {
    output.push(await apply(file, "shop", change));
    expect(cluster.world.state.stack("shop").revisions.at(-1).state, change[0]).toBe("succeeded");
  }
  expect([shopChanges.length, output.join("")]).toEqual([50, ""]);
});

const apps: Record<string, { compose: string; files?: Record<string, string> }> = parse(
  read("client/compose/test/examples/apps.yml"),
);

test.each(Object.entries(apps))("ordinary changes to %s print no warning", { timeout: 60_000 }, async (_, app) => {
  for (const [path, text] of Object.entries(app.files ?? {})) {
    mkdirSync(dirname(join(directory, path)), { recursive: true });
    writeFileSync(join(directory, path), text);
  }
  const file = parseDocument(app.compose);
  const [key = ""] = Object.keys(file.toJS().services);
  const first = await apply(file, "app", ["name", "app"]);
  const changes: readonly Change[] = [
    [`services.${key}.image`, "registry.example/app:9999"],
    [`services.${key}.stop_grace_period`, "45s"],
  ];
  for (const change of changes) expect(await apply(file, "app", change)).toBe("");
  expect(first).toBe("");
});
