import { wait } from "../../base/io/wait.ts";
import { lab, leader } from "../e2e/harness/cluster.ts";
import { skeinCluster } from "./cluster.ts";
import { Deployment } from "./deployment.ts";
import { cpuSecondsWithChildren, residentMb } from "./process-cost.ts";
import type { Row } from "./run.ts";

/**
 * The delay before the measurement starts. V8 keeps compiling and collecting garbage for a while after the last
 * activity, and skeind releases its memory once, after 60 to 75 idle seconds.
 */
const settleSeconds = 90;
/** The measurement duration, which is long enough to include all work that runs once a minute. */
const seconds = 120;
const tasksByHost: Readonly<Record<string, number>> = { w1: 20, w2: 2 };

/** Measures the CPU and memory usage of each idle skeind while tasks with published ports run on an overlay network. */
export async function idleCost(): Promise<readonly Row[]> {
  const deployment = await Deployment.on(skeinCluster, "idle");
  await deployment.createNetwork();
  for (const [index, [host, replicas]] of Object.entries(tasksByHost).entries()) {
    await deployment.createService({ name: host, replicas, host, port: 8080 + index });
  }
  await deployment.running(Object.values(tasksByHost).reduce((sum, tasks) => sum + tasks));
  const leading = await leader();
  const daemons = (await lab.status()).flatMap(({ name, skein }) =>
    skein?.pid == null ? [] : [{ name, pid: skein.pid }],
  );
  const { signal } = new AbortController();
  await wait(settleSeconds * 1000, signal);
  const started = daemons.map((daemon) => ({ ...daemon, before: cpuSecondsWithChildren(daemon.pid) }));
  await wait(seconds * 1000, signal);
  const rows = started.map(({ name, pid, before }): Row => {
    const role =
      name === leading ? "leader" : name in tasksByHost ? `worker with ${tasksByHost[name]} tasks` : "follower";
    return {
      what: `idle skeind, ${role}`,
      result: `${residentMb(pid).toFixed(0)} MB`,
      details: `${(((cpuSecondsWithChildren(pid) - before) / seconds) * 100).toFixed(2)} % of one core`,
    };
  });
  await deployment.remove();
  return rows;
}
