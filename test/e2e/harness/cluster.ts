import { type ChildProcess, spawn } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { realClock } from "../../../base/io/real.ts";
import { Lab } from "../../../deploy/lab/lab.ts";
import { docker as dockerCli } from "../../../deploy/setup/docker-cli.ts";
import { attempt, type Output, run } from "../../../deploy/tools/command.ts";
import { tryGetJson } from "../../../deploy/tools/unix-http.ts";
import { until } from "../../../deploy/tools/until.ts";
import { waitTimeoutMs } from "../timeouts.ts";

/*
 * The harness for all end-to-end tests: a lab of three managers and two workers, the stock docker CLI, the skein CLI,
 * and a client host. Tests use only external interfaces, as a user would.
 */

export const root = fileURLToPath(new URL("../../../", import.meta.url)).replace(/\/$/, "");
export const labName = process.env["SKEIN_LAB"] ?? "e2e";
export const lab = new Lab(labName);
export const nodeNames = ["m1", "m2", "m3", "w1", "w2"] as const;
export const managerNames = ["m1", "m2", "m3"] as const;
export const composeFile = `${root}/deploy/examples/counter/compose.yml`;

/**
 * Runs the stock docker CLI against a host's Skein socket. Returns its trimmed standard output, and throws if it fails.
 */
export async function docker(host: string, ...args: readonly string[]): Promise<string> {
  return (await run([dockerCommand(), ...args], { env: environment(lab.host(host).skeinSocket) })).stdout.trim();
}

/** Like `docker`, but does not throw on failure. */
export function dockerTry(host: string, ...args: readonly string[]): Promise<Output> {
  return attempt([dockerCommand(), ...args], { env: environment(lab.host(host).skeinSocket) });
}

/** Like `docker`, but runs the skein CLI. */
export async function skein(host: string, ...args: readonly string[]): Promise<string> {
  return (await run(skeinCommand(args), { env: environment(lab.host(host).skeinSocket) })).stdout.trim();
}

export function skeinTry(host: string, ...args: readonly string[]): Promise<Output> {
  return attempt(skeinCommand(args), { env: environment(lab.host(host).skeinSocket) });
}

/** Runs docker directly against a host's engine, bypassing Skein, to see what is actually running. */
export async function engine(host: string, ...args: readonly string[]): Promise<string> {
  return (await run([dockerCommand(), ...args], { env: environment(lab.host(host).engineSocket) })).stdout.trim();
}

/** The last arguments of `service create` for an idle container that stops quickly. */
export const sleeper = ["--stop-grace-period", "1s", "busybox", "sleep", "100000"] as const;

export function splitLines(text: string): string[] {
  return text === "" ? [] : text.split("\n");
}

/** Waits for a condition on the cluster. */
export function eventually<Result>(
  what: string,
  probe: () => Promise<Result | undefined | false>,
  timeoutMs = waitTimeoutMs,
): Promise<Result> {
  return until({ what, timeoutMs, everyMs: 200 }, probe);
}

export interface Container {
  readonly host: string;
  readonly id: string;
  readonly name: string;
  readonly service: string;
  readonly startedAt: string;
}

/** Returns the running task containers on all reachable engines, optionally filtered by service. */
export async function runningContainers(service?: string): Promise<Container[]> {
  const perHost = await Promise.all(nodeNames.map((host) => listHostContainers(host)));
  const all = perHost.flat();
  return service === undefined ? all : all.filter((container) => container.service === service);
}

async function listHostContainers(host: string): Promise<Container[]> {
  const format = '{{.ID}} {{.Names}} {{.Label "com.docker.swarm.service.name"}}';
  const env = environment(lab.host(host).engineSocket);
  const filter = ["--filter", "label=com.docker.swarm.service.name"];
  const listed = await attempt([dockerCommand(), "ps", "--no-trunc", ...filter, "--format", format], { env });
  if (listed.code !== 0) return [];
  const rows = splitLines(listed.stdout.trim()).map((line) => line.split(" "));
  if (rows.length === 0) return [];
  const ids = rows.map(([id = ""]) => id);
  const inspected = await attempt([dockerCommand(), "inspect", "--format", "{{.State.StartedAt}}", ...ids], { env });
  const started = splitLines(inspected.stdout.trim());
  return rows.map(([id = "", name = "", service = ""], index) => ({
    host,
    id,
    name,
    service,
    startedAt: started[index] ?? "",
  }));
}

/**
 * Counts running task containers through the Engine API. Polling loops check this count before they call
 * `runningContainers`. `runningContainers` starts ten docker processes, so calling it in every poll would keep both CPU
 * cores busy.
 */
async function countContainers(service?: string): Promise<number> {
  const label = `com.docker.swarm.service.name${service === undefined ? "" : `=${service}`}`;
  const path = `/containers/json?filters=${encodeURIComponent(JSON.stringify({ label: [label] }))}`;
  const lists = await Promise.all(nodeNames.map((host) => tryGetJson(lab.host(host).engineSocket, path, 30_000)));
  return lists.flatMap((list) => (Array.isArray(list) ? list : [])).length;
}

/** Waits until the engines report exactly `count` running containers for the service. */
export async function waitForContainers(
  service: string,
  count: number,
  timeoutMs = waitTimeoutMs,
): Promise<Container[]> {
  return eventually(
    `${count} containers of ${service}`,
    async () => {
      if ((await countContainers(service)) !== count) return undefined;
      const found = await runningContainers(service);
      return found.length === count ? found : undefined;
    },
    timeoutMs,
  );
}

