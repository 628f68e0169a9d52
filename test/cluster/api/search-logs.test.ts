import { existsSync, readdirSync, statSync, writeFileSync } from "node:fs";
import { request } from "node:http";
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from "vitest";
import { assertPresent } from "../../../base/assert.ts";
import { skein } from "../../../cli/test/session.ts";
import { TestCluster, type TestNode, until } from "../harness/cluster.ts";
import { startSwarm, trustRoot } from "../harness/rotation.ts";
import { serveOverTcp } from "../harness/serve-over-tcp.ts";

/* Tests stack logs, searches, archives and failure output with real nodes. The tests share one cluster. */

const cluster = new TestCluster();
let [manager, worker]: TestNode[] = [];

beforeAll(async () => {
  [manager, worker] = await startSwarm(cluster, 1, 1);
  for (const { engine } of [manager, worker]) engine.images.add("busybox:latest");
  await create("shop_web", "worker");
  await create("shop_db", "manager", "--tty");
  await create("bank_vault", "worker");
  print(worker, "shop_web", ["GET /a", 1], ["Error: one", 3], ["error: two", 5], ["GET /b", 6]);
  print(manager, "shop_db", ["ready", 2], ["error: deadlock", 4]);
  print(worker, "bank_vault", ["error: the combination is 1234", 2]);
});
afterAll(() => cluster.close());

const run = (line: string) =>
  skein(line.split(" "), { host: `unix://${manager.socket}`, directory: cluster.directory });

async function readLines(line: string): Promise<readonly string[]> {
  const { stdout, stderr, exitCode } = await run(line);
  expect(exitCode, stderr).toBe(0);
  return stdout.split("\n").slice(0, -1);
}

async function create(name: string, role: string, ...flags: string[]): Promise<void> {
  const options = [`-l com.docker.stack.namespace=${name.split("_")[0]} --constraint node.role==${role}`, ...flags];
  await readLines(`service create -d --no-resolve-image --name ${name} ${options.join(" ")} busybox:latest`);
  await waitForContainer(role === "worker" ? worker : manager, name);
}

function findContainer({ engine }: TestNode, service: string): string | undefined {
  const containers = [...engine.containers.values()];
  return containers.find(({ name, state }) => name.startsWith(`${service}.`) && state === "running")?.name;
}

function waitForContainer(node: TestNode, service: string): Promise<string> {
  return until(`a container of ${service}`, async () => findContainer(node, service));
}

function print(node: TestNode, service: string, ...lines: (readonly [text: string, second: number])[]): void {
  const name = assertPresent(findContainer(node, service), service);
  for (const [text, second] of lines)
    node.engine.print(name, "stdout", text, `2026-01-02T03:04:${String(second).padStart(2, "0")}.000000000Z`);
}

test("`stack logs` merges the services of all nodes by time, with and without a TTY", async () => {
  const lines = await readLines("stack logs --no-task-ids shop");
  expect(lines.map((line) => line.replace(/@.*\|/, ""))).toEqual([
    "shop_web.1 GET /a",
    "shop_db.1 ready",
    "shop_web.1 Error: one",
    "shop_db.1 error: deadlock",
    "shop_web.1 error: two",
    "shop_web.1 GET /b",
  ]);
  expect(await readLines("stack logs --raw shop db")).toEqual(["ready", "error: deadlock"]);
  expect((await run("stack logs shop cache")).stderr).toContain("service shop_cache not found");
});

test.each(["service logs", "logs"])("`%s` prefixes the lines of a service with a TTY", async (command) => {
  const lines = await readLines(`${command} --no-task-ids shop_db`);
  expect(lines.map((line) => line.replace(/@.*\|/, ""))).toEqual(["shop_db.1 ready", "shop_db.1 error: deadlock"]);
});

test("`--grep` matches plain text, and `--tail` counts the matching lines", async () => {
  expect(await readLines("stack logs --raw --grep error shop")).toEqual(["error: deadlock", "error: two"]);
  expect(await readLines("service logs --raw --grep ERROR -i shop_web")).toEqual(["Error: one", "error: two"]);
  expect(await readLines("service logs --raw --grep rror --tail 1 shop_web")).toEqual(["error: two"]);
  expect(await readLines("service logs --raw --grep .* shop_web")).toEqual([]);
});

