import { existsSync, writeFileSync } from "node:fs";
import { describe, expect, test } from "vitest";
import { parse } from "yaml";
import { findUnknownVariables, parseFlags } from "../../daemon/flags.ts";
import { Prometheus } from "../../deploy/examples/monitoring/test/prometheus.ts";
import { docker } from "../../deploy/setup/docker-cli.ts";
import { ScenarioRunner as Scenario } from "../../manager/plan/scenario/runner.ts";
import type { Labels } from "../../model/cluster/meta.ts";
import { openTlsRequest } from "../../node/api/test/remote-endpoint.ts";
import { until } from "../cluster/harness/cluster.ts";
import { trustRoot } from "../cluster/harness/rotation.ts";
import { serveOverTcp } from "../cluster/harness/serve-over-tcp.ts";
import { type CodeBlock, readCodeBlocks, root, splitCommands } from "./code-blocks.ts";
import { excludedCommands } from "./exclusions.ts";
import { ExampleCluster } from "./in-process.ts";
import { planBlock, type Script } from "./plan.ts";
import { scenarioPreambles } from "./recipes.ts";

/* Runs the code blocks of README.md and docs/. docs-examples.long.ts runs the blocks that need real engines. */

const blocks = readCodeBlocks();
const exampleTimeoutMs = 240_000;

test("every code block is either runnable or excluded with a reason", () => {
  expect(blocks.length).toBeGreaterThan(30);
  const problems = blocks.flatMap((block) => {
    try {
      planBlock(block);
      return [];
    } catch (error) {
      return [String(error)];
    }
  });
  expect(problems).toEqual([]);
});

test("every test file that an exclusion names in `coveredBy` exists", () => {
  const files = excludedCommands.flatMap(({ coveredBy }) => coveredBy ?? []);
  expect(files.filter((file) => !existsSync(`${root}/${file}`))).toEqual([]);
});

async function withCluster(
  options: Partial<Script>,
  work: (cluster: ExampleCluster) => Promise<unknown>,
): Promise<void> {
  const cluster = await ExampleCluster.start(options);
  await work(cluster).finally(() => cluster.close());
}

/** Serves the API with the TLS settings of a skeind command line or environment file. */
async function runDaemonSettings({ text }: CodeBlock, cluster: ExampleCluster): Promise<void> {
  const lines = splitCommands(text);
  const args = lines.filter((line) => line.startsWith("skeind ")).flatMap((line) => line.split(/\s+/).slice(1));
  const assignments = lines.flatMap((line) =>
    [/^(\w+)=(.*)$/.exec(line)?.slice(1) ?? []].filter(({ length }) => length > 0),
  );
  const environment = Object.fromEntries(assignments);
  expect(findUnknownVariables(environment)).toEqual([]);
  const parsed = parseFlags(args, environment);
  if (parsed.kind === "say" || !parsed.settings.hosts.some(({ kind }) => kind === "tcp")) return;
  const manager = cluster.machine("m1");
  expect(parsed.settings.tls).toBeDefined();
  const api = await serveOverTcp(cluster.world, manager, parsed.settings.tls);
  const response = await openTlsRequest({ port: api.port, ca: await trustRoot(manager), path: "/nodes" }).finally(() =>
    api.close(),
  );
  expect(response.resume().statusCode).toBe(401);
}

/** Checks that a real Prometheus server discovers a task with the example's configuration. */
async function runPrometheus({ text }: CodeBlock, cluster: ExampleCluster): Promise<void> {
  const directory = `${cluster.world.directory}/work`;
  await cluster.run({
    commands: [
      "skein access grant prometheus --role view --token >skein-token",
      "skein swarm ca >skein-ca",
      "docker network create --driver overlay front",
      "docker service create --detach --no-resolve-image --name web --network front busybox",
    ],
  });
  const example = parse(text.replaceAll("m1:2376", cluster.apiAddress).replaceAll("/run/secrets", directory));
  const { relabel_configs: relabelling = [] } = example;
  const job = {
    job_name: "tasks",
    dockerswarm_sd_configs: [{ host: `unix://${cluster.machine("m1").socket}`, role: "tasks" }],
    ...example,
    // Save the address that the example's configuration computes. Then redirect the scrape, so that Prometheus never
    // connects to a task address.
    relabel_configs: [
      ...relabelling,
      { source_labels: ["__address__"], target_label: "address" },
      { target_label: "__address__", replacement: cluster.apiAddress },
    ],
  };
  writeFileSync(`${directory}/rules.yml`, "");
  const files = { config: JSON.stringify({ scrape_configs: [job] }), rules: `${directory}/rules.yml` };
  const prometheus = await Prometheus.start(`${directory}/prometheus`, files);
  const { labels, discoveredLabels } = await until("Prometheus to discover the task", async () => {
    const { activeTargets } = (await prometheus.request("targets")) as { activeTargets: Record<string, Labels>[] };
    return activeTargets[0];
  }).finally(() => prometheus.stop());
  expect(discoveredLabels?.["__meta_dockerswarm_service_name"]).toBe("web");
  expect(labels?.["address"]).toMatch(/^[\d.]+:\d+$/);
}

/** Runs an excerpt of a planner scenario, and checks that the planner's output contains every line of the excerpt. */
function runScenario({ text }: CodeBlock): void {
  const scenario = new Scenario();
  for (const line of scenarioPreambles.find(([matches]) => matches.test(text))?.[1] ?? []) scenario.run(line);
  for (const step of text.trim().split("\n\n")) {
    const [command = "", , ...expectedLines] = step.split("\n");
    expect(scenario.run(command).split("\n"), command).toEqual(expect.arrayContaining(expectedLines));
  }
}

const examples = blocks.flatMap((block) => {
  try {
    return [
      { block, plan: planBlock(block), title: `${block.location}: ${block.text.split("\n", 1)[0]?.slice(0, 60)}` },
    ];
  } catch {
    return []; // Ignore the error here, because the first test in this file reports it.
  }
});

describe.runIf(existsSync(docker)).concurrent("examples", () => {
  for (const { block, plan, title } of examples) {
    if (plan.kind === "scenario") test(title, () => runScenario(block));
    if (plan.kind === "prometheus")
      test(title, () => withCluster({}, (cluster) => runPrometheus(block, cluster)), exampleTimeoutMs);
    if (plan.kind === "daemon settings")
      test(title, () => withCluster({}, (cluster) => runDaemonSettings(block, cluster)), exampleTimeoutMs);
    if (plan.kind === "in-process")
      test(title, () => withCluster(plan.script, (cluster) => cluster.run(plan.script)), exampleTimeoutMs);
  }
});
