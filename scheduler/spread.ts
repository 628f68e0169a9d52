import { Heap } from "../base/heap.ts";
import { getReservedFraction } from "./affinity.ts";
import { getAttributeReader } from "./constraint.ts";
import type { Host } from "./host.ts";

/** A host, with the data used to rank it for one group of tasks. */
export interface Candidate {
  readonly host: Host;
  /** The host's rank by recent failures of this service, or 0 if below the threshold. */
  readonly failures: number;
  /** Whether a node condition ranks the host below healthy hosts. */
  readonly isAvoided: boolean;
  /** The number of affinity preferences that the host does not satisfy. */
  readonly unmet?: number;
  /** If true, hosts are compared by reserved resources before they are compared by total task count. */
  readonly byReserved?: boolean;
  /** The number of this service's live tasks on the host. */
  ofService: number;
}

/** Returns candidates in rank order, spread evenly over the labels in the placement preferences. */
export interface Spread {
  /** Returns the current best candidate. */
  best(): Candidate | undefined;
  /**
   * Call this after the best candidate has received a task. Re-ranks the candidate, or removes the candidate if it has
   * no capacity left.
   */
  settle(full: boolean): void;
}

/** Builds a tree with one level per label, or a plain heap if there are no labels. */
export function createSpread(labels: readonly string[], candidates: readonly Candidate[]): Spread {
  const [label, ...rest] = labels;
  if (label === undefined) return new HostSpread(candidates);
  const read = getAttributeReader(label);
  const byValue = Map.groupBy(candidates, ({ host }) => read?.(host.node) ?? "");
  const branches = [...byValue].map(([value, members]) => ({
    value,
    tasks: members.reduce((sum, { ofService }) => sum + ofService, 0),
    spread: createSpread(rest, members),
  }));
  return new LabelSpread(branches);
}

/** Returns the labels in the placement preferences. Like swarmkit, it ignores any descriptor that is not a label. */
export function getSpreadLabels(preferences: readonly { readonly Spread?: { readonly SpreadDescriptor: string } }[]) {
  const descriptors = preferences.map(({ Spread }) => Spread?.SpreadDescriptor ?? "");
  return descriptors.filter((descriptor) => /^(node|engine)\.labels\../i.test(descriptor));
}

interface Branch {
  readonly value: string;
  tasks: number;
  readonly spread: Spread;
}

class LabelSpread implements Spread {
  readonly #openBranches: Heap<Branch>;

  constructor(branches: readonly Branch[]) {
    this.#openBranches = new Heap(isBetterBranch, branches);
  }

  best(): Candidate | undefined {
    for (let branch = this.#openBranches.first(); branch !== undefined; branch = this.#openBranches.first()) {
      const best = branch.spread.best();
      if (best !== undefined) return best;
      this.#openBranches.pop();
    }
    return undefined;
  }

  settle(full: boolean): void {
    const branch = this.#openBranches.first();
    if (branch === undefined) return;
    branch.tasks += 1;
    branch.spread.settle(full);
    this.#openBranches.reorderFirst();
  }
}

function isBetterBranch(left: Branch, right: Branch): boolean {
  const order = getPenalty(left) - getPenalty(right) || left.tasks - right.tasks;
  return order === 0 ? left.value < right.value : order < 0;
}

/** A zone with only faulty hosts always has the fewest tasks, and would otherwise attract every retry. */
function getPenalty({ spread }: Branch): number {
  const { failures = 0, isAvoided = false } = spread.best() ?? {};
  return failures > 0 ? 2 : Number(isAvoided);
}

class HostSpread implements Spread {
  readonly #heap: Heap<Candidate>;

  constructor(candidates: readonly Candidate[]) {
    this.#heap = new Heap(isBetterCandidate, candidates);
  }

  best(): Candidate | undefined {
    return this.#heap.first();
  }

  settle(full: boolean): void {
    if (full) this.#heap.pop();
    else this.#heap.reorderFirst();
  }
}

/**
 * Compares two hosts. The criteria, in order, are recent failures, node conditions, unmet affinity preferences, the number of this
 * service's tasks, reserved resources (if enabled), the total number of tasks, and the ID. swarmkit uses the same
 * order, but has no criteria for conditions, affinity or reserved resources.
 */
function isBetterCandidate(left: Candidate, right: Candidate): boolean {
  const order =
    left.failures - right.failures ||
    Number(left.isAvoided) - Number(right.isAvoided) ||
    (left.unmet ?? 0) - (right.unmet ?? 0) ||
    left.ofService - right.ofService ||
    (left.byReserved === true ? getReservedFraction(left.host) - getReservedFraction(right.host) : 0) ||
    left.host.load.wanted - right.host.load.wanted;
  return order === 0 ? left.host.node.id < right.host.node.id : order < 0;
}
