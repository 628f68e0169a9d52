import { spawn } from "node:child_process";
import { once } from "node:events";
import { readdirSync } from "node:fs";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { docker, engine, environment, eventually, lab, leader, root, skein, skeinTry } from "../harness/cluster.ts";
import { startSmallLab } from "../harness/small-lab.ts";

/* Tests `skein service run` with real engines. The tasks run on w1, and the client connects to a follower. */

let follower = "";
const skeinCli = `${process.execPath} ${root}/cli/main.ts`;
const getScratch = (): string => lab.host("client").stateDirectory;

/** Runs a shell script, in which `run` stands for `skein service run`. */
function start(script: string) {
  const env = { ...environment(lab.host(follower).skeinSocket), PATH: process.env["PATH"] };
  const prelude = `set -o pipefail; run() { ${skeinCli} service run "$@"; }`;
  const child = spawn("bash", ["--norc", "-c", `${prelude}\n${script}`], { env, cwd: getScratch() });
  const output = { stdout: "", stderr: "" };
  for (const name of ["stdout", "stderr"] as const)
    child[name].on("data", (chunk: Buffer) => {
      output[name] += chunk.toString();
    });
  onTestFinished(() => void child.kill());
  return { child, output, result: once(child, "close").then(([code]) => ({ code, ...output })) };
}

async function startConsole(script = "trap exit TERM; echo started; sleep 1000 & wait", service = "app") {
  const session = start(`exec ${skeinCli} service run -i ${service} sh -c '${script}'`);
  await eventually("the command to start", async () => session.output.stdout.includes("started"));
  return session;
}

const findFollower = async (): Promise<string> => ((await leader()) === "m2" ? "m3" : "m2");

async function waitForCleanup(timeoutMs = 30_000): Promise<void> {
  const isClean = async () =>
    (await engine("w1", "ps", "-aq", "--filter", "label=skein.run")) === "" &&
    !(await skeinTry(follower, "service", "ps", "app")).stdout.includes("app.run");
  await eventually("the removal of the one-off tasks", isClean, timeoutMs);
}

beforeAll(async () => {
  await startSmallLab(lab, 3);
  follower = await findFollower();
  await docker("m1", "network", "create", "-d", "overlay", "back");
  await lab.exec("m1", ["docker", "secret", "create", "password", "-"], "hunter2");
  const options = "--network back --secret password -e NAME=shop --constraint node.role==worker --stop-grace-period 2s";
  const server = "echo saved >/data/file; trap exit TERM; httpd -f -h /data & wait";
  const mount = ["--mount", "type=volume,src=data,dst=/data"];
  await skein(
    "m1",
    "service",
    "create",
    "--name",
    "app",
    ...options.split(" "),
    ...mount,
    "busybox",
    "sh",
    "-c",
    server,
  );
});
afterAll(() => lab.down());

test("has the service's settings, stays out of DNS, and returns the exit code", async () => {
  const script =
    "echo $NAME $MORE $(cat /run/secrets/password) $(wget -qO- http://app/file); nslookup -type=a tasks.app. | grep -c ^Name; echo oops >&2; exit 7";
  expect(await start(`run -e MORE=1 app sh -c '${script}'`).result).toEqual({
    code: 7,
    stdout: "shop 1 hunter2 saved\n1\n",
    stderr: "oops\n",
  });
  expect(await start("run app missing").result).toMatchObject({
    code: 125,
    stderr: expect.stringContaining("not found"),
  });
  expect(await start("run app").result).toMatchObject({
    code: 125,
    stderr: expect.stringContaining("specify a command"),
  });
  expect(await skein("m1", "audit")).toMatch(/service run app.*command sh/);
  await waitForCleanup();
});

test.each(["overlay", "bridge"])(
  "resolves the service's name to the replica only, with the %s driver",
  async (driver) => {
    const name = `db-${driver}`;
    await docker("m1", "network", "create", "-d", driver, "--scope", "swarm", `${driver}-net`);
    const options = `--name ${name} --hostname ${name} --network ${driver}-net --endpoint-mode dnsrr --init`;
    const placement = ["--constraint", "node.role==worker"];
    await skein("m1", "service", "create", ...options.split(" "), ...placement, "busybox", "sleep", "1000");
    const script = `grep -c ${name} /etc/hosts; nslookup -type=a ${name}. | grep -c ^Name`;
    expect(await start(`run ${name} sh -c '${script}'`).result).toEqual({ code: 0, stdout: "0\n1\n", stderr: "" });
    await skein("m1", "service", "rm", name);
  },
);

