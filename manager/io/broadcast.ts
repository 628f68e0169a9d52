import type { NodeId } from "../../base/id.ts";

/** "later" is for changes that may arrive a second or two later. */
export type Urgency = "soon" | "later";

/**
 * Updates all nodes in batches, one batch per event loop iteration, because a leader with thousands of nodes must also
 * serve its followers and clients. A delay after each round leaves time for other work.
 */
export class Broadcast {
  readonly #everybody: () => readonly NodeId[];
  readonly #tell: (node: NodeId) => void;
  #due: { readonly timer: NodeJS.Timeout; readonly at: number } | undefined;
  #portion: NodeJS.Immediate | undefined;
  /** The nodes that this round has not reached yet. */
  #left: readonly NodeId[] = [];
  /**
   * Set if another round was requested during the current round. The nodes that were already updated need that round.
   */
  #again: Urgency | undefined;
  #spentMs = 0;
  /** When the last round ended, on the monotonic clock. */
  #endedAt = 0;

  constructor(everybody: () => readonly NodeId[], tell: (node: NodeId) => void) {
    this.#everybody = everybody;
    this.#tell = tell;
  }

  /** Schedules another round, after a delay that depends on the urgency. */
  request(urgency: Urgency): void {
    if (this.#portion !== undefined) {
      if (this.#again !== "soon") this.#again = urgency;
      return;
    }
    const at = this.#endedAt + Math.min(this.#spentMs * restFactor[urgency], restMsMax);
    if (this.#due !== undefined && this.#due.at <= at) return;
    clearTimeout(this.#due?.timer);
    this.#due = { at, timer: setTimeout(() => this.#begin(), Math.max(0, at - performance.now())) };
  }

  stop(): void {
    clearTimeout(this.#due?.timer);
    clearImmediate(this.#portion);
  }

  #begin(): void {
    this.#due = undefined;
    this.#left = this.#everybody();
    this.#spentMs = 0;
    this.#next();
  }

  #next(): void {
    this.#portion = undefined;
    const started = performance.now();
    for (const node of this.#left.slice(0, portionMax)) this.#tell(node);
    this.#left = this.#left.slice(portionMax);
    const ended = performance.now();
    this.#spentMs += ended - started;
    if (this.#left.length > 0) this.#portion = setImmediate(() => this.#next());
    else this.#end(ended);
  }

  #end(now: number): void {
    this.#endedAt = now;
    const again = this.#again;
    this.#again = undefined;
    if (again !== undefined) this.request(again);
  }
}

/** Nodes per event loop iteration, which amounts to a few milliseconds of work. */
const portionMax = 100;
/**
 * The delay as a multiple of the round's duration. It is long because most of the work (encrypting and sending the
 * messages) happens after the round.
 */
const restFactor = { soon: 12, later: 100 } as const;
const restMsMax = 2_000;