test("`--grep` ignores color codes, and warns if it is repeated", async () => {
  await create("paint_web", "worker");
  await until("the task's report", async () => (await run("stack services paint")).stdout.includes("1/1"));
  print(worker, "paint_web", ["\x1b[1;31mERROR\x1b[0m disk full", 1]);
  const args = ["stack", "logs", "--grep", "other", "--grep", "ERROR disk", "paint"];
  expect(await skein(args, { host: `unix://${manager.socket}` })).toMatchObject({
    stdout: expect.stringContaining("disk full"),
    stderr: expect.stringContaining("only the last --grep applies"),
  });
});

test("names a one-off task when its stack stops and in its saved log, and reports that the log was cut", async () => {
  await create("tool_box", "worker");
  await readLines("service stop tool_box");
  const [id] = await readLines("service run -d tool_box sleep 99");
  await waitForContainer(worker, "tool_box");
  for (let line = 0; line <= 50_000; line += 1) print(worker, "tool_box", ["row", 1]);
  expect((await run("stack stop tool")).stderr).toContain(`skein service run --cancel ${id}`);
  await readLines("service rm tool_box");
  await until("the removal", async () => ![...worker.engine.containers.values()].some(({ name }) => name.includes(id)));
  expect((await run("stack logs tool")).stderr).toContain("add --all");
  expect(await run("stack logs --all --tail 1 tool")).toMatchObject({
    stdout: expect.stringMatching(/^tool_box\.run\./),
    stderr: expect.stringContaining("only the end of the log of tool_box.run"),
  });
});

test("`--all` finds the log of a removed stack whose container is still stopping", async () => {
  await create("slow_app", "worker");
  print(worker, "slow_app", ["last words", 1]);
  const stopped = Promise.withResolvers<void>();
  const signal = worker.engine.signal.bind(worker.engine);
  const spy = vi
    .spyOn(worker.engine, "signal")
    .mockImplementation((...args) => stopped.promise.then(() => signal(...args)));
  onTestFinished(() => {
    stopped.resolve();
    spy.mockRestore();
  });
  await readLines("service rm slow_app");
  await until("the attempt to stop the container", async () => spy.mock.calls.length > 0);
  expect(await readLines("stack logs --all --raw slow")).toEqual(["last words"]);
  expect(await readLines("service logs --all --raw slow_app")).toEqual(["last words"]);
});

test("`stack logs --follow` includes a service that is added later", async () => {
  let output = "";
  const path = "/skein/v1/stacks/shop/logs?stdout=1&follow=1&details=1&grep=error&tail=1";
  const call = request({ socketPath: manager.socket, path }, (response) =>
    response.on("error", () => undefined).on("data", (part) => (output += part)),
  ).end();
  onTestFinished(() => void call.destroy());
  await until("the existing lines", async () => output.includes("error: two") && output.includes("deadlock"));
  await create("shop_late", "worker");
  print(worker, "shop_late", ["hidden", 7], ["error: late", 8]);
  await until("the new line", async () => output.includes("skein.task=shop_late.1 error: late"));
  expect(output).not.toMatch(/hidden|combination/);
});

test("keeps the first error after 20 crashes and `service rm`, and hides it from another stack's user", async () => {
  await create("bank_api", "worker", "--restart-delay 1ns -l skein.restart.backoff=off");
  let firstTask = "";
  for (let crash = 1; crash <= 20; crash += 1) {
    const name = await waitForContainer(worker, "bank_api");
    firstTask ||= name.slice(-25);
    print(worker, "bank_api", [`crash ${crash}`, crash]);
    worker.engine.exit(name, 1);
  }
  await readLines("service rm bank_api");
  await until(
    "the removal",
    async () => ![...worker.engine.containers.keys()].some((name) => name.startsWith("bank_api")),
  );
  expect((await run("service logs bank_api")).stderr).toMatch(/no such task or service.*add --all/s);
  const all = Array.from({ length: 20 }, (_, index) => `crash ${index + 1}`);
  expect(await readLines("service logs --all --raw bank_api")).toEqual(all);
  expect(await readLines(`service logs --all --tail 1 ${firstTask}`)).toEqual([
    expect.stringMatching(new RegExp(`^bank_api\\.1\\.${firstTask.slice(0, 12)}@.*\\| crash 1$`)),
  ]);
  expect(await readLines("stack logs --all --raw --grep 20 bank api")).toEqual(["crash 20"]);
  expect(statSync(`${worker.stateDir}/task-logs/${firstTask}.gz`).mode & 0o777).toBe(0o600);

  const api = await serveOverTcp(cluster, manager);
  onTestFinished(() => api.close());
  writeFileSync(`${cluster.directory}/ca.pem`, await trustRoot(manager));
  const [token] = await readLines("access grant ci --role view --stack shop --token --host tcp://127.0.0.1:2376");
  const environment = {
    DOCKER_TLS_VERIFY: "1",
    DOCKER_CERT_PATH: cluster.directory,
    SKEIN_TOKEN: token,
  };
  const asViewer = (line: string) => skein(line.split(" "), { host: `tcp://127.0.0.1:${api.port}`, environment });
  expect(await asViewer("stack logs --all --raw shop db")).toEqual({
    exitCode: 0,
    stdout: "ready\nerror: deadlock\n",
    stderr: "",
  });
  for (const line of [
    "service logs -a bank_api",
    `service logs -a ${firstTask}`,
    "stack logs -a bank",
    "stack logs bank",
  ])
    expect(await asViewer(line), line).toMatchObject({
      stdout: "",
      stderr: expect.stringMatching(/no such|not found/),
    });
  expect((await asViewer("node logs self")).stderr).toContain("requires the admin role");
});

