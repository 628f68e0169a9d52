import { exitOnSignals, RunScope } from "../test/run-scope.ts";
import { type BenchContext, type BenchResults, prepareBench } from "./bench.ts";
import { measureFailover } from "./failover.ts";
import { describeMachine } from "./host.ts";
import { measureRecovery } from "./recovery-time.ts";
import { measureSnapshot } from "./snapshot.ts";
import { measureStability } from "./stability.ts";
import { measureSteps } from "./steps.ts";
import { measureInProcess, measureWrites } from "./writes.ts";

/*
 * Usage: npm run bench:raft [-- only=writes,failover] [-- quick]. Benchmarks raft-ts on loopback with real processes,
 * disks and TLS. Compare ratios within one run, because absolute results depend on the host.
 */

const benchmarks: Readonly<Record<string, (bench: BenchContext) => Promise<BenchResults>>> = {
  writes: measureWrites,
  inside: measureInProcess,
  steps: measureSteps,
  snapshot: measureSnapshot,
  recovery: measureRecovery,
  failover: measureFailover,
  calm: measureStability,
};

const args = process.argv.slice(2);
const only = args
  .find((arg) => arg.startsWith("only="))
  ?.slice("only=".length)
  .split(",");
const unknown = [
  ...(only ?? []).filter((name) => benchmarks[name] === undefined),
  ...args.filter((arg) => arg !== "quick" && !arg.startsWith("only=")),
];
if (unknown.length > 0) {
  process.stderr.write(
    `unknown arguments: ${unknown.join(" ")}; use only=${Object.keys(benchmarks).join(",")} or quick\n`,
  );
  process.exit(2);
}

exitOnSignals();
const scope = new RunScope("raft-bench-");
const bench = prepareBench(scope, args.includes("quick"));
process.stdout.write(`${describeMachine(scope)}\n\n`);
const conclusions: string[] = [];
let failed = false;
for (const [name, measure] of Object.entries(benchmarks)) {
  if (only !== undefined && !only.includes(name)) continue;
  try {
    const results = await measure(bench);
    for (const text of results.tables) process.stdout.write(`${text}\n`);
    conclusions.push(...results.conclusions);
  } catch (error) {
    // Report the failure and continue with the remaining benchmarks.
    failed = true;
    process.stdout.write(`${name}: failed: ${error instanceof Error ? error.message : String(error)}\n\n`);
    if (error instanceof Error) bench.progress(error.stack ?? "");
  }
}
for (const line of conclusions) process.stdout.write(`${line}\n`);
process.exit(failed ? 1 : 0);
