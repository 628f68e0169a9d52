import { CliError } from "../../client/error.ts";
import type { Node, UnlockKey } from "../../model/api/responses.ts";
import { parseSshAddress, type SshAddress } from "../ssh/address.ts";
import { describeHealthProblem, getNodeName, isManager, sshLabel } from "./cluster.ts";
import { inspectHost, type Machine, readStatus } from "./facts.ts";
import type { Host } from "./host.ts";
import { runDoctor } from "./join.ts";
import { createNodeApi, type NodeApi, withFailover } from "./node-api.ts";
import { getCliMessage, type Session, waitUntil } from "./session.ts";

/** The common inputs of the commands that operate on existing nodes. */
export interface MaintenanceContext {
  readonly session: Session;
  /** The API of the current context. */
  readonly api: NodeApi;
  readonly createHost: (address: SshAddress) => Host;
  readonly isDryRun: boolean;
  /** The timeout for each individual wait, such as waiting for a drain or a restart. */
  readonly timeoutMs: number;
}

/** A node and its host. */
export interface Member extends Machine {
  readonly node: Node;
  readonly name: string;
}

export function toMember(machine: Machine, node: Node): Member {
  return { ...machine, node, name: getNodeName(node) };
}

/** Connects over SSH to the address in the node's label. Returns a description of the problem if that fails. */
export async function connectNode({ createHost }: MaintenanceContext, node: Node): Promise<Member | string> {
  const name = getNodeName(node);
  const setAddress = `\`skein node update --label-add ${sshLabel}=USER@HOST ${name}\``;
  const fix = `Set it with ${setAddress}`;
  const address = node.Spec.Labels?.[sshLabel];
  if (address === undefined) return `${name}: the node has no SSH address. ${fix}`;
  try {
    const machine = await inspectHost(createHost(parseSshAddress(address)));
    // Verify that the host is still the expected node, because the hosting provider may have reassigned the address to
    // another server. The node ID may be missing if an earlier removal of the node was interrupted.
    const { nodeId, hostname } = machine.facts;
    const hasLeft = nodeId === "" && hostname === name && node.Spec.Availability === "drain";
    if (nodeId === node.ID || hasLeft) return toMember(machine, node);
    if (hostname !== name)
      return `${name}: the SSH address ${address} belongs to a different host (${hostname}). ${fix}`;
    const state = nodeId === "" ? "has left the cluster" : `now has the node ID ${nodeId}`;
    return `${name}: the host at ${address} ${state}, so ${node.ID} is probably an old entry. If the SSH address is wrong, run ${setAddress}`;
  } catch (error) {
    return `${name}: ${getCliMessage(error)}`;
  }
}

/**
 * Returns an API client that keeps working if one of the managers is down. The client prefers managers that are not in
 * `members`, because the command does not restart those managers. `fallback` is tried last.
 */
export function connectManagers(
  { createHost }: MaintenanceContext,
  nodes: readonly Node[],
  members: readonly Member[],
  fallback: NodeApi,
): NodeApi {
  // Put managers whose skeind is not responding at the end of the list, because each request to them would have to time
  // out.
  const connectedManagerApis = members
    .filter(({ node }) => isManager(node))
    .toSorted((left, right) => Number(left.status === undefined) - Number(right.status === undefined))
    .map(({ host }) => createNodeApi(host));
  const managerApisFromSshLabels = nodes
    .filter((node) => isManager(node) && !members.some((member) => member.node.ID === node.ID))
    .flatMap((node) => parseSshLabel(node).map((address) => createVerifiedNodeApi(createHost(address), node)));
  return withFailover([...managerApisFromSshLabels, ...connectedManagerApis, fallback]);
}

/** Finds nodes by hostname, ID or ID prefix. */
export function resolveNodes(nodes: readonly Node[], names: readonly string[]) {
  const found = new Set<Node>();
  const problems: string[] = [];
  for (const name of names) {
    const exactMatches = nodes.filter((node) => node.ID === name || getNodeName(node) === name);
    const [node, ...others] =
      exactMatches.length > 0 || name === "" ? exactMatches : nodes.filter(({ ID }) => ID.startsWith(name));
    if (node === undefined) problems.push(`node ${name} not found. Run \`skein node ls\` to list the nodes`);
    else if (others.length > 0) problems.push(`${name} matches several nodes. Specify the node's ID`);
    else found.add(node);
  }
  return { found: [...found], problems };
}

/** Returns the key that unlocks a restarted manager, or "" if autolock is disabled. */
export async function readUnlockKey(cluster: NodeApi): Promise<string> {
  return (await cluster.get<UnlockKey>("/swarm/unlockkey")).UnlockKey;
}

/** Waits until a restarted node has rejoined the cluster. If the node is a locked manager, unlocks it. */
export async function waitUntilHealthy(
  { session, timeoutMs }: MaintenanceContext,
  cluster: NodeApi,
  { host, node: { ID }, name }: Member,
  unlockKey: string,
): Promise<void> {
  await waitUntil(session, `${name} to be ready`, timeoutMs, async () => {
    const status = await readStatus(host);
    const { State, Role, Error: reason } = status.Node;
    if (State === "locked" && unlockKey !== "")
      await createNodeApi(host).post("/swarm/unlock", { UnlockKey: unlockKey });
    if (State !== "active") return `its state is ${State}${reason ? ` (${reason})` : ""}`;
    if (Role === "manager" && status.Cluster === undefined) return status.ClusterError ?? "it cannot reach the leader";
    // Query a restarted manager directly. It responds to a read only after it has caught up with the leader.
    const node = await (Role === "manager" ? createNodeApi(host) : cluster).get<Node>(`/nodes/${ID}`);
    const healthProblem = describeHealthProblem(node);
    if (healthProblem !== undefined) return `it is ${healthProblem}`;
    // A node's status stays "ready" during a short restart, so send a request through the leader to confirm that the
    // node has reconnected.
    const findings = await runDoctor(cluster, [ID]);
    return findings.find(
      ({ Check, Severity, Node }) => Check === "node" && Severity === "error" && (Node === name || Node === ID),
    )?.Cause;
  });
}

function parseSshLabel(node: Node): readonly SshAddress[] {
  try {
    return [parseSshAddress(node.Spec.Labels?.[sshLabel] ?? "")];
  } catch (error) {
    getCliMessage(error);
    return [];
  }
}

/**
 * Returns an API client for the host. Before its first request, the client verifies that the host is the expected node.
 * This prevents sending requests to a manager of another cluster.
 */
function createVerifiedNodeApi(host: Host, node: Node): NodeApi {
  const api = createNodeApi(host);
  let isVerified = false;
  const verify = async (): Promise<NodeApi> => {
    isVerified ||= (await readStatus(host)).Node.NodeID === node.ID;
    if (!isVerified) throw new CliError(`${host.name} is not the node ${getNodeName(node)}`);
    return api;
  };
  return {
    get: async (path) => (await verify()).get(path),
    post: async (path, body) => (await verify()).post(path, body),
    delete: async (path) => (await verify()).delete(path),
  };
}
