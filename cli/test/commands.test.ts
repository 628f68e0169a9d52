import { execFile } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { listCommands } from "../commands.ts";
import { type Outcome, skein } from "./session.ts";
import { type Stub, startStub } from "./stub.ts";

const directory = fileURLToPath(new URL("./compose-files", import.meta.url));
let stub: Stub;
beforeEach(async () => {
  stub = await startStub();
});
afterEach(() => stub.stop());

const run = (...args: readonly string[]): Promise<Outcome> => skein(args, { host: stub.host, directory });
const updateSwarm =
  "POST /swarm/update?rotateManagerToken=false&rotateManagerUnlockKey=false&rotateWorkerToken=false&version=3";
const create = ["service", "create", "--no-resolve-image", "--name", "web", "--replicas", "2"];

test.each([[[]], [["--dry-run"]]])("`stack deploy` rejects a Docker Swarm before any change (%j)", async (flags) => {
  stub.state.errorResponse = { pattern: /\/skein\//, status: 404, message: "page not found" };
  const { exitCode, stderr } = await run("stack", "deploy", ...flags, "-c", "counter.yml", "app");
  expect(stderr).toContain('is Docker Swarm, not Skein: use "docker stack deploy"');
  expect([exitCode, stub.writes().filter(({ call }) => !call.endsWith("/failed-deploy"))]).toEqual([1, []]);
});

describe("waiting for convergence", () => {
  test("`service create` waits for the tasks and reports convergence", async () => {
    const { exitCode, stdout, stderr } = await run(...create, "nginx");
    expect(stdout).toBe("servicewebaaaaaaaaaaaaaaa\nweb: 2/2 running\nService converged\n");
    expect({ exitCode, stderr }).toEqual({ exitCode: 0, stderr: "" });
  });

  test("redraws one line per task on a terminal", async () => {
    const { stdout } = await skein([...create, "nginx"], { host: stub.host, isInteractive: true });
    expect(stdout).toContain("\u001b[2Kweb: 2/2 running\n\u001b[2K  web.1 running\n\u001b[2K  web.2 running\n");
  });

  test("--quiet prints only the ID", async () => {
    expect((await run(...create, "-q", "nginx")).stdout).toBe("servicewebaaaaaaaaaaaaaaa\n");
  });

  test("prints no further progress lines while the state is unchanged", async () => {
    let rounds = 0;
    stub.state.rollout = () => {
      rounds += 1;
      return rounds < 4 ? { Outcome: "starting", Done: 1 } : {};
    };
    const { stdout } = await run(...create, "nginx");
    expect(stdout.split("\n").slice(1, -1)).toEqual(["web: 1/2 running", "web: 2/2 running", "Service converged"]);
  });

  test("exits with code 1 when --timeout expires", async () => {
    const Replicas = [{ Name: "web.2", State: "pending", IsDone: false, Error: "no suitable node (…)" }];
    stub.state.rollout = () => ({ Outcome: "starting", Replicas });
    const { exitCode, stderr } = await run(...create, "--timeout", "2s", "nginx");
    expect(exitCode).toBe(1);
    expect(stderr).toContain("not converged after 2s");
    expect(stderr).toContain("web.2 pending: no suitable node (…)");
  });

  test("exits with code 1 when a task fails permanently", async () => {
    stub.state.rollout = () => ({ Outcome: "failed", Failure: "task web.2 failed: task: non-zero exit (3)" });
    const { exitCode, stderr } = await run(...create, "--restart-condition", "none", "nginx");
    expect(exitCode).toBe(1);
    expect(stderr).toContain("task web.2 failed: task: non-zero exit (3)");
  });

  test.each([
    ["paused", 1, "because"],
    ["rollback_paused", 1, "because"],
    ["rollback_completed", 1, "because"],
    ["completed", 0, ""],
  ])(
    "sets the exit code from the final state of an update on an older manager (%s: exit code %i)",
    async (State, exitCode, args) => {
      await run(...create, "-d", "nginx");
      stub.state.statusAfterUpdate = { State, Message: "because", StartedAt: "2026-01-01T00:00:00Z" };
      const outcome = await run("service", "update", "--image", "nginx:2", "--no-resolve-image", "web");
      expect(outcome).toMatchObject({ exitCode });
      expect(outcome.stderr).toContain(args);
    },
  );

  test("reports a rollback even if another change replaces its status while the command waits", async () => {
    await run(...create, "-d", "nginx");
    const responses = [{ Outcome: "starting", Failure: "the update was rolled back: because" } as const];
    stub.state.rollout = () => responses.shift() ?? {};
    const outcome = await run("service", "update", "--image", "nginx:2", "--no-resolve-image", "web");
    expect(outcome).toMatchObject({ exitCode: 1, stderr: expect.stringContaining("was rolled back: because") });
  });

  test("treats a completed rollback as a success when the user requested it", async () => {
    await run(...create, "-d", "nginx");
    stub.state.statusAfterUpdate = { State: "rollback_completed", Message: "rollback completed", StartedAt: "2026" };
    expect(await run("service", "rollback", "web")).toMatchObject({ exitCode: 0 });
    expect(await run("service", "update", "--rollback", "web")).toMatchObject({ exitCode: 0 });
  });

  test("ignores the result of an earlier update", async () => {
    await run(...create, "-d", "nginx");
    await run("service", "scale", "--detach", "web=1");
    stub.state.updateStatus = { State: "paused", Message: "old", StartedAt: "2026-01-01T00:00:00Z" };
    expect(await run("service", "scale", "web=2")).toMatchObject({ exitCode: 0 });
  });
});

describe("request order", () => {
  test.each([
    [
      "service create --network front --secret key registry.example/a",
      [
        "HEAD /_ping",
        "GET /networks/front?scope=swarm",
        'GET /secrets?filters={"name":{"key":true}}',
        "GET /distribution/registry.example/a:latest/json",
        "POST /services/create",
      ],
    ],
    ["node ls", ["HEAD /_ping", "GET /nodes", "GET /info"]],
    ["node ls -q", ["HEAD /_ping", "GET /nodes"]],
    ["service ls", ["HEAD /_ping", "GET /services?status=true"]],
    ["swarm init", ["HEAD /_ping", "POST /swarm/init", "GET /nodes/node1aaaaaaaaaaaaaaaaaaaa", "GET /swarm"]],
    ["swarm join m1:2377 --token t", ["HEAD /_ping", "POST /swarm/join", "GET /info"]],
    ["swarm join-token -q worker", ["HEAD /_ping", "GET /swarm"]],
    ["swarm ca", ["HEAD /_ping", "GET /swarm"]],
    ["swarm unlock-key", ["HEAD /_ping", "GET /swarm/unlockkey"]],
    ["swarm update --autolock", ["HEAD /_ping", "GET /swarm", updateSwarm, "GET /swarm/unlockkey"]],
    ["secret ls", ["HEAD /_ping", "GET /secrets"]],
    ["network create x", ["HEAD /_ping", "POST /networks/create"]],
  ])("%s", async (line, calls) => {
    const args = line.split(" ");
    const detached =
      args[1] === "create" && args[0] === "service" ? [...args.slice(0, 2), "-d", ...args.slice(2)] : args;
    await run(...detached);
    expect(stub.requests.map(({ call }) => call)).toEqual(calls);
  });

  test("`swarm unlock-key --rotate` rotates only the unlock key", async () => {
    stub.state.autolock = true;
    expect((await run("swarm", "unlock-key", "--rotate", "-q")).stdout).toMatch(/^SWMKEY-1-k+\n$/);
    const [, , update = ""] = stub.requests.map(({ call }) => call);
    expect(update).toBe(updateSwarm.replace("UnlockKey=false", "UnlockKey=true"));
  });
});

describe("errors", () => {
  test.each([
    ["service create --foo nginx", 125, "unknown flag: --foo"],
    ["service create --replica 2 nginx", 125, "unknown flag: --replica (did you mean --replicas?)"],
    ["service create --replicas x nginx", 125, 'invalid argument "x" for "--replicas" flag'],
    ["service create --name", 125, "flag needs an argument: --name"],
    ["service create -Z nginx", 125, "unknown shorthand flag: 'Z' in -Z"],
    ["service create", 1, "'skein service create' requires at least 1 argument"],
    ["service ls extra", 1, "'skein service ls' accepts no arguments"],
    ["service update a b", 1, "'skein service update' requires 1 argument"],
    ["service foo", 1, "unknown command: skein service foo"],
    ["servce ls", 1, "unknown command: skein servce (did you mean service?)"],
    ["-H nonsense node ls", 125, 'invalid host "nonsense"'],
    ["service scale web", 1, "expected SERVICE=REPLICAS"],
    ["service ps nothing", 1, "no such service: nothing"],
    ["service logs nothing", 1, "no such task or service: nothing"],
    ["service inspect nothing", 1, "Error response from daemon: service nothing not found"],
    ["service create -d --secret absent nginx", 1, "secret not found: absent"],
    ["service create -d --network absent nginx", 1, "Error response from daemon: network absent not found"],
    ["service create -d Not/An:Image:", 1, "is not a valid image reference"],
    ["stack deploy -c missing.yml s", 1, "missing.yml: no such file"],
    ["stack deploy s", 125, "no compose file"],
    ["stack ps nothing-there", 1, "nothing found in stack: nothing-there"],
    ["network create --subnet 10.0.0.0/24 --gateway 10.1.0.1 x", 1, "no matching subnet for gateway 10.1.0.1"],
    ["swarm join-token king", 1, "unknown role king"],
    ["swarm unlock", 1, "error: swarm is not locked"],
    ["swarm unlock-key --rotate", 1, "cannot rotate because autolock is not turned on"],
    ["node ls --filter nonsense", 125, 'invalid filter "nonsense"'],
    ["node ls --format {{.Nope}}", 64, "unknown field .Nope"],
  ])("%s", async (line, exitCode, args) => {
    stub.state.tasks = () => [];
    const outcome = await run(...line.split(" "));
    expect(outcome).toMatchObject({ exitCode });
    expect(outcome.stderr).toContain(args);
  });

  test("prints the daemon's error message without the gRPC prefix", async () => {
    stub.state.errorResponse = {
      pattern: /POST \/services\/create/,
      status: 409,
      message: "rpc error: code = AlreadyExists desc = x",
    };
    expect(await run(...create, "nginx")).toMatchObject({
      exitCode: 1,
      stdout: "",
      stderr: "Error response from daemon: x\n",
    });
  });

  test("reports which daemon is unreachable and suggests a fix", async () => {
    const outcome = await skein(["node", "ls"], { host: "unix:///nowhere/skein.sock" });
    expect(outcome.exitCode).toBe(1);
    expect(outcome.stderr).toContain(
      "Cannot connect to the daemon at unix:///nowhere/skein.sock: the socket does not exist",
    );
  });

  test("`stack rm` and --prune remove only objects with the stack's label", async () => {
    await run("stack", "deploy", "-d", "--resolve-image", "never", "-c", "counter.yml", "counter");
    await run(...create, "-d", "nginx");
    const response = stub.state.respond;
    stub.state.respond = (request) => response({ ...request, query: new URLSearchParams() });
    stub.requests.length = 0;
    await run("stack", "deploy", "-d", "--prune", "--resolve-image", "never", "-c", "merge-base.yml", "two");
    expect(stub.writes().filter(({ call }) => call.startsWith("DELETE"))).toEqual([]);
    stub.requests.length = 0;
    await run("stack", "rm", "counter");
    const removed = stub.writes().map(({ call }) => call.replace(/a+$/, ""));
    expect(removed).toEqual([
      "POST /skein/v1/stacks/counter/removal",
      ...["DELETE /services/servicecounter_agent", "DELETE /services/servicecounter_redis"],
      ...[
        "DELETE /services/servicecounter_web",
        "DELETE /networks/netcounter_backend",
        "DELETE /networks/netcounter_default",
      ],
    ]);
  });

  test("continues removing objects after a failure and exits with code 1", async () => {
    await run(...create, "-d", "nginx");
    const outcome = await run("service", "rm", "nothing", "web");
    expect(outcome).toMatchObject({ exitCode: 1, stdout: "web\n" });
    expect(outcome.stderr).toContain("service nothing not found");
  });
});

test("`service explain` lists the reasons why each node is ineligible", async () => {
  const { exitCode, stdout } = await run("service", "explain", "web");
  expect({ exitCode, lines: stdout.split("\n").map((line) => line.split(/ {2,}/)) }).toEqual({
    exitCode: 0,
    lines: [
      ["NODE", "FITS", "TASKS", "REASONS"],
      ["m1", "no", "0", "needs 2 CPUs, 0.5 free; host port tcp/80 is in use"],
      ["w1", "yes", "1", ""],
      [""],
    ],
  });
  expect(stub.requests.map(({ call }) => call)).toContain("GET /skein/v1/services/web/explain");
});

test("`node outage` shows the effect of a node failure on tasks and quorum", async () => {
  const { exitCode, stdout, stderr } = await run("node", "outage", "m1");
  expect({ exitCode, lines: stdout.split("\n").map((line) => line.split(/ {2,}/)) }).toEqual({
    exitCode: 0,
    lines: [
      ["SERVICE", "TASKS", "MOVED TO", "MISSING", "REASONS"],
      ["api", "1", "w1", "0", ""],
      ["web", "3", "w1 (2)", "1", "no room"],
      [""],
    ],
  });
  expect(stderr).toContain("The managers would lose quorum");
});

describe("help", () => {
  const args = listCommands().flatMap(({ words, isGroup }) => (isGroup ? [] : [words]));

  test.each(args.map((line) => [line.join(" "), line] as const))(
    "`%s --help` shows two examples",
    async (name, line) => {
      const { exitCode, stdout } = await run(...line, "--help");
      expect(exitCode).toBe(0);
      expect(stdout).toMatch(new RegExp(`^Usage:  skein ${name}( |$)`, "m"));
      expect(stdout.match(/^ {2}\$ .*\bskein\b/gm)).toHaveLength(2);
      expect(stub.requests).toEqual([]);
    },
  );

  test("lists the available commands for skein and for a command group", async () => {
    expect((await run()).stdout).toContain("skein swarm init");
    expect((await run("service")).stdout).toContain("Run 'skein service COMMAND --help'");
    for (const line of [[], ["service"], ["service", "create"]]) {
      expect((await run(...line, "-h")).stdout).toBe((await run(...line, "--help")).stdout);
    }
  });
});

describe("CLI process", () => {
  const main = fileURLToPath(new URL("../main.ts", import.meta.url));
  let tempDirectory: string;
  beforeEach(() => {
    tempDirectory = mkdtempSync(join(tmpdir(), "skein-process-"));
  });
  afterEach(() => rmSync(tempDirectory, { recursive: true, force: true }));

  test("reads input from DOCKER_HOST, the .env file and standard input", async () => {
    writeFileSync(join(tempDirectory, ".env"), "IMAGE=nginx:from-dotenv\nSHELL_WINS=dotenv\n");
    const compose = `services: {web: {image: '\${IMAGE}', environment: {A: $SHELL_WINS}}}`;
    const args = ["stack", "deploy", "-d", "--resolve-image", "never", "-c", "-", "s"];
    const result = await runProcess(args, compose, { DOCKER_HOST: stub.host, SHELL_WINS: "shell" });
    expect(result).toMatchObject({ exitCode: 0, stderr: "" });
    const spec = [...stub.state.services.values()][0]?.["Spec"];
    expect(spec).toMatchObject({
      TaskTemplate: { ContainerSpec: { Image: "nginx:from-dotenv", Env: ["A=shell"] } },
    });
  });

  test.each([
    [130, "SIGINT"],
    [143, "SIGTERM"],
  ] as const)("exits with code %i on %s", async (exitCode, signal) => {
    stub.state.rollout = () => ({ Outcome: "starting", Done: 0 });
    const options = { cwd: tempDirectory, env: { SKEIN_HOST: stub.host } };
    const outcome = await new Promise<Outcome>((resolve) => {
      const child = execFile(process.execPath, [main, ...create, "nginx"], options, (_error, stdout, stderr) => {
        resolve({ exitCode: child.exitCode ?? -1, stdout, stderr });
      });
      child.stdout?.on("data", (text: string) => {
        if (text.includes("web: 0/2 running")) child.kill(signal);
      });
    });
    expect(outcome.exitCode).toBe(exitCode);
    expect(outcome.stderr).toContain("Interrupted. The operation continues in the background");
  });

  test("reports a broken connection as an error instead of crashing", async () => {
    stub.state.errorResponse = { pattern: /GET \/nodes/, status: 0, message: "" };
    const outcome = await run("node", "ls");
    expect(outcome.exitCode).toBe(1);
    expect(outcome.stderr).toMatch(/Cannot connect|lost the connection to the daemon/);
  });

  test("`swarm unlock` reads the key from the first line of standard input", async () => {
    stub.state.localNodeState = "locked";
    const outcome = await runProcess(["swarm", "unlock"], "SWMKEY-1-k\nmore\n", { SKEIN_HOST: stub.host });
    expect(outcome).toEqual({ exitCode: 0, stdout: "", stderr: "" });
    expect(stub.requests.at(-1)).toMatchObject({ call: "POST /swarm/unlock", body: { UnlockKey: "SWMKEY-1-k" } });
  });

  test("uses the error's exit code as the process exit code", async () => {
    expect(await runProcess(["service", "rm", "x"], "", { SKEIN_HOST: stub.host })).toMatchObject({ exitCode: 1 });
    expect(await runProcess(["service", "rm", "--x"], "", { SKEIN_HOST: stub.host })).toMatchObject({ exitCode: 125 });
  });

  function runProcess(args: readonly string[], stdin: string, environment: Readonly<Record<string, string>>) {
    return new Promise<Outcome>((resolve) => {
      const options = { cwd: tempDirectory, env: environment };
      const child = execFile(process.execPath, [main, ...args], options, (_error, stdout, stderr) => {
        resolve({ exitCode: child.exitCode ?? -1, stdout, stderr });
      });
      child.stdin?.end(stdin);
    });
  }
});
