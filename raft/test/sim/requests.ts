import type { ConfigChange, Proposal } from "../../core/types.ts";

/** The outcome of a request as the client sees it. `fail` guarantees that the request never takes effect. */
export type Outcome = "ok" | "fail" | "unknown";

export interface WriteRequest {
  readonly proposal: Proposal;
  /** The written value, which also identifies the write. The value is empty for a configuration change. */
  readonly value: string;
  readonly respond: (outcome: Outcome, index: number) => void;
}

export interface ReadRequest {
  readonly key: string;
  readonly lease: boolean;
  readonly respond: (outcome: Outcome, value: string | undefined) => void;
}

/**
 * Tracks the pending writes of a process. A write waits in a queue until it is appended to the log. After that, it is
 * tracked by its log index.
 */
export class Requests {
  #queue: WriteRequest[] = [];
  readonly #appended = new Map<number, { readonly term: number; readonly request: WriteRequest }>();

  add(request: WriteRequest): void {
    this.#queue.push(request);
  }

  get first(): WriteRequest | undefined {
    return this.#queue[0];
  }

  /** Records that the first queued request has been appended to the log. */
  markAppended(index: number, term: number): void {
    const request = this.#queue.shift();
    if (request !== undefined) this.#appended.set(index, { term, request });
  }

  rejectFirst(): void {
    this.#queue.shift()?.respond("fail", 0);
  }

  markApplied(index: number, term: number): WriteRequest | undefined {
    const found = this.#appended.get(index);
    if (found === undefined) return undefined;
    this.#appended.delete(index);
    if (found.term === term) return found.request;
    found.request.respond("unknown", 0);
    return undefined;
  }

  /** Appended writes have an unknown outcome, because another leader may still commit them. Queued writes fail. */
  handleLeadershipLoss(): void {
    const markAppended = [...this.#appended.values()];
    this.#appended.clear();
    for (const { request } of markAppended) request.respond("unknown", 0);
    this.rejectQueued();
  }

  rejectQueued(): void {
    const queue = this.#queue;
    this.#queue = [];
    for (const request of queue) request.respond("fail", 0);
  }

  /** Called when the process is killed. All pending writes complete with an unknown outcome. */
  abandonAll(): void {
    const all = [...[...this.#appended.values()].map(({ request }) => request), ...this.#queue];
    this.#appended.clear();
    this.#queue = [];
    for (const request of all) request.respond("unknown", 0);
  }
}

export const leaveJoint: ConfigChange = { transition: "auto", changes: [] };
