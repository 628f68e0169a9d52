import { emptyConfigState } from "../core/config.ts";
import { RaftCore } from "../core/raft-core.ts";
import type { ConfigState, CoreOptions, Entry, MemberChange, Message, ProposalResult } from "../core/types.ts";
import { scenarioOptions } from "./scenario/options.ts";

const coreOptionsForTests: Omit<CoreOptions, "id"> = {
  ...scenarioOptions,
  electionTicks: 10,
  preVote: true,
  checkQuorum: true,
  stepDownOnRemoval: "after-handover",
  applyUnsaved: false,
};

/** Creates a RaftCore that starts from a snapshot at index 1 with the given configuration. */
export function createCore(id: number, config: Partial<ConfigState>, options: Partial<CoreOptions> = {}): RaftCore {
  const mark = { index: 1, term: 1, config: { ...emptyConfigState, ...config } };
  return new RaftCore(
    { ...coreOptionsForTests, ...options, id },
    {
      hard: { term: 1, vote: 0, commit: 1 },
      base: mark,
      entries: [],
      applied: 1,
      config: mark.config,
      snapshot: mark,
    },
  );
}

/**
 * A set of in-memory RaftCore instances. They save and apply entries instantly, and exchange messages until no messages
 * are left.
 */
export class CoreNetwork {
  readonly cores: Map<number, RaftCore>;
  readonly applied = new Map<number, Entry[]>();
  readonly reads: { readonly member: number; readonly id: number; readonly index: number }[] = [];
  readonly seen: Message[] = [];
  /** Returns whether a message is delivered. Other messages are dropped. */
  passes: (message: Message) => boolean = () => true;

  constructor(ids: readonly number[], config: Partial<ConfigState>, options: Partial<CoreOptions> = {}) {
    this.cores = new Map(ids.map((id) => [id, createCore(id, config, options)]));
  }

  core(id: number): RaftCore {
    const core = this.cores.get(id);
    if (core === undefined) throw new Error(`member ${id} not found`);
    return core;
  }

  /** Copies a member's disk, and returns a function that restarts the member from that copy. */
  copyDisk(id: number): () => void {
    const core = this.core(id);
    const { hard, config, appliedIndex: applied } = core;
    const saved = {
      hard,
      config,
      applied,
      base: { index: 1, term: 1 },
      entries: core.entriesFrom(2),
      snapshot: undefined,
    };
    const appliedEntries = this.applied.get(id) ?? [];
    return () => {
      this.cores.set(id, new RaftCore({ ...coreOptionsForTests, id }, saved));
      this.applied.set(id, appliedEntries);
    };
  }

  /** Makes `id` campaign, and delivers all resulting messages. */
  elect(id: number): void {
    this.core(id).campaign();
    this.settle();
  }

  propose(id: number, text: string): ProposalResult {
    const result = this.core(id).propose([{ kind: "normal", data: new TextEncoder().encode(text) }]);
    this.settle();
    return result;
  }

  change(id: number, ...changes: readonly MemberChange[]): ProposalResult {
    const result = this.core(id).propose([{ kind: "change", change: { transition: "auto", changes } }]);
    this.settle();
    return result;
  }

  tick(id: number, times: number): void {
    for (let time = 0; time < times; time += 1) this.core(id).tick(10);
    this.settle();
  }

  settle(): void {
    for (let messages = this.#effects(); messages.length > 0; messages = this.#effects()) {
      this.seen.push(...messages);
      for (const message of messages.filter((candidate) => this.passes(candidate)))
        this.cores.get(message.to)?.step(message);
    }
  }

  texts(id: number): readonly string[] {
    return (this.applied.get(id) ?? []).flatMap((entry) =>
      entry.kind === "normal" && entry.data.byteLength > 0 ? [new TextDecoder().decode(entry.data)] : [],
    );
  }

  #effects(): readonly Message[] {
    const messages: Message[] = [];
    for (const [id, core] of this.cores) {
      while (core.hasReady()) {
        const ready = core.ready();
        messages.push(...ready.messages, ...ready.messagesAfterSave);
        core.saved(ready.sequence);
        for (const entry of ready.committed) if (entry.kind === "change") core.applyChange(entry.change);
        core.applied(ready.committed);
        this.applied.set(id, [...(this.applied.get(id) ?? []), ...ready.committed]);
        this.reads.push(...ready.reads.map((read) => ({ member: id, ...read })));
      }
    }
    return messages;
  }
}
