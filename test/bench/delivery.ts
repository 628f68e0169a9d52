import { readFileSync, writeFileSync } from "node:fs";
import { wait } from "../../base/io/wait.ts";
import type { ImageFile } from "../../deploy/lab/engine-images.ts";
import type { Lab } from "../../deploy/lab/lab.ts";
import { run } from "../../deploy/tools/command.ts";
import { until } from "../../deploy/tools/until.ts";
import { measureSeconds, nodeNames, root, skein as runSkein } from "../e2e/harness/cluster.ts";
import {
  fetchVersions,
  megabyte,
  onClient,
  prepareClient,
  readTraffic,
  writeProject,
  writeVersion,
} from "../e2e/images/project.ts";
import { type Cluster, skeinCluster, swarmCluster } from "./cluster.ts";
import { EngineStarts } from "./engine-starts.ts";
import { quantile } from "./rest-client.ts";
import type { Benchmark, Row } from "./run.ts";

/*
 * Changes 1 MB of a 130 MB image, and redeploys the image to five nodes. Each cluster has a client host, which runs
 * Debian's docker-registry and a Docker Engine for the builds. The Skein benchmark uses the registry only to count the
 * downloads of an external image.
 */

const registryPort = 5_000;
/** The delay before each run. It gives the engines time to remove the containers of the previous run. */
const cleanUpMs = 3_000;

interface Run {
  readonly seconds: number;
  /** The time until the deploy command returned, including the build and the push. */
  readonly commandSeconds: number;
  /** The bytes that each node received. */
  readonly received: readonly number[];
}

export function delivery(rounds: number, getImages: () => readonly ImageFile[]): Benchmark {
  return async (reportProgress) => {
    const clusters = [skeinCluster, swarmCluster];
    for (const { lab } of clusters) await Promise.all([prepareClient(lab, getImages()), startRegistry(lab)]);
    await runSkein("m1", "access", "grant", "bench", "--role=deploy", `--output=${getCredentials(skeinCluster.lab)}`);
    writeProject(getDirectory(skeinCluster.lab), { base: "base" });
    writeProject(getDirectory(swarmCluster.lab), { base: "base", image: getRegistryImage(swarmCluster.lab) });
    const runs = new Map<Cluster, Run[]>(clusters.map((cluster) => [cluster, []]));
    // Round 0 is the first deploy.
    for (let round = 0; round <= rounds; round += 1) {
      for (const cluster of round % 2 === 0 ? clusters : clusters.toReversed()) {
        const result = await measureDeploy(cluster, String(round));
        runs.get(cluster)?.push(result);
        reportProgress(`round ${round}: ${cluster.name} ${result.seconds.toFixed(2)} s`);
      }
    }
    const [skein = [], swarm = []] = clusters.map((cluster) => runs.get(cluster));
    for (const cluster of clusters) await run(dockerFor(cluster, "stack", "rm", "shop"));
    const mostReceived = (all: readonly Run[]) =>
      toMegabytes(Math.max(...all.slice(1).flatMap(({ received }) => received)));
    return [
      compare("first deploy of a 130 MB image", skein.slice(0, 1), swarm.slice(0, 1)),
      compare("redeploy after a change of 1 MB", skein.slice(1), swarm.slice(1)),
      {
        what: "most data that a node received in a redeploy",
        result: mostReceived(skein),
        details: `Swarm ${mostReceived(swarm)}`,
      },
      {
        what: "registry downloads of a layer for five nodes",
        result: String(await countDownloads(skeinCluster)),
        details: `Swarm ${await countDownloads(swarmCluster)}`,
      },
    ];
  };
}

/** Measures the time from the start of the build until the new version has started on every node. */
async function measureDeploy(cluster: Cluster, version: string): Promise<Run> {
  const { lab } = cluster;
  writeVersion(getDirectory(lab), version);
  const commands = listDeployCommands(cluster);
  await wait(cleanUpMs, new AbortController().signal);
  const readReceived = () => Promise.all(nodeNames.map((node) => readTraffic(lab, node, "rx")));
  const before = await readReceived();
  let commandSeconds = 0;
  const seconds = await measureStarts(lab, async () => {
    commandSeconds = await measureSeconds(async () => {
      for (const command of commands) await run(command);
    });
  });
  await until({ what: `version ${version} on ${cluster.name}`, timeoutMs: 60_000, everyMs: 200 }, async () =>
    (await fetchVersions(lab, nodeNames)).every((response) => response === version),
  );
  return {
    seconds,
    commandSeconds,
    received: (await readReceived()).map((bytes, index) => bytes - (before[index] ?? 0)),
  };
}

