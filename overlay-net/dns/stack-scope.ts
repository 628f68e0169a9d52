import { stackLabel } from "../../model/labels/affinity.ts";
import type { Assignments, NetworkItem, SelfItem, TaskItem } from "../../model/task/assignment.ts";

/** A task's stack, and the DNS names that must never resolve to a service outside that stack. */
export interface StackScope {
  readonly stack: string;
  readonly names: readonly string[];
}

export function getStackScope({ serviceLabels }: TaskItem, { stackNames }: SelfItem): StackScope | undefined {
  const stack = serviceLabels[stackLabel];
  if (stack === undefined) return undefined;
  return stackNames?.find((scope) => scope.stack === stack) ?? { stack, names: [] };
}

/**
 * Returns the links for a task's endpoint on a network that other stacks can use.
 *
 * The engine resolves the hostnames of the node's containers without querying Skein, so another stack's container with
 * `hostname: db` would take the name `db`. The engine skips that lookup for the alias of a link, and forwards the query
 * if the link's target does not exist. This target is longer than the 64 characters that Linux allows in a hostname.
 */
export function getStackLinks(task: TaskItem, network: NetworkItem, assignments: Assignments): readonly string[] {
  const self = assignments.get("self");
  const scope = self?.kind === "self" ? getStackScope(task, self) : undefined;
  if (scope === undefined || !isSharedNetwork(network, scope.stack, assignments)) return [];
  const target = `resolved-by-skein-within-the-stack-of-task-${task.id}`;
  const names = new Set([...scope.names, ...listVisibleAliases(task, assignments)]);
  const aliases = new Set([...names].flatMap((name) => [name, `tasks.${name}`, ...listUsualSpellings(name)]));
  return [...aliases].map((alias) => `${target}:${alias}`);
}

/** The engine matches a link only in the exact spelling of the query, but a hostname in any spelling. */
function listUsualSpellings(name: string): readonly string[] {
  return [name.toUpperCase(), name.charAt(0).toUpperCase() + name.slice(1)];
}

/** The task may also use a short name of another stack, which a third stack's hostname must not take either. */
function listVisibleAliases({ attachments }: TaskItem, assignments: Assignments): readonly string[] {
  return [...assignments.values()]
    .flatMap((item) =>
      item.kind === "service" && attachments.some(({ networkId }) => networkId === item.networkId)
        ? item.names.slice(1)
        : [],
    )
    .filter((name) => /^[\w.-]+$/.test(name));
}

function isSharedNetwork({ id, labels }: NetworkItem, stack: string, assignments: Assignments): boolean {
  if (labels[stackLabel] !== stack) return true;
  for (const item of assignments.values())
    if (item.kind === "service" && item.networkId === id && (item.stack ?? stack) !== stack) return true;
  return false;
}
