import { spawn } from "node:child_process";
import { readFileSync, rmSync } from "node:fs";
import { basename } from "node:path";
import { wait } from "../../base/io/wait.ts";
import { findHostProcesses, readProcesses } from "../../deploy/lab/processes.ts";
import { attempt } from "../../deploy/tools/command.ts";
import { until } from "../../deploy/tools/until.ts";
import { lab } from "../e2e/harness/cluster.ts";
import { skeinCluster } from "./cluster.ts";
import { Deployment } from "./deployment.ts";
import { cpuSeconds, cpuSecondsWithChildren } from "./process-cost.ts";
import type { Row } from "./run.ts";
import { countStartedProcesses } from "./strace.ts";

const host = "w1";
const idleTasks = 20;
const idleSeconds = 60;
/**
 * How long to wait for the worker to clean up after a task is removed. During the cleanup, the worker checks the
 * network configuration for drift, and removes the unused network.
 */
const afterwardsMs = 5_000;

/**
 * Counts the processes that a worker spawns to run one task, and the processes that it spawns while idle. Also measures
 * the CPU time of the worker's skeind. Requires strace.
 */
export async function countProcesses(): Promise<readonly Row[]> {
  if ((await attempt(["strace", "-V"])).code !== 0)
    throw new Error("strace is required (on Debian: apt-get install strace)");
  return [
    ...(await countProcessesForOneTask(false)),
    ...(await countProcessesForOneTask(true)),
    ...(await whileIdle()),
  ];
}

async function countProcessesForOneTask(isOnOverlay: boolean): Promise<readonly Row[]> {
  const deployment = await Deployment.on(skeinCluster, "bench");
  const traces = await Promise.all(daemons().map(({ name, pid }) => startTrace(name, pid)));
  if (isOnOverlay) await deployment.createNetwork();
  await deployment.createService({ name: "sleeper", replicas: 1, host });
  await deployment.running(1);
  await deployment.remove();
  await pause(afterwardsMs);
  const where = isOnOverlay ? "the first task on an overlay network" : "a task without a network";
  return Promise.all(traces.map((trace) => trace.end(`processes started by ${trace.name} for ${where}`)));
}

async function whileIdle(): Promise<readonly Row[]> {
  const deployment = await Deployment.on(skeinCluster, "bench");
  await deployment.createNetwork();
  await deployment.createService({ name: "sleeper", replicas: idleTasks, host });
  await deployment.running(idleTasks);
  await pause(afterwardsMs);
  const { pid } = skeind();
  // Measure the CPU time first, because strace slows everything down.
  const before = { own: cpuSeconds(pid), all: cpuSecondsWithChildren(pid) };
  await pause(idleSeconds * 1_000);
  const percent = (seconds: number): string => `${((seconds / idleSeconds) * 100).toFixed(2)} %`;
  const own = percent(cpuSeconds(pid) - before.own);
  const all = percent(cpuSecondsWithChildren(pid) - before.all);
  const trace = await startTrace("skeind", pid);
  await pause(idleSeconds * 1_000);
  const started = trace.end(`processes started by skeind in ${idleSeconds} idle seconds, ${idleTasks} tasks`);
  await deployment.remove();
  return [
    {
      what: `idle worker with ${idleTasks} tasks`,
      result: all,
      details: `of one core; ${own} without child processes`,
    },
    await started,
  ];
}

interface Trace {
  readonly name: string;
  end(what: string): Promise<Row>;
}

/** Traces a lab process and all its children. */
async function startTrace(name: string, pid: number): Promise<Trace> {
  const file = `${lab.host(host).stateDirectory}/strace-${name}`;
  const flags = ["-f", "-z", "-s", "200", "-e", "trace=execve", "-o", file, "-p", String(pid)];
  const child = spawn("strace", flags, { stdio: ["ignore", "ignore", "pipe"] });
  let output = "";
  child.stderr.setEncoding("utf8").on("data", (text: string) => {
    output += text;
  });
  const ended = new Promise<void>((resolve) => child.on("close", () => resolve()));
  await until({ what: `strace to attach to ${name}`, timeoutMs: 10_000 }, async () => output.includes("attached"));
  return {
    name,
    async end(what) {
      child.kill("SIGINT"); // SIGINT detaches strace. The traced process keeps running.
      await ended;
      const counts = countStartedProcesses(readFileSync(file, "utf8"));
      rmSync(file);
      const total = counts.reduce((sum, [, count]) => sum + count, 0);
      return { what, result: `${total}`, details: counts.map(([program, count]) => `${program} ${count}`).join(", ") };
    },
  };
}

function daemons(): readonly { readonly name: string; readonly pid: number }[] {
  const { engine, all } = findHostProcesses(readProcesses(), lab.host(host));
  const containerd = all.find(({ argv }) => basename(argv[0] ?? "") === "containerd");
  if (engine === undefined || containerd === undefined) throw new Error(`Docker Engine is not running on ${host}`);
  return [skeind(), { name: "dockerd", pid: engine.pid }, { name: "containerd", pid: containerd.pid }];
}

function skeind(): { readonly name: string; readonly pid: number } {
  const { agent } = findHostProcesses(readProcesses(), lab.host(host));
  if (agent === undefined) throw new Error(`skeind is not running on ${host}`);
  return { name: "skeind", pid: agent.pid };
}

function pause(milliseconds: number): Promise<void> {
  return wait(milliseconds, new AbortController().signal);
}
