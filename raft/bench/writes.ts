import type { BenchContext, BenchResults } from "./bench.ts";
import { getCpuSeconds } from "./cpu-time.ts";
import { EtcdSystem, ensureEtcd } from "./etcd-system.ts";
import type { Outcome } from "./load.ts";
import { RaftSystem } from "./raft-system.ts";
import { type System, sleep } from "./system.ts";
import { type Cell, formatTable } from "./table.ts";

interface Measurement extends Outcome {
  readonly cpuSecondsPerThousand: number;
}

interface Workload {
  readonly clients: number;
  readonly valueBytes: number;
}

/**
 * Compares throughput, latency and CPU cost of raft-ts and etcd with the same clients, requests and disk. Host speed
 * varies from minute to minute, so each workload runs in short rounds that alternate between the systems, and medians
 * are reported.
 */
export async function measureWrites(bench: BenchContext): Promise<BenchResults> {
  const { scope, certificate, quick } = bench;
  const etcd = ensureEtcd();
  const raft = await RaftSystem.start({ name: "raft-ts", encrypted: true, scope, certificate });
  const plain = await RaftSystem.start({ name: "raft-ts, unencrypted log", encrypted: false, scope, certificate });
  const systems: System[] = [raft, plain];
  if ("version" in etcd) systems.push(await EtcdSystem.start({ scope, certificate }));
  for (const system of systems) system.sleep();
  const [rounds, seconds] = quick ? [3, 1] : [9, 2];
  const rows: Cell[][] = [];
  const conclusions: string[] = "missing" in etcd ? [etcd.missing] : [];
  let warmFor = 0;
  for (const shape of listWorkloads(quick)) {
    if (shape.clients !== warmFor) await warmUp(bench, systems, shape.clients);
    warmFor = shape.clients;
    // Also measure raft-ts without encryption, because etcd does not encrypt its log. This extra run covers the
    // single-client workloads, where encryption matters most, and one multi-client workload.
    const isPlainShown = shape.clients === 1 || (shape.clients === 32 && shape.valueBytes === 256);
    const compared = systems.filter((system) => system !== plain || isPlainShown);
    const found = new Map<string, Measurement[]>(compared.map(({ name }) => [name, []]));
    for (let round = 0; round < rounds; round += 1) {
      bench.progress(`writes: ${shape.clients} clients, ${shape.valueBytes} bytes, round ${round + 1} of ${rounds}`);
      // Reverse the order in every other round, so that the order of the systems does not bias the results.
      const order = round % 2 === 0 ? compared : compared.toReversed();
      for (const system of order) found.get(system.name)?.push(await measure(bench, system, shape, seconds));
    }
    for (const [name, measurement] of found)
      rows.push([shape.valueBytes, shape.clients, name, ...medianCells(measurement)]);
    const theirs = found.get("etcd");
    for (const { name } of [raft, plain]) {
      const ours = found.get(name);
      if (ours !== undefined && theirs !== undefined) conclusions.push(compare({ name, shape, ours, theirs }));
    }
  }
  for (const system of systems) {
    system.resume();
    await system.close();
  }
  const systemsLabel = "version" in etcd ? `raft-ts compared with ${etcd.version}` : "raft-ts";
  const title = `writes over gRPC with TLS, ${systemsLabel}, medians of ${rounds} alternating rounds of ${seconds} s`;
  return { tables: [formatTable(title, ["bytes", "clients", "system", ...columns], rows)], conclusions };
}

/** Runs the clients in the leader's process, to measure the library without a service in front of it. */
export async function measureInProcess(bench: BenchContext): Promise<BenchResults> {
  const { scope, certificate, quick } = bench;
  const system = await RaftSystem.start({ name: "inside", encrypted: true, scope, certificate });
  const leader = await system.waitForLeader();
  const seconds = quick ? 2 : 5;
  const rows: Cell[][] = [];
  await leader.worker.call("load", { clients: 32, valueBytes: 256, seconds, warmUpSeconds: 0 });
  for (const shape of listWorkloads(quick)) {
    bench.progress(`inside: ${shape.clients} clients, ${shape.valueBytes} bytes`);
    const before = getCpuSeconds(system.pids);
    const outcome = await leader.worker.call("load", { ...shape, seconds, warmUpSeconds: 0 });
    rows.push([
      shape.valueBytes,
      shape.clients,
      ...medianCells([addCpuCost(outcome, seconds, getCpuSeconds(system.pids) - before)]),
    ]);
  }
  await system.close();
  const title = `in-process writes on the leader, raft-ts, ${seconds} s per row`;
  const reference =
    "for reference (not measured here): HashiCorp raft 1.1.2 on BoltDB reaches 900, 5000 and 15000 writes/s with these workloads";
  return { tables: [formatTable(title, ["bytes", "clients", ...columns], rows)], conclusions: [reference] };
}

