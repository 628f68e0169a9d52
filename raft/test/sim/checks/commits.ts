import type { Entry } from "../../../core/types.ts";
import { checkInvariant } from "../invariant.ts";

interface CommittedEntry {
  readonly term: number;
  /** The term in which the entry was committed. Leaders of later terms must have the entry. */
  readonly by: number;
}

/** The state of a member that this check needs in order to verify the member's commit index. */
export interface Committer {
  readonly id: number;
  readonly term: number;
  readonly leads: boolean;
  termAt(index: number): number | undefined;
  /** Whether a quorum of the member's configuration has the entry on disk. */
  durableOnQuorum(index: number, term: number): boolean;
}

/**
 * Checks leader completeness and state machine safety: committed entries are never lost, and all members apply the same
 * entries.
 */
export class CommitCheck {
  /**
   * The committed entries, by log index. The first elements may be empty, because index 1 may be covered by the initial
   * snapshot.
   */
  readonly #committed: (CommittedEntry | undefined)[] = [];

  termAt(index: number): number | undefined {
    return this.#committed[index]?.term;
  }

  /** Records an entry that was committed before the check started, such as the last entry of the bootstrap snapshot. */
  addInitialEntry(index: number, term: number): void {
    this.#committed[index] = { term, by: term };
  }

  /**
   * Checks a member whose commit index has advanced. `rivals` lists any other members that currently consider
   * themselves the leader.
   */
  checkCommit(member: Committer, from: number, to: number, rivals: readonly Committer[]): void {
    for (let index = from + 1; index <= to; index += 1) {
      const term = member.termAt(index);
      const known = this.#committed[index];
      // Skip entries that were replaced by a snapshot. Only the last entry of a snapshot can be checked.
      if (term === undefined) continue;
      if (known !== undefined) {
        checkInvariant(
          known.term === term,
          member.id,
          () => `committed entry ${index}@${known.term} is overwritten by ${index}@${term}`,
        );
        continue;
      }
      checkInvariant(
        member.leads,
        member.id,
        () => `${member.id} marked ${index}@${term} as committed before any leader did`,
      );
      this.#committed[index] = { term, by: member.term };
      this.#checkRivals(index, term, member, rivals);
    }
    if (!member.leads) return;
    const term = member.termAt(to) ?? 0;
    checkInvariant(
      member.durableOnQuorum(to, term),
      member.id,
      () => `leader ${member.id} commits ${to}@${term}, which no quorum has on disk`,
    );
  }

  /** Leader completeness: a new leader has every entry that was committed in earlier terms. */
  checkNewLeader(leader: Committer, firstIndex: number): void {
    for (let index = firstIndex; index < this.#committed.length; index += 1) {
      const known = this.#committed[index];
      if (known === undefined || known.by >= leader.term) continue;
      checkInvariant(
        leader.termAt(index) === known.term,
        leader.id,
        () =>
          `leader completeness: ${leader.id} is leader of term ${leader.term} but lacks committed entry ${index}@${known.term}`,
      );
    }
  }

  /** State machine safety: a member applies only committed entries. */
  checkApply(id: number, entry: Entry): void {
    const known = this.#committed[entry.index];
    checkInvariant(
      known?.term === entry.term,
      id,
      () => `${id} applies ${entry.index}@${entry.term}, but ${known?.term ?? "nothing"} is committed there`,
    );
  }

  #checkRivals(index: number, term: number, by: Committer, rivals: readonly Committer[]): void {
    for (const rival of rivals) {
      if (rival.term <= by.term) continue;
      checkInvariant(
        rival.termAt(index) === term,
        rival.id,
        () =>
          `leader completeness: ${by.id} commits ${index}@${term} in term ${by.term}, but leader ${rival.id} lacks it`,
      );
    }
  }
}
