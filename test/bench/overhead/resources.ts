import { wait } from "../../../base/io/wait.ts";
import type { HostPlan } from "../../../deploy/lab/plan.ts";
import { findHostProcesses, readProcesses } from "../../../deploy/lab/processes.ts";
import { eventually, leader as findLeader, waitUntilHealthy } from "../../e2e/harness/cluster.ts";
import * as features from "../../e2e/harness/feature-stack.ts";
import { findManagers, skeinCluster, swarmCluster } from "../cluster.ts";
import { measureCreates } from "../creates.ts";
import { Deployment } from "../deployment.ts";
import { cpuSecondsWithChildren, residentMb } from "../process-cost.ts";
import type { Row } from "../run.ts";

const cpuWindowSeconds = 30;
const releaseSeconds = 120;
const manyTasks = 250;

/** The memory of each manager's skeind when the cluster was new and idle, by host. */
const idleMb = new Map<string, number>();

/** Compares the leaders of the new clusters. Must run before any other benchmark. */
export async function compareNewLeaders(): Promise<readonly Row[]> {
  const leaders = await findLeaders();
  const cpu = await compareCpu("just after start", leaders);
  for (const host of listManagers()) idleMb.set(host.name, residentMb(findPid(host, "agent")));
  const [skeind, engine, swarm] = [residentMb(leaders.skeind), residentMb(leaders.engine), residentMb(leaders.swarm)];
  const memory = {
    what: "memory of a new leader, with its engine",
    result: `${skeind.toFixed(0)} + ${engine.toFixed(0)} MB`,
    details: `Swarm ${swarm.toFixed(0)} MB, ratio ${((skeind + engine) / swarm).toFixed(2)} (target: at most 1.7)`,
  };
  return [cpu, memory];
}

/** Uses every feature, injects faults, and compares each manager's memory afterwards with its memory in the new cluster. */
export async function measureMemoryWithFeatures(reportProgress: (text: string) => void): Promise<readonly Row[]> {
  if (idleMb.size === 0) throw new Error('the baseline is missing: select "swarm: overhead"');
  const { leader } = await findManagers(skeinCluster);
  const services = 3;
  reportProgress("push and deploy");
  await features.addBackupTarget();
  await features.deployFeatureStack(leader.name, services, 1);
  await eventually("the routes to respond", async () =>
    (await features.requestRoutes(leader.name, services)).every((status) => status === "200"),
  );
  reportProgress("backup, standby copy and move");
  await features.runBackup(leader.name);
  await features.moveDatabase(await features.waitForStandby(0));
  reportProgress("writes during partitions");
  await writeDuringPartitions();
  const managers = listManagers().map((host) => ({ host, busyMb: residentMb(findPid(host, "agent")) }));
  reportProgress(`idle for ${releaseSeconds} s`);
  await sleep(releaseSeconds);
  const lastLeader = await findLeader();
  const rows = managers.map(({ host, busyMb }): Row => {
    const [before = Number.NaN, after] = [idleMb.get(host.name), residentMb(findPid(host, "agent"))];
    const ratio = `ratio ${(after / before).toFixed(2)} (target: at most 1.3)`;
    return {
      what: `skeind of ${host.name === lastLeader ? "the leader" : "a follower"}, ${releaseSeconds} s after all features and faults`,
      result: `${after.toFixed(0)} MB`,
      details: `new ${before.toFixed(0)} MB, ${ratio}; right after the use ${busyMb.toFixed(0)} MB`,
    };
  });
  await features.removeFeatureStack();
  return rows;
}

/** Partitions each manager in turn. A crash would not do, because a restart resets the memory usage. */
async function writeDuringPartitions(): Promise<void> {
  const names = listManagers().map(({ name }) => name);
  for (const name of names) {
    await skeinCluster.lab.cut(name);
    const others = names.filter((other) => other !== name);
    const leader = await eventually("a leader in the majority", async () => {
      const found = await findLeader(others);
      return found !== name && found;
    });
    await measureCreates(leader, 8);
    await skeinCluster.lab.heal(name);
    await waitUntilHealthy();
  }
}

export async function compareCpuWithTasks(): Promise<readonly Row[]> {
  const deployments: Deployment[] = [];
  for (const cluster of [skeinCluster, swarmCluster]) {
    const deployment = await Deployment.on(cluster, "many");
    deployments.push(deployment);
    await deployment.createService({ name: "sleeper", replicas: manyTasks });
    await deployment.running(manyTasks);
  }
  await sleep(cpuWindowSeconds);
  const row = await compareCpu(`with ${manyTasks} tasks`, await findLeaders());
  for (const deployment of deployments) await deployment.remove();
  return [row];
}

/** The process IDs on the two leaders. Swarm's manager is a part of its engine. */
interface Leaders {
  readonly skeind: number;
  readonly engine: number;
  readonly swarm: number;
}

async function findLeaders(): Promise<Leaders> {
  const [skein, swarm] = await Promise.all([findManagers(skeinCluster), findManagers(swarmCluster)]);
  return {
    skeind: findPid(skein.leader, "agent"),
    engine: findPid(skein.leader, "engine"),
    swarm: findPid(swarm.leader, "engine"),
  };
}

async function compareCpu(when: string, leaders: Leaders): Promise<Row> {
  const pids = [leaders.skeind, leaders.engine, leaders.swarm];
  const before = pids.map(cpuSecondsWithChildren);
  await sleep(cpuWindowSeconds);
  const [skeind = 0, engine = 0, swarm = 0] = pids.map(
    (pid, index) => ((cpuSecondsWithChildren(pid) - (before[index] ?? 0)) / cpuWindowSeconds) * 100,
  );
  return {
    what: `CPU of the leader and its engine, ${when}`,
    result: `${skeind.toFixed(1)} + ${engine.toFixed(1)} %`,
    details: `Swarm ${swarm.toFixed(1)} %, ratio ${((skeind + engine) / swarm).toFixed(2)} (target: at most 1)`,
  };
}

function listManagers(): readonly HostPlan[] {
  return skeinCluster.lab.nodes.filter(({ role }) => role === "manager");
}

export function findPid(host: HostPlan, daemon: "agent" | "engine"): number {
  const found = findHostProcesses(readProcesses(), host)[daemon];
  if (found === undefined) throw new Error(`the ${daemon} on ${host.name} is not running`);
  return found.pid;
}

function sleep(seconds: number): Promise<void> {
  return wait(seconds * 1_000, new AbortController().signal);
}
