import { wait } from "../../base/io/wait.ts";
import type { Lab } from "../../deploy/lab/lab.ts";
import { findHostProcesses, readProcesses } from "../../deploy/lab/processes.ts";
import { measureSeconds } from "../e2e/harness/cluster.ts";
import { runOnBareEngines } from "./bare-engines.ts";
import { type Cluster, skeinCluster, swarmCluster } from "./cluster.ts";
import { Deployment } from "./deployment.ts";
import { cpuSecondsWithChildren } from "./process-cost.ts";
import { quantile } from "./rest-client.ts";
import type { Benchmarks, Row } from "./run.ts";

const restSeconds = 20;
/**
 * The delay between runs. After the API stops listing a network, the engines and the kernel are still cleaning it up.
 * That cleanup would slow down the next run.
 */
const cleanUpMs = 3_000;

interface Scenario {
  readonly name: string;
  /** The equivalent containers for the baseline run, which uses Docker Engines without an orchestrator. */
  readonly bare: { readonly tasks: number; readonly isOnOverlay: boolean; readonly replace?: boolean };
  /** Returns the duration of the measured part in seconds. */
  readonly time: (deployment: Deployment) => Promise<number>;
}

const scenarios: readonly Scenario[] = [
  ...[10, 50].flatMap((tasks) => [startupScenario(tasks, false), startupScenario(tasks, true)]),
  stack(),
  update(10),
];

/**
 * Returns the benchmarks that compare Skein with Docker Swarm, by name. Each benchmark alternates between Skein, Swarm
 * and engines without an orchestrator.
 */
export function swarmComparisons(rounds: number): Benchmarks {
  return [
    ["swarm: at rest", async () => [await measureIdle()]],
    ...scenarios.map((scenario): Benchmarks[number] => {
      return [
        `swarm: ${scenario.name}`,
        async (reportProgress) => [await compare(scenario, { rounds, reportProgress })],
      ];
    }),
  ];
}

/**
 * Measures the CPU usage of each cluster's hosts while the cluster is idle. An idle cluster adds this background load
 * to the measurements of the other cluster.
 */
async function measureIdle(): Promise<Row> {
  const clusters = [skeinCluster, swarmCluster];
  const before = clusters.map(({ lab }) => getLabCpuSeconds(lab));
  await wait(restSeconds * 1_000, new AbortController().signal);
  const [skein = "", swarm = ""] = clusters.map(({ lab }, index) => {
    return `${(((getLabCpuSeconds(lab) - (before[index] ?? 0)) / restSeconds) * 100).toFixed(1)} %`;
  });
  return { what: "five idle hosts without tasks", result: skein, details: `of one core; Swarm ${swarm}` };
}

/**
 * Returns the total CPU seconds of all processes on the lab's hosts. Exited processes are included, because their CPU
 * time is added to their parents.
 */
function getLabCpuSeconds(lab: Lab): number {
  const table = readProcesses();
  const pids = lab.nodes.flatMap((host) => findHostProcesses(table, host).all.map(({ pid }) => pid));
  return pids.reduce((sum, pid) => sum + cpuSecondsWithChildren(pid), 0);
}

interface CompareOptions {
  readonly rounds: number;
  readonly reportProgress: (args: string) => void;
}

async function compare(scenario: Scenario, { rounds, reportProgress }: CompareOptions): Promise<Row> {
  const times = { skein: [] as number[], swarm: [] as number[], bare: [] as number[] };
  const { isOnOverlay, ...bare } = scenario.bare;
  const network = isOnOverlay ? "bench" : "bridge";
  const runs = [
    async () => times.skein.push(await timeScenario(skeinCluster, scenario)),
    async () => times.swarm.push(await timeScenario(swarmCluster, scenario)),
    // Run the baseline on the Swarm lab's engines. In the Skein lab, skeind would react to the new containers.
    async () => times.bare.push(await runOnBareEngines(swarmCluster.lab, { ...bare, network })),
  ];
  for (let round = 0; round < rounds; round += 1) {
    // Alternate the order to avoid bias from the preceding run.
    for (const run of round % 2 === 0 ? runs : [...runs.slice(0, 1), ...runs.slice(1).reverse()]) {
      await wait(cleanUpMs, new AbortController().signal);
      await run();
    }
    const [skein, swarm, engines] = [times.skein, times.swarm, times.bare].map((all) => all.at(-1)?.toFixed(2));
    reportProgress(`Skein ${skein} s, Swarm ${swarm} s, bare engines ${engines} s`);
  }
  const details = (name: string, rest: readonly number[]): string => {
    // Compute the ratio per round, because background load affects all three runs of a round equally.
    const ratios = times.skein.map((seconds, round) => seconds / (rest[round] ?? Number.NaN));
    const spread = `${range(ratios)}, first round ${ratios[0]?.toFixed(2)}`;
    return `${name} ${quantile(rest, 0.5).toFixed(2)} s, ratio ${quantile(ratios, 0.5).toFixed(2)} (${spread})`;
  };
  return {
    what: scenario.name,
    result: `${quantile(times.skein, 0.5).toFixed(2)} s`,
    details: `${details("Swarm", times.swarm)}; ${details("bare engines", times.bare)}`,
  };
}

async function timeScenario(cluster: Cluster, { time }: Scenario): Promise<number> {
  const deployment = await Deployment.on(cluster, "bench");
  try {
    return await time(deployment);
  } finally {
    await deployment.remove();
  }
}

function startupScenario(tasks: number, isOnOverlay: boolean): Scenario {
  return {
    name: `${tasks} tasks ${isOnOverlay ? "on a new overlay" : "without a network"}`,
    bare: { tasks, isOnOverlay },
    async time(deployment) {
      if (isOnOverlay) await deployment.createNetwork();
      return measureSeconds(async () => {
        await deployment.createService({ name: "sleeper", replicas: tasks });
        await deployment.running(tasks);
      });
    },
  };
}

/** Deploys like `docker stack deploy`: the network first, then the services one at a time. */
function stack(): Scenario {
  const services = [
    { name: "web", replicas: 3, port: 8080 },
    { name: "api", replicas: 3, port: 8081 },
    { name: "worker", replicas: 2 },
    { name: "cache", replicas: 1 },
    { name: "database", replicas: 1 },
  ];
  const tasks = services.reduce((sum, { replicas }) => sum + replicas, 0);
  return {
    name: `stack of ${services.length} services (${tasks} tasks, 2 published ports)`,
    bare: { tasks, isOnOverlay: true },
    time: (deployment) =>
      measureSeconds(async () => {
        await deployment.createNetwork();
        for (const service of services) await deployment.createService(service);
        await deployment.running(tasks);
      }),
  };
}

function update(replicas: number): Scenario {
  return {
    name: `start-first update of ${replicas} tasks`,
    bare: { tasks: replicas, isOnOverlay: true, replace: true },
    async time(deployment) {
      await deployment.createNetwork();
      const service = { name: "sleeper", replicas };
      const id = await deployment.createService(service);
      await deployment.running(replicas);
      return measureSeconds(async () => {
        await deployment.updateService(id, { ...service, version: 1 });
        await deployment.updated(id, { replicas, version: 1 });
      });
    },
  };
}

function range(values: readonly number[]): string {
  return `${Math.min(...values).toFixed(2)} to ${Math.max(...values).toFixed(2)}`;
}
