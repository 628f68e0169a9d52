/** The facts about a node that the advice needs. The CLI derives them from the Docker API. */
export interface NodeRole {
  /** The node's hostname or ID, which must be safe to paste into a shell. */
  readonly name: string;
  readonly isManager: boolean;
  /** Whether the node has asked to be a manager without a vote. */
  readonly declinesVote: boolean;
  readonly isReady: boolean;
  readonly createdAt: number;
}

export interface TwoManagersAdvice {
  readonly cause: string;
  readonly fix: string;
  readonly command: string;
}

/** Returns undefined unless the cluster has exactly two managers that both vote. */
export function checkTwoManagers(nodes: readonly NodeRole[]): TwoManagersAdvice | undefined {
  const oldestFirst = nodes.toSorted((left, right) => left.createdAt - right.createdAt);
  const managers = oldestFirst.filter(({ isManager }) => isManager);
  const [, newer] = managers;
  if (newer === undefined || managers.length > 2 || managers.some(({ declinesVote }) => declinesVote)) return undefined;
  const cause = "with two managers, the failure of either manager causes loss of quorum";
  const worker = oldestFirst.find(({ isManager, isReady }) => !isManager && isReady);
  if (worker !== undefined) return { cause, fix: "add a third manager", command: `skein node promote ${worker.name}` };
  const { name } = managers.find(({ isReady }) => !isReady) ?? newer;
  const fix = "add a third server as a manager, or keep the second manager without a vote";
  return { cause, fix, command: `skein node promote --no-vote ${name}` };
}

/**
 * Names a node in a command that users paste into a shell. Hostnames are untrusted and need not be unique, so the ID
 * replaces a hostname that has special characters or occurs twice in `hostnames`.
 */
export function chooseNodeArgument(id: string, hostname: string, hostnames: readonly string[]): string {
  const isUnique = hostnames.indexOf(hostname) === hostnames.lastIndexOf(hostname);
  return isUnique && /^\w[\w.-]*$/.test(hostname) ? hostname : id;
}
