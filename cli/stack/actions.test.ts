import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import { dependsOnLabel } from "../../model/labels/stack.ts";
import { isStopped } from "../../model/labels/stopped.ts";
import { Cluster } from "../test/cluster.ts";
import { type Outcome, skein } from "../test/session.ts";

/* Tests `stack stop`, `start` and `restart` against the real API and planner. */

let cluster: Cluster;
let directory: string;
beforeEach(async () => {
  cluster = await Cluster.start();
  directory = mkdtempSync(join(tmpdir(), "skein-stack-actions-"));
});
afterEach(async () => {
  await cluster.stop();
  rmSync(directory, { recursive: true });
});

const tryRun = (...args: string[]): Promise<Outcome> => skein(args, { host: cluster.host, directory });

async function run(...args: string[]): Promise<readonly string[]> {
  const { exitCode, stdout, stderr } = await tryRun(...args);
  expect(exitCode, stderr).toBe(0);
  return stdout.split("\n").filter((line) => /^\w+ing service/.test(line));
}

/** Without `hasOrder`, the specs are those that older versions created for the file with `depends_on`. */
function writeFile(hasOrder = true, image = "app:1", isAtOnce = false): void {
  const after = (name: string, deploy = {}): object => {
    if (!hasOrder) return { deploy };
    return isAtOnce
      ? { deploy: { ...deploy, labels: { [dependsOnLabel]: name === "migrate" ? "db,migrate" : name } } }
      : { deploy, depends_on: [name] };
  };
  const services = {
    app: { image, ...after("migrate") },
    db: { image: "db:1" },
    migrate: { image: "app:1", ...after("db", { mode: "replicated-job" }) },
    proxy: { image: "proxy:1", ...after("app") },
  };
  writeFileSync(join(directory, "compose.yml"), JSON.stringify({ services }));
}

async function deploy(hasOrder = true, image = "app:1"): Promise<void> {
  // Only record the order, so that all services are created while the job is still running.
  writeFile(hasOrder, image, true);
  await run("stack", "deploy", "-d", "--resolve-image=never", "shop");
}

async function deployRevision(): Promise<void> {
  writeFile();
  await run("stack", "deploy", "--resolve-image=never", "shop");
}

/** Lets the managers' clock pass the timeout once the command prints its first step. */
function runUntilTimeout(action: string): Promise<Outcome> {
  const onPrint = (text: string): void => void (/^\w+ing service/.test(text) && cluster.play("wait 5000"));
  return skein(["stack", action, "--timeout=5s", "shop"], { host: cluster.host, directory, onPrint });
}

const getService = (key: string) => cluster.world.state.serviceByName(`shop_${key}`);
const listTaskIds = (): readonly string[] => [...cluster.world.state.tasks()].map(({ id }) => id).toSorted();
const completeJob = (): void => cluster.play("report shop_migrate.m1a=complete");
const skipped = "Skipping service shop_migrate: the job has finished";

test("creates each service after its dependencies are running, and waits for all services", async () => {
  const services = { web: { image: "web", depends_on: ["db"] }, db: { image: "db" } };
  writeFileSync(join(directory, "compose.yml"), JSON.stringify({ services }));
  const { stdout } = await tryRun("stack", "deploy", "--resolve-image=never", "shop");
  expect(stdout).toMatch(
    /Creating network shop_default\n[\s\S]*Creating service shop_db\n[\s\S]*Creating service shop_web\n/,
  );
  expect(stdout).toMatch(/\nshop_web +1\/1 +1 +running\n$/);
});

