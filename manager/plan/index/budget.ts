import type { Change } from "../../../model/cluster/view.ts";
import type { Network } from "../../../model/network/network.ts";
import type { Service } from "../../../model/service/service.ts";
import { limits } from "../../../model/shared/limit.ts";
import { countJsonBytes, EntrySize, type TaskSizeFields } from "../../store/entry-size.ts";

/**
 * Limits how much a planning cycle reads and writes. This bounds both the duration of the cycle and the size of its
 * Raft entry. Remaining work is left to the next cycle.
 */
export interface Budget {
  /**
   * Deducts the task's size from the budget, or returns false if the budget does not allow another task. The sizes of
   * `networks` are deducted too, because allocating the task's addresses rewrites those networks.
   */
  spend(task: TaskSizeFields, networks?: readonly Network[]): boolean;
  /**
   * Like `spend`, but for a service. The size of a service includes its previous specs. Each service is deducted only
   * once, even if it is written several times.
   */
  spendService(service: Service): boolean;
  /** Whether enough budget remains to reconcile one more service. */
  canReconcileMore(): boolean;
  /** Deducts the cost of reconciling a service with this many tasks. */
  spendVisits(tasks: number): void;
}

/**
 * Creates the budget for a planning cycle. `written` lists the changes that commands and status reports have already
 * made. These changes are deducted from the budget.
 */
export function createBudget(written: readonly Change[]): Budget {
  /** Computed lazily, because most cycles write no rows. */
  let size: EntrySize | undefined;
  let remainingVisits = maxVisitedTasks;
  const rows = new Set<string>();
  /** Returns undefined if the budget is exhausted. */
  const getSizeIfWithinBudget = (): EntrySize | undefined => {
    size ??= getSize(written);
    return size.bytes < limits.entryBytesMax * maxEntrySizeFraction ? size : undefined;
  };
  const spendRows = (candidates: readonly (Service | Network)[]): boolean => {
    const uncountedRows = candidates.filter(({ id }) => !rows.has(id));
    if (uncountedRows.length === 0) return true;
    const entrySize = getSizeIfWithinBudget();
    if (entrySize === undefined) return false;
    for (const row of uncountedRows) {
      rows.add(row.id);
      entrySize.addBytes(countJsonBytes(row));
    }
    return true;
  };
  return {
    spend(task, networks = []) {
      const entrySize = getSizeIfWithinBudget();
      if (entrySize === undefined) return false;
      // Allow the task to be written even if its networks have just used up the budget. Otherwise very large networks
      // could prevent any task from ever being written.
      spendRows(networks);
      entrySize.addTask(task);
      return true;
    },
    spendService: (service) => spendRows([service]),
    canReconcileMore: () => remainingVisits > 0,
    spendVisits(tasks) {
      remainingVisits -= tasks + 1;
    },
  };
}

function getSize(changes: readonly Change[]): EntrySize {
  const size = new EntrySize();
  for (const change of changes) size.add(change);
  return size;
}

/**
 * The fraction of a Raft entry that the budget may fill. The rest is reserved for status changes and deletions, because
 * the budget does not count those writes.
 */
const maxEntrySizeFraction = 0.75;
/** The maximum number of tasks to examine in one planning cycle. Examining this many takes about ten milliseconds. */
const maxVisitedTasks = 20_000;
