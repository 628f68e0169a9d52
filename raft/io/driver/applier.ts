import type { RaftCore } from "../../core/raft-core.ts";
import type { ConfigChange, Entry } from "../../core/types.ts";
import { OutcomeUnknownError } from "../errors.ts";
import type { Members } from "../membership/members.ts";
import type { AppliedEntry, StateMachine } from "../types.ts";
import type { ProposalQueue } from "./proposals.ts";

export interface ApplierOptions {
  readonly core: RaftCore;
  readonly members: Members;
  readonly proposals: ProposalQueue;
  readonly stateMachine: StateMachine;
  /**
   * Called when a configuration change takes effect. The `left` parameter lists the members that are no longer voters
   * or learners.
   */
  readonly onChange: (change: ConfigChange, left: readonly number[]) => void;
}

/** Applies committed entries to the state machine and the configuration, in log order. */
export class Applier {
  readonly #options: ApplierOptions;
  /** Payload bytes applied since the last snapshot was started. */
  bytesSinceSnapshot = 0;

  constructor(options: ApplierOptions) {
    this.#options = options;
  }

  /** Applies the entries and returns their total payload size. */
  apply(committed: readonly Entry[]): number {
    if (committed.length === 0) return 0;
    const { core, proposals } = this.#options;
    let bytes = 0;
    let batch: AppliedEntry[] = [];
    for (const entry of committed) {
      if (entry.kind === "change") {
        // Preserve log order: apply the preceding entries before the configuration change.
        this.#applyBatch(batch);
        batch = [];
        this.#applyChange(entry.change);
      } else if (entry.data.byteLength > 0) {
        bytes += entry.data.byteLength;
        batch.push({ index: entry.index, term: entry.term, data: entry.data });
      }
    }
    this.#applyBatch(batch);
    core.applied(committed);
    this.bytesSinceSnapshot += bytes;
    proposals.markApplied(committed, (reason) => new OutcomeUnknownError(reason));
    return bytes;
  }

  #applyBatch(batch: readonly AppliedEntry[]): void {
    if (batch.length > 0) this.#options.stateMachine.apply(batch);
  }

  #applyChange(change: ConfigChange): void {
    const { core, members, onChange } = this.#options;
    onChange(change, members.apply(change, core.applyChange(change)));
  }
}
