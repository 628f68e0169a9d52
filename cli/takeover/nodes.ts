import type { Node } from "../../model/api/responses.ts";
import { getNodeName, listNodes } from "../machine/cluster.ts";
import type { NodeApi } from "../machine/node-api.ts";
import { getCliMessage } from "../machine/session.ts";
import { scripts } from "./scripts.ts";
import type { Member } from "./takeover.ts";

/*
 * The advice for failed nodes. Only the user can tell a lost node from a partitioned node that still runs containers.
 * The takeover therefore continues without a node only after the user has removed it from the Swarm.
 */

export function describeLostNode(node: Node, cause = `the node is ${node.Status.State}`): string {
  const wait = node.Status.State === "unknown" ? ", which is normal shortly after a leader change" : "";
  return `${cause}${wait}. Bring ${getNodeName(node)} back online. If it is permanently lost, run \`${formatRemoval("docker", node)}\` on a Swarm manager`;
}

/** Returns the shell command that removes a lost node from its cluster. */
export function formatRemoval(cli: "docker" | "skein", node: Node): string {
  const name = getNodeName(node);
  // After `--force-new-cluster`, a lost manager keeps its role but is no Raft member, and Swarm refuses to demote it.
  const isRaftMember = node.Spec.Role === "manager" && node.ManagerStatus !== undefined;
  const demote = isRaftMember ? `${cli} node demote ${name} && ` : "";
  return `${demote}${cli} node rm --force ${name}`;
}

/** Returns the advice for each Swarm node that is not ready. */
export function describeLostNodes(nodes: readonly Node[]): readonly string[] {
  return nodes
    .filter(({ Status }) => Status.State !== "ready")
    .map((node) => `node ${getNodeName(node)}: ${describeLostNode(node)}`);
}

/**
 * Returns the advice for each manager whose networking agent has stopped. `docker swarm init --force-new-cluster` can stop
 * that agent until the engine restarts (moby/moby#36860). The node stays ready, but its tasks neither start nor stop.
 */
export async function describeStalledManagers(members: readonly Member[]): Promise<readonly string[]> {
  const managers = members.filter(({ isManager }) => isManager);
  // The checks for lost nodes report a host that cannot be reached.
  const ports = await Promise.all(
    managers.map(({ host }) => host.run(scripts.checkGossipPort, []).catch(getCliMessage)),
  );
  return managers
    .filter((_, index) => ports[index]?.trim() === "closed")
    .map(
      ({ hostname }) =>
        `node ${hostname}: Swarm's networking has stopped (port 7946 is closed), which can happen after --force-new-cluster. ` +
        `Run \`systemctl restart docker\` on ${hostname}. This also restarts the tasks on that node`,
    );
}

/** Without the flag, Docker cannot choose between the host's address and Skein's mesh address, and stops its manager. */
export const swarmRecoveryCommand = "docker swarm init --force-new-cluster --advertise-addr ADDRESS";

export const lostManagerAdvice =
  "Swarm does not respond. Bring its managers back online, or specify another manager as the first argument. " +
  `If half or more of the managers are permanently lost, run \`${swarmRecoveryCommand}\` and \`skein swarm init --force-new-cluster\` on a remaining manager. ADDRESS is the IP address of that manager.`;

/** Returns the message of a CliError, with the advice for any node that has failed in the meantime. */
export async function describeFailure(swarm: NodeApi, error: unknown, separator = "\n"): Promise<string> {
  const message = getCliMessage(error);
  const advice = await listNodes(swarm).then(describeLostNodes, () => [lostManagerAdvice]);
  return [message, ...advice.filter((line) => !message.includes(line))].join(separator);
}
