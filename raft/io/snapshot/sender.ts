import { setTimeout as delay } from "node:timers/promises";
import { DamagedError } from "../errors.ts";
import type { Peer } from "../transport/dial.ts";
import type { Log } from "../types.ts";
import type { SnapshotReader } from "./reader.ts";
import { sendSnapshot } from "./transfer.ts";

/**
 * Maximum number of concurrent snapshot transfers. Additional transfers would compete with the log for disk and network
 * bandwidth.
 */
const maxConcurrentSends = 2;
/** After this many consecutive attempts without progress, stop sending until the member responds again. */
const maxFailedAttempts = 5;
const retryMs = { first: 50, most: 1_000 } as const;

export interface SenderOptions {
  /** Returns the connection parameters for a member. Called for every attempt, because the address may change. */
  readonly peer: (id: number) => Peer | undefined;
  /** Opens the newest snapshot. */
  readonly open: () => Promise<SnapshotReader>;
  readonly log: Log;
}

/** Sends snapshots to members, with limited concurrency and automatic retries. */
export class SnapshotSender {
  readonly #options: SenderOptions;
  readonly #slotWaiters: (() => void)[] = [];
  #activeSendCount = 0;

  constructor(options: SenderOptions) {
    this.#options = options;
  }

  /** Resolves once the member has confirmed the whole snapshot. `onStart` is called with the snapshot's index. */
  async send(
    to: number,
    request: { readonly term: number; readonly onStart: (index: number) => void; readonly signal: AbortSignal },
  ): Promise<void> {
    await this.#acquireSlot();
    try {
      request.signal.throwIfAborted();
      const snapshot = await this.#options.open();
      try {
        request.onStart(snapshot.header.index);
        await this.#sendWithRetries(to, snapshot, request);
      } finally {
        await snapshot.close();
      }
    } finally {
      this.#releaseSlot();
    }
  }

  async #sendWithRetries(
    to: number,
    snapshot: SnapshotReader,
    { term, signal }: { readonly term: number; readonly signal: AbortSignal },
  ): Promise<void> {
    let failedAttempts = 0;
    let delayMs: number = retryMs.first;
    let maxProgress = 0;
    for (;;) {
      const before = maxProgress;
      const onProgress = (bytes: number): void => {
        maxProgress = Math.max(maxProgress, bytes);
      };
      try {
        const peer = this.#options.peer(to);
        if (peer === undefined) throw new Error(`no address is known for member ${to}`);
        return await sendSnapshot(peer, { term, snapshot, onProgress, signal });
      } catch (error) {
        failedAttempts = maxProgress > before ? 0 : failedAttempts + 1;
        if (signal.aborted || error instanceof DamagedError || failedAttempts >= maxFailedAttempts) throw error;
        const reason = error instanceof Error ? error.message : String(error);
        this.#options.log("info", "snapshot transfer interrupted; retrying", { to, bytes: maxProgress, error: reason });
      }
      if (failedAttempts === 0) delayMs = retryMs.first;
      await delay(delayMs * (0.5 + Math.random()), undefined, { signal });
      delayMs = Math.min(delayMs * 2, retryMs.most);
    }
  }

  #acquireSlot(): Promise<void> {
    if (this.#activeSendCount < maxConcurrentSends) {
      this.#activeSendCount += 1;
      return Promise.resolve();
    }
    return new Promise((resolve) => this.#slotWaiters.push(resolve));
  }

  /** Starts the next queued transfer, if any. */
  #releaseSlot(): void {
    const next = this.#slotWaiters.shift();
    if (next === undefined) this.#activeSendCount -= 1;
    else next();
  }
}