test("neither logs nor archives the output of an attached task", async () => {
  await skein(
    "m1",
    ..."service create --name quiet --init --constraint node.role==worker busybox sleep 1000".split(" "),
  );
  const following = start(`exec ${skeinCli} service logs --follow --raw quiet`);
  const session = await startConsole("echo dump; echo started; cat", "quiet");
  const id = await skein("m1", "service", "run", "-d", "quiet", "echo", "detached");
  await eventually("the log", async () => following.output.stdout.includes("detached"));
  expect(following.output).toEqual({ stdout: "detached\n", stderr: "" });
  session.child.stdin.end();
  expect((await session.result).stdout).toBe("dump\nstarted\n");
  await skein("m1", "service", "rm", "quiet");
  await waitForCleanup();
  expect(await skein("m1", "service", "logs", "--all", "--raw", "quiet")).toBe("detached");
  expect(readdirSync(`${lab.host("w1").stateDirectory}/skein/task-logs`)).toEqual([`${id}.gz`]);
});

test("passes binary data unchanged", async () => {
  const script = "head -c 50000000 /dev/urandom >in; run -i app cat <in | cmp - in && run -i app wc -c </dev/null";
  expect(await start(script).result).toEqual({ code: 0, stdout: "0\n", stderr: "" });
  expect(await start("run -i app head -c 3 </dev/zero | wc -c").result).toEqual({ code: 0, stdout: "3\n", stderr: "" });
});

test("never reports success for truncated output", async () => {
  expect((await start("run app head -c 5000000 /dev/zero | head -c 1").result).code).toBe(141);
  expect((await start("run app echo text >/dev/full").result).code).toBe(125);
  // The command exits while all buffers are full, and the reader stalls for longer than the engine waits.
  const writer = "timeout 2 dd if=/dev/zero bs=4096 2>/dev/null; true";
  const { result } = start(`run app sh -c '${writer}' | { head -c 1; sleep 8; wc -c; }`);
  expect(await result).toMatchObject({ code: 125, stderr: expect.stringContaining("may be incomplete") });
});

test("opens a console with the size of the terminal", async () => {
  const { child, output, result } = start(
    `script -qec 'stty rows 31 cols 97; ${skeinCli} service run -it app sh' /dev/null`,
  );
  await eventually("a prompt", async () => output.stdout.includes("# "));
  child.stdin.write('until [ "$(stty size)" = "31 97" ]; do sleep 0.1; done; exit 4\n');
  expect((await result).code).toBe(4);
});

test("works while the service is stopped, and keeps the logs of a detached task", async () => {
  await skein("m1", "service", "stop", "app");
  const session = await startConsole("cat /data/file; echo started; cat");
  expect(await skeinTry("m1", "service", "logs", "app")).toMatchObject({ code: 0, stderr: "" });
  session.child.stdin.end();
  expect(await session.result).toEqual({ code: 0, stdout: "saved\nstarted\n", stderr: "" });
  await skein(
    "m1",
    "service",
    "create",
    "-d",
    "--name",
    "crash",
    "--constraint",
    "node.role==manager",
    "busybox",
    "false",
  );
  const id = await skein("m1", "service", "run", "-d", "crash", "sh", "-c", "echo background; sleep 1000");
  await eventually("the log", async () => (await skeinTry("m1", "service", "logs", id)).stdout.includes("background"));
  await skein("m1", "service", "run", "--cancel", id);
  await skein("m1", "service", "rm", "crash");
});

test("stops the command without ending its input when the client is killed", async () => {
  const { child } = await startConsole("echo started; cat; touch /data/committed");
  child.kill("SIGKILL");
  await waitForCleanup();
  expect((await start("run app ls /data").result).stdout).toBe("file\n");
});

test("reports the loss of the leader, and removes the task", async () => {
  // There may have been an election since the setup, for example on a busy host.
  follower = await findFollower();
  const { result } = await startConsole();
  const host = await leader();
  expect(host).not.toBe(follower);
  await lab.killAgent(host);
  expect(await result).toMatchObject({ code: 125, stderr: expect.stringContaining("may be incomplete") });
  await waitForCleanup(70_000);
});

test("reports the loss of the task's node", async () => {
  const { result } = await startConsole();
  await lab.killAgent("w1");
  expect(await result).toMatchObject({ code: 125, stderr: expect.stringContaining("node w1") });
});
