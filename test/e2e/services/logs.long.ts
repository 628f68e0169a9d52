import { readFileSync, writeFileSync } from "node:fs";
import { get } from "node:http";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { assertPresent } from "../../../base/assert.ts";
import { startDaemons } from "../../../deploy/lab/daemons.ts";
import { findHostProcesses, readProcesses } from "../../../deploy/lab/processes.ts";
import { engine, eventually, lab, measureSeconds, skein, skeinTry, splitLines } from "../harness/cluster.ts";
import { startSmallLab } from "../harness/small-lab.ts";

/* Tests failure output, rotation, archives and searches with real engines. All tasks run on w1. */

beforeAll(() => startSmallLab(lab, 1));
afterAll(() => lab.down());

const megabyte = 1_000_000;
const run = (line: string, ...more: string[]): Promise<string> => skein("m1", ...line.split(" "), ...more);

function create(name: string, script: string, ...flags: string[]): Promise<string> {
  const line = `service create -d --no-resolve-image --constraint node.role==worker --name ${name}`;
  return run(line, ...flags, "busybox", "sh", "-c", script);
}

async function shell(host: string, script: string): Promise<string> {
  const { code, stdout, stderr } = await lab.exec(host, ["sh", "-c", script]);
  expect(code, stderr).toBe(0);
  return stdout.trim();
}

const listContainers = async (service: string, ...filters: string[]): Promise<string[]> =>
  splitLines(await engine("w1", "ps", "-aq", "--no-trunc", "-f", `name=^${service}\\.`, ...filters));

async function remove(service: string): Promise<void> {
  await run(`service rm ${service}`);
  await eventually(`no container of ${service}`, async () => (await listContainers(service)).length === 0);
}

const getPid = (host: string, daemon: "agent" | "engine"): number | undefined =>
  findHostProcesses(readProcesses(), lab.host(host))[daemon]?.pid;

test("a deploy prints the log, the health check output and the memory limit, and gives up early", async () => {
  const file = `${lab.host("client").stateDirectory}/failing.yml`;
  const placement = "placement: { constraints: [node.role==worker] }";
  writeFileSync(
    file,
    `services:
  crash:
    image: busybox
    command: sh -c 'echo connect ECONNREFUSED >&2; exit 1'
    healthcheck: { test: "false" }
    deploy: { ${placement} }
  sick:
    image: busybox
    init: true
    command: sleep 1000
    healthcheck: { test: "echo status 503; exit 1", interval: 1s, retries: 1 }
    deploy: { ${placement} }
  greedy:
    image: busybox
    command: tail /dev/zero
    healthcheck: { test: "false" }
    deploy: { ${placement}, resources: { limits: { memory: 16M } } }
`,
  );
  let stderr = "";
  const seconds = await measureSeconds(async () => {
    ({ stderr } = await skeinTry("m1", "stack", "deploy", "--resolve-image=never", "-c", file, "bad"));
  });
  console.log(`gave up after ${seconds.toFixed(0)} s:\n${stderr}`);
  expect(stderr).toContain(
    "bad_crash.1 failed: task: non-zero exit (1)\n  Last log lines:\n  | connect ECONNREFUSED\n",
  );
  expect(stderr).toContain("  Health check output:\n  | status 503\n");
  expect(stderr).toContain("out of memory (memory limit: 16 MiB)");
  expect(stderr).toContain("its tasks keep exiting");
  expect(await run("service explain bad_crash")).toContain("  | connect ECONNREFUSED");
  await run("stack rm bad");
});

/** Writes 100 MB, and returns the size of the log files. Also checks that `--follow` reaches the last line. */
async function measureRotation(name: string): Promise<number> {
  const write = `yes ${"x".repeat(999)} | head -n 100000`;
  const script = `until [ -e /go ]; do echo mark-start; sleep 1; done; ${write}; echo mark-end`;
  await create(name, script, "--restart-condition=none");
  const id = await eventually("a container", async () => (await listContainers(name, "-f", "status=running"))[0]);
  const task = await run(`service ps -q ${name}`);
  let output = "";
  const path = `/skein/v1/tasks/${task}/logs?stdout=1&follow=1&grep=mark`;
  const call = get({ socketPath: lab.host("m1").skeinSocket, path }, (response) => {
    response.on("error", () => undefined);
    response.on("data", (part) => {
      output += part;
    });
  });
  onTestFinished(() => void call.destroy());
  await eventually("the first line", async () => output.includes("mark-start"));
  await engine("w1", "exec", "-d", id, "touch", "/go");
  await eventually("the last line", async () => output.includes("mark-end"));
  const logPath = await engine("w1", "inspect", "-f", "{{.LogPath}}", id);
  const size = Number(await shell("w1", `cat ${logPath}* | wc -c`)) / megabyte;
  console.log(`${name}: ${size.toFixed(1)} MB of log files`);
  await remove(name);
  expect(await run(`service logs --all --raw --tail 1 ${name}`)).toBe("mark-end");
  return size;
}

test("a task that writes 100 MB uses at most 30 MB, and the end of its log outlives the service", async () => {
  const size = await measureRotation("chatty");
  expect(size).toBeGreaterThan(19);
  expect(size).toBeLessThan(31);
  expect(await engine("w1", "ps", "-aqf", "name=skein-log-defaults")).toBe("");
});

