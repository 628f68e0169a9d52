import { assertPresent } from "../../base/assert.ts";
import { getErrorMessage } from "../../base/error.ts";
import { limits } from "../../model/shared/limit.ts";
import type { AppliedEntry, StateMachine } from "../../raft/io/types.ts";
import type { CommitListener, CommittedChange, SwarmEvent } from "../api/backend.ts";
import { convertEvent } from "../api/convert/event.ts";
import { decodeEntry, type Entry } from "../store/codec.ts";
import { type CapturedSnapshot, captureSnapshot, restoreSnapshot, type SnapshotSink } from "../store/snapshot.ts";
import { apply, createState, type State } from "../store/state.ts";

type Proposal = Entry & { readonly bytes: Uint8Array };
type ProposalOutcome = "committed" | "lost" | "unknown";

/**
 * This manager's replica of the cluster state. Only Raft modifies the state. Other code reads the state and listens for
 * committed changes.
 */
export class Store implements StateMachine {
  #state: State = createState();
  #latestEvents: readonly SwarmEvent[] = [];
  readonly #listeners = new Set<CommitListener>();
  readonly #outcomeWaiters: ((outcome: ProposalOutcome) => void)[] = [];
  #pendingProposal: Proposal | undefined;
  #lastOutcome: ProposalOutcome = "unknown";
  /**
   * The objects in the snapshot that Raft is currently writing. One field is enough, because Raft takes one snapshot at
   * a time.
   */
  #unverifiedSnapshot: CapturedSnapshot | undefined;

  #snapshotBytes = 0;

  /** The size of the last snapshot that was verified or restored. */
  get snapshotBytes(): number {
    return this.#snapshotBytes;
  }

  get state(): State {
    return this.#state;
  }

  /**
   * The most recent events. Every manager keeps these events, because clients request missed events from the new leader
   * after a leader change.
   */
  get latestEvents(): readonly SwarmEvent[] {
    return this.#latestEvents;
  }

  /** Calls `listener` synchronously after each entry. Returns an unsubscribe function. */
  onCommit(listener: CommitListener): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /**
   * Registers an entry that this manager is about to propose. If the same bytes are committed, the entry does not have
   * to be decoded. Only one proposal is in flight at a time.
   */
  propose(entry: Proposal): void {
    // Mark any pending proposal from an earlier term as lost. If it had been committed, it would no longer be pending,
    // because a re-elected leader has already applied all earlier entries.
    this.#settle("lost");
    this.#pendingProposal = entry;
  }

  /**
   * Resolves with the outcome of the last proposal when the next Raft entry is applied. That entry is either the
   * proposal itself, or another leader's entry that replaced the proposal.
   */
  proposalOutcome(): Promise<ProposalOutcome> {
    if (this.#pendingProposal === undefined) return Promise.resolve(this.#lastOutcome);
    return new Promise((resolve) => this.#outcomeWaiters.push(resolve));
  }

  /** Call when no further entries will be applied. */
  close(): void {
    this.#settle("unknown");
  }

  apply(entries: readonly AppliedEntry[]): void {
    for (const { index, data } of entries) {
      const proposal = this.#pendingProposal;
      const isOwnProposal = proposal !== undefined && Buffer.compare(proposal.bytes, data) === 0;
      const { nowMs, changes } = isOwnProposal ? proposal : decodeEntry(data);
      this.#notify(apply(this.#state, { index, nowMs, changes }));
      this.#settle(isOwnProposal ? "committed" : "lost");
    }
  }

  async *snapshot(): AsyncGenerator<Uint8Array> {
    // Stored objects are immutable, so the captured references remain a consistent snapshot no matter how long the
    // reader takes.
    this.#unverifiedSnapshot = captureSnapshot(this.#state);
    yield* this.#unverifiedSnapshot;
  }

  async verifySnapshot(chunks: AsyncIterable<Uint8Array>): Promise<void> {
    const verifier = assertPresent(this.#unverifiedSnapshot, "the snapshot to verify").verifier();
    this.#unverifiedSnapshot = undefined;
    this.#snapshotBytes = await pushAll(chunks, verifier);
    verifier.finish();
  }

  async restore(chunks: AsyncIterable<Uint8Array>, index: number): Promise<void> {
    const restoreSink = restoreSnapshot();
    this.#snapshotBytes = await pushAll(chunks, restoreSink);
    this.#state = restoreSink.finish(index);
    this.#settle("unknown"); // The outcome is unknown because the snapshot may or may not contain the proposed entry.
    this.#notify([]);
  }

  #settle(outcome: ProposalOutcome): void {
    if (this.#pendingProposal === undefined) return;
    this.#pendingProposal = undefined;
    this.#lastOutcome = outcome;
    for (const resolve of this.#outcomeWaiters.splice(0)) resolve(outcome);
  }

  #notify(changes: readonly CommittedChange[]): void {
    const events = changes.flatMap((change) => convertEvent(change) ?? []);
    if (events.length > 0) this.#latestEvents = [...this.#latestEvents, ...events].slice(-limits.eventsMax);
    for (const listener of this.#listeners) {
      try {
        listener(changes);
      } catch (error) {
        // Rethrow asynchronously. If the error were thrown inside apply(), Raft would treat it as a Raft failure. A
        // failing listener is a bug and terminates the process.
        queueMicrotask(() => {
          throw new Error(`commit listener failed: ${getErrorMessage(error)}`, { cause: error });
        });
      }
    }
  }
}

/** Writes all chunks to the sink, and returns their total size in bytes. */
async function pushAll(chunks: AsyncIterable<Uint8Array>, sink: SnapshotSink): Promise<number> {
  let bytes = 0;
  for await (const chunk of chunks) {
    sink.push(chunk);
    bytes += chunk.length;
  }
  return bytes;
}
