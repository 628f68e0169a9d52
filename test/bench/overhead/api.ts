import { realClock } from "../../../base/io/real.ts";
import { measureSeconds } from "../../e2e/harness/cluster.ts";
import { skeinCluster, swarmCluster } from "../cluster.ts";
import { quantile, type RestClient } from "../rest-client.ts";
import type { Benchmark, Row } from "../run.ts";
import { type ApiTarget, createDockerTarget, createNomadTarget } from "./api-targets.ts";
import { NomadServers } from "./nomad.ts";

interface Measurement {
  readonly what: string;
  readonly manager: "leader" | "follower";
  readonly clients: number;
  readonly unit: "ms" | "per second";
  readonly target: string;
  readonly measure: (target: ApiTarget, rest: RestClient, clients: number) => Promise<number>;
}

const managers = ["leader", "follower"] as const;
const sequentialCreates = 50;
const createsPerClient = 10;
const readsPerClient = { burst: 200, sustained: 600 } as const;
/** The smallest Nomad job has almost this size. Environment variables bring each object that is read to this size. */
const objectBytes = 3_000;

const measurements: readonly Measurement[] = [
  ...managers.map(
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
    target: "at least 5 times Swarm",
    measure: (target, rest, clients) => measureRate(clients, createsPerClient, () => target.create(rest)),
  },
  ...listReadMeasurements(readsPerClient.burst),
];

function listReadMeasurements(perClient: number): readonly Measurement[] {
  return managers.map((manager) => ({
    what: `reads with 8 clients on a ${manager}`,
    manager,
    clients: 8,
    unit: "per second",
    target: "at least 1",
    async measure(target, rest, clients) {
      const path = await createObjectToRead(target, rest);
      return await measureRate(clients, perClient, () => rest.requestOk("GET", path));
    },
  }));
}

/**
 * Sends equivalent requests to Skein, Swarm and Nomad. The first round is reported separately: V8 has optimized little
 * by then, as on a manager that serves a few requests a minute. Longer rounds of reads follow the warm rounds.
 */
export function compareApi(warmRounds: number): Benchmark {
  return async (reportProgress) => {
    const nomad = new NomadServers(swarmCluster.lab);
    const targets = [
      createDockerTarget("Skein", skeinCluster),
      createDockerTarget("Swarm", swarmCluster),
      createNomadTarget(nomad),
    ];
    const measurePhase = async (phase: string, count: number, list: readonly Measurement[]): Promise<Row[]> => {
      const results = list.map((measurement) => ({ measurement, rounds: [] as Round[] }));
      for (let round = 0; round < count; round += 1) {
        reportProgress(`${phase}: ${round + 1} of ${count}`);
        for (const { measurement, rounds } of results) rounds.push(await measureRound(targets, measurement, round));
      }
      return results.map(({ measurement, rounds }) => toRow(measurement, phase, rounds));
    };
    try {
      await nomad.start();
      return [
        ...(await measurePhase("first round", 1, measurements)),
        ...(await measurePhase("warm", warmRounds, measurements)),
        ...(await measurePhase("sustained", warmRounds, listReadMeasurements(readsPerClient.sustained))),
      ];
    } finally {
      await nomad.stop();
    }
  };
}

/** The result of each target, by name. */
type Round = ReadonlyMap<string, number>;

async function measureRound(targets: readonly ApiTarget[], measurement: Measurement, round: number): Promise<Round> {
  const { manager, clients, measure } = measurement;
  const results = new Map<string, number>();
  // Rotate the order to avoid bias from the preceding run.
  const first = round % targets.length;
  for (const target of [...targets.slice(first), ...targets.slice(0, first)]) {
    const rest = await target.connect(manager, clients);
    try {
      results.set(target.name, await measure(target, rest, clients));
    } finally {
      await target.clear(rest).finally(() => rest.close());
    }
  }
  return results;
}

function toRow({ what, unit, target }: Measurement, phase: string, rounds: readonly Round[]): Row {
  const median = (of: (round: Round) => number): number => quantile(rounds.map(of), 0.5);
  const get = (round: Round, name: string): number => round.get(name) ?? Number.NaN;
  const format = (name: string): string => {
    const value = median((round) => get(round, name));
    return unit === "ms" ? `${value.toFixed(1)} ms` : `${value.toFixed(0)}/s`;
  };
  const references = ["Swarm", "Nomad"].map(
    (name) => `${name} ${format(name)}, ratio ${median((round) => get(round, "Skein") / get(round, name)).toFixed(2)}`,
  );
  return {
    what: `${what}, ${phase}`,
    result: format("Skein"),
    details: `${references.join("; ")} (target: ${target})`,
  };
}

async function measureCreateLatency(target: ApiTarget, rest: RestClient): Promise<number> {
  const times: number[] = [];
  while (times.length < sequentialCreates) {
    const started = realClock.monotonic();
    await target.create(rest);
    times.push(realClock.monotonic() - started);
  }
  return quantile(times, 0.5);
}

/** Creates an object whose JSON has about `objectBytes`, and returns its path. */
async function createObjectToRead(target: ApiTarget, rest: RestClient): Promise<string> {
  const measureBytes = async (path: string): Promise<number> =>
    JSON.stringify(await rest.requestOk("GET", path)).length;
  const bytesPerVariable = 50;
  const length = (objectBytes - (await measureBytes(await target.create(rest, {})))) / bytesPerVariable;
  const variables = Array.from({ length }, (_, at) => [`VARIABLE_${100 + at}`, "x".repeat(34)] as const);
  const path = await target.create(rest, Object.fromEntries(variables));
  const bytes = await measureBytes(path);
  if (Math.abs(bytes / objectBytes - 1) > 0.1)
    throw new Error(`${target.name} returned ${bytes} bytes instead of about ${objectBytes}`);
  return path;
}

async function measureRate(clients: number, perClient: number, request: () => Promise<unknown>): Promise<number> {
  const client = async (): Promise<void> => {
    for (let sent = 0; sent < perClient; sent += 1) await request();
  };
  return (clients * perClient) / (await measureSeconds(() => Promise.all(Array.from({ length: clients }, client))));
}
