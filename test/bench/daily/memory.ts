import { setTimeout } from "node:timers/promises";
import { lab } from "../../e2e/harness/cluster.ts";
import { skeinCluster } from "../cluster.ts";
import { Deployment } from "../deployment.ts";
import { findPid } from "../overhead/resources.ts";
import { residentMb } from "../process-cost.ts";
import type { Row } from "../run.ts";

const host = "w1";
const [services, replicas] = [20, 5];
const tasks = services * replicas;
/** skeind releases its startup memory within 30 seconds, and other garbage after one idle minute. */
const idleSeconds = { afterStart: 32, afterWork: 80 } as const;

interface Memory {
  readonly skeind: number;
  readonly dockerd: number;
}

/** Measures how much a worker's skeind and dockerd grow with tasks on one overlay network. */
export async function measureMemoryPerTask(reportProgress: (text: string) => void): Promise<readonly Row[]> {
  // Restart the host, because memory that earlier benchmarks have left behind would hide the growth.
  reportProgress("restarting a worker");
  await lab.kill(host);
  await lab.start(host);
  await setTimeout(idleSeconds.afterStart * 1_000);
  const empty = readMemory();
  const deployment = await Deployment.on(skeinCluster, "memory");
  try {
    reportProgress(`starting ${tasks} tasks`);
    await deployment.createNetwork();
    for (let at = 0; at < services; at += 1) await deployment.createService({ name: `s${at}`, replicas, host });
    await deployment.running(tasks);
    const started = toRow("right after the start", empty, readMemory());
    reportProgress(`idle for ${idleSeconds.afterWork} s`);
    await setTimeout(idleSeconds.afterWork * 1_000);
    return [started, toRow("idle (target: at most 0.5 MB)", empty, readMemory())];
  } finally {
    await deployment.remove();
  }
}

function readMemory(): Memory {
  const plan = lab.host(host);
  return { skeind: residentMb(findPid(plan, "agent")), dockerd: residentMb(findPid(plan, "engine")) };
}

function toRow(when: string, before: Memory, after: Memory): Row {
  const perTask = (daemon: keyof Memory): number => (after[daemon] - before[daemon]) / tasks;
  const range = (daemon: keyof Memory): string => `${before[daemon].toFixed(0)} to ${after[daemon].toFixed(0)} MB`;
  const ratio = (perTask("skeind") / perTask("dockerd")).toFixed(2);
  return {
    what: `skeind's memory per task, ${tasks} tasks, ${when}`,
    result: `${perTask("skeind").toFixed(2)} MB`,
    details: `${range("skeind")}; dockerd ${perTask("dockerd").toFixed(2)} MB (${range("dockerd")}), ratio ${ratio}`,
  };
}
