import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { getErrorMessage } from "../../../base/error.ts";
import { describeMachine } from "../../../raft/bench/host.ts";
import { exitOnSignals, RunScope } from "../../../raft/test/run-scope.ts";
import { Cluster } from "./cluster.ts";
import { measureFloor } from "./floor.ts";
import { Phases } from "./phases.ts";
import { joinAll, type SectionName, sections } from "./sections.ts";
import { printHead, printLine } from "./table.ts";

/*
 * Usage: npm run bench:control [-- quick | 100 1000 …] [only=create,recovery] [profile]. Benchmarks the whole control
 * plane on one host, with three real manager processes on loopback (gRPC, TLS, Raft logs on disk) and simulated workers
 * in additional processes. It first measures the same requests without a control plane (only=floor). With `profile`, a
 * CPU profile of each process and phase is written to .cache/bench-control.
 */

/**
 * Up to this cluster size, workers are complete nodes with an in-memory engine. Larger clusters use lightweight
 * workers.
 */
const fullWorkersMax = 100;

const args = process.argv.slice(2);
const names = Object.keys(sections) as SectionName[]; // The cast is safe because these are the object's own keys.
const only = args
  .find((arg) => arg.startsWith("only="))
  ?.slice("only=".length)
  .split(",");
const unknownArguments = [
  ...args.filter((arg) => !/^(quick|profile|only=.*|[1-9]\d*)$/.test(arg)),
  ...(only ?? []).filter((name) => !["join", "floor", ...names].includes(name)),
];
if (unknownArguments.length > 0) {
  const known = `quick, profile, worker counts, or only=floor,join,${names.join(",")}`;
  process.stderr.write(`unknown arguments: ${unknownArguments.join(" ")}; expected ${known}\n`);
  process.exit(2);
}
const chosen = args.filter((arg) => /^\d+$/.test(arg)).map(Number);
const sizes = args.includes("quick") ? [100] : chosen.length > 0 ? chosen : [100, 1_000, 5_000];
const profiles = args.includes("profile") ? join(process.cwd(), ".cache/bench-control") : undefined;
if (profiles !== undefined) mkdirSync(profiles, { recursive: true });

exitOnSignals();
const runScope = new RunScope("skein-bench-");
process.stdout.write(`${describeMachine(runScope)}\n`);
let failed = false;
if (only?.includes("floor") ?? true) await printFloor();
if (only?.join() === "floor") process.exit();
for (const size of sizes) failed = !(await measure(size)) || failed;
process.exit(failed ? 1 : 0);

async function printFloor(): Promise<void> {
  process.stdout.write("\nbaseline without a control plane: requests are only replicated to three disks\n\n");
  printHead();
  await measureFloor(runScope, printLine);
}

/** Benchmarks a fresh cluster, and prints each result as soon as it is available. Returns false if a phase failed. */
async function measure(workers: number): Promise<boolean> {
  const kind = workers <= fullWorkersMax ? "full" : "light";
  const about =
    kind === "full"
      ? "each a real worker with an in-memory engine and its state on a tmpfs"
      : "each with a real session (gRPC, TLS, certificate) and task logic, but no engine or state on disk";
  process.stdout.write(`\n${workers} workers, ${about}\n\n`);
  const cluster = new Cluster(runScope);
  printHead();
  let failures = 0;
  try {
    await cluster.start();
    await cluster.prepare(workers, kind);
    const phases = new Phases({ cluster, profiles, label: String(workers), secondsMax: getTimeLimitSeconds(workers) });
    const joined = await joinAll(cluster, phases, { workers, add: printLine });
    for (const name of names) {
      if (joined && (only?.includes(name) ?? true)) await sections[name](cluster, phases, { workers, add: printLine });
    }
    failures = phases.failures;
  } catch (error) {
    failures = 1;
    process.stdout.write(`failed: ${getErrorMessage(error)}\n`);
  }
  await cluster.close();
  return failures === 0;
}

/** Returns the time after which no new phase starts, so that a run ends even on a busy host. */
function getTimeLimitSeconds(workers: number): number {
  return 150 + workers / 10;
}
