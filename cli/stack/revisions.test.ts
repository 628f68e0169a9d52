import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { Cluster } from "../test/cluster.ts";
import { skein } from "../test/session.ts";

/* Tests how the CLI submits, watches, lists and restores stack revisions. */

let cluster: Cluster;
let directory: string;
beforeEach(async () => {
  cluster = await Cluster.start();
  cluster.enableProxy();
  directory = mkdtempSync(join(tmpdir(), "skein-deploy-"));
});
afterEach(async () => {
  await cluster.stop();
  rmSync(directory, { recursive: true });
});

const run = (line: string, options = {}) => skein(line.split(" "), { host: cluster.host, directory, ...options });

function write(version: number, web: object = {}): void {
  const services = {
    web: { image: `web:${version}`, depends_on: ["api"], configs: ["site"], ...web },
    api: { image: `api:${version}` },
    db: { image: "db:1", volumes: ["data:/data"] },
  };
  const file = { services, volumes: { data: {} }, configs: { site: { content: `version ${version}` } } };
  writeFileSync(join(directory, "compose.yml"), JSON.stringify(file));
}

function deploy(version: number, flags = "", options = {}) {
  write(version);
  return run(`stack deploy --resolve-image=never shop ${flags}`.trim(), options);
}

const getImage = (key: string) =>
  cluster.world.state.serviceByName(`shop_${key}`)?.spec.TaskTemplate.ContainerSpec.Image;
const getImages = () => ["api", "web"].map(getImage).join();
const readHistory = async () =>
  (await run("stack history --format {{.Revision}}/{{.Action}}/{{.State}} shop")).stdout.trim().split("\n");

/** Starts a deploy whose tasks do not start, and resolves once the managers have accepted it. */
async function startStuckDeploy(version: number, flags = "") {
  cluster.pauseTasks();
  const accepted = new Promise<void>((resolve) => cluster.onChange(resolve));
  const outcome = deploy(version, flags);
  await accepted;
  return { outcome };
}

function failApi(): void {
  for (const report of ["1b=ready", "1a=shutdown", "1b=failed:7"]) cluster.play(`report shop_api.${report}`);
  cluster.play("wait 1000");
}

test("prints only the services that change, and creates no revision for an unchanged stack", async () => {
  await deploy(1);
  const { stdout } = await deploy(2);
  expect(stdout).toMatch(
    /^Deploying revision 2 of stack shop\nCreating config shop_site.2\n.*All 3 services converged\n$/s,
  );
  expect(stdout.match(/^Updating service \w+/gm)).toEqual(["Updating service shop_api", "Updating service shop_web"]);
  expect(await deploy(2)).toEqual({ exitCode: 0, stdout: "Stack shop is unchanged\n", stderr: "" });
  expect(await readHistory()).toEqual(["2/deploy/succeeded", "1/deploy/succeeded"]);
});

test("keeps the order with --detach", async () => {
  await deploy(1);
  cluster.pauseTasks();
  expect(await deploy(2, "-d")).toMatchObject({
    exitCode: 0,
    stdout: expect.stringContaining("Remaining services: shop_web\n"),
  });
  expect(getImages()).toBe("api:2,web:1");
  cluster.runTasks();
  expect(getImages()).toBe("api:2,web:2");
});

test("continues after an interruption, and prints a command that undoes the deploy", async () => {
  for (const [version, undo] of [
    [1, "rm"],
    [2, "rollback"],
  ] as const) {
    cluster.pauseTasks();
    const stderr = expect.stringMatching(
      `The deploy continues .*shop_web\n.*\nTo undo it, run: skein stack ${undo} shop\n$`,
    );
    expect(await deploy(version, "", { interruptAt: "service shop_api" })).toMatchObject({ exitCode: 130, stderr });
    cluster.runTasks();
    expect(getImages()).toBe(`api:${version},web:${version}`);
  }
  expect((await run("stack rollback shop")).exitCode).toBe(0);
  expect(getImages()).toBe("api:1,web:1");
});

test("exits with code 1 when a newer deploy supersedes it", async () => {
  await deploy(1);
  const { outcome } = await startStuckDeploy(2);
  expect((await deploy(3, "-d")).stdout).toContain("(supersedes revision 2)");
  cluster.runTasks();
  expect(await outcome).toMatchObject({ exitCode: 1, stderr: expect.stringContaining("superseded by revision 3") });
  expect(getImages()).toBe("api:3,web:3");
});

test("lists the revision of each service after a failure", async () => {
  await deploy(1);
  const { outcome } = await startStuckDeploy(2);
  failApi();
  const { exitCode, stderr } = await outcome;
  expect(exitCode).toBe(1);
  expect(stderr).toContain("revision 2 of stack shop failed: service shop_api did not converge");
  expect(stderr).toMatch(
    /shop_api: revision 2\n.*shop_web: revision 1\nTo restore revision 1, run: skein stack rollback --to 1 shop\n$/s,
  );
});

test("fails the revision when --timeout expires", async () => {
  const { outcome } = await startStuckDeploy(1, "--timeout=2s --atomic");
  cluster.play("wait 2000");
  const stderr = expect.stringMatching(/has no successful revision.*timed out after 2s.*shop_web: not created\n$/s);
  expect(await outcome).toMatchObject({ exitCode: 1, stderr });
});