/** Waits until one of the given hosts reports a leader, and returns the leader's host. */
export async function leader(hosts: readonly string[] = managerNames): Promise<string> {
  return eventually("a leader", async () => {
    for (const host of hosts) {
      const response = await dockerTry(host, "node", "ls", "--format", "{{.Hostname}} {{.ManagerStatus}}");
      const line = splitLines(response.stdout.trim()).find((row) => row.endsWith("Leader"));
      if (response.code === 0 && line !== undefined) return line.split(" ")[0];
    }
    return undefined;
  });
}

/** Waits until all five nodes are ready, and every manager is reachable. */
export async function waitUntilHealthy(): Promise<void> {
  await eventually("five ready nodes", async () => {
    const response = await dockerTry("m1", "node", "ls", "--format", "{{.Status}} {{.ManagerStatus}}");
    const rows = splitLines(response.stdout.trim());
    const managersUp = rows.filter((row) => /^Ready (Leader|Reachable)$/.test(row)).length;
    return rows.length === 5 && rows.every((row) => row.startsWith("Ready")) && managersUp === 3;
  });
  await eventually("no flapping node", resetFlappingNodes);
}

/** The failures of consecutive tests add up to flapping, which would change the placement in the next test. */
async function resetFlappingNodes(): Promise<boolean> {
  const format = "{{.ID}} {{.Spec.Availability}} {{.Status.Message}}";
  const { code, stdout } = await dockerTry("m1", "node", "inspect", "--format", format, ...nodeNames);
  for (const [, id = ""] of stdout.matchAll(/^(\w+) active .*flapping/gm)) {
    // The update fails if the node sends a report between the CLI's read and its write.
    for (const availability of ["pause", "active"])
      await eventually(
        `availability ${availability}`,
        async () => (await dockerTry("m1", "node", "update", "--availability", availability, id)).code === 0,
      );
  }
  return code === 0;
}

/** Removes every service and waits until no task container is left on any engine. */
export async function removeAllServices(): Promise<void> {
  const services = splitLines(await docker("m1", "service", "ls", "-q"));
  if (services.length > 0) await docker("m1", "service", "rm", ...services);
  await eventually(
    "no task containers",
    async () => (await countContainers()) === 0 && (await runningContainers()).length === 0,
  );
}

/** Fetches a page from the client host. Returns undefined unless it succeeds within three seconds. */
export async function fetchFromClient(url: string): Promise<string | undefined> {
  const output = await lab.exec("client", ["busybox", "timeout", "3", "busybox", "wget", "-qO-", url]);
  return output.code === 0 ? output.stdout : undefined;
}

interface LoadReport {
  readonly answered: number;
  /**
   * The duration in milliseconds of each response that has no visit count. The count is missing if the task could not
   * resolve and reach redis in time.
   */
  readonly uncounted: readonly number[];
  readonly failures: readonly { readonly at: number; readonly url: string; readonly error: string }[];
  readonly lastAnswerAt: number;
  readonly clients: readonly string[];
}

/** A running load generator (see load.ts). */
interface LoadGenerator {
  /** Resolves once the load generator has received `count` more responses. */
  waitForResponses(count: number): Promise<void>;
  /** Stops the load generator and returns its report. */
  stop(): Promise<LoadReport>;
}

/** Starts a load generator on the client host. */
export function startLoad(urls: readonly string[], pauseMs = 20): LoadGenerator {
  const args = lab.wrapCommand("client", [
    process.execPath,
    `${root}/test/e2e/harness/load.ts`,
    String(pauseMs),
    "5000",
    ...urls,
  ]);
  const [program = "", ...rest] = args;
  const child: ChildProcess = spawn(program, rest, { stdio: ["pipe", "pipe", "inherit"] });
  let printed = "";
  child.stdout?.setEncoding("utf8").on("data", (text: string) => {
    printed += text;
  });
  const ended = new Promise<void>((resolve) => child.on("close", () => resolve()));
  const answered = (): number => printed.split("\n").length - 1;
  return {
    async waitForResponses(count) {
      const goal = answered() + count;
      await eventually(`${count} more responses`, () => Promise.resolve(answered() >= goal));
    },
    async stop() {
      child.stdin?.end();
      await ended;
      return JSON.parse(printed) as LoadReport; // The cast matches the output of load.ts.
    },
  };
}

/** Returns the seconds that `work` takes. */
export async function measureSeconds(work: () => Promise<unknown>): Promise<number> {
  const started = realClock.monotonic();
  await work();
  return (realClock.monotonic() - started) / 1000;
}

/** Whether the manager's state on disk is locked. */
export function isLocked(host: string): boolean {
  return "locked" in JSON.parse(readFileSync(`${lab.host(host).stateDirectory}/skein/identity.json`, "utf8"));
}

/** Unlocks a manager with the stock docker CLI. */
export function unlock(host: string, key: string): Promise<Output> {
  return lab.exec(host, ["docker", "swarm", "unlock"], `${key}\n`);
}

export function dockerCommand(): string {
  return [dockerCli, "/usr/bin/docker"].find((path) => existsSync(path)) ?? "docker";
}

function skeinCommand(args: readonly string[]): string[] {
  return [process.execPath, `${root}/cli/main.ts`, ...args];
}

export function environment(socket: string): Record<string, string | undefined> {
  return { DOCKER_HOST: `unix://${socket}`, DOCKER_CONFIG: "/nonexistent", NO_COLOR: "1" };
}
