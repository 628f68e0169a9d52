import { wait } from "../../../base/io/wait.ts";
import { type Cluster, findManagers } from "../cluster.ts";
import { RestClient } from "../rest-client.ts";
import { type Message, requestIntervalMs, requestTimeoutMs, webhookPort } from "./paths.ts";
import { Recorder } from "./recorder.ts";
import type { Scenario } from "./scenarios.ts";
import { type PathSummary, stableMs, summarize } from "./summary.ts";
import { Testbed } from "./testbed.ts";
import { checkPlacement, deployWorkload } from "./workload.ts";

/** All times are in milliseconds since the fault. */
export interface Result {
  readonly durationMs: number;
  readonly paths: ReadonlyMap<string, PathSummary>;
  /** The time until the cause was named. */
  readonly statusMs: number | undefined;
  readonly alertMs: number | undefined;
  /** Every status change and alert, including those that do not name the cause. */
  readonly timeline: readonly Message[];
}

/** A recovery within the target of 90 seconds is still recognized. */
const maxDurationMs = 90_000 + stableMs;
/** Swarm reports only missed heartbeats and unreachable managers, and does so within this time. */
const swarmStatusMs = 30_000;
const baselineTimeoutMs = 90_000;
const checkIntervalMs = 500;

/** Runs a scenario on a new cluster, and leaves that cluster broken. */
export async function measure(cluster: Cluster, scenario: Scenario): Promise<Result> {
  const testbed = new Testbed(cluster, (await findManagers(cluster)).leader.name);
  const api = new RestClient(testbed.apiSocket, 2);
  try {
    await deployWorkload(testbed, api, scenario.isEncrypted === true);
    const recorder = new Recorder(testbed, api);
    await awaitBaseline(testbed, recorder);
    const webhook = `http://${testbed.lab.host("client").address}:${webhookPort}/`;
    if (testbed.isSkein) await api.requestOk("POST", "/skein/v1/alerts", { URL: webhook });
    if ((await findManagers(cluster)).leader.name !== testbed.leader)
      throw new Error("the leader changed before the fault");
    if (scenario.prepare !== undefined) {
      await scenario.prepare(testbed);
      await awaitBaseline(testbed, recorder, scenario.lost);
    }
    checkPlacement(testbed);
    return await observe(testbed, recorder, scenario);
  } finally {
    await Promise.all([testbed.close(), api.close()]);
  }
}

/** Waits until every path is stable, so that each later failure is an effect of the fault. */
async function awaitBaseline({ signal }: Testbed, { samples }: Recorder, ignored?: RegExp): Promise<void> {
  const start = Date.now();
  for (await wait(stableMs, signal); ; await wait(checkIntervalMs, signal)) {
    const since = Date.now() - stableMs;
    const problems = [...samples].flatMap(([name, list]) => {
      const recent = list.filter(({ endedAt }) => endedAt >= since);
      const error = recent.length === 0 ? "no response" : recent.find((sample) => sample.error !== undefined)?.error;
      return error === undefined || ignored?.test(name) ? [] : [`${name}: ${error}`];
    });
    if (problems.length === 0) return;
    if (Date.now() - start > baselineTimeoutMs)
      throw new Error(`requests fail before the fault (${problems.join("; ")})`);
  }
}

/** Injects the fault, and returns as soon as the paths have recovered and the cause has been named. */
async function observe(testbed: Testbed, { samples, statuses, alerts }: Recorder, scenario: Scenario): Promise<Result> {
  const { cause, lost, minSeconds = 15 } = scenario;
  const start = Date.now();
  await scenario.inject(testbed);
  const sinceFault = (messages: readonly Message[]): readonly Message[] =>
    messages.filter(({ at }) => at >= start).map(({ at, text }) => ({ at: at - start, text }));
  for (;;) {
    await wait(checkIntervalMs, testbed.signal);
    // Later requests may still be open.
    const end = Date.now() - requestTimeoutMs - requestIntervalMs;
    const durationMs = end - start;
    const paths = new Map([...samples].map(([name, list]) => [name, summarize(list, start, end)]));
    const [statusMs, alertMs] = [statuses, alerts].map(
      (all) => sinceFault(all).find(({ text }) => cause?.test(text))?.at,
    );
    const isReported = testbed.isSkein
      ? statusMs !== undefined && alertMs !== undefined
      : statusMs !== undefined || durationMs >= swarmStatusMs;
    const isStable = [...paths].every(([name, { hasRecovered }]) => hasRecovered || lost?.test(name));
    const isKnown = isStable && (cause === undefined || isReported) && durationMs >= minSeconds * 1_000;
    if (!isKnown && durationMs < maxDurationMs) continue;
    const messages = [...statuses, ...alerts.map(({ at, text }) => ({ at, text: `alert: ${text}` }))];
    const timeline = sinceFault(messages).toSorted((left, right) => left.at - right.at);
    return { durationMs, paths, statusMs, alertMs, timeline };
  }
}
