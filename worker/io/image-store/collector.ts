import type { Clock, MonotonicTime } from "../../../base/clock.ts";
import type { BlobStore } from "./blob-store.ts";

/**
 * How long a blob stays after it was written or last assigned. It covers the time until the leader assigns a new blob,
 * and lets other nodes finish their downloads.
 */
export const graceMs = 5 * 60_000;

/** Deletes the blobs that the leader no longer assigns to this node. */
export class BlobCollector {
  /** The size of all blobs after the last collection. */
  bytes = 0;
  readonly #clock: Pick<Clock, "monotonic">;
  /** Undefined while the leader's assignments are unknown. Nothing is deleted then. */
  #assigned: ReadonlySet<string> | undefined;
  /** The blobs in their grace period. A new blob has been written, but has not been assigned since. */
  readonly #unassigned = new Map<string, { readonly since: MonotonicTime; readonly isNew: boolean }>();

  constructor(clock: Pick<Clock, "monotonic">) {
    this.#clock = clock;
  }

  setAssigned(digests: ReadonlySet<string> | undefined): void {
    this.#assigned = digests;
    if (digests === undefined) this.#unassigned.clear();
    for (const digest of digests ?? []) this.#unassigned.delete(digest);
  }

  recordWrite(digest: string): void {
    this.#unassigned.set(digest, { since: this.#clock.monotonic(), isNew: true });
  }

  /** With `isDiskFull`, only new blobs get a grace period. */
  async collect(store: Pick<BlobStore, "list" | "removeIf">, { isDiskFull = false } = {}): Promise<void> {
    let bytes = 0;
    for (const { digest, size } of await store.list()) {
      if (await store.removeIf(digest, () => this.#expire(digest, isDiskFull))) continue;
      bytes += size;
    }
    this.bytes = bytes;
  }

  /** Starts or ends the blob's grace period, and returns whether the blob must be deleted. */
  #expire(digest: string, isDiskFull: boolean): boolean {
    if (this.#assigned === undefined) return false;
    const now = this.#clock.monotonic();
    const { since, isNew } = this.#unassigned.get(digest) ?? { since: now, isNew: false };
    const isAssigned = this.#assigned.has(digest);
    const isExpired = !isAssigned && (now - since >= graceMs || (isDiskFull && !isNew));
    if (isAssigned || isExpired) this.#unassigned.delete(digest);
    else this.#unassigned.set(digest, { since, isNew });
    return isExpired;
  }
}
