import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, onTestFinished, test, vi } from "vitest";
import { FakeManager } from "../../manager/api/test/fake-manager.ts";
import { joinCommand } from "../../manager/plan/scenario/leader.ts";
import { precondition } from "../../model/shared/error.ts";
import { asId } from "../../model/shared/id.ts";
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

const pausing = { update_config: { failure_action: "pause" } };

function write(version: number, web: object = {}): void {
  const services = {
    web: { image: `web:${version}`, depends_on: ["api"], configs: ["site"], ...web },
    api: { image: `api:${version}`, deploy: pausing },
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

/** Returns the rows of the closing table, sorted by service. */
const readTable = (output: string) =>
  output
    .match(/^shop_\w+ {3}.*/gm)
    ?.map((row) => row.replace(/ {3,}/g, "|"))
    .sort();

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
  expect(stdout).toMatch(/^Deploying revision 2 of stack shop\nCreating config shop_site.2\n/);
  const rows = ["shop_api|1/1|2|running", "shop_db|1/1|2|running", "shop_web|1/1|2|running"];
  expect(readTable(stdout)).toEqual(rows);
  expect(stdout.match(/^Updating service \w+/gm)).toEqual(["Updating service shop_api", "Updating service shop_web"]);
  const again = await deploy(2);
  expect(again).toEqual({
    exitCode: 0,
    stdout: expect.stringMatching(/^Stack shop is unchanged\nSERVICE/),
    stderr: "",
  });
  expect(readTable(again.stdout)).toEqual(rows);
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

test("says that the deploy continues when a poll fails", async () => {
  await deploy(1);
  const { outcome } = await startStuckDeploy(2);
  const broken = vi.spyOn(cluster.world.state, "stackPlan").mockImplementation(() => {
    throw precondition("unreadable");
  });
  const { exitCode, stderr } = await outcome;
  broken.mockRestore();
  expect([exitCode, stderr]).toEqual([1, expect.stringMatching(/continues in the background.*unreadable/s)]);
});

test("exits with code 1 when a newer deploy supersedes it", async () => {
  await deploy(1);
  const { outcome } = await startStuckDeploy(2);
  expect((await deploy(3, "-d")).stdout).toContain("(supersedes revision 2)");
  cluster.runTasks();
  expect(await outcome).toMatchObject({ exitCode: 1, stderr: expect.stringContaining("superseded by revision 3") });
  expect(getImages()).toBe("api:3,web:3");
});

test("does not report the stack as removed if a large revision has pushed its own out of the history", async () => {
  const deployLarge = (version: number, flags = "") => {
    const environment = Array.from({ length: 9 }, (_, index) => `V${index}=${`${version}`.repeat(100_000)}`);
    const service = JSON.stringify({ image: "web:1", environment });
    const aliases = [1, 2, 3, 4].map((index) => `  s${index}: *service\n`).join("");
    writeFileSync(join(directory, "compose.yml"), `services:\n  s0: &service ${service}\n${aliases}`);
    return run(`stack deploy --resolve-image=never shop ${flags}`.trim());
  };
  cluster.pauseTasks();
  const outcome = deployLarge(1);
  await cluster.pauseUntilServiceExists("shop_s0");
  await deployLarge(2, "-d");
  expect(await outcome).toMatchObject({
    exitCode: 1,
    stderr: expect.stringContaining("revision 1 of stack shop was replaced by revision 2"),
  });
}, 60_000);

test("lists the revision of each service after a failure", async () => {
  await deploy(1);
  const { outcome } = await startStuckDeploy(2, "--atomic=false");
  failApi();
  const { exitCode, stderr } = await outcome;
  expect(exitCode).toBe(1);
  expect(stderr).toContain("revision 2 of stack shop failed: service shop_api did not converge");
  expect(stderr).toContain("update paused: a new task failed: task: non-zero exit (7)\n");
  expect(readTable(stderr)).toEqual(["shop_api|0/1|-|failed", "shop_db|1/1|1|running", "shop_web|1/1|1|not deployed"]);
  expect((await run("stack history --format {{.Revision}}:{{.Running}} shop")).stdout).toBe("2:\n1:web, db\n");
  expect(stderr).toMatch(/\nTo restore revision 1, run: skein stack rollback --to 1 shop\n$/);
  expect((await run("stack ls")).stdout).toMatch(/^NAME +SERVICES +STATUS\nshop +3 +revision 2 failed\n$/);
});

test("does not count a task that was stopping when its node went down", async () => {
  await deploy(1);
  cluster.pauseTasks();
  await run("service scale -d shop_web=0");
  const getReplicas = async () => (await run("service ls --filter name=shop_web --format {{.Replicas}}")).stdout;
  expect(await getReplicas()).toBe("1/0\n");
  cluster.play("kill m1");
  expect(await getReplicas()).toBe("0/0\n");
});

test("names a node that is down, and does not count its tasks", async () => {
  await deploy(1);
  cluster.pauseTasks();
  cluster.play("kill m1");
  expect(readTable((await deploy(1, "-d")).stdout)).toContain("shop_db|0/1|-|not running (node m1 is down)");
  expect((await run("stack history --format {{.Running}} shop")).stdout.trim()).toBe("");
});

test("exits with code 1 if an unchanged service runs no task, and rolls nothing back", async () => {
  writeFileSync(
    join(directory, "compose.yml"),
    JSON.stringify({ services: { db: { image: "db:1", volumes: ["data:/data"] } }, volumes: { data: {} } }),
  );
  await run("stack deploy --resolve-image=never shop");
  cluster.pauseTasks();
  cluster.play("kill m1");
  const stderr = expect.stringContaining("service shop_db runs no task");
  expect(await run("stack deploy --resolve-image=never shop")).toMatchObject({ exitCode: 1, stderr });
  expect(await readHistory()).toEqual(["2/deploy/succeeded", "1/deploy/succeeded"]);
});

test("exits with code 0 for a service that needs no task", async () => {
  write(1, { deploy: { replicas: 0 } });
  const { exitCode, stdout } = await run("stack deploy --resolve-image=never shop");
  expect([exitCode, readTable(stdout)?.[2]]).toEqual([0, "shop_web|0/0|1|scaled to 0"]);
});

describe("the exit code of a deploy with a route", () => {
  const deployRoute = (allow: string) => {
    write(1, { "x-skein": { http: { host: "web.test", port: 80, tls: "off", allow } } });
    return run("stack deploy --resolve-image=never shop");
  };

  test("is 1 if no node serves the route", async () => {
    await run("node update --label-add skein.ingress=false m1");
    expect(await deployRoute("10.0.0.0/8")).toMatchObject({
      exitCode: 1,
      stderr: expect.stringContaining("no node serves http://web.test"),
    });
  });

  test.each([
    [true, "10.1.0.0/16", 1],
    [true, "10.0.0.0/8", 0],
    [false, "10.1.0.0/16", 0],
  ])(
    "with a disconnected node whose proxy responds (%s) and the allow list %s is %i",
    async (responds, allow, exitCode) => {
      await deployRoute("10.0.0.0/8");
      cluster.world.mustRun(joinCommand("w1", "worker"));
      const description = cluster.world.state.node(asId("m1"))?.description;
      for (const state of ["ready", "down"] as const)
        cluster.world.observe({ kind: "nodeStatus", nodeId: asId("w1"), state, message: "", description });
      const probe = vi.spyOn(FakeManager.prototype, "probePort").mockResolvedValue(responds);
      const outcome = await deployRoute(allow);
      probe.mockRestore();
      expect(outcome.exitCode, outcome.stderr).toBe(exitCode);
    },
  );
});

test("prints a rollback that returns to the newer database after the older image has failed", async () => {
  const deployTag = (tag: number) => {
    const services = { db: { image: `db:${tag}`, volumes: ["data:/data"] }, web: { image: `web:${tag}` } };
    writeFileSync(join(directory, "compose.yml"), JSON.stringify({ services, volumes: { data: {} } }));
    return run("stack deploy --resolve-image=never shop");
  };
  for (const tag of [1, 2]) await deployTag(tag);
  cluster.pauseTasks();
  const accepted = new Promise<void>((resolve) => cluster.onChange(resolve));
  const outcome = run("stack rollback --yes --timeout=2s shop");
  await accepted;
  cluster.play("wait 2000");
  const command = /run: skein (.*)\n$/.exec((await outcome).stderr)?.[1] ?? "";
  cluster.runTasks();
  expect(await run(`${command} --strict`)).toMatchObject({ exitCode: 0, stderr: "" });
  expect(["db", "web"].map(getImage)).toEqual(["db:2", "web:2"]);
  expect(await run("stack rollback --to 1 shop")).toMatchObject({
    exitCode: 0,
    stderr: expect.stringContaining("keeps its image db:2"),
  });
  expect((await readHistory())[0]).toBe("5/rollback to 1, except for shop_db/succeeded");
});

test("lists a service that has left the file, with the revision that deployed it", async () => {
  await deploy(1);
  const services = { api: { image: "api:2" }, db: { image: "db:1", profiles: ["data"] } };
  writeFileSync(join(directory, "compose.yml"), JSON.stringify({ services }));
  for (const _ of ["changed", "unchanged"])
    expect(readTable((await run("stack deploy --resolve-image=never shop")).stdout)).toEqual([
      "shop_api|1/1|2|running",
      "shop_db|1/1|1|inactive profile",
      "shop_web|1/1|1|not in the file",
    ]);
});

function deployCanary(version: number, flags = "") {
  const [api, web] = [{ image: `api:${version}` }, { image: `web:${version}`, "x-skein": { canary: 1 } }];
  const services = { api, web, worker: { image: `worker:${version}`, depends_on: ["web"], deploy: pausing } };
  writeFileSync(join(directory, "compose.yml"), JSON.stringify({ services }));
  return run(`stack deploy --resolve-image=never shop ${flags}`.trim());
}

test("exports the version that serves while a canary waits, and names the last success", async () => {
  for (const version of [1, 2]) await deployCanary(version);
  const { stdout, stderr } = await run("stack export shop");
  expect(stdout.match(/\w+:\d$/gm)?.sort()).toEqual(["api:2", "web:1", "worker:1"]);
  expect(stderr).toContain("skein stack export --revision 1 shop");
});

describe("service promote", () => {
  beforeEach(async () => {
    for (const version of [1, 2]) await deployCanary(version, "--atomic=false");
  });

  test("follows the revision that it resumes, and ends with its table", async () => {
    const { exitCode, stdout } = await run("service promote shop_web");
    const rows = ["api", "web", "worker"].map((key) => `shop_${key}|1/1|2|running`);
    expect([exitCode, readTable(stdout)]).toEqual([0, rows]);
  });

  test("waits for the proxies, and names a proxy that has failed", async () => {
    const http = { host: "web.test", port: 80, tls: "off" };
    const web = { image: "web:3", "x-skein": { canary: 1, http } };
    writeFileSync(join(directory, "compose.yml"), JSON.stringify({ services: { web } }));
    await run("stack deploy --resolve-image=never shop");
    const sendQuery = vi.fn(async (): Promise<unknown> => ({ isFinished: true, error: "port 80 is in use" }));
    sendQuery.mockResolvedValueOnce({ isFinished: false });
    cluster.queryClients.set("m1", { supports: (topic) => topic === "proxyUpdate", sendQuery });
    expect(await run("service promote shop_web")).toMatchObject({
      exitCode: 0,
      stdout: expect.stringMatching(/Continuing revision.*Waiting for the proxies/s),
      stderr: expect.stringContaining("port 80 is in use"),
    });
  });

  test("names a replica count from the pause that the revision overwrites", async () => {
    await run("service scale -d shop_worker=2");
    const stderr = expect.stringMatching(/^warning: .*shop_worker \(replicas 2 → 1\).*scale shop_worker=2\n$/);
    expect(await run("service promote shop_web")).toMatchObject({ exitCode: 0, stderr });
  });

  test("updates only its service, with a warning, if the revision has failed during the pause", async () => {
    await run("service update -d --env-add HOT=1 shop_worker");
    const stderr = expect.stringMatching(/^warning: revision 2 of stack shop has ended without success.*shop_web.*\n$/);
    expect(await run("service promote shop_web")).toMatchObject({ exitCode: 0, stderr });
    const running = [...cluster.world.state.tasks()].filter(({ desiredState }) => desiredState === "running");
    expect(running.map(({ spec }) => spec.ContainerSpec.Image).sort()).toEqual(["api:2", "web:2", "worker:1"]);
  });

  test("does not count a stopping canary task after an abort", async () => {
    cluster.pauseTasks();
    expect(readTable((await run("stack rollback -d shop")).stdout)?.[1]).toMatch(/^shop_web\|1\/1\|/);
  });

  test("names the dependent service that fails afterwards", async () => {
    cluster.pauseTasks();
    const accepted = new Promise<void>((resolve) => cluster.onChange(resolve));
    const outcome = run("service promote shop_web");
    await accepted;
    for (let rounds = 0; getImage("worker") !== "worker:2" && rounds < 10; rounds += 1)
      for (const line of ["work", "wait 5000"]) if (getImage("worker") !== "worker:2") cluster.play(line);
    for (const report of ["1b=ready", "1a=shutdown", "1b=failed:7"]) cluster.play(`report shop_worker.${report}`);
    cluster.play("wait 1000");
    const stderr = expect.stringContaining("revision 2 of stack shop failed: service shop_worker did not converge");
    expect(await outcome).toMatchObject({ exitCode: 1, stderr });
  });
});

test("says that skipping a failed release command leaves the dependent service on its old version", async () => {
  const deployTag = (tag: number, web = {}) => {
    const services = { web: { image: `web:${tag}`, ...web }, worker: { image: `worker:${tag}`, depends_on: ["web"] } };
    writeFileSync(join(directory, "compose.yml"), JSON.stringify({ services }));
    return run("stack deploy --resolve-image=never --atomic=false -d shop");
  };
  await deployTag(1);
  cluster.pauseTasks();
  await deployTag(2, { deploy: { ...pausing, labels: { "skein.release.command": "migrate" } } });
  const task = [...cluster.world.state.tasks()].find(({ role }) => role.kind === "release");
  const report = { taskId: task?.id ?? asId<"task">(""), timestamp: cluster.world.now, message: "", exitCode: 1 };
  cluster.world.observe({ kind: "reports", nodeId: asId("m1"), reports: [{ ...report, state: "failed" }] });
  cluster.play("wait 1000");
  const stderr = expect.stringMatching(/revision 2 .* updates only service shop_web.*deploy the stack again/);
  expect(await run("service promote --force -d shop_web")).toMatchObject({ exitCode: 0, stderr });
});

test("keeps a rotated secret in a rollback, and ends by naming it", async () => {
  const deployWith = (tag: number) => {
    const file = {
      services: { web: { image: `web:${tag}`, secrets: ["key"] } },
      secrets: { key: { environment: "KEY" } },
    };
    writeFileSync(join(directory, "compose.yml"), JSON.stringify(file));
    return run("stack deploy --resolve-image=never shop", { environment: { KEY: `password ${tag}` } });
  };
  for (const tag of [1, 2]) await deployWith(tag);
  const stderr = expect.stringMatching(/shop_web keeps the newer secret shop_key.2\n.*--to 1 --yes shop\n$/);
  expect(await run("stack rollback shop")).toMatchObject({ exitCode: 0, stderr });
  expect(await run("stack rollback --to 1 shop"), "nothing is left").toMatchObject({ exitCode: 1, stderr });
  expect(cluster.world.state.serviceByName("shop_web")?.spec.TaskTemplate.ContainerSpec).toMatchObject({
    Image: "web:1",
    Secrets: [{ SecretName: "shop_key.2" }],
  });
});

test("pauses at a canary, and prints an abort that restores the whole stack", async () => {
  await deployCanary(1);
  const { exitCode, stdout } = await deployCanary(2);
  expect([exitCode, readTable(stdout)]).toEqual([
    0,
    ["shop_api|1/1|2|running", "shop_web|2/1|1, 2|awaiting promotion", "shop_worker|1/1|1|not deployed"],
  ]);
  expect((await run(/To abort, run: +skein (.*)/.exec(stdout)?.[1] ?? "")).exitCode).toBe(0);
  expect(["api", "web", "worker"].map(getImage)).toEqual(["api:1", "web:1", "worker:1"]);
});

test.each([
  ["db:2", "data"],
  ["db:1", "other"],
])("prints an abort that keeps the database when it has changed to %s on volume %s", async (image, volume) => {
  const deployWith = (version: number, db: object) => {
    const web = { image: `web:${version}`, depends_on: ["db"], "x-skein": { canary: 1 } };
    const file = { services: { db, web }, volumes: { data: {}, other: {} } };
    writeFileSync(join(directory, "compose.yml"), JSON.stringify(file));
    return run("stack deploy --resolve-image=never --atomic --yes shop");
  };
  await deployWith(1, { image: "db:1", volumes: ["data:/data"] });
  const { stdout } = await deployWith(2, { image, volumes: [`${volume}:/data`] });
  expect((await run(/To abort, run: +skein (.*)/.exec(stdout)?.[1] ?? "")).exitCode).toBe(0);
  expect(["db", "web"].map(getImage)).toEqual([image, "web:1"]);
  expect(cluster.world.state.serviceByName("shop_db")?.spec.TaskTemplate.ContainerSpec.Mounts).toMatchObject([
    { Source: `shop_${volume}` },
  ]);
});

test("prints one line for each event of a rolling update, and then the table", async () => {
  const deployTag = (tag: number, options = {}) => {
    const web = { image: `web:${tag}`, depends_on: ["db"], deploy: { replicas: 2 } };
    writeFileSync(join(directory, "compose.yml"), JSON.stringify({ services: { db: { image: "db:1" }, web } }));
    return run("stack deploy --resolve-image=never shop", options);
  };
  await deployTag(1);
  cluster.pauseTasks();
  const onPrint = (text: string): void => {
    const slot = ["Updating service", "1/2 updated"].findIndex((line) => text.includes(line)) + 1;
    if (slot === 2) cluster.play("wait 5000");
    if (slot > 0)
      for (const report of ["b=ready", "a=shutdown", "b=running"]) cluster.play(`report shop_web.${slot}${report}`);
    if (text.includes("2/2 updated")) cluster.runTasks();
  };
  const { exitCode, stdout, stderr } = await deployTag(2, { onPrint });
  expect([exitCode, stderr]).toEqual([0, ""]);
  expect(stdout.replace(/ \(id: \w+\)/, "").split("\n")).toEqual([
    "Deploying revision 2 of stack shop",
    "Updating service shop_web",
    "shop_web: 1/2 updated",
    "shop_web: 2/2 updated",
    "SERVICE    TASKS     REVISION   STATUS",
    "shop_db    1/1       2          running",
    "shop_web   2/2       2          running",
    "",
  ]);
});

test("prints what a deploy is waiting for, also to a pipe", async () => {
  writeFileSync(join(directory, "compose.yml"), JSON.stringify({ services: { web: { image: "web:1" } } }));
  cluster.pauseTasks();
  const clock = vi.spyOn(FakeManager.prototype, "now").mockImplementation(() => cluster.world.now);
  onTestFinished(() => clock.mockRestore());
  const waiting = "Waiting for the new tasks to keep running for 5s\n";
  const onPrint = (text: string): void => {
    if (text.includes("0/1 running")) cluster.play("report shop_web.1a=running");
    if (text.includes("1/1 running")) cluster.play("wait 1000");
    if (text === waiting) cluster.runTasks();
  };
  expect((await run("stack deploy --resolve-image=never shop", { onPrint })).stdout).toContain(waiting);
});

test("reports a scheduled job as scheduled, and a forced run as unfinished", async () => {
  const hint = "Job report is scheduled. For the results of its runs, run: skein service runs report\n";
  const flags = "--no-resolve-image --name report --mode replicated-job --label skein.schedule=@yearly";
  expect((await run(`service create ${flags} app:1`)).stdout).toContain(`\nreport: scheduled\n${hint}`);
  cluster.pauseTasks();
  const stdout = `report\nreport: scheduled (a run is in progress)\n${hint}`;
  expect(await run("service update --force report")).toMatchObject({ exitCode: 0, stdout });
});

test("does not count the old tasks of an update as missing", async () => {
  await deploy(1);
  const { outcome } = await startStuckDeploy(2, "--timeout=2s --atomic=false");
  cluster.play("wait 2000");
  const { stdout, stderr } = await outcome;
  expect(stderr).toMatch(/timed out after 2s: 0\/1 updated\nshop_api: 0 of 1 updated\n/);
  expect(stdout).not.toContain("0/1 running");
});

test("fails the revision when --timeout expires", async () => {
  const { outcome } = await startStuckDeploy(1, "--timeout=2s --atomic");
  cluster.play("wait 2000");
  const stderr = expect.stringMatching(/timed out after 2s.*has no successful revision.*shop_web .* not created\n$/s);
  expect(await outcome).toMatchObject({ exitCode: 1, stderr });
});

test("waits for the rollback of a failed deploy, and exits with code 1", async () => {
  await deploy(1);
  const { outcome } = await startStuckDeploy(2, "--atomic");
  failApi();
  cluster.runTasks();
  expect(await outcome).toMatchObject({
    exitCode: 1,
    stderr: expect.stringMatching(/failed: .*\nRolling back .*was rolled back to revision 1\nSERVICE .*running\n$/s),
  });
  expect(getImages()).toBe("api:1,web:1");
  expect(await readHistory()).toEqual(["3/rollback to 1/succeeded", "2/deploy/failed", "1/deploy/succeeded"]);
});

test("names the service that --atomic has kept on another volume, and prints the way back to its data", async () => {
  const deployVolume = (volume: string, version: number) => {
    const services = {
      db: { image: "db:1", volumes: [`${volume}:/data`] },
      api: { image: `api:${version}`, depends_on: ["db"] },
    };
    writeFileSync(join(directory, "compose.yml"), JSON.stringify({ services, volumes: { [volume]: {} } }));
    return run("stack deploy --resolve-image=never --atomic --yes shop");
  };
  await deployVolume("old", 1);
  cluster.pauseTasks();
  const accepted = new Promise<void>((resolve) => cluster.onChange(resolve));
  const outcome = deployVolume("new", 2);
  await accepted;
  for (const line of ["report shop_db.1b=ready", "report shop_db.1a=shutdown", "report shop_db.1b=running"])
    cluster.play(line);
  for (const line of ["wait 5000", "wait 5000"]) cluster.play(line);
  failApi();
  cluster.runTasks();
  const { stderr } = await outcome;
  expect(stderr).toContain("Stack shop was rolled back to revision 1, except for shop_db\n");
  expect(stderr).toMatch(/shop_db keeps its data in shop_new\nTo restore the older data.* run: .*\n$/);
  expect((await readHistory())[0]).toBe("3/rollback to 1, except for shop_db/succeeded");
  expect((await run(/run: skein (.*)\n$/.exec(stderr)?.[1] ?? "")).exitCode).toBe(0);
  expect(cluster.world.state.serviceByName("shop_db")?.spec.TaskTemplate.ContainerSpec.Mounts).toMatchObject([
    { Source: "shop_old" },
  ]);
});

test("prints the way back to the last success after a failed rollback", async () => {
  for (const version of [1, 2]) await deploy(version);
  cluster.pauseTasks();
  const accepted = new Promise<void>((resolve) => cluster.onChange(resolve));
  const outcome = run("stack rollback --timeout=2s shop");
  await accepted;
  cluster.play("wait 2000");
  const { stderr } = await outcome;
  expect(stderr).toMatch(/\nTo return to revision 2, .* run: skein stack rollback --to 2 shop\n$/);
  cluster.runTasks();
  expect((await run("stack rollback --to 2 shop")).exitCode).toBe(0);
  expect(getImages()).toBe("api:2,web:2");
});

test("prints a command that ends the hanging release command of an earlier revision", async () => {
  await deploy(1);
  cluster.pauseTasks();
  write(1, { image: "web:2", "x-skein": { release: { command: "migrate" } } });
  await run("stack deploy --resolve-image=never -d shop");
  const task = [...cluster.world.state.tasks()].find(({ role }) => role.kind === "release");
  for (const state of ["ready", "running"] as const) {
    const reports = [{ taskId: task.id, state, timestamp: cluster.world.now, message: state }];
    cluster.world.observe({ kind: "reports", nodeId: task.nodeId, reports });
  }
  const { stdout } = await deploy(3, "--yes", { interruptAt: "--cancel" });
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
