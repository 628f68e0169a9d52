/** A node, or a group of nodes across which tasks are spread, such as a zone. */
export interface Bin {
  /** The current number of tasks. */
  readonly count: number;
  /** The maximum number of tasks. */
  readonly cap: number;
  /** Breaks ties: a bin with a lower rank gets more tasks. */
  readonly rank: number;
  /** The child bins. Empty for a node. */
  readonly bins: readonly Bin[];
}

export function buildGroup(bins: readonly Bin[], rank: number): Bin {
  const sum = (of: (bin: Bin) => number) => bins.reduce((total, bin) => total + of(bin), 0);
  return { count: sum(({ count }) => count), cap: sum(({ cap }) => cap), rank, bins };
}

/**
 * Distributes `total` tasks evenly across groups of nodes, and across the nodes in each group. Capacity limits are
 * respected. If several distributions are equally even, returns the distribution that moves the fewest tasks.
 */
export function distributeEvenly(bin: Bin, total: number): ReadonlyMap<Bin, number> {
  const targets = new Map<Bin, number>();
  assignTargets(bin, Math.min(total, bin.cap), targets);
  return targets;
}

function assignTargets(bin: Bin, total: number, targets: Map<Bin, number>): void {
  if (bin.bins.length === 0) targets.set(bin, total);
  for (const [part, amount] of splitTotal(bin, total)) assignTargets(part, amount, targets);
}

/**
 * Uses the water-filling algorithm. Fills all bins to the same level, without exceeding the capacity of any bin, and
 * then distributes the remainder.
 */
function splitTotal({ bins }: Bin, total: number): ReadonlyMap<Bin, number> {
  const level = findFillLevel(bins, total);
  const evenTargets = new Map(bins.map((bin) => [bin, Math.min(bin.cap, level)] as const));
  const left = total - [...evenTargets.values()].reduce((sum, amount) => sum + amount, 0);
  const open = bins.filter((bin) => bin.cap > level).map((bin) => ({ bin, gain: countAvoidedMoves(bin, level) }));
  open.sort((first, second) => second.gain - first.gain || first.bin.rank - second.bin.rank);
  for (const { bin } of open.slice(0, left)) evenTargets.set(bin, level + 1);
  return evenTargets;
}

/**
 * Returns the highest level to which `total` tasks can fill all bins evenly. A bin with a lower capacity is filled only
 * to its capacity.
 */
function findFillLevel(bins: readonly Bin[], total: number): number {
  let [low, high] = [0, total];
  while (low < high) {
    const middle = Math.ceil((low + high) / 2);
    const tasksNeeded = bins.reduce((sum, { cap }) => sum + Math.min(cap, middle), 0);
    if (tasksNeeded <= total) low = middle;
    else high = middle - 1;
  }
  return low;
}

/** Returns 1 if allowing one more task in this bin would avoid moving an existing task, and 0 otherwise. */
function countAvoidedMoves(bin: Bin, level: number): number {
  return countKeptTasks(bin, level + 1) - countKeptTasks(bin, level);
}

function countKeptTasks(bin: Bin, total: number): number {
  if (bin.bins.length === 0) return Math.min(bin.count, total);
  return [...splitTotal(bin, total)].reduce((sum, [part, amount]) => sum + countKeptTasks(part, amount), 0);
}
