import { type FaultyRow, UnplannableError } from "./unplannable.ts";

/** Collects per-node and per-service errors, so that a single cycle finds all rows to quarantine. */
export class PlanErrors {
  readonly #faultyRows = new Map<string, FaultyRow>();

  /** Keeps only the first error of each row. */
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
