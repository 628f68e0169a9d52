import { spawn } from "node:child_process";
import { existsSync, mkdirSync, rmSync, statSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import { fileURLToPath } from "node:url";
import { dockerCliDirectory } from "../setup/docker-cli.ts";
import { until } from "../tools/until.ts";
import { removeCgroups } from "./cgroups.ts";
import { formatHostsFile, getLabPaths, type HostPlan, hasIpv4, repositoryRoot, router } from "./plan.ts";
import { findHostProcesses, labMarkerVariable, type ProcessInfo, readProcesses } from "./processes.ts";
import { connectToUnderlay, disconnectFromUnderlay, ensureUnderlay, readLinkState } from "./underlay.ts";

const initScript = fileURLToPath(new URL("host-init.sh", import.meta.url));

/** Powers the host on if it is off. Creates its namespaces, network and PID 1, but starts no daemons. */
export async function powerOn(host: HostPlan, allHosts: readonly HostPlan[]): Promise<void> {
  const { init } = findHostProcesses(readProcesses(), host);
  if (init !== undefined && (await isReachable(host, init))) {
    writeFileSync(`${host.runDirectory}/hosts`, formatHostsFile(allHosts));
    return;
  }
  await powerOff(host);
  mkdirSync(host.runDirectory, { recursive: true, mode: 0o755 });
  mkdirSync(host.stateDirectory, { recursive: true, mode: 0o700 });
  writeFileSync(`${host.runDirectory}/hosts`, formatHostsFile(allHosts));
  await ensureUnderlay(host.lab);
  await connectToUnderlay(host);
  await startInit(host);
}

/**
 * Simulates a power failure. All the host's processes (engine, skeind, containers) are killed at once, and its network
 * and tmpfs mounts disappear. Connections from other hosts time out rather than being refused. The disk is kept.
 */
export async function powerOff(host: HostPlan): Promise<void> {
  const { init } = findHostProcesses(readProcesses(), host);
  // The link goes first. Otherwise, the kernel would close the connections of the killed processes, and their peers
  // would receive a FIN or RST that a power failure never sends.
  await disconnectFromUnderlay(host);
  if (init !== undefined) {
    process.kill(init.pid, "SIGKILL");
    await waitForExit(init, host);
  }
  // Delete the proxy's files explicitly. A real host stores them in /run and loses them at power-off, but the lab keeps
  // this directory.
  rmSync(`${host.runDirectory}/ingress`, { recursive: true, force: true });
  await removeCgroups(`${getLabPaths(host.lab).cgroup}/${host.name}`);
}

/**
 * Whether the host's sockets and network still work. They stop working if something removes the run directory or the
 * network namespace of a running host.
 */
async function isReachable(host: HostPlan, init: ProcessInfo): Promise<boolean> {
  const isSameFile = (outside: string, inside: string): boolean =>
    existsSync(outside) && existsSync(inside) && statSync(outside).ino === statSync(inside).ino;
  const { runDirectory, netns } = host;
  const root = `/proc/${init.pid}/root`;
  if ((await readLinkState(host)).cable === "absent") return false;
  return (
    isSameFile(runDirectory, `${root}${runDirectory}`) && isSameFile(`/run/netns/${netns}`, `/proc/${init.pid}/ns/net`)
  );
}

/** Returns the command line that runs `argv` in the host's namespaces and environment. Throws if the host is off. */
export function buildHostCommand(host: HostPlan, argv: readonly string[]): readonly string[] {
  const { init } = findHostProcesses(readProcesses(), host);
  if (init === undefined) throw new Error(`host ${host.name} of lab ${host.lab} is off; start it first`);
  const namespaces = ["--mount", "--uts", "--net", "--pid"];
  return ["nsenter", "--target", `${init.pid}`, ...namespaces, "--", "env", "-i", ...buildEnvironment(host), ...argv];
}

/**
 * Returns the environment for processes on the host. Only the terminal, locale and minimum engine API version are
 * inherited. TMPDIR is on the host's disk, because killed engines leave temporary files that must be removed with the
 * host.
 */
function buildEnvironment(host: HostPlan): readonly string[] {
  const inheritedVariables = ["HOME", "USER", "TERM", "LANG", "DOCKER_MIN_API_VERSION"].flatMap((name) => {
    const value = process.env[name];
    return value === undefined ? [] : [`${name}=${value}`];
  });
  const systemPath = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";
  const engine = host.engineDirectory === undefined ? "" : `${host.engineDirectory}:`;
  const path = `/run/bin:${dirname(process.execPath)}:${repositoryRoot}/node_modules/.bin:${engine}${dockerCliDirectory}:${systemPath}:/run/busybox`;
  return [
    ...inheritedVariables,
    `PATH=${path}`,
    `TMPDIR=${host.stateDirectory}`,
    `${labMarkerVariable}=${host.lab}/${host.name}`,
  ];
}

async function startInit(host: HostPlan): Promise<void> {
  // The first process that a shell forks after `unshare --pid` becomes PID 1 of the new namespace. The shell then
  // exits.
  const script = 'setsid sh "$0" </dev/null 2>&1 &';
  const unshare = ["unshare", "--mount", "--uts", "--pid", "sh", "-c", script, initScript];
  const child = spawn("nsenter", [`--net=/run/netns/${host.netns}`, ...unshare], {
    cwd: "/",
    stdio: ["ignore", "pipe", "inherit"],
    env: {
      PATH: process.env["PATH"],
      [labMarkerVariable]: `${host.lab}/${host.name}`,
      HOST_NAME: host.name,
      HOST_ROLE: host.role,
      RUN_DIRECTORY: host.runDirectory,
      STATE_DIRECTORY: host.stateDirectory,
      ROUTER: hasIpv4(host) ? router.address : router.address6,
      REPOSITORY: repositoryRoot,
    },
  });
  let output = "";
  child.stdout.setEncoding("utf8").on("data", (text: string) => {
    output += text;
  });
  await new Promise((resolve, reject) => {
    child.on("error", reject);
    child.on("close", resolve); // PID 1 closes its output when it is ready.
  });
  if (!output.endsWith("ready\n")) throw new Error(`failed to start host ${host.name}: ${output.trim()}`);
}

async function waitForExit(init: ProcessInfo, host: HostPlan): Promise<void> {
  await until({ what: `host ${host.name} to power off`, timeoutMs: 20_000, everyMs: 10 }, async () =>
    readProcesses().every((row) => row.pid !== init.pid || row.mark !== init.mark || row.state === "Z"),
  );
}
