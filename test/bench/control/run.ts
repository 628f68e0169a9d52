import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { getErrorMessage } from "../../../base/error.ts";
import { describeMachine } from "../../../raft/bench/machine.ts";
import { exitOnSignals, Workshop } from "../../../raft/test/workshop.ts";
import { Cluster } from "./cluster.ts";
import { measureFloor } from "./floor.ts";
import { Phases } from "./phases.ts";
import { joinAll, type SectionName, sections } from "./sections.ts";
import { printHead, printLine } from "./table.ts";

/*
 * npm run bench:control [-- quick | 100 1000 …] [only=create,recovery] [profile]: measures the whole control plane on
 * one machine, with three real manager processes on loopback (gRPC, TLS, Raft logs on disk) and simulated workers in
 * some more processes. First comes what the same requests cost without a control plane (only=floor). With `profile`, a
 * profile of each process in each phase is written to .cache/bench-control.
 */

/** Up to this size all workers of a cluster are whole nodes with an engine in memory; beyond it they are light ones. */
const fullWorkersMax = 100;

const words = process.argv.slice(2);
const names = Object.keys(sections) as SectionName[]; // The cast: its own keys.
const only = words
  .find((word) => word.startsWith("only="))
  ?.slice("only=".length)
  .split(",");
const wrong = [
  ...words.filter((word) => !/^(quick|profile|only=.*|[1-9]\d*)$/.test(word)),
  ...(only ?? []).filter((name) => !["join", "floor", ...names].includes(name)),
];
if (wrong.length > 0) {
  const known = `quick, profile, numbers of workers, or only=floor,join,${names.join(",")}`;
  process.stderr.write(`unknown: ${wrong.join(" ")}; say ${known}\n`);
  process.exit(2);
}
const chosen = words.filter((word) => /^\d+$/.test(word)).map(Number);
const sizes = words.includes("quick") ? [100] : chosen.length > 0 ? chosen : [100, 1_000, 5_000];
const profiles = words.includes("profile") ? join(process.cwd(), ".cache/bench-control") : undefined;
if (profiles !== undefined) mkdirSync(profiles, { recursive: true });

exitOnSignals();
const workshop = new Workshop("skein-bench-");
process.stdout.write(`${describeMachine(workshop)}\n`);
let failed = false;
if (only?.includes("floor") ?? true) await printFloor();
if (only?.join() === "floor") process.exit();
for (const size of sizes) failed = !(await measure(size)) || failed;
process.exit(failed ? 1 : 0);

async function printFloor(): Promise<void> {
  process.stdout.write(
    "\nwithout a control plane: requests are agreed on and on three disks, but nothing is decided\n\n",
  );
  printHead();
  await measureFloor(workshop, printLine);
}

/** Measures one fresh cluster. Returns false if something failed; what was measured before that is already printed. */
async function measure(workers: number): Promise<boolean> {
  const kind = workers <= fullWorkersMax ? "full" : "light";
  const about =
    kind === "full"
      ? "each the real worker with an engine in memory, its state on a tmpfs"
      : "each the real session (gRPC, TLS, certificate) and decisions of a worker, without an engine or a state on disk";
  process.stdout.write(`\n${workers} workers, ${about}\n\n`);
  const cluster = new Cluster(workshop);
  printHead();
  let failures = 0;
  try {
    await cluster.start();
    await cluster.prepare(workers, kind);
    const phases = new Phases({ cluster, profiles, label: String(workers), secondsMax: secondsMaxFor(workers) });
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

/** No phase begins after this many seconds, so that a run ends in bounded time on a busy machine, too. */
function secondsMaxFor(workers: number): number {
  return 150 + workers / 10;
}
