import { type FaultyRow, UnplannableError } from "./unplannable.ts";

/**
 * Collects per-node and per-service errors, so that a single planning cycle finds all objects that must be quarantined.
 */
export class PlanErrors {
  readonly #faultyRows = new Map<string, FaultyRow>();

  /** Records an error. Only the first error for each object is kept. */
  add(table: FaultyRow["table"], id: string, cause: unknown): void {
    const key = `${table} ${id}`;
    if (!this.#faultyRows.has(key)) this.#faultyRows.set(key, { table, id, cause });
  }

  /** Throws UnplannableError if any errors were collected. */
  check(): void {
    const [first, ...rest] = this.#faultyRows.values();
    if (first !== undefined) throw new UnplannableError([first, ...rest], { cause: first.cause });
  }
}
