import type { Instant } from "../../base/clock.ts";
import { describeFullDisk } from "./full-disk.ts";
import type { Node } from "./node.ts";

/** The tasks that an effect applies to. `networked` tasks use an overlay network or the routing mesh. */
type TaskScope = "all" | "networked";

/** No effect takes away a service that only this node can provide. */
export interface ConditionEffects {
  /** The node gets these tasks only if no other node can run them. It is no target for a rebalance or a volume move. */
  readonly lastResortFor?: TaskScope;
  /** The node ranks below healthy nodes, but above a node where the service keeps failing. */
  readonly isAvoided?: true;
  /** These tasks move to other nodes, if they are stateless and another node can run them. */
  readonly evacuates?: TaskScope;
  /** A stop on the node may never finish, so nothing waits for it. */
  readonly cannotStopTasks?: true;
  /** When the node reconnects, the running replacements of its tasks are kept. */
  readonly keepsReplacements?: true;
  /** A member of a set stops on this node, if the other members can serve without it. */
  readonly withdrawsMembers?: true;
}

interface ConditionRule extends ConditionEffects {
  readonly label: string;
  readonly level: "error" | "warning";
  /** The evidence must last this long. The delay also lets other nodes report the same fault before any task moves. */
  readonly delayMs: number;
}

const rules = {
  "disk-full": { label: "disk full", level: "error", delayMs: 0, lastResortFor: "all", withdrawsMembers: true },
  "disk-read-only": {
    label: "disk read-only",
    level: "error",
    delayMs: 0,
    lastResortFor: "all",
    withdrawsMembers: true,
  },
  "runtime-hung": {
    label: "runtime hung",
    level: "error",
    delayMs: 10_000,
    lastResortFor: "all",
    evacuates: "all",
    cannotStopTasks: true,
  },
  "no-data-path": {
    label: "no data path",
    level: "error",
    delayMs: 15_000,
    lastResortFor: "networked",
    evacuates: "networked",
  },
  "disk-hung": {
    label: "disk hung",
    level: "error",
    // If shared storage stalls, the first report is committed only afterwards, so the reports of the other nodes arrive
    // before any member stops. A longer delay would prolong the outage of a primary whose disk alone hangs.
    delayMs: 500,
    lastResortFor: "all",
    evacuates: "all",
    cannotStopTasks: true,
    withdrawsMembers: true,
  },
  "raft-blocked": { label: "Raft blocked", level: "error", delayMs: 0 },
  "starts-fail": { label: "starts fail", level: "error", delayMs: 0, isAvoided: true },
  "peer-unreachable": { label: "peer unreachable", level: "error", delayMs: 20_000 },
  "packet-loss": {
    label: "packet loss",
    level: "warning",
    delayMs: 5_000,
    lastResortFor: "all",
    evacuates: "all",
    withdrawsMembers: true,
  },
  flapping: { label: "flapping", level: "warning", delayMs: 0, isAvoided: true, keepsReplacements: true },
  "low-memory": { label: "low memory", level: "warning", delayMs: 30_000, isAvoided: true },
} as const satisfies Record<string, ConditionRule>;

export type ConditionKind = keyof typeof rules;

/** The faults that a connected node can have, and their effects. The most severe fault comes first. */
export const conditionRules: Readonly<Record<ConditionKind, ConditionRule>> = rules;
export const conditionKinds = Object.keys(rules) as readonly ConditionKind[]; // The cast is safe because `rules` has exactly these keys.

export interface NodeCondition {
  readonly kind: ConditionKind;
  /** The time when the evidence appeared. */
  readonly since: Instant;
  readonly detail: string;
  /**
   * - `pending`: the rule's delay has not elapsed. The condition is hidden, and has no effect.
   * - `unconfirmed`: too few other nodes report the fault. The condition is shown, and has no effect.
   * - `widespread`: the condition would move tasks, but too many nodes have it. The node is only avoided.
   */
  readonly state: "pending" | "unconfirmed" | "widespread" | "active";
}

const noConditions: readonly NodeCondition[] = [];

/** Returns the node's conditions, except for pending conditions and for kinds that only a newer version defines. */
export function getConditions(node: Node): readonly NodeCondition[] {
  const stored =
    node.conditions?.filter(({ kind, state }) => state !== "pending" && Object.hasOwn(rules, kind)) ?? noConditions;
  // A full disk is derived when it is read, because leaders do not store it as a condition.
  const detail = describeFullDisk(node);
  if (detail === undefined) return stored;
  return [{ kind: "disk-full", since: node.meta.updatedAt, detail, state: "active" }, ...stored];
}

export function getEffects(node: Node, { kind, state }: NodeCondition): ConditionEffects {
  // A stalled Raft log may also be due to a slow link.
  if (kind === "disk-hung" && !hasHungDisk(node)) return { isAvoided: true };
  const rule = conditionRules[kind];
  if (state === "active") return rule;
  // The withdrawal of a member has its own safeguard, which counts the healthy members instead of the nodes.
  return state === "widespread" ? { isAvoided: true, ...(rule.withdrawsMembers && { withdrawsMembers: true }) } : {};
}

/** Returns the node's first condition whose effects match. */
export function findCondition(
  node: Node | undefined,
  matches: (effects: ConditionEffects) => boolean | undefined,
): NodeCondition | undefined {
  return node && getConditions(node).find((condition) => matches(getEffects(node, condition)));
}

/** Returns the condition that makes members leave the node. */
export function findMemberFault(node: Node): NodeCondition | undefined {
  return findCondition(node, ({ withdrawsMembers }) => withdrawsMembers);
}

/** Like `findMemberFault`, but includes a hang or packet loss that is still pending or unconfirmed. */
export function mayHaveMemberFault(node: Node): boolean {
  const hasPacketLoss = node.conditions?.some(({ kind }) => kind === "packet-loss") === true;
  return findMemberFault(node) !== undefined || hasHungDisk(node) || hasPacketLoss;
}

export function hasHungDisk({ description }: Node): boolean {
  return (description?.hungDisks?.length ?? 0) > 0;
}

/** Whether the scheduler ranks the node below healthy nodes. */
export function isAvoided(node: Node): boolean {
  return node.conditions !== undefined && findCondition(node, (effects) => effects.isAvoided) !== undefined;
}
