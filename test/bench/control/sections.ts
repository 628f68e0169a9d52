import { residentMb } from "../process-cost.ts";
import type { Cluster } from "./cluster.ts";
import {
  type CreateResult,
  createsPerSecond,
  idleCost,
  injectFailure,
  measureTimeToRunning,
  removeServices,
} from "./measures.ts";
import type { Phases } from "./phases.ts";
import type { Line } from "./table.ts";

export interface SectionSettings {
  readonly workers: number;
  readonly add: (line: Line) => void;
}

export type SectionName = keyof typeof sections;

/** The measurements. They run in this order after all workers have joined. */
export const sections = { idle: measureIdle, create: measureCreates, tasks: measureTasks, recovery: measureRecovery };

const joiningAtOnce = 64;
/** The maximum number of tasks per worker. This is the number of task addresses in a node's routing mesh subnet. */
const tasksPerWorkerMax = 253;

/** Returns false if the workers did not all join in time. */
export async function joinAll(cluster: Cluster, phases: Phases, { workers, add }: SectionSettings): Promise<boolean> {
  const progress = async (): Promise<string> => `(${await cluster.joined()} of ${workers} have joined)`;
  const joined = await phases.run("join", () => cluster.join(workers, joiningAtOnce), progress);
  if (joined === undefined) return false;
  const details = `all ready after ${joined.result.toFixed(1)} s, ${joined.cost}`;
  add({ what: "workers joined", value: workers / joined.result, unit: "/s", details, known: "join" });
  return true;
}

async function measureIdle(cluster: Cluster, phases: Phases, { add }: SectionSettings): Promise<void> {
  const idle = await phases.run("idle", async () => await idleCost(await cluster.leader()));
  if (idle === undefined) return;
  const { percent, mb } = idle.result;
  add({ what: "idle leader", value: percent, unit: "%", details: `${mb.toFixed(0)} MB, ${idle.cost}` });
}

async function measureCreates(cluster: Cluster, phases: Phases, { add }: SectionSettings): Promise<void> {
  // Warm up the JIT compiler. The first few hundred calls of a new process are slower than those of a long-running
  // manager.
  const warmUp = async (): Promise<void> => {
    const leader = await cluster.leader();
    await removeServices(leader, (await createsPerSecond(leader, 8, 1_000)).ids);
  };
  await phases.run("warm-up", warmUp);
  for (const [clients, count] of [
    [1, 300],
    [8, 1_500],
    [32, 4_000],
  ] as const) {
    const work = async (): Promise<CreateResult> => await createsPerSecond(await cluster.leader(), clients, count);
    const created = await phases.run(`create-${clients}`, work);
    if (created === undefined) continue;
    const { perSecond, p50Ms, p99Ms, ids } = created.result;
    const details = `p50 ${p50Ms.toFixed(1)} ms, p99 ${p99Ms.toFixed(1)} ms, ${created.cost}`;
    const line: Line = { what: `creates, ${clients} clients`, value: perSecond, unit: "/s", details };
    add(clients === 32 ? { ...line, known: "create 32" } : line);
    await phases.run(`removal-${clients}`, async () => await removeServices(await cluster.leader(), ids));
  }
}

async function measureTasks(cluster: Cluster, phases: Phases, { workers, add }: SectionSettings): Promise<void> {
  // Report the first batch of tasks separately, because JIT warm-up in all processes makes that batch slower.
  for (const [name, tasks] of [
    ["first 1000", 1_000],
    ["1000", 1_000],
    ["10000", 10_000],
  ] as const) {
    if (tasks > workers * tasksPerWorkerMax) continue;
    const work = async (): ReturnType<typeof measureTimeToRunning> =>
      await measureTimeToRunning(await cluster.leader(), tasks);
    const running = await phases.run(`tasks-${name}`, work);
    if (running === undefined) continue;
    const { seconds, id } = running.result;
    add({ what: `${name} tasks running`, value: seconds, unit: "s", details: running.cost, known: `${tasks} tasks` });
    const mb = residentMb((await cluster.leader()).process.pid);
    if (tasks === 10_000) add({ what: "leader memory afterwards", value: mb, unit: "MB", known: "memory" });
    await phases.run(`removal-${name}`, async () => await removeServices(await cluster.leader(), [id]));
  }
}

async function measureRecovery(cluster: Cluster, phases: Phases, { add }: SectionSettings): Promise<void> {
  const lost = await phases.run("loss", () => injectFailure(cluster, 1_000));
  if (lost === undefined) return;
  const { firstWriteSeconds, replacements, replaced } = lost.result;
  add({ what: "first write, leader killed", value: firstWriteSeconds, unit: "s", known: "write" });
  const recovered = await phases.run("recovery", replaced);
  if (recovered === undefined) return;
  const details = `${replacements} of 1000, with 10% of the workers also killed, ${recovered.cost}`;
  add({ what: "all replacements running", value: recovered.result, unit: "s", details });
}
