import { CliError } from "../../client/error.ts";
import type { Info } from "../../model/api/responses.ts";
import { throwIfProblems } from "../machine/checks.ts";
import { getNodeName, listNodes } from "../machine/cluster.ts";
import type { Host } from "../machine/host.ts";
import type { NodeApi } from "../machine/node-api.ts";
import { getCliMessage, type Session } from "../machine/session.ts";
import { parseSshAddress, type SshAddress } from "../ssh/address.ts";
import { createEngineApi } from "./engine-api.ts";
import { describeLostNode, describeStalledManagers, swarmRecoveryCommand } from "./nodes.ts";
import type { TakeoverState } from "./state.ts";

/** A node of the Swarm. */
export interface Member {
  readonly id: string;
  readonly hostname: string;
  /** The address that the node advertises. */
  readonly address: string;
  readonly isManager: boolean;
  readonly host: Host;
  readonly engine: NodeApi;
}

/** The saved takeover state, and the dependencies that the takeover steps use. */
export interface Takeover {
  readonly session: Session;
  readonly members: readonly Member[];
  /** The manager that receives the requests to both clusters. */
  readonly manager: Member;
  readonly swarm: NodeApi;
  readonly skein: NodeApi;
  /** How long to wait for tasks to stop or start. */
  readonly timeoutMs: number;
  /** How long each task must keep running before the switch counts as successful. */
  readonly monitorMs: number;
  readonly state: TakeoverState;
  save(change: Partial<TakeoverState>): Promise<void>;
  /** Throws if another command has taken the lock. */
  confirmLock(): Promise<void>;
}

/**
 * One step of a takeover. Every step checks the current state before it acts, so that an interrupted command can be run
 * again.
 */
export interface Step {
  readonly title: string;
  readonly run: () => Promise<void>;
}

export async function runSteps({ session, confirmLock }: Takeover, steps: readonly Step[]): Promise<void> {
  for (const [index, { title, run }] of steps.entries()) {
    await confirmLock();
    session.log(`[${index + 1}/${steps.length}] ${title}`);
    await run();
  }
}

/**
 * Connects over SSH to every node of the Swarm. A node that is not one of `hosts` is reached at its saved SSH address.
 * A node without a saved address is reached at its Swarm address, with the same SSH user and port as the manager.
 */
export async function connectMembers(
  manager: Member,
  hosts: readonly Host[],
  state: TakeoverState | undefined,
  createHost: (address: SshAddress) => Host,
): Promise<readonly [Member, ...Member[]]> {
  if (!manager.isManager) {
    const hint = state === undefined ? "" : `. If a recovery has failed on it, run \`${swarmRecoveryCommand}\` there`;
    throw new CliError(
      `${manager.host.name} is not a manager of a Docker Swarm. Specify a manager as the first argument${hint}`,
    );
  }
  const specifiedMembers = await Promise.all(hosts.map((host) => identifyMember(host).catch(getCliMessage)));
  const reachedMembers = specifiedMembers.filter((member) => typeof member !== "string");
  const nodes = await listNodes(manager.engine);
  const otherNodes = nodes.filter(({ ID }) => ID !== manager.id);
  const results = await Promise.all(
    otherNodes.map(async (node): Promise<Member | string> => {
      const name = `node ${getNodeName(node)}`;
      if (node.Status.State !== "ready") return `${name}: ${describeLostNode(node)}`;
      const stored = state?.nodes[node.ID]?.ssh;
      // A manager's Status.Addr can be 0.0.0.0.
      const host = node.ManagerStatus?.Addr.replace(/^\[|\]?:\d+$/g, "") ?? node.Status.Addr;
      const address = stored === undefined ? { ...manager.host.address, host } : parseSshAddress(stored);
      const found =
        reachedMembers.find(({ id }) => id === node.ID) ??
        (await identifyMember(createHost(address)).catch(getCliMessage));
      if (typeof found !== "string" && found.id === node.ID) return found;
      const cause = typeof found === "string" ? found : `${found.host.name} is a different host`;
      return `${name}: ${describeLostNode(node, `${cause}. If the node has another SSH address, add that address as an argument`)}`;
    }),
  );
  const unknownHosts = reachedMembers.filter(({ id }) => !nodes.some(({ ID }) => ID === id));
  const problems = results.filter((result) => typeof result === "string");
  const members = [manager, ...results.filter((result) => typeof result !== "string")] as const;
  throwIfProblems([
    ...unknownHosts.map(({ host }) => `${host.name}: the host is not a node of this Swarm. Omit this argument`),
    // An unreachable argument is harmless if every node was reached. The argument may be a node that has been removed.
    ...(problems.length === 0 ? [] : specifiedMembers.filter((member) => typeof member === "string")),
    ...problems,
    ...(await describeStalledManagers(members)),
  ]);
  return members;
}

export async function identifyMember(host: Host): Promise<Member> {
  // Report a lost node without delay, because the services may be down until the user reacts.
  const engine = createEngineApi(host, { reconnects: false });
  const { Name = host.name, Swarm } = await engine.get<Info>("/info");
  return { id: Swarm.NodeID, hostname: Name, address: Swarm.NodeAddr, isManager: Swarm.ControlAvailable, host, engine };
}