test("stops dependents first and starts them last, and neither they nor a deploy rerun a completed job", async () => {
  await deploy();
  completeJob();
  const stopping = ["Stopping service shop_proxy", "Stopping service shop_app", skipped, "Stopping service shop_db"];
  expect(await run("stack", "stop", "shop")).toEqual(stopping);
  expect([...cluster.world.state.tasks()].filter(({ status }) => status.state === "running")).toEqual([]);
  const starting = ["Starting service shop_db", skipped, "Starting service shop_app", "Starting service shop_proxy"];
  expect(await run("stack", "start", "shop")).toEqual(starting);
  expect([...cluster.world.state.tasks()].filter(({ status }) => status.state === "running")).toHaveLength(3);
  await run("stack", "stop", "-d", "shop");
  await deploy();
  await run("stack", "stop", "-d", "shop");
  await deployRevision();
  expect(getService("migrate")?.jobIteration).toBe(0);
});

test("does not rerun a completed job that was stopped separately", async () => {
  await deploy();
  completeJob();
  await run("service", "stop", "shop_migrate");
  const before = listTaskIds();
  await run("stack", "start", "shop");
  expect(listTaskIds()).toEqual(before);
});

test("restarts dependencies first, and skips jobs and stopped services", async () => {
  await deploy();
  await run("service", "stop", "shop_proxy");
  expect(await run("stack", "restart", "shop")).toEqual([
    "Restarting service shop_db",
    "Skipping service shop_migrate: it is a job",
    "Restarting service shop_app",
    "Skipping service shop_proxy: it is stopped",
  ]);
  expect(["db", "migrate", "app"].map((key) => getService(key)?.spec.TaskTemplate.ForceUpdate)).toEqual([1, 0, 1]);
});

test("leaves the dependents stopped when a dependency does not start", async () => {
  await deploy();
  completeJob();
  await run("stack", "stop", "shop");
  await run("node", "update", "--availability=drain", "m1");
  const { exitCode, stderr } = await runUntilTimeout("start");
  expect(exitCode).toBe(1);
  expect(stderr).toContain("services not started: shop_migrate, shop_app, shop_proxy");
  expect(isStopped(getService("app")?.spec ?? { Labels: {} })).toBe(true);
});

test("names the node that is down when a stop cannot be confirmed, and `--detach` stops the rest", async () => {
  await deploy();
  cluster.play("kill m1");
  const { exitCode, stderr } = await runUntilTimeout("stop");
  expect(exitCode).toBe(1);
  expect(stderr).toMatch(/shop_proxy: a node is down.*--detach/);
  await run("stack", "stop", "--detach", "shop");
  expect(isStopped(getService("db")?.spec ?? { Labels: {} })).toBe(true);
});

test.each([deploy, deployRevision])(
  "records the order of an older stack without restarting a task, rerunning a job or losing the rollback (%#)",
  async (redeploy) => {
    await deploy(false, "app:0");
    await deploy(false);
    completeJob();
    const before = listTaskIds();
    await redeploy();
    expect(listTaskIds()).toEqual(before);
    expect(getService("migrate")?.jobIteration).toBe(0);
    expect(getService("app")?.spec.Labels[dependsOnLabel]).toBe("db,migrate");
    await run("service", "rollback", "-d", "shop_app");
    expect(getService("app")?.spec.TaskTemplate.ContainerSpec.Image).toBe("app:0");
  },
);

test.each([
  ["stack", "start", "shop"],
  ["service", "start", "shop_app"],
])("`%s %s` does not report a rollback from before the stop as a failure", async (...args) => {
  await deploy(true, "app:0");
  await deploy();
  completeJob();
  await run("service", "rollback", "shop_app");
  await run("stack", "stop", "shop");
  await run(...args);
});

test("stops every service when the labels form a cycle", async () => {
  await deploy();
  await run("service", "update", "-d", "--no-resolve-image", `--label-add=${dependsOnLabel}=proxy`, "shop_db");
  expect(await run("stack", "stop", "shop")).toHaveLength(4);
});

test("fails for a viewer, for another stack's deployer, and for a restart of a stopped stack", async () => {
  await deploy();
  cluster.callAs({ name: "ann", role: "view" });
  expect((await tryRun("stack", "stop", "shop")).stderr).toContain("requires the deploy role");
  cluster.callAs({ name: "bob", role: "deploy", stacks: ["blog"] });
  expect(await tryRun("stack", "stop", "shop")).toMatchObject({
    exitCode: 1,
    stderr: "nothing found in stack: shop\n",
  });
  cluster.callAs({ name: "eve", role: "deploy", stacks: ["shop"] });
  await run("stack", "stop", "shop");
  expect((await tryRun("stack", "restart", "shop")).stderr).toContain("skein stack start shop");
});

