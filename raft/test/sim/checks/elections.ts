import { checkInvariant } from "../invariant.ts";

/**
 * Checks election safety: a term has at most one leader, and a leader that restarts never becomes leader again in the
 * same term.
 */
export class ElectionCheck {
  readonly #leaders = new Map<number, { readonly id: number; readonly run: number }>();

  #newestTerm = 0;

  /** Returns true if the term had no leader before. */
  recordLeader(id: number, run: number, term: number): boolean {
    const known = this.#leaders.get(term);
    if (known === undefined) {
      this.#leaders.set(term, { id, run });
      this.#newestTerm = Math.max(this.#newestTerm, term);
      return true;
    }
    checkInvariant(known.id === id, id, () => `election safety: term ${term} has two leaders, ${known.id} and ${id}`);
    checkInvariant(
      known.run === run,
      id,
      () => `election safety: ${id} is leader of term ${term} again after a restart`,
    );
    return false;
  }

  /** The newest term in which a leader was elected. */
  get newestTerm(): number {
    return this.#newestTerm;
  }
}
