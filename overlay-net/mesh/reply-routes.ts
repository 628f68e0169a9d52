import type { IpFamily } from "../../base/ip/address.ts";
import { linkNames } from "../links/names.ts";
import type { KernelChange, MarkRule } from "../netlink/change.ts";
import type { RouteEntry, RuleEntry } from "../netlink/observed.ts";
import { getNodeMark, replyMarkBits } from "./reply-mark.ts";

/*
 * Policy routing for replies on the routing mesh. A reply carries the mark of the node that the client connected to.
 * Each peer has a routing rule for its mark, and a table whose only route leads to that peer:
 *
 *   5078: not from all fwmark 0x40000000/0xe0000000 goto 5081
 *   5079: from all fwmark 0x40000000/0xe0000000 iif mesh0 lookup main
 *   5080: from all fwmark 0x5c020000/0xffff0000 lookup 50770002
 *   5081: from all fwmark 0x40000000/0xe0000000 blackhole
 *
 * Rule 5078 lets all other traffic skip the per-peer rules. Rule 5079 lets a reply pass the reverse-path check, which
 * takes the mark into account if `src_valid_mark` is set (wg-quick sets it). Rule 5081 drops replies for a node that
 * has left the cluster, so that they do not take the default route.
 */

const rulePriorities = { skip: 5_078, reversePath: 5_079, peer: 5_080, end: 5_081 } as const;
const [mainTable, firstTable] = [254, 50_770_000];

const { tag, tagMask, nodeMask } = replyMarkBits;
const finalBlackholeRule: MarkRule = { priority: rulePriorities.end, mark: tag, mask: tagMask, isBlackhole: true };
const reversePathRule: MarkRule = {
  priority: rulePriorities.reversePath,
  mark: tag,
  mask: tagMask,
  from: linkNames.mesh,
  table: mainTable,
};
const skipRule: MarkRule = {
  priority: rulePriorities.skip,
  mark: tag,
  mask: tagMask,
  unmarkedGoto: rulePriorities.end,
};

/** The routing rules and mesh0 routes of one IP family. Routes in the main table are excluded. */
export interface ObservedReplyRouting {
  readonly rules: readonly RuleEntry[];
  readonly replyRoutes: readonly RouteEntry[];
}

/** A peer's node index, and its next hop on mesh0. */
export interface ReplyHop {
  readonly slice: number;
  readonly via: string;
}

/** Returns the changes that route replies to exactly these peers. mesh0 must be up. */
export function planReplyRouting(
  hops: readonly ReplyHop[],
  observed: ObservedReplyRouting,
  family: IpFamily,
): readonly KernelChange[] {
  const link = linkNames.mesh;
  const expected = new Set(hops.map(({ slice }) => firstTable + slice));
  const routes = new Map(observed.replyRoutes.filter(isPeerTable).map(({ table, via }) => [table, via]));
  const tablesWithRule = new Set(findPeerTables(observed.rules));
  const changes: KernelChange[] = [];
  for (const table of tablesWithRule)
    if (!expected.has(table)) changes.push({ do: "deleteRule", ...buildPeerRule(table), family });
  for (const [table, via] of routes)
    if (!expected.has(table)) changes.push({ do: "deleteRoute", to: "default", link, table, ...(via && { via }) });
  for (const { slice, via } of hops) {
    const table = firstTable + slice;
    if (routes.get(table) !== via) changes.push({ do: "replaceRoute", to: "default", via, link, table });
    if (!tablesWithRule.has(table)) changes.push({ do: "addRule", ...buildPeerRule(table), family });
  }
  for (const rule of [finalBlackholeRule, reversePathRule, skipRule])
    if (!hasRule(observed.rules, rule)) changes.push({ do: "addRule", ...rule, family });
  return changes;
}

/**
 * Returns the changes that remove the routing rules. The routes need no such changes, because they disappear when mesh0
 * is deleted or IPv6 is disabled on it.
 */
export function planReplyRulesRemoval(rules: readonly RuleEntry[], family: IpFamily): readonly KernelChange[] {
  const fixedRules = [skipRule, reversePathRule, finalBlackholeRule].filter((rule) => hasRule(rules, rule));
  return [...fixedRules, ...findPeerTables(rules).map(buildPeerRule)].map((rule) => ({
    do: "deleteRule",
    ...rule,
    family,
  }));
}

function hasRule(rules: readonly RuleEntry[], expected: MarkRule): boolean {
  return rules.some(({ priority, mask }) => priority === expected.priority && mask === expected.mask);
}

function buildPeerRule(table: number): MarkRule {
  return { priority: rulePriorities.peer, mark: getNodeMark(table - firstTable), mask: nodeMask, table };
}

function findPeerTables(rules: readonly RuleEntry[]): readonly number[] {
  const peerRules = rules.filter(
    (rule) => rule.priority === rulePriorities.peer && rule.mask === nodeMask && isPeerTable(rule),
  );
  return peerRules.map(({ table }) => table);
}

function isPeerTable({ table }: { readonly table: number }): boolean {
  return table > firstTable && table < firstTable + 10_000;
}
