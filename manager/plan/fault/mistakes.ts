import { type Culprit, UnplannableError } from "./unplannable.ts";

/** Collects per-node and per-service errors, so that a single cycle finds all rows to quarantine. */
export class Mistakes {
  readonly #culprits = new Map<string, Culprit>();

  /** Keeps only the first error of each row. */
  add(table: Culprit["table"], id: string, cause: unknown): void {
    const key = `${table} ${id}`;
    if (!this.#culprits.has(key)) this.#culprits.set(key, { table, id, cause });
  }

  /** Throws UnplannableError if any errors were collected. */
  check(): void {
    const [first, ...others] = this.#culprits.values();
    if (first !== undefined) throw new UnplannableError([first, ...others], { cause: first.cause });
  }
}
