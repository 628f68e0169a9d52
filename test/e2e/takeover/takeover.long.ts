import { afterAll, beforeAll, expect, it } from "vitest";
import { until } from "../../../deploy/tools/until.ts";
import { password, SwarmLab } from "./swarm-lab.ts";

/* Moves services to Skein, back to Swarm, and then to Skein again. The tests share one Docker Swarm. */

const lab = new SwarmLab(process.env["SKEIN_LAB"] ?? "takeov", { managers: 2, workers: 1 });
/** The initial placement of every task on Swarm, in the form "SERVICE[.SLOT] HOST". */
let placement: readonly string[] = [];
let originalSpecs = "";

beforeAll(async () => {
  await lab.startSwarm("30s");
  await lab.deployStacks();
  originalSpecs = await readSpecs();
  placement = (await lab.listTasks()).map((task) => task.split(" ").slice(1, 3).join(" "));
});
afterAll(() => lab.stop());

async function run(name: string, abortAt?: string): Promise<string> {
  const startedAt = Date.now();
  const { code, output } = await lab.takeOver(`${name} bob@m1`, (line, kill) => {
    if (abortAt !== undefined && line.includes(abortAt)) kill("SIGKILL");
  });
  console.log(`${name}${abortAt === undefined ? "" : `, aborted at "${abortAt}"`}: ${Date.now() - startedAt} ms`);
  expect(code, output).toBe(abortAt === undefined ? 0 : null);
  expect(output).not.toContain(password);
  return output;
}

function readVolume(host: string, path: string): Promise<string> {
  return lab.sh(host, `cat /var/lib/docker/volumes/${path.replace("/", "/_data/")}`);
}

function findHost(task: string): string {
  return placement.find((entry) => entry.startsWith(`${task} `))?.split(" ")[1] ?? "";
}

/**
 * Checks the placement of the tasks and the published port. Also checks that the database contains every acknowledged
 * write.
 */
async function expectServedBy(orchestrator: string): Promise<void> {
  const tasks = await lab.listTasks();
  expect(tasks.map((task) => task.replace(/ \S+$/, ""))).toEqual(placement.map((entry) => `${orchestrator} ${entry}`));
  const readAcknowledged = async () => (await readVolume("m1", "app_log/acknowledged").catch(() => "")).split("\n");
  const before = (await readAcknowledged()).length;
  await until({ what: "a write", timeoutMs: 60_000 }, async () => (await readAcknowledged()).length > before);
  const acknowledged = await readAcknowledged();
  const [, , host = "", db] = tasks.find((task) => task.includes("data_db"))?.split(" ") ?? [];
  const stored = new Set((await lab.sh(host, `docker exec ${db} redis-cli lrange log 0 -1`)).split("\n"));
  expect(acknowledged.filter((value) => !stored.has(value))).toEqual([]);
  expect(await lab.sh(host, `docker exec ${db} cat /run/secrets/password`)).toBe(password);
  expect(await lab.sh("client", `curl --silent --max-time 20 http://${lab.plan("m2").address}:8080/`)).toBe("hello");
  await expectOneWriterAtATime();
  expect(await readVolume("m1", "job/runs")).toBe("run");
  console.log(`${orchestrator}: ${acknowledged.length} acknowledged writes`);
}

/** Checks that no two containers wrote to a volume at the same time. If they had, their lines would be interleaved. */
async function expectOneWriterAtATime(): Promise<void> {
  for (const [task, volume] of [
    ["data_db.1", "data_db"],
    ["data_shard.1", "shard-1"],
    ["data_shard.2", "shard-2"],
  ] as const) {
    const lines = (await readVolume(findHost(task), `${volume}/writers`)).split("\n");
    const writers = lines.filter((writer, index) => writer !== lines[index - 1]);
    expect(writers).toEqual([...new Set(writers)]);
    expect(writers.length).toBeGreaterThan(1);
  }
}

