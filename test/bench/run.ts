import { getErrorMessage } from "../../base/error.ts";
import { buildDemoImages } from "../../deploy/images/build.ts";
import { requirements } from "../../deploy/setup/requirements.ts";
import { setUp } from "../../deploy/setup/setup.ts";
import { run } from "../../deploy/tools/command.ts";
import { createStepPrinter } from "../../deploy/tools/steps.ts";
import { lab, root } from "../e2e/harness/cluster.ts";
import { startSwarm, swarmCluster } from "./cluster.ts";
import { createsPerSecond } from "./creates.ts";
import { measureBackups } from "./daily/backups.ts";
import { compareBuilders, compareDeploys } from "./daily/deploys.ts";
import { logReads } from "./daily/logs.ts";
import { measureMemoryPerTask } from "./daily/memory.ts";
import { engineStreams } from "./daily/streams.ts";
import { selectDatabaseCases } from "./database/cases.ts";
import { databaseRequirements, runDatabase } from "./database/main.ts";
import { delivery } from "./delivery.ts";
import { failureRequirements, runFailures, selectFailureRuns } from "./failures/main.ts";
import { idleCost } from "./idle.ts";
import { manyRoutes } from "./ingress/many-routes.ts";
import { requestsPerCpuSecond } from "./ingress/requests.ts";
import { leaderLoss, workerLoss } from "./loss.ts";
import { selectCases } from "./one-server/cases.ts";
import { oneServerRequirements, runOneServer } from "./one-server/main.ts";
import { compareApi } from "./overhead/api.ts";
import { compareCli } from "./overhead/cli.ts";
import { compareCpuWithTasks, compareNewLeaders, measureMemoryWithFeatures } from "./overhead/resources.ts";
import { measurePreviews } from "./previews.ts";
import { countProcesses } from "./processes.ts";
import { readsPerSecond } from "./reads.ts";
import { compareStackDeploys, measureStackScaling } from "./stack-deploy.ts";
import { swarmComparisons } from "./swarm-comparison.ts";
import { measureCommandGrowth } from "./tenfold/commands.ts";
import { throughput } from "./throughput.ts";
import { timeToRunning } from "./time-to-running.ts";
import { volumeMoves } from "./volumes.ts";

/*
 * `npm run bench` measures the results in docs/internals/benchmarks.md on a lab of three managers and two workers.
 * Absolute values depend on the host, so only ratios within a run are meaningful. There are no pass or fail thresholds.
 * Arguments select benchmarks by name: `-- loss`, `-- daily`, `-- tenfold`, `-- swarm`, `-- "swarm: 10"`. Comparisons with Docker Swarm and
 * other proxies also accept `rounds=5`. `commit=ID` adds the proxy of an earlier commit to "ingress: requests".
 * `-- failures [SCENARIO…] [only=skein|swarm]` runs the failure scenarios instead, which create their own labs.
 * `-- one-server [CASE…]` compares a single server with plain containers.
 * `-- database [CASE…]` measures a replicated database under faults and planned changes.
 */

export interface Row {
  readonly what: string;
  readonly result: string;
  readonly details: string;
}

/** A benchmark that returns its table rows. It can report progress through the callback. */
export type Benchmark = (reportProgress: (args: string) => void) => Promise<readonly Row[]>;
export type Benchmarks = readonly (readonly [string, Benchmark])[];

const steps = createStepPrinter(process.stdout);
const words = process.argv.slice(2);
const failureRuns = parseSuite("failures", selectFailureRuns);
const oneServerCases = parseSuite("one-server", selectCases);
const databaseCases = parseSuite("database", selectDatabaseCases);
const selected =
  (failureRuns ?? oneServerCases ?? databaseCases) === undefined ? words.filter((arg) => !arg.includes("=")) : [];
