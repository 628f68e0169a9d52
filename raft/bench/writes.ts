import type { Bench, Findings } from "./bench.ts";
import { EtcdSystem, provideEtcd } from "./etcd-system.ts";
import type { Outcome } from "./load.ts";
import { processorSeconds } from "./processor.ts";
import { RaftSystem } from "./raft-system.ts";
import { pause, type System } from "./system.ts";
import { type Cell, table } from "./table.ts";

interface Measured extends Outcome {
  readonly processorSecondsPerThousand: number;
}

interface Shape {
  readonly clients: number;
  readonly valueBytes: number;
}

/**
 * Compares throughput, latency and CPU cost of raft-ts and etcd with the same clients, requests and disk. Host speed
 * varies from minute to minute, so each workload runs in short rounds that alternate between the systems, and medians
 * are reported.
 */
export async function measureWrites(bench: Bench): Promise<Findings> {
  const { workshop, certificate, quick } = bench;
  const etcd = provideEtcd();
  const raft = await RaftSystem.start({ name: "raft-ts", encrypted: true, workshop, certificate });
  const plain = await RaftSystem.start({ name: "raft-ts, unencrypted log", encrypted: false, workshop, certificate });
  const systems: System[] = [raft, plain];
  if ("version" in etcd) systems.push(await EtcdSystem.start({ workshop, certificate }));
  for (const system of systems) system.pause();
  const [rounds, seconds] = quick ? [3, 1] : [9, 2];
  const rows: Cell[][] = [];
  const conclusions: string[] = "missing" in etcd ? [etcd.missing] : [];
  let warmFor = 0;
  for (const shape of shapes(quick)) {
    if (shape.clients !== warmFor) await warmUp(bench, systems, shape.clients);
    warmFor = shape.clients;
    // etcd's log is not encrypted. Encryption affects single writes most, so one row is enough to show its cost under
    // load.
    const isPlainShown = shape.clients === 1 || (shape.clients === 32 && shape.valueBytes === 256);
    const compared = systems.filter((system) => system !== plain || isPlainShown);
    const found = new Map<string, Measured[]>(compared.map(({ name }) => [name, []]));
    for (let round = 0; round < rounds; round += 1) {
      bench.progress(`writes: ${shape.clients} clients, ${shape.valueBytes} bytes, round ${round + 1} of ${rounds}`);
      // Alternate the order, so that no system always runs after the same other system.
      const order = round % 2 === 0 ? compared : compared.toReversed();
      for (const system of order) found.get(system.name)?.push(await measure(bench, system, shape, seconds));
    }
    for (const [name, measured] of found) rows.push([shape.valueBytes, shape.clients, name, ...medianCells(measured)]);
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
  const beside = "version" in etcd ? `raft-ts compared with ${etcd.version}` : "raft-ts";
  const title = `writes over gRPC with TLS, ${beside}, medians of ${rounds} alternating rounds of ${seconds} s`;
  return { tables: [table(title, ["bytes", "clients", "system", ...columns], rows)], conclusions };
}

/** Runs the clients in the leader's process, to measure the library without a service in front of it. */
export async function measureInside(bench: Bench): Promise<Findings> {
  const { workshop, certificate, quick } = bench;
  const system = await RaftSystem.start({ name: "inside", encrypted: true, workshop, certificate });
  const leader = await system.leadingMember();
  const seconds = quick ? 2 : 5;
  const rows: Cell[][] = [];
  await leader.worker.call("load", { clients: 32, valueBytes: 256, seconds, warmUpSeconds: 0 });
  for (const shape of shapes(quick)) {
    bench.progress(`inside: ${shape.clients} clients, ${shape.valueBytes} bytes`);
    const before = processorSeconds(system.pids);
    const outcome = await leader.worker.call("load", { ...shape, seconds, warmUpSeconds: 0 });
    rows.push([
      shape.valueBytes,
      shape.clients,
      ...medianCells([costed(outcome, seconds, processorSeconds(system.pids) - before)]),
    ]);
  }
  await system.close();
  const title = `in-process writes on the leader, raft-ts, ${seconds} s per row`;
  const known =
    "for reference (not measured here): HashiCorp raft 1.1.2 on BoltDB reaches 900, 5000 and 15000 writes/s with these workloads";
  return { tables: [table(title, ["bytes", "clients", ...columns], rows)], conclusions: [known] };
}

/**
 * Warms up each system. Node optimizes a function only after tens of thousands of calls, whereas etcd is compiled ahead
 * of time. A single client uses different code paths than many clients, and needs longer to make that many calls.
 */
async function warmUp(bench: Bench, systems: readonly System[], clients: number): Promise<void> {
  const seconds = clients === 1 ? 45 : 10;
  for (const system of systems) {
    bench.progress(`writes: warming up ${system.name} for ${clients} clients`);
    await measure(bench, system, { clients, valueBytes: 256 }, bench.quick ? seconds / 5 : seconds);
  }
}

const columns = ["writes/s", "p50 ms", "p99 ms", "cpu s per 1000"];
const connectionsMax = 8;

/** The single-client workload runs last, because it is the most sensitive to JIT warm-up. */
function shapes(quick: boolean): readonly Shape[] {
  const sizes = quick ? [256] : [256, 4096];
  return [256, 32, 1].flatMap((clients) => sizes.map((valueBytes) => ({ clients, valueBytes })));
}

async function measure(bench: Bench, system: System, shape: Shape, seconds: number): Promise<Measured> {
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
  await pause(warmUpSeconds * 1_000);
  const before = processorSeconds(system.pids);
  const outcome = await running;
  const used = processorSeconds(system.pids) - before;
  system.pause();
  if (outcome.failures > 0)
    throw new Error(`${outcome.failures} writes to ${system.name} failed, so the results are not comparable`);
  return costed(outcome, seconds, used);
}

function costed(outcome: Outcome, seconds: number, used: number): Measured {
  return { ...outcome, processorSecondsPerThousand: (used * 1_000) / (outcome.writesPerSecond * seconds) };
}

const figures = [
  (measured: Measured) => measured.writesPerSecond,
  (measured: Measured) => measured.p50Ms,
  (measured: Measured) => measured.p99Ms,
  (measured: Measured) => measured.processorSecondsPerThousand,
] as const;

function medianCells(measured: readonly Measured[]): readonly Cell[] {
  return figures.map((figure) => median(measured.map(figure)));
}

interface Pair {
  readonly name: string;
  readonly shape: Shape;
  readonly ours: readonly Measured[];
  readonly theirs: readonly Measured[];
}

/**
 * Computes ratios per round and then their medians, because conditions are only equal for both systems within a round.
 */
function compare({ name, shape, ours, theirs }: Pair): string {
  const [rate, p50, p99, cost] = figures.map((figure) => {
    const ratios = ours.map((own, round) => figure(own) / figure(theirs[round] ?? own));
    return `${median(ratios).toFixed(2)} x`;
  });
  const what = `${name} relative to etcd, ${shape.valueBytes} bytes, ${shape.clients} clients:`;
  return `${what} writes/s ${rate}, p50 ${p50}, p99 ${p99}, cpu per write ${cost}`;
}

function median(values: readonly number[]): number {
  const sorted = [...values].sort((left, right) => left - right);
  return sorted[Math.floor(sorted.length / 2)] ?? Number.NaN;
}
