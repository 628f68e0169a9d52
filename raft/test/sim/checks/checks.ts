import type { Entry, SavedState, SnapshotMark } from "../../../core/types.ts";
import { must } from "../broken.ts";
import type { Process } from "../process.ts";
import { writtenValue } from "../state-machine.ts";
import { AcknowledgementCheck } from "./acknowledgements.ts";
import { CommitCheck, type Committer } from "./commits.ts";
import { ConfigCheck, isQuorum } from "./configs.ts";
import { ElectionCheck } from "./elections.ts";
import { LogCheck } from "./logs.ts";
import { MatchCheck } from "./matches.ts";
import { PromiseCheck } from "./promises.ts";

/** The view of the simulation that the checks use. */
export interface Watched {
  /** Returns the currently running processes. */
  processes(): readonly Process[];
  /** Returns true if a member has durably stored an entry, or a snapshot that covers it. */
  readonly hasOnDisk: (id: number, index: number, term: number) => boolean;
  readonly termOnDisk: (id: number) => number;
  onLeader(process: Process): void;
  /** Called when a leader commits an entry while other members also consider themselves leader. */
  onRivals(): void;
}

interface Seen {
  term: number;
  commit: number;
  leads: boolean;
}

/** Checks the safety properties that must hold under any fault. Each check throws on the first violation. */
export class Checks {
  readonly elections = new ElectionCheck();
  readonly logs = new LogCheck();
  readonly commits = new CommitCheck();
  readonly promises = new PromiseCheck();
  readonly configs = new ConfigCheck();
  readonly acknowledgements = new AcknowledgementCheck();
  readonly matches: MatchCheck;
  readonly #seen = new WeakMap<Process, Seen>();
  readonly #watched: Watched;

  constructor(watched: Watched) {
    this.#watched = watched;
    this.matches = new MatchCheck({ has: watched.hasOnDisk, term: watched.termOnDisk });
  }

  /** Checks that a process starts from the state on its disk. */
  starts(process: Process, saved: SavedState): void {
    const { id, disk } = process;
    const { hard } = saved;
    const kept = disk.durable.hard;
    must(hard.term >= kept.term, id, () => `${id} starts in term ${hard.term}, but its disk has term ${kept.term}`);
    must(
      hard.term > kept.term || hard.vote === kept.vote,
      id,
      () => `${id} starts with vote ${hard.vote} in term ${hard.term}, but its disk has vote ${kept.vote}`,
    );
    for (const entry of saved.entries) this.logs.isKnown(id, entry);
    const { commit } = process.core.hard;
    for (const index of [saved.base.index, commit]) {
      const term = process.core.termAt(index);
      const known = this.commits.termAt(index);
      must(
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
    must(term >= seen.term, id, () => `the term of ${id} decreased from ${seen.term} to ${term}`);
    must(commit >= seen.commit, id, () => `the commit index of ${id} decreased from ${seen.commit} to ${commit}`);
    const leads = core.soft.role === "leader";
    const elected = leads && !(seen.leads && seen.term === term);
    // A leader may commit its own removal and step down in a single call.
    const led = leads || (seen.leads && seen.term === term);
    seen.term = term;
    seen.leads = leads;
    if (elected) {
      if (this.elections.leads(id, process.run, term)) this.#watched.onLeader(process);
      this.commits.elected(this.#committer(process), core.firstIndex);
    }
    if (leads) this.matches.leads(process, term);
    if (commit === seen.commit) return;
    const from = seen.commit;
    seen.commit = commit;
    const committer = { ...this.#committer(process), leads: led };
    const rivals = led ? this.#rivals(process) : [];
    this.commits.advances(committer, from, commit, rivals);
    if (rivals.length > 0) this.#watched.onRivals();
  }

  /** Checks that a stale leader serves no lease reads once a leader has been elected in a later term. */
  judgeLease(process: Process): void {
    const { core, id } = process;
    const { term } = core.hard;
    if (core.soft.role !== "leader" || term >= this.elections.newestTerm) return;
    must(
      !process.answersAlone(),
      id,
      () => `lease: ${id} serves a lease read in term ${term} after term ${this.elections.newestTerm} started`,
    );
  }

  /** Checks new entries that a member is about to save. */
  enters(process: Process, entries: readonly Entry[]): void {
    const [first] = entries;
    if (first === undefined) return;
    const { core, id } = process;
    this.logs.enters(id, entries, core.termAt(first.index - 1));
    // The new entries may already be committed, but they must not overwrite other committed entries.
    for (const { index, term } of entries) {
      const committed = index <= core.hard.commit ? this.commits.termAt(index) : undefined;
      must(committed === undefined || committed === term, id, () => `${id} overwrites committed ${index}@${committed}`);
    }
  }

  applies(process: Process, entry: Entry): void {
    const { id } = process;
    this.logs.isKnown(id, entry);
    this.commits.applies(id, entry);
    const durable = this.#watched.hasOnDisk(id, entry.index, entry.term);
    must(durable, id, () => `${id} applies ${entry.index}@${entry.term} before it is on its own disk`);
  }

  /** Checks a snapshot that has been published on a member's disk. */
  snapshot(id: number, mark: SnapshotMark): void {
    const term = this.commits.termAt(mark.index);
    must(
      term === mark.term,
      id,
      () => `the snapshot ends with ${mark.index}@${mark.term}, but the committed term is ${term}`,
    );
    this.configs.inSnapshot(id, mark.index, mark.config);
  }

  /** Final check that every acknowledged write is still at its acknowledged index. */
  ends(): void {
    this.acknowledgements.allAmong((index) => {
      const entry = this.logs.at(index, this.commits.termAt(index) ?? 0);
      return entry?.kind === "normal" ? writtenValue(entry.data) : undefined;
    });
  }

  #rivals(process: Process): readonly Committer[] {
    return this.#watched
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
          this.#watched.hasOnDisk(voter, index, term),
        );
        return isQuorum(config, new Set(holders));
      },
    };
  }
}
