import { skein } from "./lab/cluster.ts";
import type { Lab } from "./lab/lab.ts";
import { type HostPlan, repositoryRoot } from "./lab/plan.ts";
import { tryGetJson } from "./tools/unix-http.ts";
import { until } from "./tools/until.ts";

const stack = "counter";
const exampleDirectory = `${repositoryRoot}/deploy/examples/counter`;
const serviceCount = 3;
const convergenceTimeoutMs = 90_000;
const responseTimeoutMs = 60_000;
export const publishedPort = 8080;
export const routeHost = "counter.test";

/** The subset of Docker's service list entry that the demo reads. */
interface ListedService {
  readonly Spec?: { readonly Name?: string };
  readonly ServiceStatus?: Readonly<Record<string, number>>;
}

/** The running and desired task counts of a service. */
export interface ServiceProgress {
  readonly name: string;
  readonly running: number;
  readonly desired: number;
}

/** Deploys the example stack. Services that still match its compose files are not changed. */
export async function deployStack(manager: HostPlan): Promise<void> {
  const files = ["compose.yml", "https.yml"].flatMap((name) => ["-c", `${exampleDirectory}/${name}`]);
  await skein(manager, ["stack", "deploy", ...files, stack]);
}

/** Resolves when all tasks of the stack are running. On timeout, the error lists the state of each service. */
export async function waitForConvergence(manager: HostPlan, reportProgress: (message: string) => void): Promise<void> {
  let services: readonly ServiceProgress[] = [];
  let states = "";
  const progress = (): string => `${formatProgress(services)} ${states}`;
  const options = { what: "the stack to converge", timeoutMs: convergenceTimeoutMs, everyMs: 200, progress };
  const wait = until(options, async () => {
    services = await fetchProgress(manager);
    states = await fetchTaskStates(manager);
    reportProgress(formatProgress(services));
    return services.length >= serviceCount && services.every(isConverged);
  });
  await wait.catch(async (error: Error) => {
    const tasks = await skein(manager, ["stack", "ps", stack, "--no-trunc"]);
    throw new Error(`${error.message} (${formatProgress(services)})\n${tasks}`);
  });
}

/** A host without GNU wget uses busybox's wget, which crashes on Debian 12 if it gets the timeout option `-T`. */
export function buildFetchCommand(url: string): readonly string[] {
  return ["timeout", "3", "wget", "-q", "-O", "-", url];
}

/** Requests the demo page through each node, from the client host. Retries until the node responds. */
export async function waitForPublishedPort(lab: Lab, reportProgress: (message: string) => void): Promise<void> {
  for (const [index, node] of lab.nodes.entries()) {
    const command = buildFetchCommand(`http://${node.address}:${publishedPort}/`);
    const description = `port ${publishedPort} on ${node.name} to respond to the client`;
    await until({ what: description, timeoutMs: responseTimeoutMs, everyMs: 200 }, async () => {
      const { code, stdout } = await lab.exec("client", command);
      return code === 0 && stdout;
    });
    reportProgress(`port ${publishedPort} responds on ${index + 1} of ${lab.nodes.length} nodes`);
  }
}

/** Resolves when the route has its certificate and its backends. On timeout, the error includes the route's problems. */
export async function waitForRoute(manager: HostPlan): Promise<void> {
  let state = "";
  const options = { what: `the route for ${routeHost}`, timeoutMs: responseTimeoutMs, everyMs: 200 };
  const wait = until(options, async () => {
    state = await skein(manager, [
      "route",
      "ls",
      "--filter",
      `host=${routeHost}`,
      "--format",
      "{{.Status}} {{.Problems}}",
    ]);
    return state.trim() === "ready";
  });
  await wait.catch((error: Error) => {
    throw new Error(`${error.message}: ${state}`);
  });
}

/** Returns the node, service, task and route tables printed by the skein CLI. */
export async function formatStatusTables(manager: HostPlan): Promise<string> {
  const columns = "table {{.Name}}\t{{.Node}}\t{{.DesiredState}}\t{{.CurrentState}}\t{{.Error}}";
  const nodes = await skein(manager, ["node", "ls"]);
  const services = await skein(manager, ["service", "ls"]);
  const tasks = await skein(manager, ["stack", "ps", stack, "--filter", "desired-state=running", "--format", columns]);
  const routes = await skein(manager, ["route", "ls"]);
  return [nodes, services, tasks, routes].map((text) => text.trimEnd()).join("\n\n");
}

/** Converts Docker's service list to the task counts of each service, sorted by service name. */
export function parseProgress(services: unknown): readonly ServiceProgress[] {
  return ((services ?? []) as readonly ListedService[])
    .map(({ Spec, ServiceStatus }) => ({
      name: (Spec?.Name ?? "").replace(`${stack}_`, ""),
      running: ServiceStatus?.["RunningTasks"] ?? 0,
      desired: ServiceStatus?.["DesiredTasks"] ?? 0,
    }))
    .sort((left, right) => (left.name < right.name ? -1 : 1));
}

async function fetchProgress(manager: HostPlan): Promise<readonly ServiceProgress[]> {
  const filters = encodeURIComponent(JSON.stringify({ label: [`com.docker.stack.namespace=${stack}`] }));
  // Since API version 1.41 the service list contains the number of running tasks.
  return parseProgress(await tryGetJson(manager.skeinSocket, `/v1.41/services?status=true&filters=${filters}`));
}

/**
 * Returns the task states. The caller treats any state change as progress, because tasks can take a long time to start
 * on a slow host.
 */
async function fetchTaskStates(manager: HostPlan): Promise<string> {
  // The cast follows Docker's API schema.
  const tasks = ((await tryGetJson(manager.skeinSocket, "/tasks")) ?? []) as readonly { Status?: { State?: string } }[];
  return tasks.map(({ Status }) => Status?.State ?? "").join(" ");
}

function isConverged(service: ServiceProgress): boolean {
  return service.desired > 0 && service.running === service.desired;
}

function formatProgress(services: readonly ServiceProgress[]): string {
  return services.map(({ name, running, desired }) => `${name} ${running}/${desired}`).join(", ");
}