test("starts the remaining services after `stack start` is interrupted while a dependency starts", async () => {
  await deploy();
  completeJob();
  await run("stack", "stop", "-d", "shop");
  cluster.pauseTasks();
  const options = { host: cluster.host, directory, interruptAt: "Starting service shop_db" };
  const { exitCode, stderr } = await skein(["stack", "start", "shop"], options);
  expect([exitCode, stderr]).toEqual([130, expect.stringContaining("The start continues in the background.")]);
  cluster.runTasks();
  expect(listStopped()).toEqual([]);
});

test("says that the deploy continues when `stack deploy` is interrupted while a dependency starts", async () => {
  writeFile();
  cluster.pauseTasks();
  const options = { host: cluster.host, directory, interruptAt: "shop_db: 0/1" };
  const { exitCode, stderr } = await skein(["stack", "deploy", "--resolve-image=never", "shop"], options);
  expect([exitCode, stderr]).toEqual([130, expect.stringMatching(/continues in the background.*shop_app/)]);
});

const create = (name: string, ...labels: string[]): void =>
  cluster.play([`create ${name} label=com.docker.stack.namespace:${name.split("_")[0]}`, ...labels].join(" "));
const listStopped = (): readonly string[] =>
  [...cluster.world.state.services()].flatMap(({ spec }) => (isStopped(spec) ? [spec.Name] : [])).toSorted();

test("starts only the services that `stack stop` has stopped, and never a service that is declared as stopped", async () => {
  create("shop_web");
  create("shop_cron");
  create("shop_mailer", "skein.stopped=true");
  await run("service", "stop", "shop_cron");
  for (const action of ["stop", "stop", "start"]) await run("stack", action, "shop");
  expect(listStopped()).toEqual(["shop_cron", "shop_mailer"]);
  cluster.play("update shop_web skein.stopped=true");
  await run("stack", "start", "shop");
  expect(listStopped()).toEqual(["shop_mailer", "shop_web"]);
});

test("starts a stack that an older manager has stopped", async () => {
  for (const name of ["shop_web", "shop_db"]) create(name, "skein.stopped=true");
  await run("stack", "start", "shop");
  expect(listStopped()).toEqual([]);
});

test("restarts no service when the update of one service is held", async () => {
  create("shop_db");
  create("shop_web", "replicas=2", "skein.canary=1");
  for (const line of ["work", "update shop_web image=web:2", "work"]) cluster.play(line);
  const before = listTaskIds();
  const { exitCode, stderr } = await tryRun("stack", "restart", "shop");
  expect([exitCode, listTaskIds()]).toEqual([1, before]);
  expect(stderr).toContain("the update of shop_web is at the release command or canary stage");
});

test("warns about the routes that a stop breaks, and shows the stack as stopped", async () => {
  cluster.enableProxy();
  const route = (host: string): string => `skein.http.host=${host} skein.http.port=80 skein.http.tls=off`;
  create("auth_sso", route("sso.test"));
  create("wiki_web", route("wiki.test"), "skein.http.forward-auth=auth_sso/check");
  expect((await tryRun("stack", "stop", "auth")).stderr).toContain("auth_sso is the forward-auth service of wiki_web");
  expect((await tryRun("stack", "services", "auth")).stdout).toContain("0/1 (stopped)");
  expect((await tryRun("stack", "ls")).stdout).toMatch(/STOPPED\nauth +1 +1\nwiki +1 +0/);
  expect((await tryRun("route", "inspect", "http://sso.test")).stdout).toContain("auth_sso is stopped");
  expect((await tryRun("__complete", "route", "inspect", "")).stdout).toContain("http://wiki.test");
});
