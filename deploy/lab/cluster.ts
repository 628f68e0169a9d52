import { CommandError, run } from "../tools/command.ts";
import { tryGetJson } from "../tools/unix-http.ts";
import { until } from "../tools/until.ts";
import { formatHostPort, type HostPlan, repositoryRoot } from "./plan.ts";

const clusterPort = 2377;
const electionTimeoutMs = 30_000;
const joinTimeoutMs = 30_000;

/** Joins the running hosts into a cluster with ordinary CLI commands. Skips hosts that have already joined. */
export async function formCluster(hosts: readonly HostPlan[], reportProgress: (args: string) => void): Promise<void> {
  const managers = hosts.filter((host) => host.role === "manager");
  const first = managers[0];
  if (first === undefined) return;
  const membership = await Promise.all(hosts.map(async (host) => ({ host, member: await isMember(host) })));
  if (membership.every(({ member }) => !member)) {
    await skein(first, ["swarm", "init", "--advertise-addr", first.address]);
    reportProgress("initialised");
  }
  const seedManager = await waitForManager(managers);
  const newHosts = membership.filter(({ host, member }) => !member && host !== seedManager).map(({ host }) => host);
  await join(seedManager, newHosts, reportProgress);
  let readyNodeCount = 0;
  const options = {
    what: `${hosts.length} nodes to be ready`,
    timeoutMs: joinTimeoutMs,
    progress: () => readyNodeCount,
  };
  await until(options, async () => {
    readyNodeCount = await countReadyNodes(seedManager);
    reportProgress(`${readyNodeCount} of ${hosts.length} nodes ready`);
    return readyNodeCount >= hosts.length;
  });
}

/** Runs the `skein` CLI against a host's skeind and returns its output. */
export async function skein(host: HostPlan, args: readonly string[]): Promise<string> {
  const command = [process.execPath, `${repositoryRoot}/cli/main.ts`, ...args];
  const output = await run(command, { env: { DOCKER_HOST: `unix://${host.skeinSocket}` } }).catch((error: unknown) => {
    if (!(error instanceof CommandError)) throw error;
    // Hides the join token, which is a secret.
    const redactedArgs = args.map((word) => (word.startsWith("SWMTKN-") ? "SWMTKN-…" : word)).join(" ");
    throw new Error(
      `skein ${redactedArgs} (on ${host.name}): ${error.output.stderr.trim() || error.output.stdout.trim()}`,
    );
  });
  return output.stdout;
}

async function join(
  seedManager: HostPlan,
  hosts: readonly HostPlan[],
  reportProgress: (args: string) => void,
): Promise<void> {
  const joinAs = async (host: HostPlan, token: string): Promise<void> => {
    await skein(host, ["swarm", "join", "--token", token, formatHostPort(seedManager, clusterPort)]);
    reportProgress(`${host.name} joined`);
  };
  if (hosts.length === 0) return;
  const [managerToken, workerToken] = await Promise.all([
    fetchJoinToken(seedManager, "manager"),
    fetchJoinToken(seedManager, "worker"),
  ]);
  // Managers join one at a time, because each new manager changes the quorum. The workers join concurrently with the
  // managers.
  const managers = async (): Promise<void> => {
    for (const host of hosts.filter(({ role }) => role === "manager")) await joinAs(host, managerToken);
  };
  const workers = hosts.filter(({ role }) => role === "worker").map((host) => joinAs(host, workerToken));
  await Promise.all([managers(), ...workers]);
}

async function fetchJoinToken(seedManager: HostPlan, role: "manager" | "worker"): Promise<string> {
  return (await skein(seedManager, ["swarm", "join-token", "-q", role])).trim();
}

/** Waits until a manager can serve cluster requests, and returns that manager. This requires an elected leader. */
function waitForManager(managers: readonly HostPlan[]): Promise<HostPlan> {
  return until({ what: "a manager to respond", timeoutMs: electionTimeoutMs }, async () => {
    const responses = await Promise.all(managers.map((host) => tryGetJson(host.skeinSocket, "/swarm")));
    return managers.find((_, index) => responses[index] !== undefined);
  });
}

/**
 * Returns true if the host is in a cluster. Waits for skeind to respond, so that a slow host is not mistaken for a
 * non-member and joined a second time.
 */
async function isMember(host: HostPlan): Promise<boolean> {
  const options = { what: `skeind on ${host.name} to report its state`, timeoutMs: electionTimeoutMs };
  const info = await until(options, () => tryGetJson(host.skeinSocket, "/info"));
  const { Swarm } = info as { Swarm?: { LocalNodeState?: string } }; // The cast follows Docker's API schema.
  return (Swarm?.LocalNodeState ?? "inactive") !== "inactive";
}

async function countReadyNodes(seedManager: HostPlan): Promise<number> {
  const nodes = (await tryGetJson(seedManager.skeinSocket, "/nodes")) as { Status?: { State?: string } }[] | undefined; // The cast follows Docker's API schema.
  return (nodes ?? []).filter((node) => node.Status?.State === "ready").length;
}
