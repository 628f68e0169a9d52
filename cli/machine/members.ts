import type { Node, UnlockKey } from "../../model/api/responses.ts";
import { CliError } from "../error.ts";
import { parseSshAddress, type SshAddress } from "../ssh/address.ts";
import { describeUnhealthy, getNodeName, isManager, sshLabel } from "./cluster.ts";
import { inspectHost, type Machine, readStatus } from "./facts.ts";
import type { Host } from "./host.ts";
import { runDoctor } from "./join.ts";
import { createNodeApi, type NodeApi, withFailover } from "./node-api.ts";
import { getCliMessage, type Session, waitFor } from "./session.ts";

/** The inputs that the commands for existing nodes share. */
export interface Maintenance {
  readonly session: Session;
  /** The API of the current context. */
  readonly api: NodeApi;
  readonly createHost: (address: SshAddress) => Host;
  readonly isDryRun: boolean;
  /** The limit for each wait, such as a drain or a restart. */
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

/** Logs in to the address in the node's label. Returns the problem if that fails. */
export async function connectNode({ createHost }: Maintenance, node: Node): Promise<Member | string> {
  const name = getNodeName(node);
  const fix = `Set it with \`skein node update --label-add ${sshLabel}=USER@HOST ${name}\``;
  const address = node.Spec.Labels?.[sshLabel];
  if (address === undefined) return `${name}: the node has no SSH address. ${fix}`;
  try {
    const machine = await inspectHost(createHost(parseSshAddress(address)));
    // A provider may have given the address to another server. After an interrupted removal, the host has no node ID.
    const { nodeId, hostname } = machine.facts;
    const hasLeft = nodeId === "" && hostname === name && node.Spec.Availability === "drain";
    if (nodeId === node.ID || hasLeft) return toMember(machine, node);
    return `${name}: the SSH address ${address} leads to the host ${hostname}, which is not this node. ${fix}`;
  } catch (error) {
    return `${name}: ${getCliMessage(error)}`;
  }
}

/** Returns an API that stays available while any one manager is down. It prefers managers that are not members, because the
 * command does not restart them. `fallback` is tried last. */
export function connectManagers(
  { createHost }: Maintenance,
  nodes: readonly Node[],
  members: readonly Member[],
  fallback: NodeApi,
): NodeApi {
  // A request to a manager whose skeind does not start has to time out, so such a manager comes last.
  const connected = members
    .filter(({ node }) => isManager(node))
    .toSorted((left, right) => Number(left.status === undefined) - Number(right.status === undefined))
    .map(({ host }) => createNodeApi(host));
  const labeled = nodes
    .filter((node) => isManager(node) && !members.some((member) => member.node.ID === node.ID))
    .flatMap((node) => parseLabel(node).map((address) => requireNode(createHost(address), node)));
  return withFailover([...labeled, ...connected, fallback]);
}

/** Finds nodes by hostname, ID or ID prefix. */
export function resolveNodes(nodes: readonly Node[], names: readonly string[]) {
  const found = new Set<Node>();
  const problems: string[] = [];
  for (const name of names) {
    const exact = nodes.filter((node) => node.ID === name || getNodeName(node) === name);
    const [node, ...others] = exact.length > 0 || name === "" ? exact : nodes.filter(({ ID }) => ID.startsWith(name));
    if (node === undefined) problems.push(`node ${name} not found. Run \`skein node ls\` to list the nodes`);
    else if (others.length > 0) problems.push(`${name} matches several nodes. Specify the node's ID`);
    else found.add(node);
  }
  return { found: [...found], problems };
}

/** Returns the key that unlocks a restarted manager, or "" without autolock. */
export async function readUnlockKey(cluster: NodeApi): Promise<string> {
  return (await cluster.get<UnlockKey>("/swarm/unlockkey")).UnlockKey;
}

/** Waits until a restarted node has rejoined the cluster. Unlocks a locked manager. */
export async function waitUntilHealthy(
  { session, timeoutMs }: Maintenance,
  cluster: NodeApi,
  { host, node: { ID }, name }: Member,
  unlockKey: string,
): Promise<void> {
  await waitFor(session, `${name} to be ready`, timeoutMs, async () => {
    const status = await readStatus(host);
    const { State, Role, Error: reason } = status.Node;
    if (State === "locked" && unlockKey !== "")
      await createNodeApi(host).post("/swarm/unlock", { UnlockKey: unlockKey });
    if (State !== "active") return `its state is ${State}${reason ? ` (${reason})` : ""}`;
    if (Role === "manager" && status.Cluster === undefined) return status.ClusterError ?? "it cannot reach the leader";
    // A manager answers a read only after it has caught up with the leader.
    const node = await (Role === "manager" ? createNodeApi(host) : cluster).get<Node>(`/nodes/${ID}`);
    const unhealthy = describeUnhealthy(node);
    if (unhealthy !== undefined) return `it is ${unhealthy}`;
    // A node stays "ready" during a short restart. Only a request through the leader proves that it has reconnected.
    const findings = await runDoctor(cluster, [ID]);
    return findings.find(
      ({ Check, Severity, Node }) => Check === "node" && Severity === "error" && (Node === name || Node === ID),
    )?.Cause;
  });
}

function parseLabel(node: Node): readonly SshAddress[] {
  try {
    return [parseSshAddress(node.Spec.Labels?.[sshLabel] ?? "")];
  } catch (error) {
    getCliMessage(error);
    return [];
  }
}

/** Returns the host's API, which first checks that the host is this node and not a manager of another cluster. */
function requireNode(host: Host, node: Node): NodeApi {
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
