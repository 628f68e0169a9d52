import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { buildDemoImages } from "../../../deploy/images/build.ts";
import { countOomKills, readUsedMb } from "../../../deploy/lab/memory-limit.ts";
import { run } from "../../../deploy/tools/command.ts";
import {
  docker,
  dockerCommand,
  environment,
  eventually,
  lab,
  leader,
  managerNames,
  root,
  splitLines,
} from "../harness/cluster.ts";
import {
  addBackupTarget,
  deployFeatureStack,
  requestRoutes,
  runBackup,
  waitForStandby,
} from "../harness/feature-stack.ts";

/*
 * Runs the smallest supported cluster for MINUTES: three managers, each limited to 1 GB together with its engine, proxy
 * and containers. Each round pushes and deploys an image, makes a backup, and waits for a new standby copy. At the
 * same time, it follows a busy log, and copies 500 MB to and from a container on another node.
 */

const minutes = Number(process.env["MINUTES"] ?? 30);
const services = 30;
const memoryMb = 1_024;
/** The limit covers neither the kernel and the system's services, nor the program files that all lab hosts share. */
const reservedMb = 400;
const copiedBytes = 500_000_000;
const followedLines = 100_000;

beforeAll(async () => {
  await run(["sh", `${root}/deploy/run`, "build"]);
  process.env["SKEIN_LAB_SKEIND"] ??= `${root}/dist/skein/bin/skeind`;
  const images = (await buildDemoImages(() => undefined)).filter(({ name }) => name.startsWith("busybox"));
  await lab.down();
  await lab.up({ managers: 3, workers: 0, agents: true, images, memoryMb });
});
afterAll(() => lab.down());

/** Returns values that change if a daemon restarts or an election takes place. */
async function readIdentities(): Promise<object> {
  const metrics = await lab.exec("client", ["curl", "-fsS", `http://${lab.host("m1").address}:9324/metrics`]);
  const term = /^skein_manager_raft_last_term (\d+)$/m.exec(metrics.stdout)?.[1];
  expect(term).toBeDefined();
  return { term, leader: await leader(), pids: (await lab.status()).map(({ skein }) => skein?.pid) };
}

/** Starts a task on m3 that logs up to 5,000 lines per second. */
async function startBusyService(): Promise<void> {
  const script = `while :; do yes ${"x".repeat(99)} | head -n 500; usleep 100000; done`;
  const options = "--no-resolve-image --name busy --constraint node.hostname==m3".split(" ");
  await docker("m1", "service", "create", ...options, "busybox", "sh", "-c", script);
}

/** Returns the number that the shell script prints. In the script, "$0" is the docker CLI. */
async function countOutput(host: string, script: string): Promise<number> {
  const env = environment(lab.host(host).skeinSocket);
  return Number((await run(["sh", "-c", script, dockerCommand()], { env })).stdout);
}

async function runStreams(round: number): Promise<void> {
  const host = round % 2 === 0 ? "m1" : "m2";
  const upload = `head -c ${copiedBytes} /dev/zero | "$0" exec -i busy.1 dd of=/data bs=64k`;
  const counts = await Promise.all([
    countOutput(host, `${upload} && "$0" cp busy.1:/data - | tar -xO | wc -c`),
    countOutput(host, `"$0" service logs --follow --tail 0 busy | head -n ${followedLines} | wc -l`),
  ]);
  expect(counts).toEqual([copiedBytes, followedLines]);
}

async function runRound(round: number): Promise<void> {
  const host = managerNames[round % managerNames.length] ?? "m1";
  const startedAt = Date.now();
  await deployFeatureStack(host, services, round);
  await runBackup(host);
  await waitForStandby(startedAt);
  for (const name of managerNames)
    await eventually(`all routes to respond on ${name}`, async () => {
      return (await requestRoutes(name, services)).filter((status) => status === "200").length === services;
    });
}

test("three managers with 1 GB each run 30 services and all features", {
  timeout: (minutes + 15) * 60_000,
}, async () => {
  const before = await readIdentities();
  const hosts = lab.nodes;
  let peaksMb = hosts.map(() => 0);
  const sampler = setInterval(() => {
    peaksMb = hosts.map((host, index) => Math.max(peaksMb[index] ?? 0, readUsedMb(host)));
  }, 200);
  onTestFinished(() => clearInterval(sampler));
  await addBackupTarget();
  await startBusyService();
  const end = performance.now() + minutes * 60_000;
  for (let round = 0; performance.now() < end; round += 1) {
    await Promise.all([runRound(round), runStreams(round)]);
    const usage = hosts.map((host, index) => `${readUsedMb(host).toFixed(0)} MB (peak ${peaksMb[index]?.toFixed(0)})`);
    console.log(`round ${round}: ${usage.join(", ")}`);
    expect(hosts.map(countOomKills)).toEqual([0, 0, 0]);
    const states = await docker("m1", "stack", "ps", "--format", "{{.Name}} {{.CurrentState}} {{.Error}}", "shop");
    expect(splitLines(states).filter((line) => / (Failed|Rejected) /.test(line))).toEqual([]);
    expect(await readIdentities()).toEqual(before);
  }
  // A skeind alone needs more than the lower bound, which shows that the limit covers the daemons.
  expect(Math.min(...peaksMb)).toBeGreaterThan(50);
  expect(Math.max(...peaksMb)).toBeLessThan(memoryMb - reservedMb);
});
