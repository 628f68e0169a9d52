import { checkInvariant } from "../invariant.ts";
import type { Process } from "../process.ts";

/**
 * Checks the leader's match indexes: each member must have all entries up to its match index on disk. Members that have
 * moved to a later term are not checked.
 */
export class MatchCheck {
  readonly #onDisk: (id: number, index: number, term: number) => boolean;
  readonly #termOnDisk: (id: number) => number;
  /** The match indexes that were already checked, per process. */
  readonly #seen = new WeakMap<Process, { term: number; readonly matches: Map<number, number> }>();

  constructor(disks: {
    readonly has: (id: number, index: number, term: number) => boolean;
    readonly term: (id: number) => number;
  }) {
    this.#onDisk = disks.has;
    this.#termOnDisk = disks.term;
  }

  checkLeader(process: Process, term: number): void {
    const { core } = process;
    let seen = this.#seen.get(process);
    if (seen?.term !== term) {
      seen = { term, matches: new Map() };
      this.#seen.set(process, seen);
    }
    for (const [id, { match }] of core.progress) {
      if (match === 0 || match === seen.matches.get(id)) continue;
      seen.matches.set(id, match);
      // Skip the leader itself. Its entries are either already on disk, or will be written before any data that depends
      // on them.
      if (id === process.id) continue;
      const entryTerm = core.termAt(match);
      if (entryTerm === undefined) continue;
      checkInvariant(
        this.#onDisk(id, match, entryTerm) || this.#termOnDisk(id) > term,
        process.id,
        () => `leader ${process.id} has match ${match}@${entryTerm} for ${id}, but that entry is not on its disk`,
      );
    }
  }
}
