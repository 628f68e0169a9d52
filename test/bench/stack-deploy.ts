import { setTimeout as sleep } from "node:timers/promises";
import { run } from "../../deploy/tools/command.ts";
import { until } from "../../deploy/tools/until.ts";
import { environment, measureSeconds, root } from "../e2e/harness/cluster.ts";
import { type Cluster, findManagers, skeinCluster, swarmCluster } from "./cluster.ts";
import { getImageId } from "./deployment.ts";
import { findPid } from "./overhead/resources.ts";
import { cpuSeconds } from "./process-cost.ts";
import type { Row } from "./run.ts";

/** `version` is the version of the stack's first service. `target` is the highest acceptable ratio to Swarm's time. */
const phases = [
  { name: "first deploy", version: 1, target: 0.6 },
  { name: "one service changed", version: 2, target: 0.6 },
  { name: "unchanged", version: 2, target: 0.2 },
] as const;

const [smallSize, largeSize] = [20, 200];
const swarmStaggerMs = 10_000;

/** Compares the duration of `skein stack deploy` with that of `docker stack deploy --detach=false` on Swarm. */
export async function compareStackDeploys(): Promise<readonly Row[]> {
  const skein = await measureSkein("shop", smallSize);
  const swarm = await measureSwarm();
  return phases.map(({ name, target }, index) => {
    const [own = Number.NaN, other = Number.NaN] = [skein[index]?.seconds, swarm[index]];
    return {
      what: `stack of ${smallSize} services, ${name}`,
      result: `${own.toFixed(1)} s`,
      details: `Docker Swarm ${other.toFixed(1)} s, ratio ${(own / other).toFixed(2)} (target: at most ${target})`,
    };
  });
}

/** Compares the leader's CPU time for a large and a small stack. The tasks run on the workers. */
export async function measureStackScaling(): Promise<readonly Row[]> {
  // Otherwise the small stack would pay for compiling the leader's code, which would flatter the ratio.
  await measureSkein("warmup", smallSize);
  const small = await measureSkein("small", smallSize);
  const large = await measureSkein("large", largeSize);
  return phases.map(({ name }, index) => {
    const [base = Number.NaN, cost = Number.NaN] = [small[index]?.cpu, large[index]?.cpu];
    return {
      what: `leader CPU time for ${largeSize} services, ${name}`,
      result: `${cost.toFixed(2)} s`,
      details: `${smallSize} services ${base.toFixed(2)} s, ratio ${(cost / base).toFixed(1)} (target: at most 10)`,
    };
  });
}

interface Cost {
  readonly seconds: number;
  readonly cpu: number;
}

async function measureSkein(name: string, size: number): Promise<readonly Cost[]> {
  const pid = findPid((await findManagers(skeinCluster)).leader, "agent");
  const stack = await defineStack(skeinCluster, name, size);
  const costs: Cost[] = [];
  for (const { version } of phases) {
    // One unchanged deploy takes only a few ticks of the CPU clock.
    const runs = version === phases[costs.length - 1]?.version ? 5 : 1;
    const before = cpuSeconds(pid);
    const seconds = await measureSeconds(async () => {
      for (let done = 0; done < runs; done += 1) await stack.deploy(version);
    });
    costs.push({ seconds: seconds / runs, cpu: (cpuSeconds(pid) - before) / runs });
    await stack.waitForTasks(version);
  }
  await stack.remove();
  return costs;
}

/**
 * The docker CLI spends minutes waiting for one service after another. Each phase therefore gets its own stack, and the
 * waits overlap. The phases start apart, and the busiest one starts last.
 */
async function measureSwarm(): Promise<readonly number[]> {
  const prepared = await Promise.all(
    phases.map(async ({ version }, index) => {
      const stack = await defineStack(swarmCluster, `shop${index}`, smallSize);
      const previous = phases[index - 1];
      if (previous !== undefined) {
        await stack.deploy(previous.version, true);
        await stack.waitForTasks(previous.version);
      }
      return { stack, version };
    }),
  );
  const durations = await Promise.all(
    prepared.map(async ({ stack, version }, index) => {
      await sleep((phases.length - 1 - index) * swarmStaggerMs);
      const seconds = await measureSeconds(() => stack.deploy(version));
      await stack.waitForTasks(version);
      return seconds;
    }),
  );
  await Promise.all(prepared.map(({ stack }) => stack.remove()));
  return durations;
}

interface Stack {
  deploy(version: number, detaches?: boolean): Promise<unknown>;
  /** Checks on the engines that every service has one container, and that the first service has this version. */
  waitForTasks(version: number): Promise<unknown>;
  remove(): Promise<void>;
}

async function defineStack(cluster: Cluster, name: string, size: number): Promise<Stack> {
  const env = environment(cluster.socketOf((await findManagers(cluster)).leader));
  const cli = cluster === skeinCluster ? `${root}/dist/skein/bin/skein` : "docker";
  const image = await getImageId(cluster);
  const waitForVersions = (expected: readonly number[]): Promise<unknown> =>
    until({ what: `${expected.length} containers of stack ${name}`, timeoutMs: 180_000, everyMs: 1_000 }, async () => {
      return (await listVersions(cluster, name)).join() === expected.join();
    });
  return {
    deploy: (version, detaches = false) =>
      run([cli, "stack", "deploy", `--detach=${detaches}`, "--resolve-image=never", "-c", "-", name], {
        env,
        input: formatComposeFile(image, size, version),
      }),
    waitForTasks: (version) => waitForVersions([...Array<number>(size - 1).fill(0), version]),
    async remove() {
      // On Swarm, `stack rm` can fail because a task still uses the network. The lab is removed with its networks.
      const services = Array.from({ length: size }, (_, index) => `${name}_app${index}`);
      await run(cluster === skeinCluster ? [cli, "stack", "rm", name] : [cli, "service", "rm", ...services], { env });
      await waitForVersions([]);
    },
  };
}

async function listVersions({ lab }: Cluster, stack: string): Promise<readonly string[]> {
  const argv = ["docker", "ps", `--filter=label=com.docker.stack.namespace=${stack}`, '--format={{.Label "version"}}'];
  const workers = lab.nodes.filter(({ role }) => role === "worker");
  const outputs = await Promise.all(workers.map((host) => run(argv, { env: environment(host.engineSocket) })));
  return outputs.flatMap(({ stdout }) => stdout.match(/\d+/g) ?? []).sort();
}

function formatComposeFile(image: string, size: number, version: number): string {
  const services = Array.from({ length: size }, (_, index) => [
    `app${index}`,
    {
      image,
      command: ["sleep", "100000"],
      stop_signal: "SIGKILL",
      labels: { version: String(index === 0 ? version : 0) },
      deploy: { placement: { constraints: ["node.role==worker"] } },
    },
  ]);
  // The default subnet is too small for the tasks and virtual IPs of the large stack.
  const networks = size > 100 ? { default: { ipam: { config: [{ subnet: "10.77.0.0/22" }] } } } : {};
  return JSON.stringify({ version: "3.8", services: Object.fromEntries(services), networks });
}
