import { limits } from "../../../base/limit.ts";
import type { Change } from "../../../model/cluster/view.ts";
import type { Network } from "../../../model/network/network.ts";
import type { Service } from "../../../model/service/service.ts";
import { EntrySize, jsonBytes, type SizedTask } from "../../store/entry-size.ts";

/**
 * Limits how much a planning cycle reads and writes, which bounds its entry size and its duration. The next cycle does
 * the rest.
 */
export interface Budget {
  /**
   * Returns whether another task row of this size may be written. If so, deducts the task, and the network rows that
   * its address allocation rewrites.
   */
  spend(task: SizedTask, networks?: readonly Network[]): boolean;
  /**
   * Like `spend`, for a service row, which includes previous specs. Each service is deducted once, even if it is
   * written several times.
   */
  spendService(service: Service): boolean;
  /** Whether another service may be reconciled. */
  mayVisit(): boolean;
  /** Deducts the cost of reconciling a service with this many tasks. */
  visited(tasks: number): void;
}

/** Creates a budget, minus the rows that the cycle's inputs have already written. */
export function createBudget(written: readonly Change[]): Budget {
  /** Computed lazily, because most cycles write no rows. */
  let size: EntrySize | undefined;
  let visits = visitsMax;
  const rows = new Set<string>();
  /** Returns undefined if the budget is exhausted. */
  const unlessFull = (): EntrySize | undefined => {
    size ??= getSize(written);
    return size.bytes < limits.entryBytesMax * share ? size : undefined;
  };
  const spendRows = (candidates: readonly (Service | Network)[]): boolean => {
    const unpaid = candidates.filter(({ id }) => !rows.has(id));
    if (unpaid.length === 0) return true;
    const open = unlessFull();
    if (open === undefined) return false;
    for (const row of unpaid) {
      rows.add(row.id);
      open.addBytes(jsonBytes(row));
    }
    return true;
  };
  return {
    spend(task, networks = []) {
      const open = unlessFull();
      if (open === undefined) return false;
      // Allow the task together with its networks. Otherwise large networks alone would exhaust the budget in every
      // cycle.
      spendRows(networks);
      open.addTask(task);
      return true;
    },
    spendService: (service) => spendRows([service]),
    mayVisit: () => visits > 0,
    visited(tasks) {
      visits -= tasks + 1;
    },
  };
}

function getSize(changes: readonly Change[]): EntrySize {
  const size = new EntrySize();
  for (const change of changes) size.add(change);
  return size;
}

/** The budget's share of an entry. The rest is reserved for uncounted writes: status changes and deletions. */
const share = 0.75;
/** Visiting this many tasks takes about ten milliseconds. */
const visitsMax = 20_000;
