import { chmodSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { afterEach, beforeEach, expect, test } from "vitest";
import { parse } from "yaml";
import type { ContainerSpec } from "../../model/service/spec.ts";
import { Cluster } from "../test/cluster.ts";
import { type Outcome, skein } from "../test/session.ts";

/* Tests bind mounts with relative sources against the real API and planner. */

let cluster: Cluster;
let root: string;
let directory: string;
beforeEach(async () => {
  cluster = await Cluster.start();
  root = mkdtempSync(join(tmpdir(), "skein-local-mounts-"));
  directory = join(root, "shop");
});
afterEach(async () => {
  await cluster.stop();
  rmSync(root, { recursive: true });
});

type Files = Readonly<Record<string, string | Uint8Array>>;

function write(files: Files): void {
  for (const [name, content] of Object.entries(files)) {
    mkdirSync(dirname(join(directory, name)), { recursive: true });
    writeFileSync(join(directory, name), content);
  }
}

function mount(...volumes: readonly string[]): void {
  const items = volumes.map((volume) => `      - ${volume}\n`).join("");
  write({ "compose.yml": `services:\n  web:\n    image: nginx\n    volumes:\n${items}volumes: { data: }\n` });
}

const run = (...args: string[]): Promise<Outcome> =>
  skein(args, { host: cluster.host, directory, environment: { HOME: root } });
const tryDeploy = (...flags: string[]): Promise<Outcome> =>
  run("stack", "deploy", "-d", "--resolve-image=never", ...flags, "shop");

async function deploy(...flags: string[]): Promise<Outcome> {
  const outcome = await tryDeploy(...flags);
  expect(outcome.exitCode, outcome.stderr).toBe(0);
  return outcome;
}

const getService = () => cluster.world.state.serviceByName("shop_web");
const getContainer = (): Partial<ContainerSpec> => getService()?.spec.TaskTemplate.ContainerSpec ?? {};

/** Returns the content of the service's configs, by target. */
function readMountedFiles(): Record<string, string> {
  const configs = [...cluster.world.state.configs()];
  return Object.fromEntries(
    (getContainer().Configs ?? []).map(({ File, ConfigID }) => [
      File?.Name,
      atob(configs.find(({ id }) => id === ConfigID)?.spec.Data ?? ""),
    ]),
  );
}

const addNode = (): void => cluster.play("nodes w1");
const createFiles = (name: string, count: number): Files =>
  Object.fromEntries(Array.from({ length: count }, (_, index) => [`${name}/${"long-name-".repeat(5)}${index}`, "x"]));

test("uploads a file with a private key as a secret", async () => {
  addNode();
  write({ "tls/key.pem": "-----BEGIN EC PRIVATE KEY-----\n", "tls/cert.pem": "certificate" });
  mount("./tls:/etc/tls:ro");
  expect((await deploy()).stderr).not.toContain("warning");
  expect(readMountedFiles()).toEqual({ "/etc/tls/cert.pem": "certificate" });
  expect(getContainer().Secrets).toMatchObject([{ File: { Name: "/etc/tls/key.pem" } }]);
});

test("uploads a file, updates the service only when the file changes, and restores it with a rollback", async () => {
  addNode();
  mount("./site.conf:/etc/site.conf:ro");
  write({ "site.conf": "one" });
  expect((await deploy("--dry-run")).stdout).toMatch(/create +config shop_site\.conf-\w{8}: upload of \.\/site\.conf/);
  expect((await deploy()).stderr).toBe("");
  expect(getContainer().Mounts).toBeUndefined();
  await deploy("--prune");
  expect(getService()?.specVersion).toBe(1);
  // The second round rolls back to a version that is no longer among the newest two.
  for (const content of ["two", "three"]) {
    write({ "site.conf": content });
    const { stdout: preview } = await deploy("--dry-run");
    expect(preview).toContain("restart service shop_web");
    expect(preview).not.toContain("remove");
    await deploy();
    expect(readMountedFiles()).toEqual({ "/etc/site.conf": content });
    expect(await run("service", "rollback", "-d", "shop_web")).toMatchObject({ exitCode: 0 });
    expect(readMountedFiles()).toEqual({ "/etc/site.conf": "one" });
  }
});

test("restarts nothing when the same project is deployed from another directory", async () => {
  addNode();
  for (const name of ["shop", "checkout"]) {
    directory = join(root, name);
    mount("./conf:/conf:ro");
    write({ "conf/a": "a", "conf/.DS_Store": name });
    await deploy();
  }
  expect(getService()?.specVersion).toBe(1);
});

test("uploads a read-only directory onto a tmpfs, with executable bits and unchanged bytes", async () => {
  addNode();
  mount("./conf/:/conf/:ro", "data:/conf/cache", "./other:/conf/a:ro");
  const text = "\xff\xfe{{a}}\r\n\0";
  write({ "conf/a": "hidden", "conf/cache/b": "hidden", other: "other", "conf/run": "x" });
  write({ "conf/é d/$a b": Buffer.from(text, "latin1"), "conf/.keep": "" });
  chmodSync(join(directory, "conf/run"), 0o700);
  symlinkSync("../other", join(directory, "conf/link"));
  await deploy();
  expect(readMountedFiles()).toEqual({
    "/conf/.keep": '{{""}}',
    "/conf/a": "other",
    "/conf/link": "other",
    "/conf/run": "x",
    "/conf/é d/$a b": text,
  });
  const { Configs = [], Mounts = [] } = getContainer();
  expect(Configs.filter(({ File }) => File?.Mode === 0o555).map(({ File }) => File?.Name)).toEqual(["/conf/run"]);
  expect(Mounts).toContainEqual({ Type: "tmpfs", Target: "/conf", ReadOnly: true, TmpfsOptions: { Mode: 0o755 } });
});

test("uploads several directories of the maximum size to one service", async () => {
  addNode();
  mount("./a:/a:ro", "./b:/b:ro", "./c:/c:ro");
  write({ ...createFiles("a", 100), ...createFiles("b", 100), ...createFiles("c", 100) });
  await deploy();
  expect(getContainer().Configs).toHaveLength(300);
}, 60_000);

test.each<[string, Files, string]>([
  ["./db:/db", { "db/a": "a" }, 'is a writable directory.*"./db:/db:ro".*"db:/db".*"/absolute/path:/db"'],
  ["./db:/db", { "db/.gitkeep": "", "db/a": "\0" }, 'mount it. To store data, write "db:/db"'],
  ["./a.sql:/a", { "a.sql": "x".repeat(1_024_000) }, "copy it into the image(?!.*volume)"],
  ["./a.conf:/a.conf", {}, "To upload it, create ./a.conf(?!.*volume)"],
  ["./db:/db", {}, "does not exist"],
  ["./db:/db", { db: "" }, "is an empty writable file"],
  ["./db:/db", { db: "SQLite format 3\0" }, "is a writable binary file"],
  ["./db:/db:ro", { db: "x".repeat(1_024_000) }, "is too large"],
  ["./db:/db:ro", createFiles("db", 101), "more than 100 files"],
  ["./db:/db:ro", { "db/a": "x".repeat(600_000), "db/b": "x".repeat(600_000) }, "more than 1 MiB"],
  ["~/shop/db:/db:ro", { db: "key" }, "is in your home directory"],
])("refuses %s with its line, and changes nothing (case %#)", async (volume, files, reason) => {
  addNode();
  mount(volume);
  write(files);
  const { exitCode, stdout, stderr } = await tryDeploy();
  expect({ exitCode, stdout }).toEqual({ exitCode: 1, stdout: "" });
  expect(stderr).toMatch(new RegExp(String.raw`^compose.yml:5:9 services.web.volumes\[0\]: .*${reason}`));
});

test.each(["./conf:/conf:ro", "./conf/link:/link:ro"])("refuses a link out of the project in %s", async (volume) => {
  addNode();
  mount(volume);
  write({ "conf/a": "a", "../password": "secret" });
  symlinkSync("../../password", join(directory, "conf/link"));
  expect((await tryDeploy()).stderr).toContain("password outside the project");
  mount("../password:/password:ro");
  await deploy();
});

test.each([
  ["./a:/a", "text", "read-only in the container"],
  ["./a:/a:ro", "#!/bin/sh\r\n", "Windows line endings"],
  ["$PWD/a:/a:ro", "text", "$PWD is a path on this computer"],
])("warns about %s with the content %j", async (volume, content, warning) => {
  addNode();
  mount(volume);
  write({ a: content });
  expect((await deploy()).stderr).toContain(warning);
  expect((await run("stack", "config")).stderr).toContain(warning);
});

test("keeps bind mounts on a single node that has the paths, and after a second node has joined", async () => {
  mount("./db:/db", "./a:/a:ro");
  write({ "db/a": "a", a: "a" });
  expect((await deploy("--strict")).stderr.trim().split("\n")).toEqual([
    expect.stringMatching(/^note: .*: \.\/db is mounted from the node, not uploaded/),
    expect.stringMatching(/^note: .*: \.\/a is mounted from the node, not uploaded/),
  ]);
  expect((await deploy()).stderr).toBe("");
  expect(getContainer().Mounts?.map(({ Source }) => Source)).toEqual([`${directory}/db`, `${directory}/a`]);
  addNode();
  expect((await deploy()).stderr).toContain(`already mounts ${directory}/db`);
  expect(getService()?.specVersion).toBe(1);
});

test("suggests one new volume for each directory, and names the mounts that need no change", async () => {
  addNode();
  mount("./plugins:/a", "./client/plugins:/b", "./data:/c", "./site.conf:/site.conf:ro");
  write({ "site.conf": "a" });
  const { stderr } = await tryDeploy();
  expect(stderr.match(/(?<=add ")[\w-]+/g)).toEqual(["plugins", "client-plugins", "data-data"]);
  expect(stderr).toContain("./site.conf needs no change");
});

test("restarts a service on a single node only when a mounted file has changed", async () => {
  // An absolute source gives the spec that older versions deployed.
  mount(`${directory}/a:/a:ro`, `${directory}/db:/db`, `${directory}/db:/view:ro`);
  write({ a: "one", "db/a": "one" });
  await deploy();
  mount("./a:/a:ro", "./db:/db", "./db:/view:ro");
  const restarts = async (files: Files): Promise<boolean> => {
    const before = getContainer();
    write(files);
    await deploy();
    return !isDeepStrictEqual(getContainer(), before);
  };
  for (const files of [{}, { a: "one" }, { "db/a": "two" }]) expect(await restarts(files)).toBe(false);
  for (const a of ["two", "one"]) expect([await restarts({ a }), await restarts({})]).toEqual([true, false]);
  addNode();
  expect(await restarts({})).toBe(false);
});

test("reports all necessary edits at once, and moves the reader of a data directory to the writer's volume", async () => {
  addNode();
  const services = {
    a: { image: "a", cpu_shares: 1, volumes: ["./db:/db"] },
    b: { image: "a", volumes: ["./db:/db"], stop_signal: "SIGNONE" },
    c: { image: "a", volumes: ["./db:/view:ro"] },
  };
  write({ "compose.yml": JSON.stringify({ services }), "db/.gitkeep": "" });
  const { exitCode, stderr } = await tryDeploy();
  expect(exitCode).toBe(1);
  expect(stderr.trim().split("\n")).toEqual(
    ["cpu_shares", '"db:/db"', '"db:/view:ro"', "SIGNONE"].map((text) => expect.stringContaining(text)),
  );
});

test("suggests creating a missing path on a single node", async () => {
  mount("./db:/db");
  const { stderr: advice } = await tryDeploy();
  expect(advice).toContain(`create ${directory}/db on the node`);
  expect(advice).toMatch(/skein volume import.*To keep files that are on the node, write their path there/s);
});

test("does not replace a writable bind mount that was deployed from another directory", async () => {
  addNode();
  mount("/srv/shop/state.json:/state.json");
  await deploy();
  mount("./state.json:/state.json");
  write({ "state.json": "{}" });
  expect((await tryDeploy()).stderr).toContain("mounts /srv/shop/state.json from its node, which may hold data");
});

test("uploads a file whose deployed bind mount has never worked", async () => {
  addNode();
  mount(`${directory}/a:/a`);
  write({ a: "a" });
  const created = cluster.pauseUntilServiceExists("shop_web");
  await deploy();
  await created;
  const [task] = cluster.world.state.tasks();
  if (task?.nodeId === undefined) throw new Error("the task has no node");
  const error = `invalid mount config for type "bind": bind source path does not exist: ${directory}/a`;
  const report = {
    taskId: task.id,
    state: "rejected",
    timestamp: cluster.world.now,
    message: "preparing",
    error,
  } as const;
  cluster.world.observe({ kind: "reports", nodeId: task.nodeId, reports: [report] });
  mount("./a:/a");
  await deploy();
  expect(readMountedFiles()).toEqual({ "/a": "a" });
});

test("uploads files for a deployer who may not use bind mounts, even if the only node has the paths", async () => {
  cluster.callAs({ name: "ann", role: "deploy", stacks: ["shop"] });
  mount("./conf:/conf:ro");
  write({ "conf/a": "a" });
  await deploy();
  expect(readMountedFiles()).toEqual({ "/conf/a": "a" });
  cluster.callAs({ name: "root", role: "admin" });
  await deploy();
  expect(getService()?.specVersion).toBe(1);
});

test("`stack config` keeps sources relative, and only warns about a data directory", async () => {
  mount("./db:/db", "~/a:/a");
  write({ "db/a": "a" });
  directory = root;
  const { exitCode, stdout, stderr } = await run("stack", "config", "-c", "shop/compose.yml");
  expect(exitCode).toBe(0);
  expect(stderr).toMatch(/^warning: .*is a writable directory/);
  expect(parse(stdout).services.web.volumes).toMatchObject([{ source: "./shop/db" }, { source: "~/a" }]);
});
