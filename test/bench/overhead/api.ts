import { realClock } from "../../../base/io/real.ts";
import { measureSeconds } from "../../e2e/harness/cluster.ts";
import { type Cluster, findManagers, skeinCluster, swarmCluster } from "../cluster.ts";
import { quantile, RestClient, serviceSpec } from "../rest-client.ts";
import type { Benchmark, Row } from "../run.ts";

interface Measurement {
  readonly what: string;
  readonly manager: "leader" | "follower";
  readonly clients: number;
  readonly unit: "ms" | "per second";
  readonly target: string;
  readonly measure: (rest: RestClient, clients: number) => Promise<number>;
}

const sequentialCreates = 50;
const createsPerClient = 10;
const readsPerClient = 200;

const measurements: readonly Measurement[] = [
  ...(["leader", "follower"] as const).map(
    (manager): Measurement => ({
      what: `one create on a ${manager}`,
      manager,
      clients: 1,
      unit: "ms",
      target: "at most 1",
      measure: measureCreateLatency,
    }),
  ),
  {
    what: "creates with 32 clients",
    manager: "leader",
    clients: 32,
    unit: "per second",
    target: "at least 5",
    measure: measureCreateRate,
  },
  ...(["leader", "follower"] as const).map(
    (manager): Measurement => ({
      what: `reads with 8 clients on a ${manager}`,
      manager,
      clients: 8,
      unit: "per second",
      target: "at least 1",
      measure: measureReadRate,
    }),
  ),
];

/**
 * Sends the same requests to Skein and Swarm. The first round is reported separately: V8 has optimized little by then,
 * as on a manager that serves a few requests a minute. The services have no replicas.
 */
export function compareApi(warmRounds: number): Benchmark {
  return async (reportProgress) => {
    const results = measurements.map((measurement) => ({ measurement, rounds: [] as Round[] }));
    for (let round = 0; round <= warmRounds; round += 1) {
      reportProgress(`round ${round}`);
      for (const { measurement, rounds } of results) {
        // Alternate the order to avoid bias from the preceding run.
        const earlySwarm = round % 2 === 1 ? await measureOn(swarmCluster, measurement) : undefined;
        const skein = await measureOn(skeinCluster, measurement);
        rounds.push({ skein, swarm: earlySwarm ?? (await measureOn(swarmCluster, measurement)) });
      }
    }
    return results.flatMap(({ measurement, rounds }) => [
      toRow(measurement, "first round", rounds.slice(0, 1)),
      toRow(measurement, "warm", rounds.slice(1)),
    ]);
  };
}

interface Round {
  readonly skein: number;
  readonly swarm: number;
}

function toRow({ what, unit, target }: Measurement, phase: string, rounds: readonly Round[]): Row {
  const median = (of: (round: Round) => number): number => quantile(rounds.map(of), 0.5);
  const format = (value: number): string => (unit === "ms" ? `${value.toFixed(1)} ms` : `${value.toFixed(0)}/s`);
  const ratio = median(({ skein, swarm }) => skein / swarm);
  return {
    what: `${what}, ${phase}`,
    result: format(median(({ skein }) => skein)),
    details: `Swarm ${format(median(({ swarm }) => swarm))}, ratio ${ratio.toFixed(2)} (target: ${target})`,
  };
}

async function measureOn(cluster: Cluster, { manager, clients, measure }: Measurement): Promise<number> {
  const rest = new RestClient(cluster.socketOf((await findManagers(cluster))[manager]), clients);
  try {
    return await measure(rest, clients);
  } finally {
    const filters = encodeURIComponent(JSON.stringify({ name: { "api-": true } }));
    const services = (await rest.requestOk("GET", `/services?filters=${filters}`)) as readonly { ID: string }[];
    await Promise.all(services.map(({ ID }) => rest.requestOk("DELETE", `/services/${ID}`)));
    await rest.close();
  }
}

let serviceCount = 0;

async function createService(rest: RestClient): Promise<string> {
  const name = `api-${serviceCount++}`;
  await rest.requestOk("POST", "/services/create", serviceSpec(name, 0));
  return name;
}

async function measureCreateLatency(rest: RestClient): Promise<number> {
  const times: number[] = [];
  while (times.length < sequentialCreates) {
    const started = realClock.monotonic();
    await createService(rest);
    times.push(realClock.monotonic() - started);
  }
  return quantile(times, 0.5);
}

function measureCreateRate(rest: RestClient, clients: number): Promise<number> {
  return measureRate(clients, createsPerClient, () => createService(rest));
}

async function measureReadRate(rest: RestClient, clients: number): Promise<number> {
  const path = `/services/${await createService(rest)}`;
  return await measureRate(clients, readsPerClient, () => rest.requestOk("GET", path));
}

async function measureRate(clients: number, perClient: number, request: () => Promise<unknown>): Promise<number> {
  const client = async (): Promise<void> => {
    for (let sent = 0; sent < perClient; sent += 1) await request();
  };
  return (clients * perClient) / (await measureSeconds(() => Promise.all(Array.from({ length: clients }, client))));
}