/** Deploy with --detach in both clusters, so that both measurements end on the same event. */
function listDeployCommands(cluster: Cluster): readonly (readonly string[])[] {
  const { lab } = cluster;
  const deploy = ["stack", "deploy", "--detach=true", "-c", `${getDirectory(lab)}/compose.yml`, "shop"];
  if (cluster === skeinCluster) {
    const remote = [`SKEIN_HOST=tcp://${lab.host("m1").address}:2376`, "DOCKER_TLS_VERIFY=1"];
    const variables = [...remote, `DOCKER_CERT_PATH=${getCredentials(lab)}`];
    return [onClient(lab, [`${root}/dist/skein/bin/skein`, ...deploy], variables)];
  }
  const image = getRegistryImage(lab);
  return [
    onClient(lab, ["docker", "build", `--tag=${image}`, getDirectory(lab)]),
    onClient(lab, ["docker", "push", image]),
    dockerFor(cluster, ...deploy),
  ];
}

/** Returns the seconds from the start of `change` until one container has started on each node. */
async function measureStarts(lab: Lab, change: () => Promise<unknown>): Promise<number> {
  const starts = new EngineStarts();
  await starts.watch(lab);
  return measureSeconds(async () => {
    await change();
    await until(
      { what: "five new containers", timeoutMs: 300_000, everyMs: 10 },
      async () => starts.count >= nodeNames.length,
    );
  }).finally(() => starts.close());
}

/**
 * Runs an image from the registry on every node. The image has one new layer. Returns how often that layer was
 * downloaded.
 */
async function countDownloads(cluster: Cluster): Promise<number> {
  const { lab } = cluster;
  const [directory, image] = [getDirectory(lab), getRegistryImage(lab, "outside")];
  writeProject(directory, { base: "busybox" });
  writeVersion(directory, "outside");
  await run(onClient(lab, ["docker", "build", `--tag=${image}`, directory]));
  await run(onClient(lab, ["docker", "push", image]));
  const create = ["service", "create", "--detach", "--name=outside", "--mode=global", "--stop-signal=KILL"];
  await measureStarts(lab, () => run(dockerFor(cluster, ...create, image, "sleep", "1d")));
  await run(dockerFor(cluster, "service", "rm", "outside"));
  const requests = [
    ...readFileSync(getRegistryLog(lab), "utf8").matchAll(/"GET \/v2\/outside\/blobs\/(\S+) HTTP\S+ 200 (\d+)/g),
  ];
  const layers = requests.filter(([, , bytes]) => Number(bytes) >= megabyte);
  return Math.max(0, ...[...Map.groupBy(layers, ([, digest]) => digest).values()].map((group) => group.length));
}

/** The registry runs until the lab is removed. */
async function startRegistry(lab: Lab): Promise<void> {
  const { stateDirectory, address } = lab.host("client");
  const storage = { filesystem: { rootdirectory: `${stateDirectory}/registry` } };
  const config = `${stateDirectory}/registry.yml`;
  writeFileSync(
    config,
    JSON.stringify({ version: "0.1", log: { level: "error" }, storage, http: { addr: `:${registryPort}` } }),
  );
  const script = 'setsid docker-registry serve "$0" </dev/null >"$1" 2>&1 &';
  await run(lab.wrapCommand("client", ["sh", "-c", script, config, getRegistryLog(lab)]));
  await until({ what: "the registry", timeoutMs: 60_000, everyMs: 200 }, async () => {
    return (await lab.exec("client", ["curl", "--fail", `http://${address}:${registryPort}/v2/`])).code === 0;
  });
}

function compare(what: string, skein: readonly Run[], swarm: readonly Run[]): Row {
  const median = (runs: readonly Run[], key: "seconds" | "commandSeconds"): string =>
    `${quantile(
      runs.map((result) => result[key]),
      0.5,
    ).toFixed(2)} s`;
  // Compute the ratio per round, because background load affects both runs of a round equally.
  const ratios = skein.map(({ seconds }, round) => seconds / (swarm[round]?.seconds ?? Number.NaN));
  const ratio = `${quantile(ratios, 0.5).toFixed(2)} (${Math.min(...ratios).toFixed(2)} to ${Math.max(...ratios).toFixed(2)})`;
  const commands = `commands alone: Skein ${median(skein, "commandSeconds")}, Swarm ${median(swarm, "commandSeconds")}`;
  return {
    what,
    result: median(skein, "seconds"),
    details: `Swarm ${median(swarm, "seconds")}, ratio ${ratio}; ${commands}`,
  };
}

function dockerFor({ lab }: Cluster, ...args: readonly string[]): readonly string[] {
  return ["docker", `--host=${lab.endpoint("m1")}`, ...args];
}

function toMegabytes(bytes: number): string {
  return `${(bytes / megabyte).toFixed(2)} MB`;
}

function getDirectory(lab: Lab): string {
  return `${lab.host("client").stateDirectory}/shop`;
}

function getCredentials(lab: Lab): string {
  return `${lab.host("client").stateDirectory}/credentials`;
}

function getRegistryImage(lab: Lab, name = "shop"): string {
  return `${lab.host("client").address}:${registryPort}/${name}:latest`;
}

function getRegistryLog(lab: Lab): string {
  return `${lab.host("client").stateDirectory}/registry.log`;
}
