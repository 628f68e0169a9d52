import { Bench, type CycleCost, large, operations, small as smallest } from "./scheduler/cycles.ts";
import { measurePlacing, placingCases } from "./scheduler/placement.ts";
import { measurePure } from "./scheduler/pure.ts";
import { printTable } from "./scheduler/table.ts";

/*
 * `npm run bench:scheduler [-- place|turn] [-- small]` measures the cost of the leader's planning cycles, without Raft
 * or sockets.
 */

const args = process.argv.slice(2);
const wants = (part: string): boolean => args.every((arg) => !["place", "turn"].includes(arg)) || args.includes(part);
const small = args.includes("small");

if (wants("place")) {
  console.log(`
placement: all tasks start as pending rows in the store, and end up assigned to nodes
  scheduled: planned and applied, as in swarmkit's scheduler benchmark (its results are reference values, not measured here)
  turns: the same, but each planning cycle is also encoded as an entry, which is all of a leader's work except Raft
  times are wall clock seconds and this thread's CPU seconds; wall clock time is inflated on a busy host`);
  measurePlacing({ nodes: 1_000, tasks: 10_000, isConstrained: true }); // Warm up the JIT compiler, as on a long-running leader.
  const cases = placingCases.filter(({ nodes }) => !small || nodes <= 1_000);
  const rows = cases.map(measurePlacing).map(({ what, tasks, scheduling, turns, known, outcome }) => ({
    what,
    scheduled: scheduling.seconds.toFixed(2),
    cpu: scheduling.cpuSeconds.toFixed(2),
    "tasks/s": String(Math.round(tasks / scheduling.seconds)),
    swarmkit: known === undefined ? "" : `${known} s, ×${(known / scheduling.seconds).toFixed(1)}`,
    turns: turns.seconds.toFixed(2),
    "turns' cpu": turns.cpuSeconds.toFixed(2),
    count: String(turns.count),
    "worst ms": turns.worstMs.toFixed(1),
    MB: turns.megabytes.toFixed(1),
    result: outcome,
  }));
  printTable(rows);
  console.log(`peak memory: ${Math.round(process.resourceUsage().maxRSS / 1_024)} MB`);
  console.log("\nnode selection only, without rows or entries");
  const pure = cases.filter(({ isConstrained: picky, tasks, nodes }) => !picky && tasks / nodes <= 100);
  const alone = pure.map(({ nodes, tasks }) => ({ nodes, tasks, ...measurePure(nodes, tasks) }));
  printTable(
    alone.map(({ nodes, tasks, ms, cpuMs }) => ({
      what: `${nodes} nodes, ${tasks} tasks`,
      seconds: (ms / 1_000).toFixed(3),
      cpu: (cpuMs / 1_000).toFixed(3),
      "tasks/s": String(Math.round(tasks / (ms / 1_000))),
    })),
  );
}

if (wants("turn")) {
  console.log(
    "\nplanning cycles: 10,000 services, 110,000 tasks, 1,000 nodes compared with 100 services, 1,000 tasks, 10 nodes",
  );
  const benches = { large: new Bench(large), small: new Bench(smallest) };
  const rows: Record<string, string>[] = [];
  for (const [what, operation] of Object.entries(operations)) {
    const inLarge = await operation(benches.large);
    const inSmall = await operation(benches.small);
    const compare = (key: keyof CycleCost, digits: number): string =>
      `${inLarge[key].toFixed(digits)} | ${inSmall[key].toFixed(digits)}`;
    rows.push({
      "large | small": what,
      turns: compare("turns", 0),
      "p50 ms": compare("p50", 2),
      "p99 ms": compare("p99", 2),
      "max ms": compare("max", 1),
      "mean cpu ms": compare("cpu", 2),
      ratio: (inLarge.cpu / inSmall.cpu).toFixed(1),
      "lag ms": compare("lagMs", 1),
      kB: [inLarge, inSmall].map(({ bytes }) => (bytes / 1_000).toFixed(1)).join(" | "),
      computed: compare("computed", 1),
      messages: compare("messages", 1),
    });
  }
  printTable(rows);
}
