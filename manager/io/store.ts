import { assertPresent } from "../../base/assert.ts";
import { getErrorMessage } from "../../base/error.ts";
import { limits } from "../../base/limit.ts";
import type { AppliedEntry, StateMachine } from "../../raft/io/types.ts";
import { convertEvent } from "../api/convert-event.ts";
import type { CommitListener, CommittedChange, SwarmEvent } from "../api/port.ts";
import { decodeEntry, type Entry } from "../store/codec.ts";
import { type CapturedSnapshot, captureSnapshot, restoreSnapshot, type SnapshotSink } from "../store/snapshot.ts";
import { apply, createState, type State } from "../store/state.ts";

type Proposed = Entry & { readonly bytes: Uint8Array };
type ProposalOutcome = "committed" | "lost" | "unknown";

/** This manager's copy of the committed rows. Only Raft changes it; other code reads the rows and listens for committed changes. */
export class Store implements StateMachine {
  #state: State = createState();
  #latestEvents: readonly SwarmEvent[] = [];
  readonly #listeners = new Set<CommitListener>();
  readonly #waiting: ((outcome: ProposalOutcome) => void)[] = [];
  #proposed: Proposed | undefined;
  #lastOutcome: ProposalOutcome = "unknown";
  /** The rows of the snapshot that Raft is writing. Raft takes one snapshot at a time. */
  #unverified: CapturedSnapshot | undefined;

  #snapshotBytes = 0;

  /** The size of the last snapshot that was verified or restored. */
  get snapshotBytes(): number {
    return this.#snapshotBytes;
  }

  get state(): State {
    return this.#state;
  }

  /** Recent events. Every manager keeps them, because after a change of leader clients ask the new one for events that they have missed. */
  get latestEvents(): readonly SwarmEvent[] {
    return this.#latestEvents;
  }

  /** Calls `listener` synchronously after each entry. Returns a function that removes it. */
  onCommit(listener: CommitListener): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /**
   * Called before this manager proposes an entry. If the same bytes are committed, they need not be decoded. There is one proposal at a
   * time.
   */
  propose(entry: Proposed): void {
    // A manager that leads again has applied all earlier entries, and its last proposal was not among them.
    this.#settle("lost");
    this.#proposed = entry;
  }

  /**
   * Whether the last proposed entry was committed. Resolves when that is certain: the next entry that is applied here is either that one,
   * or another leader's in its place.
   */
  proposalOutcome(): Promise<ProposalOutcome> {
    if (this.#proposed === undefined) return Promise.resolve(this.#lastOutcome);
    return new Promise((resolve) => this.#waiting.push(resolve));
  }

  /** No further entries will be applied. */
  close(): void {
    this.#settle("unknown");
  }

  apply(entries: readonly AppliedEntry[]): void {
    for (const { index, data } of entries) {
      const own = this.#proposed;
      const isOwn = own !== undefined && Buffer.compare(own.bytes, data) === 0;
      const { nowMs, changes } = isOwn ? own : decodeEntry(data);
      this.#notify(apply(this.#state, { index, nowMs, changes }));
      this.#settle(isOwn ? "committed" : "lost");
    }
  }

  async *snapshot(): AsyncGenerator<Uint8Array> {
    // Rows are immutable, so the references are a consistent snapshot, however long the reader takes.
    this.#unverified = captureSnapshot(this.#state);
    yield* this.#unverified;
  }

  async verifySnapshot(chunks: AsyncIterable<Uint8Array>): Promise<void> {
    const verifier = assertPresent(this.#unverified, "the snapshot to verify").verifier();
    this.#unverified = undefined;
    this.#snapshotBytes = await pushAll(chunks, verifier);
    verifier.finish();
  }

  async restore(chunks: AsyncIterable<Uint8Array>, index: number): Promise<void> {
    const restoring = restoreSnapshot();
    this.#snapshotBytes = await pushAll(chunks, restoring);
    this.#state = restoring.finish(index);
    this.#settle("unknown"); // The snapshot may contain the proposed entry.
    this.#notify([]);
  }

  #settle(outcome: ProposalOutcome): void {
    if (this.#proposed === undefined) return;
    this.#proposed = undefined;
    this.#lastOutcome = outcome;
    for (const resolve of this.#waiting.splice(0)) resolve(outcome);
  }

  #notify(changes: readonly CommittedChange[]): void {
    const events = changes.flatMap((change) => convertEvent(change) ?? []);
    if (events.length > 0) this.#latestEvents = [...this.#latestEvents, ...events].slice(-limits.eventsMax);
    for (const listener of this.#listeners) {
      try {
        listener(changes);
      } catch (error) {
        // Thrown outside of apply(), because Raft would treat the error as its own. It is a bug of Skein and ends the process.
        queueMicrotask(() => {
          throw new Error(`a listener of committed changes failed: ${getErrorMessage(error)}`, { cause: error });
        });
      }
    }
  }
}

/** Returns the number of bytes. */
async function pushAll(chunks: AsyncIterable<Uint8Array>, sink: SnapshotSink): Promise<number> {
  let bytes = 0;
  for await (const chunk of chunks) {
    sink.push(chunk);
    bytes += chunk.length;
  }
  return bytes;
}
