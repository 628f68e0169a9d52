import type { Operation } from "../linearizable/operation.ts";
import type { Request } from "./protocol.ts";

export type Outcome = { readonly kind: "ok"; readonly result?: string } | { readonly kind: "failed" | "unknown" };

/** Records the requests and results of all clients. All timestamps come from the same clock. */
export class History {
  readonly operations: Operation[] = [];
  readonly counts = { ok: 0, failed: 0, unknown: 0 };
  /** The start time of the most recent successful write. */
  newestWriteCall = 0;
  longestGapMs = 0;
  /** Values that must never be read, because their writes were rejected. */
  readonly refused = new Set<string>();
  #lastWriteReturn = this.now();

  /** Returns the time in whole microseconds. */
  now(): number {
    return Math.floor(performance.now() * 1_000);
  }

  record(client: number, request: Request, call: number, outcome: Outcome): void {
    this.counts[outcome.kind] += 1;
    const value = request.kind === "read" ? "" : request.value;
    if (outcome.kind === "failed") {
      this.refused.add(value);
      return;
    }
    // Ignore a read without a response, because it says nothing about the state.
    if (request.kind === "read" && outcome.kind === "unknown") return;
    const returned = outcome.kind === "ok" ? this.now() : undefined;
    const result = outcome.kind === "ok" && request.kind === "read" ? { result: outcome.result ?? "" } : {};
    const { kind, key } = request;
    this.operations.push({ client, key, call, return: returned, kind, value, ...result });
    if (returned !== undefined && kind !== "read") this.#wrote(call, returned);
  }

  /** Updates `longestGapMs` with the time since the last successful write. */
  endGap(): void {
    this.longestGapMs = Math.max(this.longestGapMs, (this.now() - this.#lastWriteReturn) / 1_000);
  }

  #wrote(call: number, returned: number): void {
    this.endGap();
    this.#lastWriteReturn = returned;
    this.newestWriteCall = Math.max(this.newestWriteCall, call);
  }
}