/**
 * Warms up each system. Node optimizes a function only after tens of thousands of calls, whereas etcd is compiled ahead
 * of time. The single-client workload needs a longer warm-up, because it uses different code paths and makes calls more
 * slowly.
 */
async function warmUp(bench: BenchContext, systems: readonly System[], clients: number): Promise<void> {
  const seconds = clients === 1 ? 45 : 10;
  for (const system of systems) {
    bench.progress(`writes: warming up ${system.name} for ${clients} clients`);
    await measure(bench, system, { clients, valueBytes: 256 }, bench.quick ? seconds / 5 : seconds);
  }
}

const columns = ["writes/s", "p50 ms", "p99 ms", "cpu s per 1000"];
const connectionsMax = 8;

/** The single-client workload runs last, because it is the most sensitive to JIT warm-up. */
function listWorkloads(quick: boolean): readonly Workload[] {
  const sizes = quick ? [256] : [256, 4096];
  return [256, 32, 1].flatMap((clients) => sizes.map((valueBytes) => ({ clients, valueBytes })));
}

async function measure(bench: BenchContext, system: System, shape: Workload, seconds: number): Promise<Measurement> {
  system.resume();
  const leader = await system.leader();
  const warmUpSeconds = 1;
  const running = bench.client.call("load", {
    ...shape,
    seconds,
    warmUpSeconds,
    path: system.path,
    targets: [leader],
    connections: Math.min(shape.clients, connectionsMax),
  });
  await sleep(warmUpSeconds * 1_000);
  const before = getCpuSeconds(system.pids);
  const outcome = await running;
  const used = getCpuSeconds(system.pids) - before;
  system.sleep();
  if (outcome.failures > 0)
    throw new Error(`${outcome.failures} writes to ${system.name} failed, so the results are not comparable`);
  return addCpuCost(outcome, seconds, used);
}

function addCpuCost(outcome: Outcome, seconds: number, used: number): Measurement {
  return { ...outcome, cpuSecondsPerThousand: (used * 1_000) / (outcome.writesPerSecond * seconds) };
}

const metrics = [
  (measurement: Measurement) => measurement.writesPerSecond,
  (measurement: Measurement) => measurement.p50Ms,
  (measurement: Measurement) => measurement.p99Ms,
  (measurement: Measurement) => measurement.cpuSecondsPerThousand,
] as const;

function medianCells(measurement: readonly Measurement[]): readonly Cell[] {
  return metrics.map((metric) => median(measurement.map(metric)));
}

interface Pair {
  readonly name: string;
  readonly shape: Workload;
  readonly ours: readonly Measurement[];
  readonly theirs: readonly Measurement[];
}

/**
 * Computes the raft-ts/etcd ratios for each round, and reports their medians. Ratios are computed per round, because
 * host speed varies between rounds.
 */
function compare({ name, shape, ours, theirs }: Pair): string {
  const [rate, p50, p99, cost] = metrics.map((metric) => {
    const ratios = ours.map((own, round) => metric(own) / metric(theirs[round] ?? own));
    return `${median(ratios).toFixed(2)} x`;
  });
  const label = `${name} relative to etcd, ${shape.valueBytes} bytes, ${shape.clients} clients:`;
  return `${label} writes/s ${rate}, p50 ${p50}, p99 ${p99}, cpu per write ${cost}`;
}

function median(values: readonly number[]): number {
  const sorted = [...values].sort((left, right) => left - right);
  return sorted[Math.floor(sorted.length / 2)] ?? Number.NaN;
}