test("the first of 20 crashes can be read after `service rm`, and a full disk does not block a removal", async () => {
  const flags = ["--restart-delay=1ms", "--restart-max-attempts=19", "--mount=type=volume,src=count,dst=/count"];
  await create(
    "loop",
    'echo >>/count/n; echo "crash $(wc -l </count/n)"; exit 1',
    ...flags,
    "--label=skein.restart.backoff=off",
  );
  await eventually("20 crashes", async () => (await run("service logs --raw loop")).includes("crash 20"), 120_000);
  await remove("loop");
  const expected = Array.from({ length: 20 }, (_, index) => `crash ${index + 1}`);
  expect(splitLines(await run("service logs --all --raw loop"))).toEqual(expected);

  const directory = `${lab.host("w1").stateDirectory}/skein/task-logs`;
  await shell("w1", `mount -t tmpfs -o size=1m full ${directory} && head -c 1048576 /dev/zero >${directory}/fill`);
  onTestFinished(async () => void (await shell("w1", `umount ${directory}`)));
  await create("unlucky", "echo lost", "--restart-condition=none");
  await eventually("its line", async () => (await run("service logs --raw unlucky")) === "lost");
  await remove("unlucky");
  expect(await run("node logs --grep archive w1")).toContain("the disk is nearly full");
});

/** Samples the memory of both daemons, and the delay of their event loops, which also send the heartbeats. */
async function measureDaemons(title: string, work: () => Promise<unknown>): Promise<void> {
  const daemons = ["m1", "w1"].map((host) => {
    const status = `/proc/${getPid(host, "agent")}/status`;
    const readRss = (): number => (Number(/VmRSS:\s*(\d+)/.exec(readFileSync(status, "utf8"))?.[1]) * 1_024) / megabyte;
    return { host, readRss, before: readRss(), growth: 0, delay: 0 };
  });
  const version = await run("node inspect -f {{.Version.Index}} w1");
  let isDone = false;
  const working = measureSeconds(work).finally(() => {
    isDone = true;
  });
  const sample = async (): Promise<boolean> => {
    for (const daemon of daemons) {
      const options = { socketPath: lab.host(daemon.host).skeinSocket, path: "/skein/v1/access/whoami" };
      const request = () => new Promise((resolve) => get(options, (response) => response.resume().on("end", resolve)));
      daemon.delay = Math.max(daemon.delay, await measureSeconds(request));
      daemon.growth = Math.max(daemon.growth, daemon.readRss() - daemon.before);
    }
    return isDone;
  };
  const [seconds] = await Promise.all([working, eventually(title, sample, 300_000)]);
  const results = daemons.map(
    ({ host, growth, delay }) => `${host} +${growth.toFixed(0)} MB, ${(delay * 1_000).toFixed(0)} ms`,
  );
  console.log(`${title}: ${seconds.toFixed(0)} s; ${results.join("; ")}`);
  // The delay varies with the load on the host, so it is only reported. A missed heartbeat would change the node.
  for (const { host, growth } of daemons) expect.soft(growth, `${title}: memory of ${host}`).toBeLessThan(50);
  expect(await run("node inspect -f {{.Version.Index}} w1"), "the node's status has changed").toBe(version);
}

test("searching 1 GB misses no heartbeat, and grows skeind by less than 50 MB", async () => {
  const script = `echo first Needle; yes ${"x".repeat(249)} | head -n 1000000; echo last Needle`;
  const flags = ["--replicas=4", "--restart-condition=none", "--log-driver=json-file", "--log-opt=max-size=1g"];
  await create("big_app", script, ...flags, "--label=com.docker.stack.namespace=big");
  const countExited = async (): Promise<number> => (await listContainers("big_app", "-f", "status=exited")).length;
  await eventually("1 GB of logs", async () => (await countExited()) === 4, 180_000);
  await measureDaemons("a search of 1 GB", async () => {
    const lines = splitLines(await run("stack logs --raw --grep needle -i big"));
    expect(lines).toEqual([...Array(4).fill("first Needle"), ...Array(4).fill("last Needle")]);
  });
  await measureDaemons("100 MB of a search that matches every line", async () => {
    const url = "http://skein/skein/v1/stacks/big/logs?stdout=1&grep=x";
    const script = `curl -s --unix-socket ${lab.host("m1").skeinSocket} '${url}' | head -c ${100 * megabyte} | wc -c`;
    expect(Number(await shell("m1", script))).toBe(100 * megabyte);
  });
  await remove("big_app");
  expect(await run("stack logs --all --raw --grep last big")).toBe(Array(4).fill("last Needle").join("\n"));
});

test("keeps the `max-size` of daemon.json after the engine has restarted", async () => {
  // Each lab host has its own /etc.
  await shell("w1", `echo '{"log-opts": {"max-size": "2m", "max-file": "2"}}' >/etc/docker/daemon.json`);
  process.kill(assertPresent(getPid("w1", "engine"), "the engine"), "SIGTERM");
  await eventually("the engine to exit", async () => getPid("w1", "engine") === undefined);
  await startDaemons(lab.host("w1"), true);
  expect(await measureRotation("configured")).toBeLessThan(4.1);
});

test("`node logs` shows the lines from before skeind was killed", async () => {
  await lab.killAgent("w1");
  await startDaemons(lab.host("w1"), true);
  const readStarts = async (): Promise<string> =>
    (await skeinTry("m1", "node", "logs", "--grep=skeind started", "w1")).stdout;
  await eventually("both starts", async () => splitLines((await readStarts()).trim()).length === 2);
});
