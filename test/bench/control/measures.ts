import { wait } from "../../../base/io/wait.ts";
import { until } from "../../../deploy/tools/until.ts";
import { cpuSeconds, residentMb } from "../process-cost.ts";
import { quantile, type RestClient, serviceSpec } from "../rest-client.ts";
import type { BenchManager, Cluster } from "./cluster.ts";

export interface CreateResult {
  readonly perSecond: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
  /** The IDs of the created services, for cleanup. */
  readonly ids: readonly string[];
}

/**
 * Measures how many services per second can be created through the Docker API. The services have no replicas, so the
 * benchmark exercises only the control plane.
 */
export async function createsPerSecond(
  { rest }: Pick<BenchManager, "rest">,
  clients: number,
  count: number,
): Promise<CreateResult> {
  const times: number[] = [];
  const ids: string[] = [];
  let next = 0;
  const client = async (): Promise<void> => {
    for (let number = next++; number < count; number = next++) {
      const started = performance.now();
      ids.push(getId(await rest.requestOk("POST", "/services/create", serviceSpec(`create-${clients}-${number}`, 0))));
      times.push(performance.now() - started);
    }
  };
  const started = performance.now();
  await Promise.all(Array.from({ length: clients }, client));
  const seconds = (performance.now() - started) / 1000;
  return { perSecond: count / seconds, p50Ms: quantile(times, 0.5), p99Ms: quantile(times, 0.99), ids };
}

/** Creates a service. Returns the number of seconds until all its tasks are running, and the service ID for cleanup. */
export async function measureTimeToRunning(
  { rest }: BenchManager,
  tasks: number,
): Promise<{ readonly seconds: number; readonly id: string }> {
  const started = performance.now();
  const id = getId(await rest.requestOk("POST", "/services/create", serviceSpec(`tasks-${tasks}`, tasks)));
  const filter = encodeURIComponent(JSON.stringify({ id: { [id]: true } }));
  await until({ what: `${tasks} running tasks`, timeoutMs: 120_000, everyMs: 50 }, async () => {
    // A request may fail during a leader change. The next poll retries.
    const { status, body } = await rest.request("GET", `/services?status=true&filters=${filter}`);
    if (status !== 200) return false;
    // The cast matches the API's response type.
    const [service] = body as { ServiceStatus: { RunningTasks: number } }[];
    return service?.ServiceStatus.RunningTasks === tasks;
  });
  return { seconds: (performance.now() - started) / 1000, id };
}

/** Removes services, and waits until all their tasks are gone, including stopped tasks. */
export async function removeServices({ rest }: BenchManager, ids: readonly string[]): Promise<void> {
  await inBatches(ids, (id) => rest.requestOk("DELETE", `/services/${id}`));
  await until({ what: "the tasks to be gone", timeoutMs: 120_000, everyMs: 500 }, async () => {
    const { status, body } = await rest.request("GET", "/tasks");
    return status === 200 && (body as unknown[]).length === 0; // The cast matches the API's response type.
  });
}

/** Measures the leader's memory and CPU usage with no client requests. */
export async function idleCost({ process }: BenchManager): Promise<{ readonly mb: number; readonly percent: number }> {
  const seconds = 10;
  await wait(3_000, new AbortController().signal);
  const before = cpuSeconds(process.pid);
  await wait(seconds * 1000, new AbortController().signal);
  return { mb: residentMb(process.pid), percent: ((cpuSeconds(process.pid) - before) / seconds) * 100 };
}

/** The results of recovering from a failure. */
export interface RecoveryResult {
  readonly firstWriteSeconds: number;
  /** The number of tasks that were running on the killed workers. */
  readonly replacements: number;
  /** Resolves with the number of seconds between the failure and the time when all replacement tasks are running. */
  readonly replaced: () => Promise<number>;
}

/**
 * Kills the leader and a tenth of the workers at the same time. A service with `tasks` tasks is running during the
 * failure. Resolves after the first successful write.
 */
export async function injectFailure(cluster: Cluster, tasks: number): Promise<RecoveryResult> {
  const { id } = await measureTimeToRunning(await cluster.leader(), tasks);
  const before = await getRunningNodes((await cluster.leader()).rest, id);
  const { managers, lost } = await cluster.kill();
  const started = performance.now();
  const since = (): number => (performance.now() - started) / 1000;
  await until({ what: "a write", timeoutMs: 120_000, everyMs: 10 }, async () => {
    const replies = managers.map(({ rest }) =>
      rest.request("POST", "/services/create", serviceSpec("first", 0), 3_000),
    );
    // 409 means that an earlier attempt was committed, but its response was lost.
    const answered = replies.map((reply) =>
      reply.then(({ status }) => (status === 201 || status === 409 ? status : Promise.reject(new Error(`${status}`)))),
    );
    return await Promise.any(answered).catch(() => undefined);
  });
  const firstWriteSeconds = since();
  const replaced = async (): Promise<number> => {
    await until({ what: "all replacements to run", timeoutMs: 120_000, everyMs: 100 }, async () => {
      // The request may fail if the leader changes again while a manager is forwarding it. The next poll retries.
      const nodes = await Promise.any(managers.map(({ rest }) => getRunningNodes(rest, id))).catch(() => []);
      return nodes.filter((node) => !lost.has(node)).length === tasks;
    });
    return since();
  };
  return { firstWriteSeconds, replacements: before.filter((node) => lost.has(node)).length, replaced };
}

/** Returns the nodes of a service's running tasks. */
async function getRunningNodes(rest: RestClient, serviceId: string): Promise<readonly string[]> {
  const filters = { service: { [serviceId]: true }, "desired-state": { running: true } };
  // The cast matches the API's response type.
  const tasks = (await rest.requestOk("GET", `/tasks?filters=${encodeURIComponent(JSON.stringify(filters))}`)) as {
    NodeID: string;
    Status: { State: string };
  }[];
  return tasks.filter(({ Status }) => Status.State === "running").map(({ NodeID }) => NodeID);
}

async function inBatches(ids: readonly string[], act: (id: string) => Promise<unknown>): Promise<void> {
  for (let at = 0; at < ids.length; at += 32) await Promise.all(ids.slice(at, at + 32).map(act));
}

function getId(response: unknown): string {
  return (response as { ID: string }).ID; // The cast matches the API's response type.
}