const rounds = Number(words.find((arg) => arg.startsWith("rounds="))?.slice("rounds=".length) ?? 3);
const commits = words.filter((arg) => arg.startsWith("commit=")).map((arg) => arg.slice("commit=".length));
const skeinBenchmarks: Benchmarks = [
  ["idle cost", idleCost],
  ["daily: memory per task", measureMemoryPerTask],
  ["creates per second", createsPerSecond],
  ["reads per second", readsPerSecond],
  ["time to running", timeToRunning],
  ["large stack", measureStackScaling],
  ["previews", measurePreviews],
  ["daily: streams", engineStreams],
  ["daily: logs", logReads()],
  ["daily: backups", measureBackups],
  ["tenfold: commands", measureCommandGrowth],
  ["leader loss", leaderLoss],
  ["worker loss", workerLoss],
  ["programs", countProcesses],
  ["ingress: requests", requestsPerCpuSecond(rounds, commits)],
  ["ingress: routes", manyRoutes],
];
const comparisonBenchmarks: Benchmarks = [
  // These benchmarks come first, because they measure a new cluster.
  ["swarm: overhead: new leader", compareNewLeaders],
  ["swarm: overhead: API", compareApi(rounds)],
  ["swarm: overhead: CLI", compareCli],
  ["swarm: overhead: memory with all features", measureMemoryWithFeatures],
  ...swarmComparisons(rounds),
  ["swarm: CPU with 250 tasks", compareCpuWithTasks],
  ["swarm: stack deploy", compareStackDeploys],
  ["swarm: throughput", throughput(rounds)],
  ["swarm: delivery", delivery(rounds, () => images)],
];
/** The reference for a volume move is rsync, so this part of `-- swarm` runs last, without the Docker Swarm lab. */
const finalBenchmarks: Benchmarks = [["swarm: volumes", volumeMoves(words)]];
/** Each of these benchmarks creates its own cluster. */
const separateBenchmarks: Benchmarks = [
  // Loaded on demand, because the manager's code would enlarge the heap of the other benchmarks' clients.
  ["tenfold: manager", async (report) => (await import("./tenfold/manager.ts")).measureManagerGrowth(report)],
  ["daily: deploys", () => compareDeploys(images)],
  ["daily: builders", () => compareBuilders(images)],
];
const sharedLabBenchmarks: Benchmarks = [...skeinBenchmarks, ...comparisonBenchmarks, ...finalBenchmarks];
if (!Number.isInteger(rounds) || rounds < 1) exitWithError("rounds must be a positive integer, for example rounds=3");
for (const arg of selected) {
  const names = [...sharedLabBenchmarks, ...separateBenchmarks].map(([name]) => name);
  if (!names.some((name) => name.includes(arg)))
    exitWithError(
      `no benchmark name contains "${arg}"; available: ${names.join("; ")}; failures; one-server; database`,
    );
}
await setUp(steps, [requirements.wg, requirements.wireguard, ...listRequirements()]);
const images = await steps.step("demo images", buildDemoImages);
// Build first, so that the benchmarks run the binary that users install instead of the sources.
if (process.env["SKEIN_LAB_SKEIND"] === undefined)
  await steps.step("build", () => run(["sh", `${root}/deploy/run`, "build"]));
process.env["SKEIN_LAB_SKEIND"] ??= `${root}/dist/skein/bin/skeind`;
const downAll = (): Promise<void> => swarmCluster.lab.down().finally(() => lab.down());
await downAll();
if (oneServerCases !== undefined)
  process.exitCode = (await runOneServer(oneServerCases, steps).finally(downAll)) ? 0 : 1;
else if (databaseCases !== undefined)
  process.exitCode = (await runDatabase(databaseCases, steps).finally(downAll)) ? 0 : 1;
else if (failureRuns === undefined) await runSelected().finally(downAll);
else if (!(await runFailures(failureRuns, images, steps))) process.exitCode = 1;

async function runSelected(): Promise<void> {
  const rows = sharedLabBenchmarks.some(isBenchmarkSelected) ? await runInSharedLab().finally(downAll) : [];
  print([...rows, ...(await runAll(separateBenchmarks.filter(isBenchmarkSelected)))]);
}

async function runInSharedLab(): Promise<readonly Row[]> {
  await lab.up({ managers: 3, workers: 2, agents: true, images, steps });
  const rows = [...(await runAll(skeinBenchmarks.filter(isBenchmarkSelected)))];
  const comparisons = comparisonBenchmarks.filter(isBenchmarkSelected);
  // Start the Docker Swarm lab after the benchmarks above have finished, so that it does not affect their results.
  if (comparisons.length > 0) await startSwarm({ images, steps });
  rows.push(...(await runAll(comparisons)));
  await swarmCluster.lab.down();
  rows.push(...(await runAll(finalBenchmarks.filter(isBenchmarkSelected))));
  return rows;
}

function listRequirements() {
  if (oneServerCases !== undefined) return oneServerRequirements;
  if (databaseCases !== undefined) return databaseRequirements;
  if (failureRuns !== undefined) return failureRequirements;
  const { curl, h2load, registry, restic, rsync, ssh, sshd } = requirements;
  return [curl, h2load, registry, restic, rsync, ssh, sshd];
}

/** Parses the other arguments if `name` is among them. */
function parseSuite<Selection>(name: string, parse: (args: readonly string[]) => Selection): Selection | undefined {
  if (!words.includes(name)) return undefined;
  try {
    return parse(words.filter((arg) => arg !== name));
  } catch (error) {
    return exitWithError(getErrorMessage(error));
  }
}

function isBenchmarkSelected([name]: Benchmarks[number]): boolean {
  return selected.length === 0 || selected.some((arg) => name.includes(arg));
}

function exitWithError(reason: string): never {
  console.error(`skein: ${reason}`);
  process.exit(1);
}

async function runAll(measures: Benchmarks): Promise<readonly Row[]> {
  const rows: Row[] = [];
  for (const [name, measure] of measures) {
    // A failed benchmark is reported in the table, and the remaining benchmarks still run.
    const failed = (error: unknown): readonly Row[] => [
      { what: name, result: "failed", details: getErrorMessage(error) },
    ];
    rows.push(...(await steps.step(name, measure).catch(failed)));
  }
  return rows;
}

function print(rows: readonly Row[]): void {
  const width = (key: keyof Row): number => Math.max(...rows.map((row) => row[key].length), key.length);
  console.log();
  for (const row of [{ what: "benchmark", result: "result", details: "details" }, ...rows]) {
    console.log(`${row.what.padEnd(width("what"))}  ${row.result.padStart(width("result"))}  ${row.details}`.trimEnd());
  }
}
