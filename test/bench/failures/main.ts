import { getErrorMessage } from "../../../base/error.ts";
import type { ImageFile } from "../../../deploy/lab/engine-images.ts";
import type { Requirement } from "../../../deploy/setup/requirements.ts";
import type { Steps } from "../../../deploy/tools/steps.ts";
import { type Cluster, skeinCluster, startSwarm, swarmCluster } from "../cluster.ts";
import { measure, type Result } from "./measure.ts";
import { paths } from "./paths.ts";
import { type Scenario, scenarios } from "./scenarios.ts";
import type { PathSummary } from "./summary.ts";
import { workloadImage } from "./workload.ts";

export interface FailureRun {
  readonly scenario: Scenario;
  readonly cluster: Cluster;
}

export const failureRequirements: readonly Requirement[] = [
  { name: "strace", apt: "strace", other: "strace" },
  { name: "vde_switch", apt: "vde-switch", other: "vde2" },
  { name: "wirefilter", apt: "vde-wirefilter", other: "vde2" },
].map(({ name, apt, other }) => ({
  name,
  purpose: "the failure benchmark",
  packages: { apt, dnf: other, pacman: other, apk: other },
}));

const clustersByArgument = new Map([
  ["only=skein", skeinCluster],
  ["only=swarm", swarmCluster],
]);
const columns = ["scenario", "cluster", "observed", "requests", "status", "alert", ...paths.map(({ name }) => name)];

/** Parses the arguments after `failures`. */
export function selectFailureRuns(args: readonly string[]): readonly FailureRun[] {
  const only = args.flatMap((arg) => clustersByArgument.get(arg) ?? []);
  const named = args
    .filter((arg) => !clustersByArgument.has(arg))
    .map((arg) => {
      const scenario = scenarios.find(({ name }) => name === arg);
      if (scenario !== undefined) return scenario;
      const choices = [...clustersByArgument.keys(), ...scenarios.map(({ name }) => name)];
      throw new Error(`unknown scenario or option "${arg}"; available: ${choices.join(", ")}`);
    });
  const runs = (named.length > 0 ? named : scenarios)
    .flatMap((scenario) =>
      (only.length > 0 ? only : [skeinCluster, swarmCluster]).map((cluster) => ({ scenario, cluster })),
    )
    .filter(({ scenario, cluster }) => cluster === skeinCluster || !scenario.isSkeinOnly);
  if (runs.length === 0) throw new Error("these scenarios do not apply to Docker Swarm: remove only=swarm");
  return runs;
}

/**
 * Prints each result as soon as it is known, and a Markdown table at the end. Each run gets a new lab, because node
 * conditions and restart delays outlast a fault. Returns false if a run could not be measured.
 */
export async function runFailures(
  runs: readonly FailureRun[],
  allImages: readonly ImageFile[],
  steps: Steps,
): Promise<boolean> {
  const images = allImages.filter(({ name }) => name === workloadImage);
  const rows: (readonly string[])[] = [];
  let isComplete = true;
  for (const run of runs) {
    const { scenario, cluster } = run;
    try {
      const result = await steps.step(`${scenario.name}, ${cluster.name}`, async () => {
        if (cluster === swarmCluster) await startSwarm({ images }, workloadImage);
        else await cluster.lab.up({ managers: 3, workers: 2, agents: true, images });
        return await measure(cluster, scenario);
      });
      for (const { at, text } of result.timeline) console.log(`${formatSeconds(at).padStart(11)}  ${text}`);
      const row = formatRow(run, result);
      console.log(
        `    ${row
          .map((cell, index) => `${columns[index]}: ${cell}`)
          .slice(2)
          .join("; ")}`,
      );
      rows.push(row);
    } catch (error) {
      console.log(`    ${getErrorMessage(error)}`);
      rows.push([scenario.name, cluster.name, "not measured"]);
      isComplete = false;
    } finally {
      await cluster.lab.down();
    }
  }
  printTable(rows);
  return isComplete;
}

function formatRow({ scenario, cluster }: FailureRun, result: Result): readonly string[] {
  const formatDelay = (ms: number | undefined): string =>
    scenario.cause === undefined ? "-" : ms === undefined ? "none" : formatSeconds(ms);
  return [
    scenario.name,
    cluster.name,
    formatSeconds(result.durationMs),
    String(Math.min(...[...result.paths.values()].map(({ sent }) => sent))),
    formatDelay(result.statusMs),
    cluster === skeinCluster ? formatDelay(result.alertMs) : "-",
    ...paths.map(({ name }) => formatPath(result.paths.get(name))),
  ];
}

function formatPath(summary: PathSummary | undefined): string {
  if (summary === undefined) return "-";
  const { failed, outageMs, hasRecovered } = summary;
  return `${failed}${hasRecovered ? "" : "+"}${outageMs > 0 ? ` (${formatSeconds(outageMs)})` : ""}`;
}

function formatSeconds(ms: number): string {
  return `${(ms / 1_000).toFixed(1)} s`;
}

function printTable(rows: readonly (readonly string[])[]): void {
  const widths = columns.map((_, index) => Math.max(...[columns, ...rows].map((row) => row[index]?.length ?? 0)));
  console.log(
    '\nEach path shows its failed requests and its outage. "+" means that requests still failed at the end.\n',
  );
  for (const row of [columns, widths.map((width) => "-".repeat(width)), ...rows])
    console.log(`| ${widths.map((width, index) => (row[index] ?? "").padEnd(width)).join(" | ")} |`);
}
