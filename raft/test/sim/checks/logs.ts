import type { Entry } from "../../../core/types.ts";
import { checkInvariant } from "../invariant.ts";

interface KnownEntry {
  readonly entry: Entry;
  readonly previousTerm: number;
}

/**
 * Checks Raft's Log Matching property: entries with the same index and term have the same content and the same
 * predecessor. It is enough to check each appended entry, because the property then holds for whole log prefixes by
 * induction.
 */
export class LogCheck {
  readonly #known = new Map<number, KnownEntry>();

  checkAppend(id: number, entries: readonly Entry[], termBefore: number | undefined): void {
    let previousTerm = termBefore;
    for (const entry of entries) {
      if (previousTerm !== undefined) this.#checkEntry(id, entry, previousTerm);
      previousTerm = entry.term;
    }
  }

  /** Checks that a recovered or applied entry was previously appended to some log. */
  checkKnown(id: number, entry: Entry): void {
    const known = this.#known.get(toKey(entry));
    checkInvariant(known !== undefined, id, () => `log matching: ${describe(entry)} was never appended`);
    checkInvariant(
      isSameEntry(known.entry, entry),
      id,
      () => `log matching: ${describe(entry)} differs from ${describe(known.entry)}`,
    );
  }

  at(index: number, term: number): Entry | undefined {
    return this.#known.get(toKey({ index, term }))?.entry;
  }

  #checkEntry(id: number, entry: Entry, previousTerm: number): void {
    const key = toKey(entry);
    const known = this.#known.get(key);
    if (known === undefined) {
      this.#known.set(key, { entry, previousTerm });
      return;
    }
    checkInvariant(
      isSameEntry(known.entry, entry),
      id,
      () => `log matching: ${describe(entry)} differs from ${describe(known.entry)}`,
    );
    checkInvariant(
      known.previousTerm === previousTerm,
      id,
      () => `log matching: ${describe(entry)} follows terms ${known.previousTerm} and ${previousTerm}`,
    );
  }
}

function toKey({ index, term }: { readonly index: number; readonly term: number }): number {
  return index * 0x10_0000 + term;
}

function isSameEntry(left: Entry, right: Entry): boolean {
  if (left === right) return true;
  if (left.kind === "normal" && right.kind === "normal") return Buffer.compare(left.data, right.data) === 0;
  return left.kind === right.kind && describe(left) === describe(right);
}

function describe(entry: Entry): string {
  const content = entry.kind === "normal" ? Buffer.from(entry.data).toString("latin1") : JSON.stringify(entry.change);
  return `${entry.index}@${entry.term} (${content.trim()})`;
}
