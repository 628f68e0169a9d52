import { existsSync, readFileSync } from "node:fs";
import { run } from "../tools/command.ts";
import { respondsToPing } from "../tools/unix-http.ts";
import { until } from "../tools/until.ts";
import { limitMemory } from "./memory-limit.ts";
import { getLabPaths, type HostPlan, hasIpv4, repositoryRoot, router } from "./plan.ts";
import { buildHostCommand } from "./power.ts";
import { findHostProcesses, readCpuTime, readProcesses } from "./processes.ts";

const engineTimeoutMs = 60_000;
const agentTimeoutMs = 30_000;
/**
 * A daemon is assumed to have exited if its process is missing in this many consecutive checks. The checks are 50 ms
 * apart.
 */
const maxMissedChecks = 40;

/**
 * Starts the host's Docker Engine and skeind, unless they are already running. They start concurrently, because the
 * engine needs skeind's network driver.
 */
export async function startDaemons(
  host: HostPlan,
  agents: boolean,
  reportProgress: ProgressReporter = () => undefined,
): Promise<void> {
  const runningProcesses = findHostProcesses(readProcesses(), host);
  const start: Promise<void>[] = [];
  if (agents && runningProcesses.agent === undefined) start.push(launch(host, buildAgentCommand(host), host.skeinLog));
  if (runningProcesses.engine === undefined) start.push(launch(host, buildEngineCommand(host), host.engineLog));
  await Promise.all(start);
  await waitForDaemons(host, agents, reportProgress);
}

/** Returns the dockerd command line. The lab engine shares no files or paths with the real host's engine. */
function buildEngineCommand(host: HostPlan): readonly string[] {
  const settings = `${host.engineDirectory}/daemon.json`;
  return [
    ...(host.engineEnvironment === undefined ? [] : ["env", ...host.engineEnvironment]),
    "dockerd",
    ...(host.engineDirectory !== undefined && existsSync(settings) ? [`--config-file=${settings}`] : []),
    `--data-root=${host.stateDirectory}/docker`,
    `--host=unix://${host.engineSocket}`,
    `--cgroup-parent=/${getLabPaths(host.lab).cgroup}/${host.name}`,
    "--group=0",
    // Allow insecure registries, because registries on lab hosts have no TLS certificate.
    `--insecure-registry=${router.address}/${router.prefix}`,
  ];
}

/**
 * Returns a command prefix that raises the scheduling priority. Two labs may share the CPUs. At normal priority,
 * starting containers in one lab would delay heartbeats and restarts in the other lab. The prefix also sets the nice
 * value of the session, because the kernel ignores per-process nice values between sessions when scheduler autogroups
 * are enabled.
 */
export function getPriorityPrefix(): readonly string[] {
  if (process.env["SKEIN_LAB_PRIORITY"] !== "1") return [];
  return ["nice", "-n", "-15", "sh", "-c", 'echo -15 2>/dev/null >/proc/self/autogroup; exec "$@"', "sh"];
}

/** Returns the skeind command line. This is the only place in the lab code that sets skeind flags. */
function buildAgentCommand(host: HostPlan): readonly string[] {
  const wildcardAddress = hasIpv4(host) ? "0.0.0.0" : "[::]";
  return [
    ...getPriorityPrefix(),
    // Pass these settings as environment variables, because older skeind versions reject unknown flags.
    ...["env", `SKEIND_HOST=tcp://${wildcardAddress}:2376`, "SKEIND_TLSVERIFY=1", ...(host.agentEnvironment ?? [])],
    process.env["SKEIN_LAB_SKEIND"] ?? `${repositoryRoot}/bin/skeind`,
    ...["--state-dir", `${host.stateDirectory}/skein`],
    ...["--socket", host.skeinSocket],
    ...["--engine-socket", host.engineSocket],
    ...["--advertise-addr", host.address],
    ...["--plugin-dir", "/run/docker/plugins"],
    ...["--metrics-addr", `${wildcardAddress}:9324`],
  ];
}

async function launch(host: HostPlan, command: readonly string[], log: string): Promise<void> {
  // The shell starts the daemon in the background and exits, so the daemon is reparented to the host's PID 1, as under
  // any init system.
  const script = 'log=$1; shift; setsid "$@" </dev/null >>"$log" 2>&1 &';
  await run(buildHostCommand(host, [...limitMemory(host), "sh", "-c", script, "sh", log, ...command]));
}

async function waitForDaemons(host: HostPlan, agents: boolean, reportProgress: ProgressReporter): Promise<void> {
  const engine = { daemon: "engine", socket: host.engineSocket, log: host.engineLog, reportProgress } as const;
  const agent = { daemon: "agent", socket: host.skeinSocket, log: host.skeinLog, reportProgress } as const;
  await Promise.all([
    waitForDaemon(host, engine, engineTimeoutMs),
    ...(agents ? [waitForDaemon(host, agent, agentTimeoutMs)] : []),
  ]);
}

/** Reports a progress message. */
type ProgressReporter = (message: string) => void;
/**
 * The increase in CPU time, in hundredths of a second, that shows that a starting daemon is making progress. An idle
 * daemon uses less than this between two checks.
 */
const minCpuTimeIncrease = 50;

interface Daemon {
  readonly daemon: "engine" | "agent";
  readonly socket: string;
  readonly log: string;
  readonly reportProgress: ProgressReporter;
}

async function waitForDaemon(
  host: HostPlan,
  { daemon, socket, log, reportProgress }: Daemon,
  timeoutMs: number,
): Promise<void> {
  const description = `the ${daemon} on ${host.name} (log: ${log})`;
  let missedChecks = 0;
  let cpuTime = 0;
  await until({ what: description, timeoutMs, progress: () => Math.floor(cpuTime / minCpuTimeIncrease) }, async () => {
    if (await respondsToPing(socket)) return true;
    reportProgress(`waiting for the ${daemon} on ${host.name}`);
    const { engine, agent } = findHostProcesses(readProcesses(), host);
    const daemonProcess = { engine, agent }[daemon];
    // Both daemons count, because an engine with existing containers is idle until skeind's network driver responds.
    cpuTime = [engine, agent].reduce((sum, row) => sum + (row === undefined ? 0 : readCpuTime(row.pid)), 0);
    missedChecks = daemonProcess === undefined ? missedChecks + 1 : 0;
    // Tolerate a missing process for several checks, because the shell that starts the daemon may not have called exec
    // yet.
    if (missedChecks < maxMissedChecks) return false;
    throw new Error(
      `the ${daemon} on ${host.name} exited during startup; last lines of ${log}:\n${readLastLines(log, 20)}`,
    );
  });
}

function readLastLines(path: string, lines: number): string {
  if (!existsSync(path)) return "";
  return readFileSync(path, "utf8").trimEnd().split("\n").slice(-lines).join("\n");
}
