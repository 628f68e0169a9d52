import { setImmediate } from "node:timers/promises";
import { UsageCollector } from "../../manager/features/monitoring/io/usage-collector.ts";
import { asId } from "../../model/shared/id.ts";
import { minuteMs, UsageHistory } from "../../model/usage/history.ts";
import { buildUsage } from "../../model/usage/track.ts";

/*
 * Measures the leader's cost of keeping one day of resource usage history for 5,000 tasks on 100 nodes. Network costs
 * are not included. Usage: node --expose-gc test/bench/usage.ts
 */

let now = 1_800_000_004_000;
const history = new UsageHistory();
const taskUsages = Array.from({ length: 50 }, (_, at) => ({
  task: `${at}`.padStart(25, "t"),
  service: `${at}`.padStart(25, "s"),
  usage: buildUsage(() => at),
}));
const passMinute = (): void => {
  now += minuteMs;
  history.record(now, taskUsages);
};
for (let minute = 0; minute < 1_500; minute += 1) passMinute();

let reply = JSON.stringify({ now, series: history.pack(0) });
const nodes = new Map(
  Array.from({ length: 100 }, (_, at) => [
    asId<"node">(`n${at}`),
    { supports: () => true, sendQuery: async (): Promise<unknown> => JSON.parse(reply) },
  ]),
);
const collector = new UsageCollector({
  nodes: () => [...nodes.keys()],
  queryClientOf: (id) => nodes.get(id),
  clock: { now: () => now },
});

const before = await measureMemoryBytes();
await measure("a new leader's first minute", 1, () => collector.collect());
await measure("each subsequent minute", 30, () => {
  passMinute();
  reply = JSON.stringify({ now, series: history.pack(now - minuteMs) });
  return collector.collect();
});
console.log(`memory: ${(((await measureMemoryBytes()) - before) / 1e6).toFixed(1)} MB`);
await measure("a one-day chart of a service with 100 tasks", 10, () =>
  collector.chart({ service: asId(taskUsages[0]?.service ?? "") }, "day"),
);

async function measure(what: string, rounds: number, work: () => Promise<unknown>): Promise<void> {
  const started = process.cpuUsage();
  for (let round = 0; round < rounds; round += 1) await work();
  const { user, system } = process.cpuUsage(started);
  console.log(`${what}: ${((user + system) / 1_000 / rounds).toFixed(0)} ms of CPU time`);
}

async function measureMemoryBytes(): Promise<number> {
  if (globalThis.gc === undefined) throw new Error("start node with --expose-gc");
  globalThis.gc();
  // Run the garbage collector twice. The first run finds the unreachable buffers, but their memory is freed only after
  // that run.
  await setImmediate();
  globalThis.gc();
  const { heapUsed, arrayBuffers } = process.memoryUsage();
  return heapUsed + arrayBuffers;
}
