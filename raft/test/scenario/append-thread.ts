import type { RaftCore } from "../../core/raft-core.ts";
import type { Entry, HardState, Ready, SnapshotMark } from "../../core/types.ts";
import { appendThread, formatMemberId, type MessageView, toView } from "./describe.ts";
import type { Envelope, SavedEnvelope } from "./envelope.ts";

export interface AppendWork {
  readonly hard: HardState | undefined;
  readonly entries: readonly Entry[];
  readonly snapshot: SnapshotMark | undefined;
  /** The messages to send once this work is saved. */
  readonly responses: readonly Envelope[];
}

/**
 * Simulates etcd's asynchronous append thread. It reports completed disk writes according to etcd's rules, which are
 * stricter than the raft-ts core requires. The thread skips the report for a write that is from an older term, or whose
 * last entry has been replaced. The report for a later write then covers the skipped write too.
 */
export class AppendThread {
  readonly #core: RaftCore;
  readonly #work: AppendWork[] = [];
  /** The first entry that has not been reported to the core as saved. */
  #unsavedFrom: number;

  constructor(core: RaftCore) {
    this.#core = core;
    this.#unsavedFrom = core.lastIndex + 1;
  }

  get busy(): boolean {
    return this.#work.length > 0;
  }

  get savedTo(): number {
    return this.#unsavedFrom - 1;
  }

  take(): AppendWork | undefined {
    return this.#work.shift();
  }

  /** Queues the disk write for a Ready batch. Returns undefined if there is nothing to write. */
  accept(self: number, ready: Ready): AppendWork | undefined {
    const { hard, entries, snapshot, promises, sequence } = ready;
    if (snapshot !== undefined) this.#unsavedFrom = snapshot.index + 1;
    const first = entries[0];
    // Entries that overwrite saved entries must be saved again.
    if (first !== undefined) this.#unsavedFrom = Math.min(this.#unsavedFrom, first.index);
    if (hard === undefined && entries.length + promises.length === 0 && snapshot === undefined) return undefined;
    const { lastIndex } = this.#core;
    const unsaved = lastIndex >= this.#unsavedFrom;
    const needsResponse = unsaved || snapshot !== undefined;
    const lastSelfMessage = promises.findLast(({ to }) => to === self);
    const responses = promises.map((message): Envelope => {
      const ends = !needsResponse && message === lastSelfMessage;
      return ends ? { kind: "message", message, saves: sequence } : { kind: "message", message };
    });
    if (needsResponse) {
      const { term } = this.#core.hard;
      const last = unsaved ? { index: lastIndex, term: this.#core.termAt(lastIndex) ?? 0 } : undefined;
      responses.push({ kind: "saved", to: self, term, last, snapshot, sequence });
    }
    const work = { hard, entries, snapshot, responses };
    this.#work.push(work);
    return work;
  }

  /** Handles the response that reports a completed disk write. */
  handleResponse({ term, last, snapshot, sequence }: SavedEnvelope): void {
    const current = term === this.#core.hard.term;
    const same = last !== undefined && last.index >= this.#unsavedFrom && this.#core.termAt(last.index) === last.term;
    if (current && same) this.#unsavedFrom = last.index + 1;
    // A snapshot contains only committed entries, so it can be reported as saved in any term.
    if ((current && same) || snapshot !== undefined) this.#core.saved(sequence);
  }

  view(self: number, { hard, entries, snapshot, responses }: AppendWork): MessageView {
    const type = "MsgStorageAppend";
    const { term = 0, vote = 0, commit = 0 } = hard ?? {};
    const needsResponse = responses.map(toView);
    return {
      from: formatMemberId(self),
      to: appendThread,
      type,
      term,
      vote,
      commit,
      entries,
      snapshot,
      responses: needsResponse,
    };
  }
}
