import type { Entry, SavedState, SnapshotMark } from "../../../core/types.ts";
import { checkInvariant } from "../invariant.ts";
import type { Process } from "../process.ts";
import { writtenValue } from "../state-machine.ts";
import { AcknowledgementCheck } from "./acknowledgements.ts";
import { CommitCheck, type Committer } from "./commits.ts";
import { ConfigCheck, isQuorum } from "./configs.ts";
import { DurabilityCheck } from "./durability.ts";
import { ElectionCheck } from "./elections.ts";
import { LogCheck } from "./logs.ts";
import { MatchCheck } from "./matches.ts";

/** The view of the simulation that the checks use. */
export interface SimulationView {
  /** Returns the currently running processes. */
  processes(): readonly Process[];
  /** Returns true if a member has durably stored either the entry or a snapshot that includes the entry. */
  readonly hasOnDisk: (id: number, index: number, term: number) => boolean;
  readonly termOnDisk: (id: number) => number;
  onLeader(process: Process): void;
  /** Called when a leader commits an entry while another member also considers itself the leader. */
  onRivals(): void;
}

interface ObservedState {
  term: number;
  commit: number;
  leads: boolean;
}

/** Checks the safety properties that must hold under any fault. Each check throws on the first violation. */
export class Checks {
  readonly elections = new ElectionCheck();
  readonly logs = new LogCheck();
  readonly commits = new CommitCheck();
  readonly promises = new DurabilityCheck();
  readonly configs = new ConfigCheck();
  readonly acknowledgements = new AcknowledgementCheck();
  readonly matches: MatchCheck;
  readonly #seen = new WeakMap<Process, ObservedState>();
  readonly #view: SimulationView;

  constructor(view: SimulationView) {
    this.#view = view;
    this.matches = new MatchCheck({ has: view.hasOnDisk, term: view.termOnDisk });
  }

  /** Checks that a process starts with the state that is stored on its disk. */
  checkStart(process: Process, saved: SavedState): void {
    const { id, disk } = process;
    const { hard } = saved;
    const durable = disk.durable.hard;
    checkInvariant(
      hard.term >= durable.term,
      id,
      () => `${id} starts in term ${hard.term}, but its disk has term ${durable.term}`,
    );
    checkInvariant(
      hard.term > durable.term || hard.vote === durable.vote,
      id,
      () => `${id} starts with vote ${hard.vote} in term ${hard.term}, but its disk has vote ${durable.vote}`,
    );
    for (const entry of saved.entries) this.logs.checkKnown(id, entry);
    const { commit } = process.core.hard;
    for (const index of [saved.base.index, commit]) {
      const term = process.core.termAt(index);
      const known = this.commits.termAt(index);
      checkInvariant(
        known === undefined || known === term,
        id,
        () => `${id} starts with ${index}@${term}, but the committed term is ${known}`,
      );
    }
    this.#seen.set(process, { term: hard.term, commit, leads: false });
  }

  /** Checks a process after a call into its core. */
  observe(process: Process): void {
    const { core, id } = process;
    const seen = this.#seen.get(process);
    if (seen === undefined) return;
    const { term, commit } = core.hard;
    checkInvariant(term >= seen.term, id, () => `the term of ${id} decreased from ${seen.term} to ${term}`);
    checkInvariant(
      commit >= seen.commit,
      id,
      () => `the commit index of ${id} decreased from ${seen.commit} to ${commit}`,
    );
    const leads = core.soft.role === "leader";
    const elected = leads && !(seen.leads && seen.term === term);
    // Include a member that was leader before this call, because a leader may commit its own removal and step down in a
    // single call.
    const led = leads || (seen.leads && seen.term === term);
    seen.term = term;
    seen.leads = leads;
    if (elected) {
      if (this.elections.recordLeader(id, process.run, term)) this.#view.onLeader(process);
      this.commits.checkNewLeader(this.#committer(process), core.firstIndex);
    }
    if (leads) this.matches.checkLeader(process, term);
    if (commit === seen.commit) return;
    const from = seen.commit;
    seen.commit = commit;
    const committer = { ...this.#committer(process), leads: led };
    const rivals = led ? this.#rivals(process) : [];
    this.commits.checkCommit(committer, from, commit, rivals);
    if (rivals.length > 0) this.#view.onRivals();
  }

  /** Checks that an old leader serves no lease reads after another leader has been elected in a later term. */
  checkLease(process: Process): void {
    const { core, id } = process;
    const { term } = core.hard;
    if (core.soft.role !== "leader" || term >= this.elections.newestTerm) return;
    checkInvariant(
      !process.canServeLeaseRead(),
      id,
      () => `lease: ${id} serves a lease read in term ${term} after term ${this.elections.newestTerm} started`,
    );
  }

  /** Checks new entries that a member is about to save. */
  checkAppend(process: Process, entries: readonly Entry[]): void {
    const [first] = entries;
    if (first === undefined) return;
    const { core, id } = process;
    this.logs.checkAppend(id, entries, core.termAt(first.index - 1));
    // If this member appends an entry at an index that is already committed, the entry must be the committed entry.
    for (const { index, term } of entries) {
      const committed = index <= core.hard.commit ? this.commits.termAt(index) : undefined;
      checkInvariant(
        committed === undefined || committed === term,
        id,
        () => `${id} overwrites committed ${index}@${committed}`,
      );
    }
  }

  checkApply(process: Process, entry: Entry): void {
    const { id } = process;
    this.logs.checkKnown(id, entry);
    this.commits.checkApply(id, entry);
    const durable = this.#view.hasOnDisk(id, entry.index, entry.term);
    checkInvariant(durable, id, () => `${id} applies ${entry.index}@${entry.term} before it is on its own disk`);
  }

  /** Checks a snapshot that has been published on a member's disk. */
  checkSnapshot(id: number, mark: SnapshotMark): void {
    const term = this.commits.termAt(mark.index);
    checkInvariant(
      term === mark.term,
      id,
      () => `the snapshot ends with ${mark.index}@${mark.term}, but the committed term is ${term}`,
    );
    this.configs.checkSnapshot(id, mark.index, mark.config);
  }

  /** Checks at the end of the run that every acknowledged write is still stored at its original index. */
  checkFinalState(): void {
    this.acknowledgements.checkNoneLost((index) => {
      const entry = this.logs.at(index, this.commits.termAt(index) ?? 0);
      return entry?.kind === "normal" ? writtenValue(entry.data) : undefined;
    });
  }

  #rivals(process: Process): readonly Committer[] {
    return this.#view
      .processes()
      .filter((other) => other !== process && other.core.soft.role === "leader")
      .map((other) => this.#committer(other));
  }

  #committer(process: Process): Committer {
    const { core, id } = process;
    return {
      id,
      term: core.hard.term,
      leads: core.soft.role === "leader",
      termAt: (index) => core.termAt(index),
      durableOnQuorum: (index, term) => {
        const { config } = core;
        const holders = [...config.voters, ...config.outgoing].filter((voter) =>
          this.#view.hasOnDisk(voter, index, term),
        );
        return isQuorum(config, new Set(holders));
      },
    };
  }
}