const readSpecs = (): Promise<string> =>
  lab.sh("m1", "docker service inspect --format '{{json .Spec}}' data_db data_shard app_client web_site");

it("`takeover plan` lists the objects and changes nothing", async () => {
  const tasks = await lab.listTasks();
  const output = await run("plan");
  expect(output).toMatch(/data_db +data +1 +w1/);
  expect(output).toContain("Expected downtime");
  expect(await lab.listTasks()).toEqual(tasks);
  expect(await lab.sh("m1", "ls /var/lib | grep ^skein | grep -vx skein-lab || :")).toBe("");
});

it("moves the services to Skein even if `takeover start` is interrupted after every step", async () => {
  const tasks = await lab.listTasks();
  for (const step of ["Creating the Skein", "Copying networks", "Checking the network"]) await run("start", step);
  expect(await lab.listTasks()).toEqual(tasks);
  for (const step of ["Stopping the", "Checking that", "Starting the", "Removing the"]) await run("start", step);
  const started = await lab.listTasks();
  await run("start");
  await expectServedBy("Skein");
  expect(await lab.listTasks()).toEqual(started);
});

it("ignores changes to the paused Swarm, and returns each task to the node that now has its data, even if `takeover back` is interrupted after every step", async () => {
  await run("start");
  await lab.sh("m1", "docker service scale --detach data_db=1");
  await lab.sh("m1", "skein service move data_db --to m1");
  placement = placement.map((entry) => entry.replace("data_db.1 w1", "data_db.1 m1"));
  expect((await lab.listTasks()).filter((task) => task.startsWith("Swarm"))).toEqual([]);
  for (const step of ["Stopping the", "Checking that", "Starting the", "Removing the"]) await run("back", step);
  const started = await lab.listTasks();
  await run("back");
  await expectServedBy("Swarm");
  expect(await lab.listTasks()).toEqual(started);
  expect(await readSpecs()).toBe(originalSpecs);
});

it("moves the services again if the direction of the takeover is reversed partway through", async () => {
  await run("start", "Checking that");
  await run("back", "Removing the");
  await run("start");
  await expectServedBy("Skein");
  // The second manager has no state file.
  expect(await lab.takeOver("back bob@m2")).toMatchObject({ code: 0 });
  await run("start --with-registry-auth");
  await expectServedBy("Skein");
});

it("restarts no task when `takeover finish` is interrupted after every step", async () => {
  const tasks = await lab.listTasks();
  expect(await run("finish --dry-run")).toContain("Finishing removes Docker Swarm from m1");
  for (const step of ["Removing the workers", "Removing the managers"]) await run("finish", step);
  await run("finish");
  for (const host of lab.hosts)
    expect(await lab.sh(host, "docker info --format '{{.Swarm.LocalNodeState}}'")).toBe("inactive");
  await expectServedBy("Skein");
  expect(await lab.listTasks()).toEqual(tasks);
  const refusal = await lab.takeOver("back bob@m1");
  expect(refusal).toMatchObject({ code: 1, output: expect.stringContaining("is finished") });
  expect(refusal.output).not.toContain("--force-new-cluster");
});

it("copies a binary secret that no service uses, and does not log any secret", async () => {
  const create =
    "skein service create --detach --name probe --constraint node.hostname==m1 --secret unused busybox sleep 999";
  await lab.sh("m1", create);
  const read = () =>
    lab.try("m1", "docker exec $(docker ps --quiet --filter name=probe) cat /run/secrets/unused | base64");
  await until(
    { what: "the secret", timeoutMs: 60_000, everyMs: 1_000 },
    async () => (await read()).stdout.trim() === "AP8K",
  );
  for (const host of lab.hosts) {
    const journal = await lab.sh(host, "journalctl --no-pager --all");
    for (const secret of ["takeover-secret ", btoa(password), "SWMTKN"]) expect(journal).not.toContain(secret);
  }
});