test("waits for the rollback of a failed --atomic deploy, and exits with code 1", async () => {
  await deploy(1);
  const { outcome } = await startStuckDeploy(2, "--atomic");
  failApi();
  cluster.runTasks();
  expect(await outcome).toMatchObject({
    exitCode: 1,
    stderr: expect.stringMatching(/was rolled back to revision 1\n$/),
  });
  expect(getImages()).toBe("api:1,web:1");
  expect(await readHistory()).toEqual(["3/rollback to 1/succeeded", "2/deploy/failed", "1/deploy/succeeded"]);
});

test("prints a command that ends the hanging release command of an earlier revision", async () => {
  await deploy(1);
  cluster.pauseTasks();
  write(1, { image: "web:2", "x-skein": { release: { command: "migrate" } } });
  await run("stack deploy --resolve-image=never -d shop");
  const task = [...cluster.world.state.tasks()].find(({ release }) => release !== undefined);
  for (const state of ["ready", "running"] as const) {
    const reports = [{ taskId: task.id, state, timestamp: cluster.world.now, message: state }];
    cluster.world.observe({ kind: "reports", nodeId: task.nodeId, reports });
  }
  const { stdout } = await deploy(3, "", { interruptAt: "--cancel" });
  expect(await run(/run: skein (.*)/.exec(stdout)?.[1] ?? "")).toMatchObject({ exitCode: 0 });
  expect(cluster.world.state.task(task.id)?.desiredState).toBe("shutdown");
  cluster.runTasks();
  expect(getImages()).toBe("api:3,web:3");
});

test("stops watching the rollback of an --atomic deploy after --timeout, and the rollback continues", async () => {
  await deploy(1);
  const { outcome } = await startStuckDeploy(2, "--atomic --timeout=2s -q");
  failApi();
  expect(await outcome).toMatchObject({ exitCode: 1, stderr: expect.stringContaining("The rollback continues") });
  cluster.play("wait 10000");
  cluster.runTasks();
  expect((await readHistory())[0]).toBe("3/rollback to 1/succeeded");
});

test.each([
  [{ deploy: { mode: "global" } }, "mode"],
  [{ "x-skein": { http: { host: "a.test", port: 80, "forward-auth": "missing/" } } }, "missing"],
])("changes no service when the managers reject %j", async (web, cause) => {
  await deploy(1);
  write(2, web);
  for (const flag of ["--dry-run", "-d"])
    expect(await run(`stack deploy --resolve-image=never ${flag} shop`)).toEqual({
      exitCode: 1,
      stdout: "",
      stderr: expect.stringContaining(cause),
    });
  expect(getImages()).toBe("api:1,web:1");
});

test("deploys a stack that exceeds the size limit of one request", async () => {
  writeFileSync(join(directory, "large"), "x".repeat(1_000_000));
  const configs = Object.fromEntries(Array.from({ length: 14 }, (_, index) => [`c${index}`, { file: "large" }]));
  const services = { web: { image: "web:1", configs: Object.keys(configs) } };
  writeFileSync(join(directory, "compose.yml"), JSON.stringify({ services, configs }));
  expect(await run("stack deploy --resolve-image=never shop")).toMatchObject({ exitCode: 0, stderr: "" });
  expect([[...cluster.world.state.configs()].length, getImage("web")]).toEqual([14, "web:1"]);
});

describe("stack history", () => {
  test("shows the author, the changed services and the message as plain text", async () => {
    await deploy(1);
    cluster.callAs({ name: "ann", role: "admin" });
    await deploy(2, "--message fix\u001b[2J\nit");
    const { stdout } = await run("stack history shop");
    expect(stdout).toMatch(
      /^REVISION .*\n2 .* ago +ann +deploy +succeeded +yes +web, api +web:2, api:2, db:1 +fix.* it\n1 /,
    );
    expect(stdout).not.toContain("\u001b");
  });

  test("fails for an unknown stack", async () => {
    expect(await run("stack history shop")).toMatchObject({ exitCode: 1, stderr: "nothing found in stack: shop\n" });
  });
});

describe("stack rollback", () => {
  test("previews and restores a revision, and names manual changes", async () => {
    for (const version of [1, 2, 3]) await deploy(version);
    await run("service update -d --env-add A=1 shop_api");
    const preview = await run("stack rollback --dry-run --to 1 shop");
    expect(preview.stdout).toContain("restart service shop_web: image web:3 → web:1, configs\n");
    expect(preview.stdout).toContain("keep    service shop_db\n");
    expect(preview.stderr).toMatch(/^warning: .*manual change: service shop_api \(env A\).*\n$/);
    expect(getImages()).toBe("api:3,web:3");
    expect(await run("stack rollback --to 1 shop")).toMatchObject({ exitCode: 0, stderr: preview.stderr });
    expect(getImages()).toBe("api:1,web:1");
  });

  test.each([0, 9])("rejects the unknown revision %i", async (number) => {
    for (const version of [1, 2]) await deploy(version);
    const stderr = expect.stringContaining(`no revision ${number}`);
    expect(await run(`stack rollback --to ${number} shop`)).toMatchObject({ exitCode: 1, stderr });
  });
});