test("a failing update prints the task's log and health check output, as does `service explain`", async () => {
  await create("shop_app", "worker", "--update-failure-action rollback --update-order start-first");
  const old = findContainer(worker, "shop_app");
  const update = run("service update --no-resolve-image --health-cmd probe shop_app");
  const name = await until(
    "the new container",
    async () =>
      [...worker.engine.containers.values()].find((each) => each.health === "starting" && each.state === "running")
        ?.name,
  );
  expect(name).not.toBe(old);
  worker.engine.print(name, "stderr", "connect ECONNREFUSED \u001b[2J", "2026-01-02T03:04:05.000000000Z");
  worker.engine.setHealth(name, "unhealthy", "wget: 503");
  const output = "  Last log lines:\n  | connect ECONNREFUSED \\u001b[2J\n  Health check output:\n  | wget: 503\n";
  const { stderr, exitCode } = await update;
  expect([exitCode, stderr.split(output).length - 1], stderr).toEqual([1, 1]);
  expect((await run("service explain shop_app")).stdout).toContain(output);
});

test("a deploy gives up on a crash loop, and prints the same error only once", async () => {
  const flags = "--constraint node.role==worker --health-cmd probe --restart-delay 100ms -l skein.restart.backoff=off";
  const creation = run(`service create --no-resolve-image --name loop ${flags} busybox:latest`);
  let outcome: Awaited<typeof creation> | undefined;
  void creation.then((result) => (outcome = result));
  const crashed = new Set<string>();
  const { stderr, exitCode } = await until("the command to exit", async () => {
    const name = findContainer(worker, "loop");
    // The managers wait a minute, in case the application only needs its database.
    if (name !== undefined && !crashed.has(name) && crashed.add(name).size === 2) cluster.skipWallTime(60_000);
    if (name !== undefined) print(worker, "loop", ["connect ECONNREFUSED", 1]);
    if (name !== undefined) worker.engine.exit(name, 1);
    return outcome;
  });
  expect(exitCode).toBe(1);
  expect(stderr.match(/ECONNREFUSED/g), stderr).toHaveLength(1);
  expect(stderr).toContain("loop.1 failed: task: non-zero exit (1)");
  expect(stderr).toContain("its tasks keep exiting");
  await readLines("service rm loop");
});

test("`node logs` returns a worker's own log", async () => {
  const id = worker.node.state().nodeId;
  const lines = await readLines(`node logs ${id}`);
  expect(lines.length).toBeGreaterThan(0);
  for (const line of lines) expect(cluster.logs).toContain(`w1 ${line}\n`);
  expect(await readLines(`node logs --tail 1 --grep ${JSON.parse(lines[0] ?? "").time} ${id}`)).toHaveLength(1);
});

test("`--log-archive-size` is validated, and 0 deletes the archives", async () => {
  const directory = `${worker.stateDir}/task-logs`;
  expect((await run("swarm update --log-archive-size lots")).stderr).toContain('"lots" is not a size');
  expect(readdirSync(directory)).not.toEqual([]);
  await readLines("swarm update --log-archive-size 0");
  await until("the archives to be deleted", async () => readdirSync(directory).length === 0);
  await worker.request("POST", "/swarm/leave");
  expect(existsSync(directory)).toBe(false);
});
