import { getPayloadBytes } from "../../core/entry.ts";
import type { ConfigChange, Entry, Proposal } from "../../core/types.ts";
import { rejectInNextIteration } from "../async.ts";
import { QueueFullError } from "../errors.ts";

interface Waiter {
  readonly proposal: Proposal;
  readonly resolve: (index: number) => void;
  readonly reject: (error: unknown) => void;
  /** Set once the caller's signal has aborted. If the proposal was already appended, it may still be committed. */
  isAborted: boolean;
}

/** Limits for proposals that are waiting to be appended to the log. */
const maxQueuedProposals = 16_384;
const maxQueuedBytes = 64 * 1024 * 1024;
/** Maximum number and payload size of proposals that are submitted to the core in one batch. */
const maxBatchProposals = 1_024;
const maxBatchBytes = 4 * 1024 * 1024;

/**
 * Tracks pending proposals. A proposal waits in a queue until it is appended to the log. After that, it is tracked by
 * its log index until it is applied.
 */
export class ProposalQueue {
  #queue: Waiter[] = [];
  #queuedBytes = 0;
  #appendedProposals = new Map<number, { readonly waiter: Waiter; readonly term: number }>();

  /** Queues a proposal. Rejects with the signal's reason if the signal aborts first. */
  add(data: Uint8Array, signal: AbortSignal | undefined): Promise<number> {
    return this.#enqueue({ kind: "normal", data }, signal);
  }

  addChange(change: ConfigChange, signal: AbortSignal | undefined): Promise<number> {
    return this.#enqueue({ kind: "change", change }, signal);
  }

  get hasQueued(): boolean {
    return this.#queue.length > 0;
  }

  /** The number of proposals that are queued, or appended but not yet applied. */
  get pendingCount(): number {
    return this.#queue.length + this.#appendedProposals.size;
  }

  /**
   * Returns the next batch to append. A membership change always gets a batch of its own, so that rejecting the change
   * does not affect other proposals.
   */
  nextBatch(): readonly Proposal[] {
    if (this.#queue.some((waiter) => waiter.isAborted)) {
      this.#queue = this.#queue.filter((waiter) => !waiter.isAborted);
      this.#queuedBytes = sumPayloadBytes(this.#queue);
    }
    const batch: Proposal[] = [];
    let bytes = 0;
    for (const { proposal } of this.#queue) {
      const needsOwnBatch = proposal.kind === "change" || batch[0]?.kind === "change";
      bytes += getPayloadBytes(proposal);
      if (batch.length > 0 && (needsOwnBatch || bytes > maxBatchBytes || batch.length >= maxBatchProposals)) break;
      batch.push(proposal);
    }
    return batch;
  }

  /** Called when the core has appended the batch, starting at `firstIndex`. */
  markAppended(count: number, firstIndex: number, term: number): void {
    for (const [at, waiter] of this.#takeWaiters(count).entries()) {
      this.#appendedProposals.set(firstIndex + at, { waiter, term });
    }
  }

  /** Called when the core has rejected the batch. None of it was written. */
  rejectBatch(count: number, error: Error): void {
    for (const waiter of this.#takeWaiters(count)) waiter.reject(error);
  }

  /** Settles the pending proposals for entries that have been applied. */
  markApplied(entries: readonly Entry[], createUnknownError: (reason: string) => Error): void {
    if (this.#appendedProposals.size === 0) return;
    for (const entry of entries) {
      const appendedProposal = this.#appendedProposals.get(entry.index);
      if (appendedProposal === undefined) continue;
      this.#appendedProposals.delete(entry.index);
      // A different term at this index means that another leader overwrote the proposed entry.
      if (appendedProposal.term === entry.term) appendedProposal.waiter.resolve(entry.index);
      else appendedProposal.waiter.reject(createUnknownError("the entry was overwritten by another leader"));
    }
  }

  /** Rejects all queued proposals. None of them will be written. */
  rejectQueued(error: Error): void {
    this.rejectBatch(this.#queue.length, error);
  }

  /** Rejects all appended proposals. They may or may not take effect. */
  rejectAppended(error: Error): void {
    const markAppended = [...this.#appendedProposals.values()];
    this.#appendedProposals.clear();
    for (const { waiter } of markAppended) waiter.reject(error);
  }

  #enqueue(proposal: Proposal, signal: AbortSignal | undefined): Promise<number> {
    if (signal?.aborted === true) return Promise.reject(signal.reason);
    const bytes = getPayloadBytes(proposal);
    if (
      this.#queue.length >= maxQueuedProposals ||
      (this.#queue.length > 0 && this.#queuedBytes + bytes > maxQueuedBytes)
    ) {
      return rejectInNextIteration(
        new QueueFullError(`${this.#queue.length} proposals with ${this.#queuedBytes} bytes`),
      );
    }
    const { promise, resolve, reject } = Promise.withResolvers<number>();
    const waiter: Waiter = { proposal, resolve, reject, isAborted: false };
    this.#queue.push(waiter);
    this.#queuedBytes += bytes;
    if (signal === undefined) return promise;
    const abort = (): void => {
      waiter.isAborted = true;
      reject(signal.reason);
    };
    signal.addEventListener("abort", abort, { once: true });
    return promise.finally(() => signal.removeEventListener("abort", abort));
  }

  #takeWaiters(count: number): readonly Waiter[] {
    const takenWaiters = this.#queue.splice(0, count);
    this.#queuedBytes = this.#queue.length === 0 ? 0 : this.#queuedBytes - sumPayloadBytes(takenWaiters);
    return takenWaiters;
  }
}

function sumPayloadBytes(waiters: readonly Waiter[]): number {
  return waiters.reduce((sum, { proposal }) => sum + getPayloadBytes(proposal), 0);
}
