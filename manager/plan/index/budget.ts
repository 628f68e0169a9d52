import { limits } from "../../../base/limit.ts";
import type { Change } from "../../../model/cluster/view.ts";
import type { Network } from "../../../model/network/network.ts";
import type { Service } from "../../../model/service/service.ts";
import { EntrySize, jsonBytes, type SizedTask } from "../../store/entry-size.ts";

/**
 * How much one turn may still write and read, so that the size of its entry and its duration stay bounded. The next
 * turn does the rest.
 */
export interface Budget {
  /**
   * Whether one more task row like this may be written. If so, it is deducted from the budget, and so are the networks whose rows the
   * allocation of its addresses rewrites.
   */
  spend(task: SizedTask, networks?: readonly Network[]): boolean;
  /**
   * The same for a service's row, which also holds the service's former specs. It is deducted once, however often it is
   * written.
   */
  spendService(service: Service): boolean;
  /** Whether one more service may be looked at. */
  mayVisit(): boolean;
  /** Deducts a service that was looked at, with so many tasks. */
  visited(tasks: number): void;
}

/** A full budget, less what the turn's inputs have written already. */
export function createBudget(written: readonly Change[]): Budget {
  /** Computed when the first row is to be written: most turns write none. */
  let size: EntrySize | undefined;
  let visits = visitsMax;
  const rows = new Set<string>();
  /** Undefined if the budget has ended. */
  const unlessFull = (): EntrySize | undefined => {
    size ??= sizeOf(written);
    return size.bytes < limits.entryBytesMax * share ? size : undefined;
  };
  const spendRows = (wanted: readonly (Service | Network)[]): boolean => {
    const unpaid = wanted.filter(({ id }) => !rows.has(id));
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
      // The task is granted together with its networks. Otherwise large networks alone would end the budget of every turn.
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

function sizeOf(changes: readonly Change[]): EntrySize {
  const size = new EntrySize();
  for (const change of changes) size.add(change);
  return size;
}

/** The budget's share of an entry. The rest is for writes that are not deducted: status changes and removals. */
const share = 0.75;
/** So many tasks are looked at in about ten milliseconds. */
const visitsMax = 20_000;
